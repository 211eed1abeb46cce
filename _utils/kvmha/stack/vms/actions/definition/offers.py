"""Records the virtual hardware that each host supports (its "offer"), for creating VMs.

The records are on the shared filesystems, so they stay available while a host is down.

One node creates a VM for all hosts, and none has libvirt at the time of the first plan. So a record
is a cache, and no part of a plan.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path

from kvmha.core import files, records
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage import Filesystem
from kvmha.model.vms import Vm
from kvmha.stack.host import host
from kvmha.stack.storage import answers
from kvmha.stack.vms.actions.firmware.firmware import swtpm_id
from kvmha.stack.vms.domain import hardware
from kvmha.stack.vms.domain.hardware import Offer, Offers, Swtpm
from kvmha.stack.vms.domain.migration_blockers import shared_tpm, version_in
from kvmha.stack.vms.libvirt import selinux
from kvmha.stack.vms.libvirt.client import SYSTEM, Libvirt

_TIMEOUT = 120.0  # seconds; libvirt starts QEMU to probe it at the first query


def ask(runner: Runner, spec: ClusterSpec) -> Offer:
    """Query libvirt for the virtual hardware that this host supports.

    A hypervisor (kvm or qemu) that the host lacks is left out. SELinux labels are included only if
    SELinux confines the VMs. Raises KvmhaError if libvirt does not respond.
    """
    virsh = partial(Libvirt(runner, SYSTEM).run, timeout=_TIMEOUT)
    capabilities, by_hypervisor = virsh("capabilities"), {}
    for kind in ("kvm", "qemu"):
        with suppress(KvmhaError):
            by_hypervisor[kind] = virsh("domcapabilities", "--arch", "x86_64", "--virttype", kind)
    offer = hardware.offer(capabilities, by_hypervisor)
    labels = offer.labels if offer.labels and selinux.confines_vms(spec) else {}
    return replace(offer, labels=labels, swtpm=_swtpm(runner))


def _swtpm(runner: Runner) -> Swtpm | None:
    """Return swtpm's user id here, and whether TPM state on shared storage is supported.

    Returns None if swtpm is missing or broken, which must not hold up VMs without a TPM.
    """
    try:
        swtpm = version_in(runner.run(["swtpm", "--version"]).stdout)
        libvirt = version_in(Libvirt(runner).version())
        return Swtpm(swtpm_id(), shared_tpm(libvirt=libvirt, swtpm=swtpm))
    except KvmhaError:
        return None


def record(runner: Runner, spec: ClusterSpec, node: str) -> None:
    """Write the supported hardware of this host, ``node``, to each mounted cluster filesystem."""
    if not (homes := _mounted(spec)):
        return
    text = records.text_of(ask(runner, spec), sort_keys=True)
    for filesystem in homes:
        answers.require(filesystem, spec.deadlines.answer.total_seconds())
        if files.read(_path(filesystem, node)) != text:
            files.write(_path(filesystem, node), text, mode=0o644)


def is_recorded(runner: Runner, spec: ClusterSpec, node: str) -> bool:
    """Return True if this host's hardware records exist and are up to date."""
    try:
        texts = {files.read(_path(filesystem, node)) for filesystem in _mounted(spec)}
        return any(texts) and texts == {records.text_of(ask(runner, spec), sort_keys=True)}
    except (KvmhaError, OSError):  # ``record`` reports why
        return False


def _mounted(spec: ClusterSpec) -> list[Filesystem]:
    return [item for item in spec.storage.filesystems if host.type_at(item.mount) == item.type]


def gather(runner: Runner, spec: ClusterSpec, vm: Vm, minion: str) -> Offers:
    """Return the supported hardware of each host that may run ``vm``, from their records.

    This host's libvirt is queried directly, if it responds.
    """
    filesystem = spec.filesystem_of(vm)
    assert filesystem is not None  # its files are being written
    offers = {}
    for node in (node for node in spec.nodes if node.name not in vm.avoid):
        path = _path(filesystem, node.name)
        offers[node.name] = records.parse_cache(Offer, files.read(path), path)
        if node.minion_id == minion:
            with suppress(KvmhaError):
                offers[node.name] = ask(runner, spec)
    return offers


def _path(filesystem: Filesystem, node: str) -> Path:
    return Path(filesystem.mount, answers.FOLDER, f"host-{node}.json")
