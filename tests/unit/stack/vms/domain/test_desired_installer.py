"""What boots from an installation medium. The menus have the shapes of the distributions' own."""

from __future__ import annotations

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.model.vms import Vm
from kvmha.model.vms.disks import Install
from kvmha.stack.vms.domain.desired_installer import chosen_entry, command_line
from kvmha.stack.vms.domain.format_grub import first_linux

SLES_15 = """
menuentry "Boot from Hard Disk" { exit }
menuentry 'Installation' {
  echo 'Loading kernel ...'
  linuxefi /boot/x86_64/loader/linux splash=silent
  initrdefi /boot/x86_64/loader/initrd
}
menuentry 'Upgrade' {
  linuxefi /boot/x86_64/loader/linux upgrade=1
  initrdefi /boot/x86_64/loader/initrd
}"""
SLES_16 = """menuentry "Install" {
    linux ($root)/boot/x86_64/loader/linux ${extra_cmdline} ${isoboot}
    initrd ($root)/boot/x86_64/loader/initrd
}"""
RHEL = """menuentry 'Install' {
\tlinuxefi /images/pxeboot/vmlinuz inst.stage2=hd:LABEL=RHEL-9 \\
quiet\r
\tinitrdefi /images/pxeboot/initrd.img\r
}"""
DEBIAN = "linux /install.amd/vmlinuz vga=788 --- quiet\ninitrd /install.amd/initrd.gz"
SUSE = "console=ttyS0 kexec_reboot=0 textmode=1"


def vm_with(**install):
    return Vm(name="app1", memory=1 << 30, install=Install(iso="/dvd.iso", **install))


@pytest.mark.parametrize(
    ("menu", "initrd", "arguments"),
    [
        (SLES_15, "/boot/x86_64/loader/initrd", f"splash=silent {SUSE} own=1"),
        (SLES_16, "/boot/x86_64/loader/initrd", f"{SUSE} own=1"),
        (
            RHEL,
            "/images/pxeboot/initrd.img",
            "inst.stage2=hd:LABEL=RHEL-9 quiet console=ttyS0 own=1",
        ),
        (DEBIAN, "/install.amd/initrd.gz", "vga=788 console=ttyS0 own=1 --- quiet"),
    ],
)
def test_the_first_kernel_of_the_menu_gets_the_command_line(menu, initrd, arguments):
    vm = vm_with(cmdline="own=1")
    entry = chosen_entry(vm, first_linux(menu))
    assert (entry.initrd, command_line(vm, entry)) == (initrd, arguments)


def test_an_answer_file_alone_bypasses_only_the_menu_of_suse():
    vm = vm_with(answers="<profile/>")
    assert chosen_entry(vm, first_linux(SLES_15)).kernel == "/boot/x86_64/loader/linux"
    assert chosen_entry(vm, first_linux(RHEL)) is None
    assert chosen_entry(vm, None) is None


@pytest.mark.parametrize("menu", ["", "linux /vmlinuz", "linux /vmlinuz 'open\ninitrd /initrd"])
def test_a_command_line_without_a_kernel_is_an_error(menu):
    with pytest.raises(KvmhaError, match="has no GRUB menu"):
        chosen_entry(vm_with(cmdline="own=1"), first_linux(menu))
