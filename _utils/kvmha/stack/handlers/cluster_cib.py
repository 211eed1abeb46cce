"""Builds a whole cluster's desired CIB, using this node's resource agents and kernel features."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from kvmha.core.memo import cached_query
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.host import kernel, platforms
from kvmha.stack.host.homes import with_current_filesystems
from kvmha.stack.pacemaker.agents import Catalogue
from kvmha.stack.pacemaker.cib import masking
from kvmha.stack.pacemaker.cib.document import DesiredCib
from kvmha.stack.pillar.document import secrets_of
from kvmha.stack.resources import desired
from kvmha.stack.resources.agent_types import ParameterChecker
from kvmha.stack.vms.libvirt.migration_exceptions import on_this_host

_Data = Mapping[str, Any]


@cached_query
def of_cluster(pillar: _Data, grains: _Data, cluster: ClusterSpec, part: str) -> DesiredCib:
    """Return the desired CIB up to the stage ``part``: fencing, locking, filesystems or vms."""
    agent = platforms.for_grains(grains).fencing_agent
    secrets, types = masking.values(secrets_of(pillar)), agent_types(cluster.agents)
    several = cluster.storage.uses_dlm and len(cluster.nodes[0].links) > 1
    sctp = several and kernel.supports_sctp()
    cluster = (
        on_this_host(with_current_filesystems(cluster))
        if part == "vms"
        else with_current_filesystems(cluster)
    )
    return desired.build(cluster, agent, part, secrets, types, sctp=sctp)


def agent_types(mistakes: str) -> ParameterChecker:
    """Return a checker of resource parameters; errors are fatal if ``mistakes`` is "refuse"."""
    return ParameterChecker(Catalogue(Runner()), refuse=mistakes == "refuse")
