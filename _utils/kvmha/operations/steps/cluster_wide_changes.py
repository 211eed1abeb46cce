"""Node functions that plan and apply the changes which all nodes must make at the same time."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import Any

from kvmha.core import consent, files
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage import Filesystem
from kvmha.operations.plans import cluster_wide
from kvmha.operations.plans.cluster_wide import JOURNALS, PROTOCOL, SWITCH
from kvmha.stack.corosync import corosync, diff, node_key
from kvmha.stack.corosync import desired as corosync_desired
from kvmha.stack.corosync import format_conf as corosync_conf
from kvmha.stack.disks import blockdev
from kvmha.stack.fencing import desired_sbd, sbd
from kvmha.stack.fencing.setup import watched
from kvmha.stack.host import host, kernel, services
from kvmha.stack.node_calls import NodeContext, acts, looks
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import settings
from kvmha.stack.resources.transition.transition import plain, transition
from kvmha.stack.services import desired_restarts
from kvmha.stack.services.desired_restarts import STOP
from kvmha.stack.storage import lockspaces
from kvmha.stack.storage.gfs2 import desired as gfs2_desired
from kvmha.stack.storage.gfs2 import gfs2
from kvmha.stack.storage.ocfs2 import desired as ocfs2_desired
from kvmha.stack.storage.ocfs2 import ocfs2


@looks
def plan_changes(here: NodeContext) -> Plan:
    """Return the pending cluster-wide changes, as this node sees them."""
    return plan(here.runner, fitted(here), here.minion.pillar.get("kvmha_authkey"))


@acts
def add_journals(here: NodeContext, filesystem: str) -> None:
    """Add the journals for new nodes to a GFS2 ``filesystem``."""
    from kvmha.stack.handlers import StepContext, filesystems  # noqa: PLC0415 - ADR 80

    filesystems.Gfs2(StepContext.of(here.minion), filesystem).apply_guarded()


@acts
def write_storage(here: NodeContext, addresses: Collection[str]) -> None:
    """Apply the cluster-wide changes at ``addresses`` that need all resources stopped."""
    change_storage(here.runner, fitted(here), addresses)


@acts
def write_disks(here: NodeContext, addresses: Collection[str]) -> None:
    """Apply the cluster-wide changes at ``addresses`` that need the cluster services stopped."""
    change_disks(here.runner, fitted(here), addresses)


def fitted(here: NodeContext) -> ClusterSpec:
    """Return the cluster spec, adjusted to the defaults of the installed corosync version."""
    return corosync.fitted(here.runner, here.cluster, here.minion.grains)


def plan(runner: Runner, spec: ClusterSpec, key: str | None) -> Plan:
    """Return the cluster-wide changes that this node detects; none if corosync is not running.

    Raises Refused for a setting that cannot be changed.
    """
    running = corosync.running(runner)
    if not running.items or corosync_conf.is_placeholder(running):
        return Plan()
    changes = [*_of_corosync(runner, spec, running, key), *_of_sbd(spec), *_of_dlm(spec)]
    if len(spec.nodes) > len(corosync_conf.nodes(running)):
        changes += _of_slots(runner, spec)
    name = running.section("totem").get("cluster_name")
    if name and name != spec.cluster.name:
        changes += _of_name(spec, name)
    return Plan(tuple(changes))


def _of_corosync(
    runner: Runner, spec: ClusterSpec, running: corosync_conf.Section, key: str | None
) -> Iterator[Change]:
    text = files.read(corosync.CONF)
    written = running if text is None else corosync_conf.parse(text)
    desired = corosync_desired.build(spec, written)
    changes = list(filter(_needs_all_nodes, cluster_wide.to_come(written, running, desired)))
    changes += [
        item for item in node_key.plan_authkey(runner, spec, key).changes if item.disruption
    ]
    yield from (replace(change, disruption=STOP) for change in changes)
    if corosync.is_switching(runner):
        text = f"activate the pending key of a rotation; to avoid a stop, {corosync.CONTINUE}"
        yield Change(Action.RUN, SWITCH, None, text, STOP)


def _needs_all_nodes(change: Change) -> bool:
    if re.search(r"\.ring\d_addr$", change.address) and lockspaces.locks_over() == "sctp":
        return True  # DLM reads the addresses of a node once
    is_stop = change.disruption is STOP and not diff.is_departure(change)
    return is_stop and desired_restarts.takes_all(change)


def _of_sbd(spec: ClusterSpec) -> Iterator[Change]:
    """Yield a change for each SBD disk in use here whose header timeouts differ from the pillar."""
    used, wanted = watched() or (), desired_sbd.header(spec)
    for disk in (
        disk for disk in spec.fencing.disks if disk in used and "sbd" not in spec.as_found
    ):
        with suppress(KvmhaError, OSError):  # the step for the SBD disks reports it
            if (timeouts := sbd.read_disk(disk)[0].timeouts) != wanted:
                yield Change(Action.UPDATE, f"sbd:{disk}:header", str(timeouts), str(wanted), STOP)


def _of_dlm(spec: ClusterSpec) -> Iterator[Change]:
    wanted, spoken = spec.storage.dlm_protocol, lockspaces.locks_over()
    if spoken and wanted not in ("auto", spoken):
        if wanted == "sctp" and not kernel.supports_sctp():
            raise Refused(
                "its kernel does not support SCTP",
                hint="run `modprobe sctp` on that host to see why",
            )
        yield Change(Action.UPDATE, PROTOCOL, spoken, wanted, STOP)


def _of_slots(runner: Runner, spec: ClusterSpec) -> Iterator[Change]:
    for item in spec.storage.filesystems:
        volume = ocfs2.inspect(runner, item.device) if host.type_at(item.mount) == "ocfs2" else None
        if volume and volume.slots < len(spec.nodes):
            address = f"ocfs2:{item.device}:slots"
            yield Change(Action.UPDATE, address, volume.slots, item.max_nodes, STOP)
        if host.type_at(item.mount) == "gfs2":  # no outage, but before the new node mounts it
            journals = getattr(gfs2.inspect(item.device), "journals", item.max_nodes)
            if journals < len(spec.nodes):
                yield Change.between(f"gfs2:{item.device}{JOURNALS}", journals, item.max_nodes)


def _of_name(spec: ClusterSpec, old: str) -> Iterator[Change]:
    new = spec.cluster.name
    if old not in spec.cluster.former_names:
        hint = f"to rename it, add {old} to cluster.former_names"
        raise Refused(f"it runs in cluster {old}, not in {new}", hint=hint)
    if spec.storage.volume_groups or spec.storage.ocfs2_stack == "o2cb":
        text = "a cluster with volume groups, or with OCFS2's classic stack, cannot be renamed"
        raise Refused(text, hint=f"cluster.name: {old}")
    used = set(cib.parse(host.cib() or cib.EMPTY).xpath("//nvpair[@name='device']/@value"))
    for item in (item for item in spec.storage.filesystems if item.device in used):
        yield Change(Action.UPDATE, f"{item.type}:{item.device}:cluster", old, new, STOP)


def change_storage(runner: Runner, spec: ClusterSpec, addresses: Collection[str]) -> None:
    """Apply the changes at ``addresses`` that need a running cluster with all resources stopped."""
    if active := [item["id"] for item in pacemaker.status(runner)["resources"] if item["nodes"]]:
        raise Refused(f"{', '.join(active)} did not stop", hint="salt-run kvmha.status")
    if "corosync.conf:totem.cluster_name" in addresses:  # Pacemaker copies it only once
        transition(runner, plain(runner, "rename the cluster", partial(_set_name, spec)))
    if PROTOCOL in addresses and spec.storage.dlm_protocol != "auto":
        transition(runner, plain(runner, "set DLM's protocol", partial(_set_protocol, spec)))
    for item in spec.storage.filesystems:
        if f"ocfs2:{item.device}:slots" in addresses:
            _add_slots(runner, spec, item)


def _set_name(spec: ClusterSpec, root: Any) -> None:
    options = root.find("configuration/crm_config")
    settings.put(options, "cluster_property_set", "cluster-name", spec.cluster.name)


def _set_protocol(spec: ClusterSpec, root: Any) -> None:
    path = "string(//primitive[@id='dlm']/instance_attributes/nvpair[@name='args']/@value)"
    old = root.xpath(path) or "-s 0"  # the agent's default
    others = re.sub(r"\s*(-r|--protocol)[ =]*\w+", "", old)
    value = f"{others} -r {spec.storage.dlm_protocol}"
    settings.put(settings.resource(root, "dlm"), "instance_attributes", "args", value)


def _add_slots(runner: Runner, spec: ClusterSpec, item: Filesystem) -> None:
    """Add node slots to the OCFS2 filesystem ``item``.

    DLM is started here briefly, because tunefs.ocfs2 uses it to check that no node has a mount.
    """

    def locks(verb: str) -> None:
        if spec.storage.needs_dlm(item):
            runner.run(["crm_resource", "--resource=dlm", f"--force-{verb}"], timeout=120)

    try:
        locks("start")
        volume = ocfs2.inspect(runner, item.device)
        if volume and ocfs2_desired.ours(spec, item, volume) and volume.slots < item.max_nodes:
            runner.run(ocfs2_desired.add_slots(item), timeout=600)
    finally:
        locks("stop")


def change_disks(runner: Runner, spec: ClusterSpec, addresses: Collection[str]) -> None:
    """Rewrite the SBD headers and on-disk cluster names at ``addresses``, unless that is done.

    The cluster services of all nodes must be stopped.
    """
    if corosync.is_running(runner) or not services.is_masked("corosync"):
        raise Refused("the cluster services of this node are not stopped and masked")
    for disk in spec.fencing.disks:
        if f"sbd:{disk}:header" in addresses:
            _new_header(runner, spec, disk)
        with suppress(KvmhaError, OSError):  # SBD lives without one of three
            _rename_owner(spec, disk)
    for item in spec.storage.filesystems:
        if f"{item.type}:{item.device}:cluster" in addresses:
            _rename(runner, spec, item)


def _new_header(runner: Runner, spec: ClusterSpec, disk: str) -> None:
    """Recreate the SBD header of ``disk`` if its timeouts differ, and allocate all slots.

    The slots are allocated in advance, because a node that fails to start has to be fenced, and SBD
    can only fence a node that has a slot.
    """
    header, slots = sbd.read_disk(disk)
    if header.timeouts != desired_sbd.header(spec):
        sbd.create(runner, disk, desired_sbd.header(spec))
    sbd.allocate(runner, disk, dict.fromkeys([*slots, *(node.name for node in spec.nodes)]))


def _rename_owner(spec: ClusterSpec, disk: str) -> None:
    if blockdev.read_note(disk) in map(consent.owner, spec.cluster.former_names):
        blockdev.leave_note(disk, consent.owner(spec.cluster.name))


def _rename(runner: Runner, spec: ClusterSpec, item: Filesystem) -> None:
    names = spec.cluster.former_names
    if item.type == "ocfs2":
        if (volume := ocfs2.inspect(runner, item.device)) and volume.cluster in names:
            runner.run(ocfs2_desired.restamp(spec, item), timeout=300)
    elif item.type == "gfs2":
        if (found := gfs2.inspect(item.device)) and found.table.partition(":")[0] in names:
            runner.run(
                ["tunegfs2", "-o", f"locktable={gfs2_desired.table(spec, item)}", item.device]
            )
    else:
        _rename_owner(spec, item.device)
    files.sync(item.device)
