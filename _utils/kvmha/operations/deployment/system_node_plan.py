"""One node's part of a deployment's plan."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, MutableMapping
from contextlib import suppress
from dataclasses import asdict, dataclass, field
from typing import Any, cast

from kvmha import __version__
from kvmha.calls.system_node_calls import Minion, NodeContext, at_work, looks
from kvmha.core import files, fingerprint
from kvmha.core.errors import KvmhaError
from kvmha.core.memo import once, one_look
from kvmha.core.names import vm_resource
from kvmha.core.runner import Runner
from kvmha.core.serialize import to_dict
from kvmha.corosync import system as corosync
from kvmha.deployment import cluster_plan, cluster_wide
from kvmha.deployment.node_steps import DOMAIN, HAS_KEY, LIVE
from kvmha.deployment.stages import steps
from kvmha.deployment.steps import Step
from kvmha.deployment.survey import Answer, answer_of
from kvmha.disks.system_owners import given_up
from kvmha.fencing import system_sbd, system_setup
from kvmha.host.desired_packages import unavailable
from kvmha.host.platforms import Platform
from kvmha.host.system import unwritable
from kvmha.host.system_homes import housed
from kvmha.host.system_kernel import dlm_tcp_takes_links
from kvmha.host.system_room import after_growth
from kvmha.observing.facts import system_host
from kvmha.observing.facts.aspects import USUAL, known
from kvmha.observing.facts.leader import seen_by
from kvmha.observing.facts.snapshot import ObservedNode
from kvmha.observing.facts.system import observe
from kvmha.pillar import load_own
from kvmha.pillar.document import own_document, with_locking
from kvmha.pillar.system_salt import renew
from kvmha.salt_adapter.modules import is_refusal
from kvmha.spec.cluster import ClusterSpec, xml_path
from kvmha.storage import system_platform
from kvmha.storage.growth import system_layers
from kvmha.storage.multipath import system_paths
from kvmha.vms import system_leftovers
from kvmha.vms.adopt import system_pending
from kvmha.vms.domain import system_offers, system_vlans
from kvmha.vms.domain.desired import find
from kvmha.vms.domain.system import not_done

_WRITTEN = ("/etc", "/etc/corosync", "/var/lib", "/var/lib/pacemaker", "/var/cache", "/tmp")


@looks
def survey(minion: Minion, locking: str = "", only: frozenset[str] | None = None) -> Answer:
    """Return this node's facts and plans. ``locking`` replaces ``libvirt.locking``.

    The plan that ends a run has ``only`` the steps with these IDs, and nothing for a preview.
    """
    cluster, data = report(minion, minion.digest or None, locking, only)
    return answer_of(steps(cluster), data)


def report(
    minion: Minion,
    spec: Mapping[str, Any] | str | None,
    locking: str,
    only: Collection[str] | None = None,
) -> tuple[ClusterSpec, dict[str, Any]]:
    """Read the pillar again; return its cluster, and the result of ``kvmha_observe.plan``."""
    pillar = cast(MutableMapping[str, Any], minion.pillar)
    if only is None or HAS_KEY in only:  # a run that changes only VMs adds no keys to the pillar
        renew(minion.opts, pillar, lambda: minion.salt["saltutil.refresh_pillar"](wait=True))
    with one_look():
        document = own_document(pillar, spec)
        document = with_locking(document, locking) if locking else document
        cluster = housed(load_own(pillar, document))
        name = cluster.name_of_minion(minion.opts["id"])
        here = NodeContext(minion.runner, cluster, name, minion=minion)
        return cluster, _report(here, document, only)


def _report(
    here: NodeContext, document: Mapping[str, Any], only: Collection[str] | None
) -> dict[str, Any]:
    cluster, salt, platform = here.cluster, here.minion.salt, here.minion.platform
    facts, busy = host_facts(here.runner, cluster, platform, here.minion.opts["id"]), at_work(salt)
    observed = observe(here, USUAL, planned=True)
    is_able, is_first = seen_by(cluster, observed) == here.node, only is None
    together = _or_error(lambda: salt["kvmha_cluster_wide.plan"](document)) if is_first else {}
    gone = missing_disks(cluster, facts) | cluster_wide.disks(together)
    frozen = cluster_plan.frozen(cluster, observed)
    layers = [] if frozen else system_layers.observe(here.runner, cluster, foreseen=True)
    planner = StepPlanner(
        salt, document, cluster, gone, frozen, system_layers.gains(cluster, layers)
    )
    # The running VMs were compared with the pillar just now.
    are_current = (restarts := known(observed.restarts)) and not restarts.pending
    plans = [
        {}
        if step.is_partial
        or (only is not None and step.id not in only)
        or (step.is_once and not is_able)
        or (step.function == LIVE and are_current)
        else planner.plan(step)
        for step in steps(cluster)
    ]
    kept, notes = on_storage(cluster, observed) if is_first and is_able and not frozen else ([], [])
    if is_first and is_able:
        kept = [*_unmanaged(here, document), *kept]
        notes += [*system_platform.notes(platform, cluster), *corosync.misplaced_keys()]
        notes += [note for todo in plans for note in todo.get("advice", ())]
    if plans[0].get("changes"):  # the packages: they may bring a kernel
        notes += [f"{here.node}: {note}" for note in plans[0]["notes"]]
    return facts | {
        "version": __version__,
        "code": fingerprint.fingerprint() if is_first else "",
        "busy": busy,
        "cluster_wide": together,
        "sbd_setup": to_dict(system_setup.observe(cluster, platform.sbd_config)),
        "kept": kept,
        "layers": [asdict(layer) for layer in layers],
        "notes": notes,
        "node": observed.to_dict(),
        "is_able": is_able,
        "is_recorded": is_first and not frozen and _is_recorded(here, observed),
        "errors": {},
        "ssh": _or_error(lambda: salt["libvirt_migration.identity"](document)) if is_first else {},
        "plans": plans,
    }


def _is_recorded(here: NodeContext, observed: ObservedNode) -> bool:
    """Check the record of this host's hardware, if a new VM will need it."""
    crm = known(observed.crm)
    has_new = (
        crm and crm.running and any(vm.resource not in crm.resources for vm in here.cluster.vms)
    )
    return bool(has_new) and system_offers.is_recorded(here.runner, here.cluster, here.node)


def _unmanaged(here: NodeContext, document: Mapping[str, Any]) -> list[str]:
    """Return the addresses of the cluster's objects that are not in the pillar, and stay."""
    in_cib = _or_error(lambda: here.minion.salt["pacemaker.unmanaged"](document))
    return [*in_cib, *corosync.unmanaged(here.cluster)] if isinstance(in_cib, list) else []


def _or_error(call: Callable[[], Any]) -> Any:
    try:
        return call()
    except Exception as error:  # a daemon that is away must not end the rest of the plan
        return {"error": str(error)}


def host_facts(
    runner: Runner, cluster: ClusterSpec, platform: Platform, minion: str
) -> dict[str, Any]:
    """Return the facts of this host on which a cluster depends, without looking into disks."""
    lacking = unavailable(platform, cluster, system_platform.tolerated(platform, cluster))
    over_links = cluster.storage.uses_dlm and len(cluster.nodes[0].links) > 1
    untagged = system_vlans.problems(runner, cluster, cluster.vms, minion)
    return {
        "platform": platform.name,
        "corosync": corosync.version(runner) or platform.corosync,
        "sbd_runs": system_sbd.runs(runner),
        "refused": [
            *map(str, lacking),
            *given_up(cluster),
            *unwritable(*_WRITTEN),
            *untagged,
            *system_pending.problems(cluster),
        ],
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
    if not (crm := known(observed.crm)):  # any folder may be that of a running VM
        return [], []
    listed, notes = crm.resources, []
    for vm in cluster.vms:
        with suppress(KvmhaError, OSError):  # its plan tells
            notes += not_done(cluster, vm, runs=bool(listed.get(vm.resource)))
            if listed and vm.resource not in listed and files.read(xml_path(cluster, vm)):
                notes.append(f"{vm.name} reuses its existing disks in {cluster.folder_of(vm)}")
    idle = (
        path for path in system_leftovers.folders(cluster) if vm_resource(path.name) not in listed
    )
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
    gains: Mapping[str, int] = field(default_factory=dict)  # of filesystems that grow first

    def plan(self, step: Step) -> dict[str, Any]:
        """Return the plan of ``step``, or why there is none: ``later`` or ``error``."""
        missing = {disk for disk in step.disks if disk in self.gone}
        missing.update(self.frozen if step.reads_storage else ())
        if missing:
            return {"later": f"the contents of {', '.join(sorted(missing))}"}
        try:
            with after_growth(self.gains):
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
