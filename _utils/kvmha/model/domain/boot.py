"""What a domain boots and what its machine has: firmware, kernel, features, clock."""

from __future__ import annotations

from collections.abc import Mapping

from kvmha.core.immutable import immutable
from kvmha.model.domain.parts import (
    attributes,
    attributes_of_each,
    consent,
    flag,
    more,
    raw,
    switch,
    xml_value,
    xml_values,
)
from kvmha.model.schema.fields import Scalar, part, parts


@immutable
class Entry:
    """``vms[].domain.sysinfo.system[]``: one entry in a firmware table."""

    name: str | None = xml_value("Name.", "@name", "serial")
    value: str | None = xml_value("Value.", "#", "4711", one_line=False)


@immutable
class Sysinfo:
    """``vms[].domain.sysinfo``: system information that the firmware reports to the guest."""

    type: str | None = xml_value("Type: smbios or fwcfg.", "@type", "smbios")
    bios: tuple[Entry, ...] = parts("BIOS information.", Entry, "bios/entry")
    system: tuple[Entry, ...] = parts("System information.", Entry, "system/entry")
    board: tuple[Entry, ...] = parts("Baseboard information.", Entry, "baseBoard/entry")
    chassis: tuple[Entry, ...] = parts("Chassis information.", Entry, "chassis/entry")
    oem_strings: tuple[Entry, ...] = parts("OEM strings.", Entry, "oemStrings/entry")
    raw: tuple[str, ...] = raw()


@immutable
class Os:
    """``vms[].domain.os``: machine type, firmware and boot settings."""

    firmware: str | None = xml_value(
        "Firmware type: efi or bios. libvirt selects the files.", "@firmware", "efi"
    )
    type: str | None = xml_value("OS type: hvm, or a hypervisor-specific type.", "type#", "hvm")
    arch: str | None = xml_value("Architecture.", "type@arch", "aarch64")
    machine: str | None = xml_value("Machine type.", "type@machine", "q35")
    firmware_features: tuple[Mapping[str, Scalar], ...] = attributes_of_each(
        "Required firmware features.",
        "firmware/feature",
        {"enabled": "yes", "name": "secure-boot"},
    )
    loader: str | None = xml_value(
        "Path of the firmware image.", "loader#", "/usr/share/qemu/ovmf-x86_64-smm-code.bin"
    )
    loader_options: Mapping[str, Scalar] = attributes(
        "Attributes of the firmware image.",
        "loader",
        {"readonly": "yes", "secure": "yes", "type": "pflash"},
    )
    nvram: str | None = xml_value(
        "Path of the UEFI variable store.", "nvram#", "/srv/vmstore/web1/vars.bin"
    )
    nvram_options: Mapping[str, Scalar] = attributes(
        "Attributes of the variable store, such as its template.",
        "nvram",
        {"template": "/usr/share/qemu/ovmf-x86_64-vars.bin"},
    )
    kernel: str | None = xml_value(
        "Kernel to boot directly.", "kernel#", "/srv/vmstore/web1/vmlinuz"
    )
    initrd: str | None = xml_value(
        "Initial RAM disk for the kernel.", "initrd#", "/srv/vmstore/web1/initrd"
    )
    cmdline: str | None = xml_value(
        "Kernel command line.", "cmdline#", "console=ttyS0", one_line=False
    )
    dtb: str | None = xml_value("Device tree.", "dtb#", "/srv/vmstore/web1/board.dtb")
    boot: tuple[str, ...] = xml_values(
        "Boot devices in order: hd, cdrom, network or fd.", "boot@dev", ["hd"]
    )
    bootmenu: Mapping[str, Scalar] = attributes(
        "Boot menu.", "bootmenu", {"enable": "yes", "timeout": 3000}
    )
    bios: Mapping[str, Scalar] = attributes(
        "BIOS options.", "bios", {"useserial": "yes", "rebootTimeout": 0}
    )
    smbios: str | None = xml_value(
        "Source of the SMBIOS data: emulate, host or sysinfo.", "smbios@mode", "sysinfo"
    )
    raw: tuple[str, ...] = raw()


@immutable
class HyperV:
    """``vms[].domain.features.hyperv``: Hyper-V enlightenments for Windows guests."""

    mode: str | None = xml_value("Mode: custom or passthrough.", "@mode", "custom")
    relaxed: str | None = switch("Relaxed timer constraints.", "relaxed@state")
    vapic: str | None = switch("Virtual APIC.", "vapic@state")
    spinlocks: Mapping[str, Scalar] = attributes(
        "Spinlocks.", "spinlocks", {"state": "on", "retries": 8191}
    )
    vpindex: str | None = switch("Virtual processor index.", "vpindex@state")
    runtime: str | None = switch("Virtual processor run time.", "runtime@state")
    synic: str | None = switch("Synthetic interrupt controller.", "synic@state")
    stimer: str | None = switch("Synthetic timers.", "stimer@state")
    stimer_direct: str | None = switch("Direct mode for synthetic timers.", "stimer/direct@state")
    reset: str | None = switch("Hypervisor reset.", "reset@state")
    vendor_id: Mapping[str, Scalar] = attributes(
        "Hypervisor vendor ID.", "vendor_id", {"state": "on", "value": "KVM Hv"}
    )
    frequencies: str | None = switch("Expose the frequency MSRs.", "frequencies@state")
    reenlightenment: str | None = switch("Notify the guest of migrations.", "reenlightenment@state")
    tlbflush: str | None = switch("Paravirtualized TLB flush.", "tlbflush@state")
    ipi: str | None = switch("Paravirtualized inter-processor interrupts.", "ipi@state")
    evmcs: str | None = switch(
        "Enlightened VMCS for nested virtualization.", "evmcs@state", off=True
    )
    raw: tuple[str, ...] = raw()


@immutable
class KvmFeatures:
    """``vms[].domain.features.kvm``: KVM features that the guest sees."""

    hidden: str | None = switch("Hide KVM from the guest.", "hidden@state")
    hint_dedicated: str | None = switch(
        "Report to the guest that its vCPUs are dedicated.", "hint-dedicated@state"
    )
    poll_control: str | None = switch("Let the guest control polling.", "poll-control@state")
    raw: tuple[str, ...] = raw()


@immutable
class Features:
    """``vms[].domain.features``: hypervisor features."""

    acpi: bool = flag("ACPI, which the guest needs for a graceful shutdown.", "acpi")
    apic: bool = flag("APIC.", "apic")
    pae: bool = flag("Physical address extension: more than 4 GiB for 32-bit guests.", "pae")
    hyperv: HyperV | None = part("Hyper-V enlightenments for Windows guests.", HyperV, "hyperv")
    kvm: KvmFeatures | None = part("Of KVM.", KvmFeatures, "kvm")
    pmu: Mapping[str, Scalar] = attributes("Performance monitoring unit.", "pmu", {"state": "off"})
    vmport: Mapping[str, Scalar] = attributes(
        "VMware I/O port emulation.", "vmport", {"state": "off"}
    )
    smm: Mapping[str, Scalar] = attributes("System management mode.", "smm", {"state": "on"})
    ioapic: Mapping[str, Scalar] = attributes("IOAPIC.", "ioapic", {"driver": "kvm"})
    gic: Mapping[str, Scalar] = attributes("Interrupt controller (ARM).", "gic", {"version": 3})
    pvspinlock: Mapping[str, Scalar] = attributes(
        "Paravirtualized spinlocks.", "pvspinlock", {"state": "on"}
    )
    vmcoreinfo: Mapping[str, Scalar] = attributes(
        "Guest kernel information for memory dumps.", "vmcoreinfo", {"state": "on"}
    )
    raw: tuple[str, ...] = raw()


@immutable
class Clock:
    """``vms[].domain.clock``: the guest's clock and timers."""

    offset: str | None = xml_value(
        "Clock offset: utc, localtime, timezone, variable or absolute.", "@offset", "utc"
    )
    timers: tuple[Mapping[str, Scalar], ...] = attributes_of_each(
        "Timers.", "timer", {"name": "hpet", "present": "no"}
    )
    more: Mapping[str, Scalar] = more({"timezone": "Europe/Berlin"})
    raw: tuple[str, ...] = raw()


@immutable
class SecLabel:
    """``vms[].domain.seclabels[]``: a security label that confines the VM on the host."""

    model: str | None = xml_value("Security model: selinux, apparmor or dac.", "@model", "selinux")
    type: str | None = xml_value("Label type: dynamic, static or none.", "@type", "dynamic")
    relabel: str | None = consent("Relabel the VM's files.", "@relabel")
    label: str | None = xml_value(
        "Security label.", "label#", "system_u:system_r:svirt_t:s0:c392,c662"
    )
    baselabel: str | None = xml_value("Base for a dynamic label.", "baselabel#", "a:b:c:s0")
