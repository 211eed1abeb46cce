"""Installers on an ISO image, under a real libvirtd.

The image has SUSE's layout and the Linux guest's kernel. A shell script stands in for YaST.
"""

from __future__ import annotations

import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import pytest

from kvmha.core.errors import KvmhaError, TimedOut
from kvmha.core.runner import Runner
from kvmha.core.values import MINUTE, SECOND
from kvmha.core.wait import eventually
from kvmha.model.vms.disks import Disk, Install
from kvmha.stack.vms.actions.install import install
from kvmha.stack.vms.domain import desired_disks as domain_disks
from kvmha.stack.vms.domain.desired import build
from kvmha.stack.vms.files import vm_disks
from kvmha.stack.vms.files.tasks import tasks
from kvmha.stack.vms.files.tasks.record import INSTALLATION
from kvmha.stack.vms.libvirt.client import Libvirt
from lab import linux_guest
from tests.contract.stack.vms.libvirt.test_client import lab_spec, virsh
from tests.support.real.libvirtd import QEMU_CONF, private

__all__ = ["lab_spec"]

MENU = f"""menuentry "Boot from Hard Disk" {{ exit }}
menuentry Installation {{
  linuxefi /boot/x86_64/loader/linux {linux_guest.COMMAND_LINE} rdinit=/installer
  initrdefi /boot/x86_64/loader/initrd
}}"""
INSTALLER = """#!/bin/busybox sh
/bin/busybox mount -t proc proc /proc
mount -t devtmpfs dev /dev
for module in /modules/*; do insmod "$module"; done
cat /proc/cmdline
[ -z "$write" ] || { echo "$write" > /dev/vda; sync; }
printf '\\033[31mno such repository\\033]0;title\\007\\n'
[ -z "$ask" ] || read -r
reboot -f
"""
XORRISO = ["xorriso", "-as", "mkisofs", "-quiet", "-r", "-o"]


@pytest.fixture(scope="module")
def tree(tmp_path_factory):
    """Return the files of the ISO image."""
    folder = tmp_path_factory.mktemp("iso")
    loader = folder / "boot/x86_64/loader"
    loader.mkdir(parents=True)
    (folder / "EFI/BOOT").mkdir(parents=True)
    (folder / "EFI/BOOT/grub.cfg").write_text(MENU)
    (loader / "linux").write_bytes((linux_guest.build() / "kernel").read_bytes())
    initrd = (linux_guest.build() / "initrd").read_bytes()
    (loader / "initrd").write_bytes(initrd + cpio("installer", INSTALLER.encode()))
    return folder


def cpio(name, content):
    """Return an archive with one program, to append to an initrd."""
    fields = (1, 0o100755, 0, 0, 1, 0, len(content), 0, 0, 0, 0, len(name) + 1, 0)
    header = "".join(["070701", *(f"{field:08x}" for field in fields), name, "\0"]).encode()
    return b"".join(part + bytes(-len(part) % 4) for part in (header, content))


class Installation:
    def __init__(self, spec, iso):
        self.spec, self.iso = spec, iso
        disk = Disk(file="disk0.qcow2", format="qcow2", size=8 << 20)
        self.vm = replace(spec.vms[0], memory=160 << 20, disks=(disk,))
        self.folder = Path(spec.folder_of(self.vm))
        self.folder.mkdir(parents=True)
        Runner().run(["qemu-img", "create", "-f", "qcow2", str(self.folder / disk.file), "8M"])
        vm_disks.note_install(spec, self.vm, domain_disks.STARTED)

    def run(self, cmdline, timeout=2 * MINUTE, on_progress=print):
        vm = replace(self.vm, install=Install(iso=str(self.iso), cmdline=cmdline, timeout=timeout))
        root = build(self.spec, vm)
        with tasks.running(str(self.folder), INSTALLATION, "ha-host1", on_progress) as task:
            install.install(Runner(), self.spec, vm, root, fetch=str, read_text=str, task=task)

    @property
    def console(self):
        return (install.QEMU_LOGS / "web1-install.log").read_text()

    @property
    def record(self):
        return vm_disks.observe(Runner(), self.spec, self.vm, {}).install


@pytest.fixture
def libvirt(tmp_path, monkeypatch):
    monkeypatch.setattr(install, "QEMU_LOGS", tmp_path / "qemu")
    (tmp_path / "qemu").mkdir()
    with private(
        tmp_path, QEMU_CONF, 'ip link set lo up; mount --bind "$1" /var/log/libvirt'
    ) as uri:
        yield Libvirt(Runner(), uri)


@pytest.fixture
def installer(spec, libvirt, tree, tmp_path, monkeypatch):
    monkeypatch.setattr(install, "Libvirt", lambda _: libvirt)
    subprocess.run([*XORRISO, tmp_path / "dvd.iso", tree], check=True)
    return Installation(spec, tmp_path / "dvd.iso")


@pytest.mark.slow
def test_an_installer_that_fails_shows_its_console_and_the_next_run_installs(installer, libvirt):
    with pytest.raises(KvmhaError, match=r"ended and left disk0\.qcow2 empty") as error:
        installer.run("password=hunter2")
    assert "no such repository" in str(error.value)
    assert "kexec_reboot=0" in installer.console
    assert not any(text in str(error.value) for text in ("hunter2", "\x1b", "\x07"))
    assert installer.record == domain_disks.STARTED

    installer.run("write=system")
    assert installer.record == domain_disks.FINISHED
    assert "web1" not in libvirt.domains()
    left = {path.name for path in installer.folder.iterdir()}
    assert left == {"disk0.qcow2", "disks.json"}


@pytest.mark.slow
def test_the_next_run_waits_for_an_installer_and_notices_that_it_was_destroyed(installer, libvirt):
    with pytest.raises(TimedOut, match="the installer of web1 was powered off after 1s"):
        installer.run("write=half ask=1", timeout=SECOND)
    assert "web1" not in libvirt.domains()
    with pytest.raises(SystemExit):
        installer.run("write=half ask=1", on_progress=sys.exit)
    eventually(lambda: "" if "repository" in installer.console else "it boots", timeout=120)

    with pytest.raises(KvmhaError, match=r"did not finish \(libvirt reports: destroyed\)"):
        installer.run("write=half ask=1", on_progress=lambda _: virsh(libvirt, "destroy", "web1"))
    assert installer.record == domain_disks.STARTED


def test_a_link_in_the_image_does_not_hand_a_file_of_the_host_to_the_guest(installer, tmp_path):
    (tmp_path / "private").write_text("of the host")
    link = ["-rm", "/boot/x86_64/loader/initrd", "--", "-lns", str(tmp_path / "private")]
    Runner().run(["xorriso", "-dev", str(installer.iso), *link, "/boot/x86_64/loader/initrd"])
    with pytest.raises(KvmhaError, match="xorriso"):
        installer.run("write=system")
    assert {path.name for path in installer.folder.iterdir()} == {"disk0.qcow2", "disks.json"}
