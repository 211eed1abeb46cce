"""One node's part of a deployment's plan. The master imports this file too: see ADR 80."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, MutableMapping
from contextlib import suppress
from dataclasses import asdict, field
from typing import Any, cast

from kvmha import __version__
from kvmha.core import files, fingerprint
from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.memo import cached_query, query_cache
from kvmha.core.names import vm_resource
from kvmha.core.runner import Runner
from kvmha.core.serialize import to_dict
from kvmha.jobs.salt_adapter.modules import is_refusal
from kvmha.model.cluster import ClusterSpec, xml_path
from kvmha.observing.facts.aspects import USUAL, known
from kvmha.observing.facts.leader import seen_by
from kvmha.observing.facts.snapshot import ObservedNode
from kvmha.observing.readers import host
from kvmha.observing.readers.on_node import observe
from kvmha.operations.plans import cluster_plan, cluster_wide
from kvmha.operations.plans.survey import Answer, answer_of
from kvmha.operations.steps.stages import steps
from kvmha.stack import handlers
from kvmha.stack.corosync import corosync
from kvmha.stack.disks.owners import given_up
from kvmha.stack.fencing import sbd, setup
from kvmha.stack.handlers import StepContext
from kvmha.stack.host.desired_packages import unavailable
from kvmha.stack.host.homes import with_current_filesystems
from kvmha.stack.host.host import unwritable
from kvmha.stack.host.kernel import dlm_tcp_takes_links
from kvmha.stack.host.platforms import Platform
from kvmha.stack.host.room import after_growth
from kvmha.stack.node_calls import Minion, NodeContext, at_work, looks
from kvmha.stack.pillar import load_own
from kvmha.stack.pillar.document import own_document, with_locking
from kvmha.stack.stages.node_steps import HAS_KEY
from kvmha.stack.stages.steps import Kind, NodeStep
from kvmha.stack.storage import platform as storage_platform
from kvmha.stack.storage.growth import layers as growth_layers
from kvmha.stack.storage.multipath import paths
from kvmha.stack.vms.actions import leftovers
from kvmha.stack.vms.actions.definition import offers, vlans
from kvmha.stack.vms.actions.definition.definition import not_done
from kvmha.stack.vms.domain.desired import find
from kvmha.stack.vms.files import pending_adoption
from kvmha.stack.vms.libvirt import security_drivers

_WRITTEN = ("/etc", "/etc/corosync", "/var/lib", "/var/lib/pacemaker", "/var/cache", "/tmp")


@looks
def survey(minion: Minion, locking: str = "", only: frozenset[str] | None = None) -> Answer:
    """Return this node's facts and plans. ``locking`` replaces ``libvirt.locking``.

    The final check of a run passes ``only``, the IDs of the steps to plan. Data that only a preview
    needs is then left out.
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
    from kvmha.stack.pillar.renewal import renew  # noqa: PLC0415 - ADR 80

    pillar = cast(MutableMapping[str, Any], minion.pillar)
    if only is None or HAS_KEY in only:  # a run that changes only VMs adds no keys to the pillar
        renew(minion.opts, pillar, lambda: minion.salt["saltutil.refresh_pillar"](wait=True))
    with query_cache():
        document = own_document(pillar, spec)
        document = with_locking(document, locking) if locking else document
        cluster = with_current_filesystems(load_own(pillar, document))
        name = cluster.name_of_minion(minion.opts["id"])
        here = NodeContext(minion.runner, cluster, name, minion=minion)
        return cluster, _report(here, document, only)


def _report(
    here: NodeContext, document: Mapping[str, Any], only: Collection[str] | None
) -> dict[str, Any]:
    cluster, minion, platform = here.cluster, here.minion, here.minion.platform
    facts, busy = (
        host_facts(here.runner, cluster, platform, minion.opts["id"]),
        at_work(minion.salt),
    )
    context = StepContext(minion, document)
    observed = observe(here, USUAL, planned=True)
    is_able, is_first = seen_by(cluster, observed) == here.node, only is None
    together = _or_error(context, lambda _: _cluster_wide(here)) if is_first else {}
    gone = missing_disks(cluster, facts) | cluster_wide.disks(together)
    frozen = cluster_plan.frozen(cluster, observed)
    layers = [] if frozen else growth_layers.observe(here.runner, cluster, foreseen=True)
    planner = StepPlanner(context, cluster, gone, frozen, growth_layers.gains(cluster, layers))
    # The running VMs were compared with the pillar just now.
    are_current = (restarts := known(observed.restarts)) and not restarts.pending
    plans = [
        {}
        if step.is_partial
        or (only is not None and step.id not in only)
        or (step.is_once and not is_able)
        or (step.kind is Kind.LIVE and are_current)
        else planner.plan(step)
        for step in steps(cluster)
    ]
    kept, notes = on_storage(cluster, observed) if is_first and is_able and not frozen else ([], [])
    if is_first and is_able:
        kept = [*_unmanaged(context, cluster), *kept]
        notes += [*storage_platform.notes(platform, cluster), *corosync.misplaced_keys()]
        notes += [note for todo in plans for note in todo.get("advice", ())]
    if plans[0].get("changes"):  # the packages: they may bring a kernel
        notes += [f"{here.node}: {note}" for note in plans[0]["notes"]]
    return facts | {
        "version": __version__,
        "code": fingerprint.fingerprint() if is_first else "",
        "busy": busy,
        "cluster_wide": together,
        "sbd_setup": to_dict(setup.observe(cluster, platform.sbd_config)),
        "kept": kept,
        "layers": [asdict(layer) for layer in layers],
        "notes": notes,
        "node": observed.to_dict(),
        "is_able": is_able,
        "is_recorded": is_first and not frozen and _is_recorded(here, observed),
        "errors": {},
        "ssh": _or_error(context, _identity) if is_first else {},
        "plans": plans,
    }


def _is_recorded(here: NodeContext, observed: ObservedNode) -> bool:
    """Return True if there is a new VM, and this host's stored hardware description is current.

    Only a new VM needs that description, so it is not checked otherwise.
    """
    crm = known(observed.crm)
    has_new = (
        crm and crm.running and any(vm.resource not in crm.resources for vm in here.cluster.vms)
    )
    return bool(has_new) and offers.is_recorded(here.runner, here.cluster, here.node)


def _cluster_wide(here: NodeContext) -> dict[str, Any]:
    from kvmha.operations.steps import cluster_wide_changes  # noqa: PLC0415 - ADR 80

    return cluster_wide_changes.plan_changes(here).to_dict()


def _identity(context: StepContext) -> dict[str, Any]:
    return handlers.migration.Trust(context).identity()


def _unmanaged(context: StepContext, cluster: ClusterSpec) -> list[str]:
    """Return the addresses of the cluster's objects that are not in the pillar, and stay."""
    in_cib = _or_error(context, handlers.cib.unmanaged)
    return [*in_cib, *corosync.unmanaged(cluster)] if isinstance(in_cib, list) else []


def _or_error(context: StepContext, read: Callable[[StepContext], Any]) -> Any:
    try:
        return _guarded(context, read)
    except Exception as error:  # a daemon that is away must not end the rest of the plan
        return {"error": str(error)}


def _guarded(context: StepContext, read: Callable[[StepContext], Any]) -> Any:
    from kvmha.jobs.salt_adapter.step_context import guarded_read  # noqa: PLC0415 - ADR 80

    return guarded_read(context, read)


def host_facts(
    runner: Runner, cluster: ClusterSpec, platform: Platform, minion: str
) -> dict[str, Any]:
    """Return the facts of this host on which a cluster depends, without reading disk contents."""
    lacking = unavailable(platform, cluster, storage_platform.tolerated(platform, cluster))
    over_links = cluster.storage.uses_dlm and len(cluster.nodes[0].links) > 1
    untagged = vlans.problems(runner, cluster, cluster.vms, minion)
    return {
        "platform": platform.name,
        "corosync": corosync.version(runner) or platform.corosync,
        "sbd_runs": sbd.runs(runner),
        "refused": [
            *map(str, lacking),
            *given_up(cluster),
            *unwritable(*_WRITTEN),
            *untagged,
            *pending_adoption.problems(cluster),
            *security_drivers.problems(cluster, minion),
        ],
        "tcp_over_links": not over_links or dlm_tcp_takes_links(runner),
        **host.facts(cluster),
        **paths.facts(cluster),
    }


def missing_disks(cluster: ClusterSpec, facts: Mapping[str, Any]) -> set[str]:
    """Return the disks that are missing on this host.

    SBD's disks are normally left out while SBD runs, because it can work with its remaining disks.
    """
    gone = {disk for disk, device in facts["devices"].items() if device["kind"] == "missing"}
    return gone - set(cluster.fencing.disks if facts["sbd_runs"] and not facts["pending"] else ())


def on_storage(cluster: ClusterSpec, observed: ObservedNode) -> tuple[list[str], list[str]]:
    """Return the addresses of folders without a VM, and notes about the files of VMs."""
    if not (crm := known(observed.crm)):  # any folder may be that of a running VM
        return [], []
    listed, notes = crm.resources, []
    for vm in cluster.vms:
        with suppress(KvmhaError, OSError):  # the VM's own plan reports it
            notes += not_done(cluster, vm, runs=bool(listed.get(vm.resource)))
            if listed and vm.resource not in listed and files.read(xml_path(cluster, vm)):
                notes.append(f"{vm.name} reuses its existing disks in {cluster.folder_of(vm)}")
    idle = (path for path in leftovers.folders(cluster) if vm_resource(path.name) not in listed)
    return [f"folder:{folder}" for folder in idle], notes


@immutable
class StepPlanner:
    """Plans the steps of ``cluster`` with their handlers.

    ``gone`` are the missing disks. ``frozen`` are the filesystems on which a read would block
    indefinitely, for example without quorum.
    """

    context: StepContext
    cluster: ClusterSpec
    gone: Collection[str]
    frozen: Collection[str]
    gains: Mapping[str, int] = field(default_factory=dict)  # of filesystems that grow first

    def plan(self, step: NodeStep) -> dict[str, Any]:
        """Return the plan of ``step``, or why there is none: ``later`` or ``error``."""
        missing = {disk for disk in step.disks if disk in self.gone}
        missing.update(self.frozen if step.reads_storage else ())
        if missing:
            return {"later": f"the contents of {', '.join(sorted(missing))}"}
        handler = step.handler
        assert handler, f"{step.id} has no plan"
        try:
            with after_growth(self.gains):
                planned: dict[str, Any] = _guarded(
                    self.context, lambda here: handler(here).plan().to_dict()
                )
            return (
                self._of_vm(step.arguments["vm"], planned) if step.kind is Kind.DOMAIN else planned
            )
        except Exception as error:  # the master reports all errors together
            return {"error": str(error), "is_refused": is_refusal(error)}

    def _of_vm(self, name: str, planned: dict[str, Any]) -> dict[str, Any]:
        """Return the plan of the VM ``name``, with an error if the master lacks a source image.

        The plan's ``allow``, the permitted disruption, loses its entries for other VMs.
        """
        allow = planned["allow"]
        planned["allow"] = {key: allow[key] for key in ("all", name) if key in allow}
        new = " ".join(str(change["new"]) for change in planned["changes"])
        sources = {disk.source for disk in find(self.cluster, name).disks}
        copied = (url for url in sorted(sources) if url.startswith("salt://") and url in new)
        if lacking := ", ".join(url for url in copied if not self._is_on_master(url)):
            return planned | {"error": f"the Salt master has no {lacking}", "is_refused": False}
        return planned

    @cached_query
    def _is_on_master(self, url: str) -> bool:
        return bool(self.context.minion.salt["cp.stat_file"](url))
