"""The leader: the node that does what is done once for the cluster."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence

from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import known
from kvmha.observing.facts.snapshot import ObservedNode


def leader(
    names: Sequence[str], online: Collection[str], flags: Mapping[str, Collection[str]]
) -> str:
    """Return the first of ``names`` that is ``online`` and has no ``flags``, such as standby.

    A node in standby has no shared filesystem. Where Pacemaker does not run, it is the first name.
    """
    return next((name for name in names if name in online and not flags.get(name)), names[0])


def seen_by(spec: ClusterSpec, observed: ObservedNode) -> str:
    """Return the leader as one node sees the cluster; the first node if it cannot see it."""
    names, crm = [node.name for node in spec.nodes], known(observed.crm)
    return leader(names, crm.online, crm.flags) if crm else names[0]
