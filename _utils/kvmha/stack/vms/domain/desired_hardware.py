"""Default hardware: which VMs get it, and what it consists of.

Sources: https://libvirt.org/formatdomain.html, https://libvirt.org/kbase/secureboot.html.
"""

from __future__ import annotations

from kvmha.core.errors import Refused
from kvmha.core.xml_text import select
from kvmha.model.cluster import ClusterSpec
from kvmha.model.domain import Domain
from kvmha.model.vms import Vm
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import hardware as domain_hardware
from kvmha.stack.vms.domain import tpm_migration
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.domain.hardware import I440FX, Q35, Hardware, Offers
from kvmha.stack.vms.domain.merge import owned

WINDOWS = "windows"
AGENT = "org.qemu.guest_agent.0"  # the name that the guest's agent looks for
# What a plan shows in place of a choice: the hosts record their offers later in the deployment.
_BEST_CPU, _NEWEST = "(the best that all hosts have)", "(the newest that all hosts have)"
_UNDECIDED = {Q35: f"pc-q35-{_NEWEST}", I440FX: f"pc-i440fx-{_NEWEST}"}
_IDE = "devices/disk/target[@bus='ide' or starts-with(@dev, 'hd')]"
_ONLY_I440FX = (
    f"{_IDE} | devices/disk[@device='floppy'] | devices/controller[@type='ide' or @model='pci-root'"
    " or starts-with(@model, 'piix')] | devices[not(controller[@model='pcie-root-port'])]/*/address"
    "[@slot]"
)
# pvpanic. With the model hyperv, QEMU would halt Windows before it has written its dump.
_PANIC = "isa"
# Those that need nothing special of the host, and do not prevent a migration.
_ENLIGHTENMENTS = (
    *("relaxed", "vapic", "spinlocks", "vpindex", "runtime", "synic", "stimer"),
    *("frequencies", "tlbflush", "ipi"),
)


def choose(
    spec: ClusterSpec, vm: Vm, plain: Element, stored: Element | None, offers: Offers | None
) -> Hardware | None:
    """Return the hardware of ``vm``; None if it gets no defaults.

    ``plain`` is its domain without them. Without ``offers``, new choices are only described.
    """
    was = domain_hardware.recorded(stored)
    is_pc = select(plain, "os/type[@arch='x86_64']") and domain_hardware.family_of(plain)
    if not is_pc or plain.get("type") not in ("kvm", "qemu") or (vm.domain and vm.domain.whole):
        return None
    if stored is not None and not (was or vm.os):
        return None
    defaults, hypervisor = spec.vm_defaults, plain.get("type")
    system = vm.os or (was.os if was else defaults.os or "linux")
    if stored is not None:
        _refuse_other_firmware(vm, system, was, plain, stored)
    cpu = was.cpu if was and was.type == hypervisor else defaults.cpu
    if not cpu:
        cpu = _BEST_CPU if offers is None else domain_hardware.best_cpu(offers, hypervisor)
    machine = _machine(spec, plain, stored)
    if machine in _UNDECIDED and not (was and was.machine == machine):
        machine = (
            _UNDECIDED[machine] if offers is None else domain_hardware.best_machine(offers, machine)
        )
    _refuse_unfit(vm, system, machine, plain)
    panic = was.panic if was else _PANIC if stored is None else ""
    version = was.version if was else "2" if stored is None and system == WINDOWS else ""
    cdrom = was.cdrom if was else "yes" if stored is None else ""
    tpm = was.tpm if was else tpm_migration.choose(spec, vm, offers) if stored is None else ""
    return Hardware(system, hypervisor, cpu, machine, panic, version, cdrom, tpm)


def _machine(spec: ClusterSpec, plain: Element, stored: Element | None) -> str:
    """Return the machine type that the VM has or is to get, or its alias."""
    was, named = domain_hardware.recorded(stored), domain_hardware.machine_of(plain)
    if stored is None:
        usual = spec.vm_defaults.machine or Q35
        needed = I440FX if select(plain, _ONLY_I440FX) else ""
        family = domain_hardware.family(named) if named else needed
    else:
        usual = was.machine if was else domain_hardware.machine_of(stored) or I440FX
        family = domain_hardware.family(named) if named else ""
    return usual if family in ("", domain_hardware.family(usual)) else family


def _refuse_other_firmware(
    vm: Vm, system: str, was: Hardware | None, plain: Element, stored: Element
) -> None:
    """Refuse to switch between BIOS and UEFI by ``os`` alone: the guest would no longer boot."""
    if select(plain, "os[@firmware or loader]"):
        return
    if system == WINDOWS and not select(stored, "os[@firmware='efi' or loader/@type='pflash']"):
        raise Refused(
            f"{vm.name} boots with BIOS, and os: windows would switch it to UEFI",
            hint="remove os; or convert the guest, then also set domain: {os: {firmware: efi}}",
        )
    if was and was.os == WINDOWS and system != WINDOWS:
        raise Refused(
            f"{vm.name} would lose its UEFI and TPM with os: {system}",
            hint="set os: windows; or confirm the firmware with domain: {os: {firmware: bios}}",
        )


def _refuse_unfit(vm: Vm, system: str, machine: str, plain: Element) -> None:
    is_q35 = domain_hardware.family(machine) == Q35
    if is_q35 and select(plain, _IDE):
        raise Refused(
            f"{vm.name} has an IDE disk, but its q35 machine has no IDE",
            hint="set bus: sata for the disk",
        )
    if system == WINDOWS and not is_q35:
        raise Refused(
            f"{vm.name} needs a q35 machine for the Secure Boot of os: windows",
            hint="set machine: q35, and bus: sata in place of ide",
        )


def add(root: Element, vm: Vm, hardware: Hardware, stored: Element | None, log: str) -> None:
    """Add the default hardware to ``root``. ``log`` is the file for the serial console."""
    settings, devices = vm.domain or Domain(), root.find("devices")
    if vm.machine in ("", Q35, I440FX):
        root.find("os/type").set("machine", hardware.machine)
    has_mode = settings.cpu and settings.cpu.mode not in (None, "custom")
    if not has_mode and not is_foreign(stored, "cpu[@mode or model]", "cpu@mode", "cpu.model"):
        # libvirt's own check rejects some models that it reports as usable.
        cpu = domain.add(root, "cpu", mode="custom", match="exact", check="none")
        domain.add(cpu, "model", hardware.cpu, fallback="forbid")
    sleep = domain.add(root, "pm")  # the resource agent takes a sleeping guest for a failed one
    domain.add(sleep, "suspend-to-mem", enabled="no")
    domain.add(sleep, "suspend-to-disk", enabled="no")
    for driver in select(devices, "disk[@device='disk']/driver"):
        driver.set("discard", "unmap")
    serial = devices.find("serial")
    serial.clear()
    serial.set("type", "pty")
    domain.add(serial, "log", file=log, append="on")
    domain.add(serial, "target", port="0")
    if devices.find("channel") is None:
        add_agent_channel(devices)
    if _lacks(vm, stored, "rng", "rngs"):
        rng = domain.add(devices, "rng", model="virtio")
        domain.add(rng, "backend", "/dev/urandom", model="random")
    if _lacks(vm, stored, "graphics", "graphics"):
        # A socket, because any user of the host could connect to a local port.
        domain.add(domain.add(devices, "graphics", type="vnc"), "listen", type="socket")
    if _lacks(vm, stored, "video", "videos"):
        domain.add(domain.add(devices, "video"), "model", type="vga")
    if hardware.panic:
        root.find("on_crash").text = "preserve"  # until the resource agent has seen the reason
        if _lacks(vm, stored, "panic", "panics"):
            domain.add(devices, "panic", model=hardware.panic)
    if hardware.os == WINDOWS:
        _add_windows(root, vm, stored)
        if hardware.version:
            domain.add(root, "genid")
            _add_socket(root, vm, stored)
    domain_hardware.record(root, hardware)


def fit_cores(root: Element, vm: Vm) -> None:
    """Give a single socket all vCPUs, also in a restored VM: libvirt refuses any other number."""
    if not (vm.domain and vm.domain.cpu and vm.domain.cpu.topology):
        for topology in select(root, "cpu/topology[not(@*[name() != 'cores'] != 1)]"):
            topology.set("cores", str(vm.vcpus))


def _add_socket(root: Element, vm: Vm, stored: Element | None) -> None:
    """libvirt would make a socket of each vCPU, and desktop editions of Windows use only two."""
    named = vm.domain.cpu if vm.domain else None
    if (named and named.topology) or is_foreign(stored, "cpu/topology", "cpu.topology"):
        return
    if root.find("cpu") is None:
        domain.add(root, "cpu")
    domain.add(root.find("cpu"), "topology", sockets="1", cores=str(vm.vcpus), threads="1")


def add_agent_channel(devices: Element) -> None:
    """Add the channel of the guest's agent."""
    domain.add(domain.add(devices, "channel", type="unix"), "target", type="virtio", name=AGENT)


def _add_windows(root: Element, vm: Vm, stored: Element | None) -> None:
    system, features, clock, devices = map(root.find, ("os", "features", "clock", "devices"))
    named = vm.domain.os if vm.domain else None
    has_firmware = named and (named.loader or named.firmware == "bios")
    if not has_firmware and not is_foreign(stored, "os/loader[text()]", "os.loader"):
        system.set("firmware", "efi")
        firmware = domain.add(system, "firmware")
        domain.add(firmware, "feature", enabled="yes", name="enrolled-keys")
        domain.add(firmware, "feature", enabled="yes", name="secure-boot")
        domain.add(system, "loader", secure="yes")  # libvirt before 8.6 needs it as well
        domain.add(features, "smm", state="on")
    if _lacks(vm, stored, "tpm", "tpms"):
        tpm = domain.add(devices, "tpm", model="tpm-crb")
        domain.add(tpm, "backend", type="emulator", version="2.0")
    domain.add(devices, "input", type="tablet", bus="usb")
    clock.set("offset", "localtime")
    domain.add(clock, "timer", name="rtc", tickpolicy="catchup")
    domain.add(clock, "timer", name="pit", tickpolicy="delay")
    domain.add(clock, "timer", name="hpet", present="no")
    if root.get("type") == "kvm":  # emulation has no Hyper-V interface
        domain.add(clock, "timer", name="hypervclock", present="yes")
        hyperv = domain.add(features, "hyperv")
        for name in _ENLIGHTENMENTS:
            domain.add(hyperv, name, state="on")
        hyperv.find("spinlocks").set("retries", "8191")


def _lacks(vm: Vm, stored: Element | None, tag: str, key: str) -> bool:
    """Return True if neither ``domain`` nor somebody else has given the VM such a device."""
    named = vm.domain and vm.domain.devices and getattr(vm.domain.devices, key)
    return not named and not is_foreign(stored, f"devices/{tag}", tag)


def is_foreign(stored: Element | None, path: str, *addresses: str) -> bool:
    """Return True if ``stored`` has ``path``, and none of ``addresses`` came from the pillar."""
    if stored is None or not select(stored, path):
        return False
    return not any(name.startswith(addresses) for name in owned(stored))


def guessed(spec: ClusterSpec, vm: Vm, root: Element, offers: Offers) -> list[str]:
    """Return a note if the hardware in ``root`` was chosen without knowing all hosts."""
    unknown = ", ".join(domain_hardware.unknown_hosts(offers, vm.type))
    named = spec.vm_defaults.cpu or (vm.domain and vm.domain.cpu)
    if not unknown or named:
        return []
    cpu, machine = root.findtext("cpu/model"), domain_hardware.machine_of(root)
    return [
        f"hardware of {vm.name}: CPU {cpu} and machine {machine} "
        f"were chosen without knowing {unknown}; for a newer CPU, set domain.cpu.model"
    ]


def advice(vm: Vm, root: Element) -> list[str]:
    """Return a note on what the domain ``root`` lacks, and the setting that adds it."""
    if (
        domain_hardware.recorded(root)
        or not domain_hardware.family_of(root)
        or select(root, "os/type[@arch!='x86_64']")
    ):
        return []
    sleeps = not select(root, "pm/suspend-to-mem[@enabled='no']")
    if vm.domain and vm.domain.whole:
        setting = "domain.suspend_to_mem: {enabled: false}"
        return (
            [f"hardware of {vm.name}: the guest can go to sleep; set {setting}"] if sleeps else []
        )
    lacking = {
        "a CPU that current Linux boots on": not select(root, "cpu[@mode or model]"),
        "a fixed machine type": domain_hardware.machine_of(root) in ("", Q35, I440FX),
        "fixed PCI addresses": not select(root, "devices/*/address[@slot]"),
        "no sleep states": sleeps,
    }
    better = ", ".join(text for text, lacks in lacking.items() if lacks)
    setting = "os: linux (see docs/how-to/add-vm.md#older-vms)"
    return [f"hardware of {vm.name}: for {better}, set {setting}"] if better else []
