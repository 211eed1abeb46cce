"""A rolling patch installs Debian's own update of QEMU, while the Linux guest migrates live."""

from __future__ import annotations

import subprocess

import pytest

from lab import sources
from lab.recipe import SUITE
from tests.long.day_two import edited, run

pytestmark = pytest.mark.lab

PACKAGES = ("qemu-system-x86", "qemu-system-common", "qemu-system-data", "qemu-utils")
_INSTALLED = f"dpkg-query -Wf '${{Version}}' {PACKAGES[0]}"


def oldest_in_the_archive(release, folder) -> None:
    """Debian's security archive keeps its last version when a point release has a newer one."""
    apt = sources.separate_apt(sources.of_host(SUITE).replace(SUITE, release), folder / "apt")
    for package in PACKAGES:
        rows = subprocess.check_output(["apt-cache", *apt, "madison", package], text=True)
        version = rows.splitlines()[-1].split("|")[1].strip()
        subprocess.run(
            ["apt-get", *apt, "download", f"{package}={version}"], cwd=folder, check=True
        )


def running_qemu(story) -> str:
    host = story.lab.node(story.host_of("web1"))
    return host.run("/proc/$(cat /run/libvirt/qemu/web1.pid)/exe --version").stdout


@pytest.mark.disrupts(vms=["web1"])
def test_the_guest_ends_in_the_new_qemu_with_every_write_and_without_a_restart(story, tmp_path):
    new = story.nodes[0].run(_INSTALLED).stdout
    oldest_in_the_archive(story.lab.spec.release, tmp_path)
    for node in story.nodes:
        node.run(f"LIBMOUNT_FORCE_MOUNT2=always mount -t hostfs -o ro,{tmp_path} none /mnt")
        node.run("dpkg --install /mnt/*.deb && umount /mnt && sync")
    if (old := story.nodes[0].run(_INSTALLED).stdout) == new:
        pytest.skip(f"Debian's archive has only QEMU {new} at present")
    with edited(story) as pillar:
        pillar["vms"][0]["migrate"] = True
    story.deploy()
    guest = story.guest("web1")
    run(story, "restart_vm web1 confirm=web1")
    before = guest.wait()
    assert old in running_qemu(story)

    run(story, "patch confirm=alpha")

    assert set(story.everywhere(_INSTALLED).values()) == {new}
    assert new in running_qemu(story)
    assert guest.status().boot == before.boot and not guest.losses(before)
    assert "up to date" in run(story, "patch confirm=alpha")
