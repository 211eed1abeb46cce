"""Validation rules for ``vms[].domain``, and its consistency with the VM's other keys."""

from __future__ import annotations

import math
from collections.abc import Iterator

from kvmha.core import values, xml_text
from kvmha.core.errors import KvmhaError, Problem
from kvmha.model.cluster import ClusterSpec
from kvmha.model.domain import Domain
from kvmha.model.rule_helpers import repeated
from kvmha.model.rules import rule
from kvmha.model.schema.fields import values_in
from kvmha.model.vms import Vm

_RAW = ("*", "metadata/*")


@rule("vms[].memory", "vms[].domain.current_memory", "vms[].domain.max_memory.size")
def memory_fits_into_its_limits(spec: ClusterSpec) -> Iterator[Problem]:
    """Require ``memory`` to be between ``current_memory`` and ``max_memory``."""
    for place, vm, domain in _domains(spec):
        have = values.size(vm.memory)
        if domain.current_memory is not None and domain.current_memory > vm.memory:
            message = f"{values.size(domain.current_memory)} is more than the VM's memory ({have})"
            hint = "increase memory, or reduce current_memory"
            yield Problem(f"{place}.current_memory", message, hint, "DOMAIN_MEMORY")
        if domain.max_memory is not None and domain.max_memory.size < vm.memory:
            message = f"{values.size(domain.max_memory.size)} is less than the VM's memory ({have})"
            hint = "reduce memory, or increase max_memory.size"
            yield Problem(f"{place}.max_memory.size", message, hint, "DOMAIN_MEMORY")


@rule("vms[].vcpus", "vms[].domain.vcpu")
def processors_fit_into_their_number(spec: ClusterSpec) -> Iterator[Problem]:
    """Require ``vcpu.current`` to be between 1 and the VM's ``vcpus``."""
    for place, vm, domain in _domains(spec):
        current = domain.vcpu.get("current")
        if current is None:
            continue
        if str(current) not in map(str, range(1, vm.vcpus + 1)):
            message = f"must be a number from 1 to {vm.vcpus} (the VM's vcpus)"
            hint = "set vcpus to the maximum, and this key to the number enabled at startup"
            yield Problem(f"{place}.vcpu.current", message, hint, "DOMAIN_VCPUS")


@rule("vms[].machine", "vms[].domain.os.machine")
def machine_is_said_once(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse conflicting machine types in ``machine`` and ``domain.os.machine``."""
    for place, vm, domain in _domains(spec):
        machine = domain.os.machine if domain.os else None
        if vm.machine and machine and machine != vm.machine:
            message = f"{machine!r} conflicts with the VM's machine type {vm.machine!r}"
            yield Problem(
                f"{place}.os.machine", message, "remove one of the two keys", "DOMAIN_MACHINE"
            )


@rule("vms[].domain.devices.disks[].target")
def disks_of_a_domain_have_a_target(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a unique ``target.dev`` for each disk in ``domain``: it identifies the disk."""
    for place, vm, domain in _domains(spec):
        disks = domain.devices.disks if domain.devices else ()
        placed = [(f"{place}.devices.disks[{i}].target.dev", disk) for i, disk in enumerate(disks)]
        for where, disk in placed:
            if not disk.target.get("dev"):
                hint = "for example {dev: vda, bus: virtio}"
                yield Problem(
                    where, f"is required for every disk of '{vm.name}'", hint, "DOMAIN_DISK_TARGET"
                )
        named = [
            (where, "", disk.target["dev"]) for where, disk in placed if disk.target.get("dev")
        ]
        yield from repeated(named, hint="give every disk its own target", code="DOMAIN_DISK_TARGET")


@rule("vms[].domain.cpu.topology")
def topology_has_all_vcpus(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a CPU topology to have as many CPUs as ``vcpus``: libvirt starts no other domain."""
    for place, vm, domain in _domains(spec):
        topology = domain.cpu.topology if domain.cpu else {}
        counts = [count for count in topology.values() if isinstance(count, int)]
        is_whole = {"sockets", "cores", "threads"} <= set(topology) and len(counts) == len(topology)
        if is_whole and math.prod(counts) != vm.vcpus:
            message = f"has {math.prod(counts)} CPUs, but vcpus is {vm.vcpus}"
            hint = f"for example {{sockets: 1, cores: {vm.vcpus}, threads: 1}}"
            yield Problem(f"{place}.cpu.topology", message, hint, "DOMAIN_TOPOLOGY")


@rule("vms[].domain.uuid")
def uuids_differ(spec: ClusterSpec) -> Iterator[Problem]:
    """Require unique UUIDs: libvirt identifies a domain by its UUID."""
    uuids = ((f"{place}.uuid", vm.name, domain.uuid) for place, vm, domain in _domains(spec))
    named = ((place, name, uuid.lower()) for place, name, uuid in uuids if uuid)
    yield from repeated(
        named, hint="omit uuid to get a generated one", code="DOMAIN_UUID_DUPLICATE"
    )


@rule("vms[].domain")
def raw_words_are_xml(spec: ClusterSpec) -> Iterator[Problem]:
    """Require each ``raw`` or ``metadata`` entry to be one well-formed XML element."""
    for place, _, domain in _domains(spec):
        for where, text, _ in values_in(domain, place, lambda meta: meta.xml in _RAW):
            try:
                xml_text.parse(text, "it")
            except KvmhaError as error:
                reason = error.reason if isinstance(error, xml_text.NotXml) else error.message
                message = f"is not a well-formed XML element: {reason}"
                yield Problem(where, message, "for example <x y='1'/>", "DOMAIN_RAW")


def _domains(spec: ClusterSpec) -> Iterator[tuple[str, Vm, Domain]]:
    for index, vm in enumerate(spec.vms):
        if vm.domain is not None:
            yield f"vms[{index}].domain", vm, vm.domain
