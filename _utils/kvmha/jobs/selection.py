"""Selecting the VMs of a command by pattern, tag, tier or host.

Selectors are part of ``name``. Salt's grants restrict only the arguments that they list, so a new
argument such as ``tag=`` would widen every grant that restricts ``name``.
"""

from __future__ import annotations

import functools
from collections.abc import Callable, Sequence
from fnmatch import fnmatchcase

from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.names import is_selector
from kvmha.jobs.gather import observe_cluster
from kvmha.jobs.nodes import Nodes
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import known
from kvmha.observing.facts.aspects import BASIC
from kvmha.observing.facts.snapshot import Snapshot


def selected(master: Master, words: Sequence[str], kinds: tuple[str, ...] = ("",)) -> list[str]:
    """Return ``words`` with each selector replaced by its VMs, in the order of the pillar.

    ``kinds`` limits that to the selectors that begin with one of these, such as ``tag:``.
    Raises Refused if a selector matches nothing: to many commands, no name means all VMs.
    """
    pillar, cluster = master.cluster(None)

    @functools.cache
    def look() -> Snapshot:
        return observe_cluster(Nodes.of(master, pillar, cluster), BASIC, is_view=True)

    found = (
        _matching(cluster, it, look) if is_selector(it) and it.startswith(kinds) else [it]
        for it in words
    )
    return list(dict.fromkeys(name for names in found for name in names))


def _matching(cluster: ClusterSpec, selector: str, look: Callable[[], Snapshot]) -> list[str]:
    vms, hint = cluster.vms, "salt-run kvmha.vms lists them"
    match selector.split(":", 1):
        case ["tag", tag]:
            names = [vm.name for vm in vms if tag in vm.tags]
            hint = known(tag, sorted({it for vm in vms for it in vm.tags}))
        case ["tier", tier]:
            names = [vm.name for vm in vms if vm.tier and vm.tier == tier]
            hint = known(tier, sorted({vm.tier for vm in vms if vm.tier}))
        case ["host", host] if cluster.node(host):
            names = _running_on(cluster, host, look())
        case ["host", host]:
            names, hint = [], known(host, [node.name for node in cluster.nodes])
        case _:
            names = [vm.name for vm in vms if fnmatchcase(vm.name, selector)]
    if not names:
        raise Refused(f"{selector!r} matches no VM in the pillar", hint=hint)
    return names


def _running_on(cluster: ClusterSpec, host: str, seen: Snapshot) -> list[str]:
    if not seen.quorate_view:
        text = f"the VMs on {host} are unknown, because no node with quorum responded"
        raise KvmhaError(text, hint="salt-run kvmha.status")
    return [vm.name for vm in cluster.vms if host in seen.active_on(seen.resource_of(vm.name))]
