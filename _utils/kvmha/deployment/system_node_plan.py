"""One node's part of a deployment's plan; ``kvmha_observe.plan`` returns it."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.memo import once
from kvmha.core.runner import Runner
from kvmha.corosync import system as corosync
from kvmha.deployment.node_steps import DOMAIN
from kvmha.deployment.steps import Step
from kvmha.disks.system_owners import given_up
from kvmha.fencing import system_sbd
from kvmha.health import system_host
from kvmha.health.snapshot import ObservedNode
from kvmha.host.desired_packages import unavailable
from kvmha.host.platforms import Platform
from kvmha.host.system import unwritable
from kvmha.host.system_kernel import dlm_tcp_takes_links
from kvmha.salt_adapter.modules import is_refusal
from kvmha.spec.cluster import ClusterSpec
from kvmha.storage.multipath import system_paths
from kvmha.storage.system_platform import tolerated
from kvmha.vms import system_leftovers
from kvmha.vms.domain import system_vlans
from kvmha.vms.domain.desired import find, xml_path
from kvmha.vms.domain.system import not_done

_WRITTEN = ("/etc", "/etc/corosync", "/var/lib", "/var/lib/pacemaker", "/var/cache", "/tmp")


def host_facts(
    runner: Runner, cluster: ClusterSpec, platform: Platform, minion: str
) -> dict[str, Any]:
    """Return the facts of this host on which a cluster depends, without looking into disks."""
    lacking = unavailable(platform, cluster, tolerated(platform, cluster))
    over_links = cluster.storage.uses_dlm and len(cluster.nodes[0].links) > 1
    untagged = system_vlans.problems(runner, cluster, cluster.vms, minion)
    return {
        "platform": platform.name,
        "corosync": corosync.version(runner) or platform.corosync,
        "sbd_runs": system_sbd.runs(runner),
        "refused": [*map(str, lacking), *given_up(cluster), *unwritable(*_WRITTEN), *untagged],
        "tcp_over_links": not over_links or dlm_tcp_takes_links(runner),
        **system_host.facts(cluster),
        **system_paths.facts(runner, cluster),
    }


def missing_disks(cluster: ClusterSpec, facts: Mapping[str, Any]) -> set[str]:
    """Return the disks that are not there. A running SBD does without one: the others are read."""
    gone = {disk for disk, device in facts["devices"].items() if device["kind"] == "missing"}
    return gone - set(cluster.fencing.disks if facts["sbd_runs"] and not facts["pending"] else ())


def on_storage(cluster: ClusterSpec, observed: ObservedNode) -> tuple[list[str], list[str]]:
    """Return the addresses of folders without a VM, and notes about the files of VMs."""
    known, notes = observed.resources, []
    for vm in cluster.vms:
        with suppress(KvmhaError, OSError):  # its plan tells
            notes += not_done(cluster, vm, runs=bool(known.get(f"vm-{vm.name}")))
            if known and f"vm-{vm.name}" not in known and files.read(xml_path(cluster, vm)):
                notes.append(f"{vm.name} reuses its existing disks in {cluster.folder_of(vm)}")
    idle = (path for path in system_leftovers.folders(cluster) if f"vm-{path.name}" not in known)
    return [f"folder:{folder}" for folder in idle], notes


@dataclass(frozen=True)
class StepPlanner:
    """Plans steps by the minion's functions, ``salt``, for ``document``, which is ``cluster``.

    ``gone`` are the disks that are not there. ``frozen`` are the filesystems that do not answer,
    as without quorum: a read would never end.
    """

    salt: Mapping[str, Callable[..., Any]]
    document: Mapping[str, Any]
    cluster: ClusterSpec
    gone: Collection[str]
    frozen: Collection[str]

    def plan(self, step: Step) -> dict[str, Any]:
        """Return the plan of ``step``, or why there is none: ``later`` or ``error``."""
        missing = {disk for disk in step.disks if disk in self.gone}
        missing.update(self.frozen if step.reads_storage else ())
        if missing:
            return {"later": f"the contents of {', '.join(sorted(missing))}"}
        try:
            planned = dict(self.salt[step.function](spec=self.document, **step.arguments))
            return (
                self._of_vm(step.arguments["vm"], planned) if step.function == DOMAIN else planned
            )
        except Exception as error:  # the master tells all of them at once
            return {"error": str(error), "is_refused": is_refusal(error)}

    def _of_vm(self, name: str, planned: dict[str, Any]) -> dict[str, Any]:
        """Leave out what other VMs allow; add an error for images that the master lacks."""
        allow = planned["allow"]
        planned["allow"] = {key: allow[key] for key in ("all", name) if key in allow}
        new = " ".join(str(change["new"]) for change in planned["changes"])
        sources = {disk.source for disk in find(self.cluster, name).disks}
        copied = (url for url in sorted(sources) if url.startswith("salt://") and url in new)
        if lacking := ", ".join(url for url in copied if not self._is_on_master(url)):
            return planned | {"error": f"the Salt master has no {lacking}", "is_refused": False}
        return planned

    def _is_on_master(self, url: str) -> bool:
        return once(("image", url), lambda: bool(self.salt["cp.stat_file"](url)))
