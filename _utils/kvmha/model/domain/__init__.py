"""``vms[].domain``: the whole of a libvirt domain as data, laid over what the shorthand builds."""

from __future__ import annotations

from collections.abc import Mapping

from kvmha.core.immutable import immutable
from kvmha.model.domain.boot import Clock, Features, Os, SecLabel, Sysinfo
from kvmha.model.domain.cpu import Cpu, CpuTune, MemoryBacking, MemTune, NumaTune
from kvmha.model.domain.devices import Devices
from kvmha.model.domain.parts import attributes, attributes_of_each, raw, size, switch, xml_value
from kvmha.model.schema.fields import Scalar, field, part, parts


@immutable
class MaxMemory:
    """``vms[].domain.max_memory``: limits for memory hotplug."""

    size: int = field(
        "size", "Maximum memory, including hotplugged memory.", xml="#", example="16GiB"
    )
    slots: str | None = xml_value("Number of memory slots.", "@slots", 4)


@immutable
class Domain:
    """``vms[].domain``: libvirt domain settings. The name, memory size and number of virtual CPUs
    come from the VM's own keys.
    """

    whole: bool = field(
        "boolean",
        "Treat these settings as complete: add no defaults such as ACPI, a serial port or a "
        "memory balloon. An export sets this key.",
        default=False,
        example=True,
    )
    type: str | None = xml_value("Hypervisor. Default: the VM's `type`.", "@type", "xen")
    uuid: str | None = xml_value(
        "UUID for a new domain; an existing UUID is kept. Default: derived by kvmha, or chosen "
        "by libvirt if `whole` is set.",
        "uuid#",
        "c7a5fdbd-cdaf-9455-926a-d65c16db1809",
    )
    genid: str | None = xml_value(
        "VM generation ID. A restore or revert replaces it, until this value changes.",
        "genid#",
        "43dc0cf8-809b-4adb-9bea-a9abb5f3d90e",
    )
    title: str | None = xml_value("Short description.", "title#", "Books")
    description: str | None = xml_value(
        "Long description.", "description#", "accounting of branch 7", one_line=False
    )
    metadata: tuple[str, ...] = field(
        "word",
        "XML metadata of other applications, each element with its own namespace.",
        xml="metadata/*",
        many=True,
        default=(),
        example=["<note xmlns='urn:example'>moved</note>"],
    )
    max_memory: MaxMemory | None = part("Limits for memory hotplug.", MaxMemory, "maxMemory")
    current_memory: int | None = size(
        "Memory that the balloon leaves to the guest. Default: all of `memory`.",
        "currentMemory",
        "2GiB",
    )
    dump_core: str | None = switch(
        "Include guest memory in core dumps of the QEMU process.", "memory@dumpCore", off=True
    )
    memory_backing: MemoryBacking | None = part(
        "How host memory backs guest memory.", MemoryBacking, "memoryBacking"
    )
    memtune: MemTune | None = part("Memory limits of the QEMU process.", MemTune, "memtune")
    vcpu: Mapping[str, Scalar] = attributes(
        "vCPU options, such as the number enabled at startup and their placement on the host.",
        "vcpu",
        {"placement": "static", "cpuset": "0-3", "current": 2},
    )
    vcpus: tuple[Mapping[str, Scalar], ...] = attributes_of_each(
        "State of individual vCPUs.",
        "vcpus/vcpu",
        {"id": 0, "enabled": "yes", "hotpluggable": "no"},
    )
    iothreads: str | None = xml_value("Number of I/O threads.", "iothreads#", 2)
    iothread_ids: tuple[Mapping[str, Scalar], ...] = attributes_of_each(
        "IDs of the I/O threads.", "iothreadids/iothread", {"id": 1}
    )
    cputune: CpuTune | None = part("CPU pinning and scheduling.", CpuTune, "cputune")
    numatune: NumaTune | None = part(
        "Host NUMA nodes to allocate memory from.", NumaTune, "numatune"
    )
    partition: str | None = xml_value(
        "Resource partition (cgroup) on the host.", "resource/partition#", "/machine/production"
    )
    sysinfo: Sysinfo | None = part(
        "System information that the firmware reports.", Sysinfo, "sysinfo"
    )
    os: Os | None = part("Machine type, firmware and boot settings.", Os, "os")
    features: Features | None = part("Hypervisor features.", Features, "features")
    cpu: Cpu | None = part("CPU model and topology.", Cpu, "cpu")
    clock: Clock | None = part("Clock and timers.", Clock, "clock")
    on_poweroff: str | None = xml_value(
        "Action when the guest powers off.", "on_poweroff#", "destroy"
    )
    on_reboot: str | None = xml_value("Action when the guest reboots.", "on_reboot#", "restart")
    on_crash: str | None = xml_value("Action when the guest crashes.", "on_crash#", "destroy")
    on_lockfailure: str | None = xml_value(
        "Action when the disk locks are lost.", "on_lockfailure#", "poweroff"
    )
    suspend_to_mem: Mapping[str, Scalar] = attributes(
        "Allow suspend to RAM (S3).", "pm/suspend-to-mem", {"enabled": "no"}
    )
    suspend_to_disk: Mapping[str, Scalar] = attributes(
        "Allow suspend to disk (S4).", "pm/suspend-to-disk", {"enabled": "no"}
    )
    perf: tuple[Mapping[str, Scalar], ...] = attributes_of_each(
        "Performance monitoring events.", "perf/event", {"name": "cmt", "enabled": "yes"}
    )
    devices: Devices | None = part("Devices.", Devices, "devices")
    seclabels: tuple[SecLabel, ...] = parts("Security labels.", SecLabel, "seclabel")
    raw: tuple[str, ...] = raw()
