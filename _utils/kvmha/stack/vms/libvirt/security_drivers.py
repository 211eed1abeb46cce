"""Finds pillar settings that need AppArmor or SELinux on a host where it is not active.

That happens, for example, after the move to SLES 16.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from kvmha.core import files
from kvmha.model.cluster import ClusterSpec

ACTIVE = Path("/sys/kernel/security/lsm")
_MODULES = ("apparmor", "selinux")


def problems(spec: ClusterSpec, minion: str, active: Path = ACTIVE) -> Iterator[str]:
    """Yield each setting with which libvirt or a VM could not start on the host of ``minion``."""
    modules = files.read(active)
    if modules is None:
        return
    lacking = {*_MODULES} - {*modules.strip().split(",")}
    for place, name in _named(spec, spec.name_of_minion(minion)):
        if name in lacking:
            yield f"{place} names {name}, which is not active on this host (hint: remove it)"


def _named(spec: ClusterSpec, node: str) -> Iterator[tuple[str, object]]:
    yield "libvirt.qemu_conf.security_driver", spec.libvirt.qemu_conf.get("security_driver")
    for vm in spec.vms:
        if vm.domain and node not in vm.avoid and vm.pinned_to in ("", node):
            labels = (label for label in vm.domain.seclabels if label.type != "none")
            yield from ((f"domain.seclabels of {vm.name}", label.model) for label in labels)
