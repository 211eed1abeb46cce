"""Processors and memory of a domain: model, topology, pinning, NUMA, huge pages."""

from __future__ import annotations

from collections.abc import Mapping

from kvmha.core.immutable import immutable
from kvmha.model.domain.parts import (
    attributes,
    attributes_of_each,
    flag,
    more,
    raw,
    size,
    switch,
    xml_value,
)
from kvmha.model.schema.fields import Scalar, parts


@immutable
class MemoryBacking:
    """``vms[].domain.memory_backing``: how host memory backs guest memory."""

    hugepages: bool = flag("Use huge pages of the host's default size.", "hugepages")
    pages: tuple[Mapping[str, Scalar], ...] = attributes_of_each(
        "Huge page sizes to use.",
        "hugepages/page",
        {"size": 1, "unit": "GiB", "nodeset": 0},
    )
    nosharepages: bool = flag("Do not merge identical pages (KSM).", "nosharepages")
    locked: bool = flag("Never swap out guest memory.", "locked")
    discard: bool = flag("Discard the memory contents at shutdown.", "discard")
    source: str | None = xml_value(
        "Memory source: file, anonymous or memfd.", "source@type", "memfd"
    )
    access: str | None = xml_value("Access mode: shared or private.", "access@mode", "shared")
    allocation: Mapping[str, Scalar] = attributes(
        "When the memory is allocated.", "allocation", {"mode": "immediate"}
    )


@immutable
class MemTune:
    """``vms[].domain.memtune``: memory limits of the QEMU process."""

    hard_limit: int | None = size("Maximum memory.", "hard_limit", "5GiB")
    soft_limit: int | None = size("Limit when the host is short of memory.", "soft_limit")
    swap_hard_limit: int | None = size("Maximum memory plus swap.", "swap_hard_limit", "6GiB")
    raw: tuple[str, ...] = raw()


@immutable
class CpuTune:
    """``vms[].domain.cputune``: CPU pinning and scheduling."""

    shares: str | None = xml_value("CPU weight relative to other VMs.", "shares#", 2048)
    period: str | None = xml_value("Period for `quota`, in microseconds.", "period#", 100000)
    quota: str | None = xml_value(
        "CPU time per period for each vCPU, in microseconds.", "quota#", 50000
    )
    global_period: str | None = xml_value(
        "Period for `global_quota`, in microseconds.", "global_period#", 100000
    )
    global_quota: str | None = xml_value(
        "CPU time per period for the whole VM, in microseconds.", "global_quota#", 200000
    )
    emulator_period: str | None = xml_value(
        "Period for `emulator_quota`, in microseconds.", "emulator_period#", 100000
    )
    emulator_quota: str | None = xml_value(
        "CPU time per period for the emulator, in microseconds.", "emulator_quota#", -1
    )
    vcpupins: tuple[Mapping[str, Scalar], ...] = attributes_of_each(
        "Host CPUs that each vCPU is pinned to.",
        "vcpupin",
        {"vcpu": 0, "cpuset": "2-3"},
    )
    emulatorpin: str | None = xml_value(
        "Host CPUs that the emulator is pinned to.", "emulatorpin@cpuset", "0-1"
    )
    iothreadpins: tuple[Mapping[str, Scalar], ...] = attributes_of_each(
        "Host CPUs that each I/O thread is pinned to.", "iothreadpin", {"iothread": 1, "cpuset": 1}
    )
    vcpuscheds: tuple[Mapping[str, Scalar], ...] = attributes_of_each(
        "Scheduler settings, one entry per vCPU, as libvirt writes them.",
        "vcpusched",
        {"vcpus": 0, "scheduler": "fifo", "priority": 1},
    )
    raw: tuple[str, ...] = raw()


@immutable
class NumaTune:
    """``vms[].domain.numatune``: the host NUMA nodes to allocate memory from."""

    memory: Mapping[str, Scalar] = attributes(
        "Allocation policy for all guest memory.", "memory", {"mode": "strict", "nodeset": "0-1"}
    )
    memnodes: tuple[Mapping[str, Scalar], ...] = attributes_of_each(
        "Allocation policy for each guest NUMA node.",
        "memnode",
        {"cellid": 0, "mode": "strict", "nodeset": 0},
    )


@immutable
class NumaCell:
    """``vms[].domain.cpu.numa[]``: a NUMA node of the guest."""

    more: Mapping[str, Scalar] = more({"id": 0, "cpus": "0-1", "memory": 2, "unit": "GiB"})
    distances: tuple[Mapping[str, Scalar], ...] = attributes_of_each(
        "Distances to the other NUMA nodes.", "distances/sibling", {"id": 1, "value": 20}
    )


@immutable
class Cpu:
    """``vms[].domain.cpu``: the CPU model and topology that the guest sees."""

    mode: str | None = xml_value(
        "CPU mode: host-passthrough, host-model, maximum or custom.", "@mode", "host-model"
    )
    match: str | None = xml_value(
        "How the model must match: minimum, exact or strict.", "@match", "exact"
    )
    check: str | None = xml_value(
        "CPU compatibility check: none, partial or full.", "@check", "partial"
    )
    migratable: str | None = switch("Omit CPU features that block migration.", "@migratable")
    model: str | None = xml_value("CPU model.", "model#", "Cascadelake-Server")
    fallback: str | None = xml_value(
        "Fallback to a similar model: allow or forbid.", "model@fallback", "forbid"
    )
    vendor_id: str | None = xml_value(
        "Vendor ID that the guest sees.", "model@vendor_id", "GenuineIntel"
    )
    vendor: str | None = xml_value("Required vendor of the host CPU.", "vendor#", "Intel")
    topology: Mapping[str, Scalar] = attributes(
        "Number of sockets, cores and threads.",
        "topology",
        {"sockets": 1, "dies": 1, "cores": 2, "threads": 2},
    )
    cache: Mapping[str, Scalar] = attributes(
        "CPU cache settings.", "cache", {"mode": "passthrough"}
    )
    maxphysaddr: Mapping[str, Scalar] = attributes(
        "Physical address size.", "maxphysaddr", {"mode": "passthrough"}
    )
    features: tuple[Mapping[str, Scalar], ...] = attributes_of_each(
        "CPU features to enable or disable.", "feature", {"policy": "require", "name": "vmx"}
    )
    numa: tuple[NumaCell, ...] = parts("NUMA nodes of the guest.", NumaCell, "numa/cell")
