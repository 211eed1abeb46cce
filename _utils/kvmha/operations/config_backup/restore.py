"""Restoring the objects of a configuration backup on this node."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from lxml import etree

from kvmha.core import files, records, xml_text
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.names import vm_resource
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.core.typed_values import duration_of
from kvmha.core.values import ZERO
from kvmha.core.wait import eventually
from kvmha.model import timeouts
from kvmha.model.cluster import ClusterSpec
from kvmha.operations.config_backup import lvm
from kvmha.operations.config_backup import objects as backup
from kvmha.operations.config_backup.reading import NodeConfig, read
from kvmha.stack.corosync import corosync, diff, started_with
from kvmha.stack.corosync import desired as corosync_desired
from kvmha.stack.corosync import format_conf as corosync_conf
from kvmha.stack.disks.format_written import Written
from kvmha.stack.fencing import desired_sbd, setup
from kvmha.stack.fencing.desired_disk_change import reaches
from kvmha.stack.host import format_sysconfig as sysconfig
from kvmha.stack.pacemaker import format_crm_simulate as crm_simulate
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import settings, versions
from kvmha.stack.resources.fencing import DISK_PARAMS, RESERVATION_AGENT, SBD_ID
from kvmha.stack.resources.shorthands import owners
from kvmha.stack.resources.transition import simulation, steering
from kvmha.stack.resources.transition.impact import with_impact
from kvmha.stack.resources.transition.proposal import Proposal, no_worse_than
from kvmha.stack.resources.transition.transition import transition
from kvmha.stack.resources.vms import on_filesystem
from kvmha.stack.vms.actions import moves
from kvmha.stack.vms.actions.definition.xml_check import require_accepted
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import generation
from kvmha.stack.vms.domain.desired_disks import FILLED, STARTED
from kvmha.stack.vms.domain.needs import needs
from kvmha.stack.vms.files import layers
from kvmha.stack.vms.files.tasks.lock import holder
from kvmha.stack.vms.files.tasks.record import is_blocking
from kvmha.stack.vms.libvirt.client import Libvirt
from kvmha.upgrades import cib_backups

_CLUSTER_WIDE = re.compile(
    r"corosync\.conf:(nodelist\.node\[|quorum\.device|totem\.crypto_(cipher|hash))"
)
_UNFINISHED = re.compile(f'"({STARTED}|{FILLED})"')
_MODES = {"authkey": 0o400, "domain": 0o600, "disks.json": 0o600}
_BY_DEPLOYMENT = "put the old value into the pillar and deploy; or choose other objects with only="


def plan(runner: Runner, here: NodeConfig, objects: backup.Objects, only: str = "") -> Plan:
    """Plan the restore of ``objects``; ``only`` limits it to the CIB element with that ID.

    Raises Refused, with all reasons, if an object must not be written.
    """
    plans, reasons = [], []
    for name, text in objects.items():
        try:
            if name == "cib":
                plans.append(_cib(runner, here, text, only, pacemaker.require_cib(runner)).plan)
            elif backup.kind_of(name) == "lvm":
                plans.append(lvm.plan(runner, name.partition("/")[2], text))
            else:
                plans.append(_plan_file(runner, here, name, text))
        except KvmhaError as error:
            reasons.append(f"{name}: {error}")
    if reasons:
        raise Refused("\n".join(reasons))
    return Plan.joined(plans)


def apply(
    runner: Runner,
    here: NodeConfig,
    objects: backup.Objects,
    only: str = "",
    *,
    expect: str | None = None,
    on_progress: Callable[[str], None] = lambda _: None,
) -> Plan:
    """Restore ``objects``; raise StalePlan unless the plan's digest is ``expect``.

    Files come first, as the CIB may start resources that need them.
    """
    approved = plan(runner, here, objects, only)
    approved.refuse_stale(expect)
    if not approved:
        return approved
    others = plan(runner, here, {name: text for name, text in objects.items() if name != "cib"})
    for name, text in objects.items():
        todo = _plan_file(runner, here, name, text) if name in here.paths else Plan()
        if backup.kind_of(name) == "lvm":
            lvm.apply(runner, name.partition("/")[2], text)
        elif todo.disruption is Disruption.RELOAD:
            corosync.write_and_reload(runner, text, read(corosync.CONF))
        elif todo:
            new = _with_generation(name, text, read(here.paths[name]), renews=True)
            files.write(here.paths[name], new, mode=_MODES.get(backup.kind_of(name)))
    if "cib" not in objects or len(others.changes) == len(approved.changes):
        return others
    if _is_erased(cib.parse(pacemaker.require_cib(runner))):
        eventually(
            lambda: _clean_up(runner),
            timeout=here.spec.deadlines.resources.total_seconds(),
            interval=5,
        )
        runner.run(["stonith_admin", "--cleanup", "--history=*"])  # tried without a device
    edit = partial(_cib, runner, here, objects["cib"], only)
    return Plan.joined([others, transition(runner, edit, no_worse_than(approved), on_progress)])


def _with_generation(name: str, text: str, current: str | None, *, renews: bool = False) -> str:
    """Return the backed-up domain XML ``text`` with the generation ID that the VM has now.

    A configuration restore does not change the VM's disks, so the ID must not change either. The ID
    is taken from ``current``, the present domain XML. If none is found there and ``renews`` is set,
    a new ID is generated. If the object ``name`` is not a domain, ``text`` is returned unchanged.
    """
    if backup.kind_of(name) != "domain" or "<genid>" not in text:
        return text
    root = domain.parse(text)
    if renews:
        generation.renew(root)
    with suppress(KvmhaError):
        generation.carry_over(root, domain.parse(current or ""))
    return domain.render(root)


def _busy(folder: Path, *texts: str) -> str:
    """Return why the VM's domain XML must not be replaced, or "".

    Another operation on the VM may be running, or a restore of the VM may be unfinished. Replacing
    the XML could then let the VM start from partly written disks.
    """
    if is_blocking(job := holder(str(folder))):
        return f"the VM is busy with {job}"
    return "a restore of the VM was not finished" if any(map(domain.is_unfinished, texts)) else ""


def _is_intact(text: str | None, path: object) -> bool:
    """Return False if a VM's ``disks.json`` is missing or damaged; raise for a newer format."""
    try:
        return records.parse(Written, text, path) is not None
    except records.NewerFormat:
        raise
    except KvmhaError:
        return False


def _plan_file(runner: Runner, here: NodeConfig, name: str, text: str) -> Plan:
    kind, path = backup.kind_of(name), here.paths.get(name)
    if path is None:
        why = "its filesystem is not mounted, or the VM is not in the pillar"
        return Plan(notes=(f"{name} is not compared: {why}",))
    current = read(path)
    changes = tuple(backup.of_object(name, current, _with_generation(name, text, current)))
    if not changes:
        return Plan()
    why = _busy(path.parent, text, current or "") if kind == "domain" else ""
    if kind == "disks.json" and (_is_intact(current, path) or _UNFINISHED.search(text)):
        why = "with an older record, a deployment could fill or install a disk again"
    if why:
        return Plan(notes=(f"{name} differs, and is not restored: {why}",))
    if kind == "corosync.conf":
        _refuse_other_cluster(runner, here.spec, text)
        cost = Disruption.RELOAD if corosync.is_running(runner) else Disruption.NONE
        return Plan(tuple(replace(change, disruption=cost) for change in changes))
    if kind == "sbd":
        _refuse_other_sbd(here.spec, text)
    if kind == "domain":
        if todo := _plan_domain(here.spec, name, text, changes):
            _refuse_worse_xml(runner, text, current)
        return todo
    return Plan(changes)


def _plan_domain(spec: ClusterSpec, name: str, text: str, changes: tuple[Change, ...]) -> Plan:
    if any(moves.begun(spec, vm) for vm in spec.vms if name == f"domain/{vm.name}"):
        raise Refused("a disk move has not finished", hint="salt-run kvmha.deploy")
    if newer := next(layers.passed_over(domain.parse(text)), ""):
        why = f"it would skip {newer}, where a snapshot has put the newest data"
        return Plan(notes=(f"{name} differs, and is not restored: {why}",))
    _refuse_lost_disks(text)
    return Plan(changes, notes=(f"{name} takes effect when the VM next starts",))


def _refuse_worse_xml(runner: Runner, text: str, current: str | None) -> None:
    try:
        old = domain.parse(current or "")
    except KvmhaError:  # any XML is better than a lost or damaged one
        return
    hint = "restore a later backup, or choose other objects with only="
    require_accepted(Libvirt(runner), domain.parse(text), old, hint)


def _refuse_other_cluster(runner: Runner, spec: ClusterSpec, text: str) -> None:
    """Refuse a corosync.conf that cannot be loaded live, such as one with other nodes or ciphers.

    It is compared with the running configuration; on a stopped node, with the pillar.
    """
    saved, in_use = corosync_conf.parse(text), corosync.running(runner)
    if not in_use.items:
        in_use = corosync_desired.build(corosync.fitted(runner, spec, {}), saved)
    stops = [
        change.address.partition(":")[2]
        for change in diff.diff(in_use, saved, running=True)
        if _CLUSTER_WIDE.match(change.address)
        or (change.disruption is Disruption.CLUSTER_STOP and change.action is Action.UPDATE)
    ]
    if stops:
        raise Refused(f"the cluster has a different {', '.join(stops)}", hint=_BY_DEPLOYMENT)
    corosync.accepts(runner, text)


def _refuse_other_sbd(spec: ClusterSpec, text: str) -> None:
    in_use, saved = started_with.variables() or desired_sbd.settings(spec), sysconfig.parse(text)
    for key in ("SBD_DEVICE", "SBD_WATCHDOG_TIMEOUT") if in_use else ():
        if not desired_sbd.same(key, in_use.get(key, ""), saved.get(key, "")):
            raise Refused(f"the cluster has a different {key}", hint=_BY_DEPLOYMENT)


def _refuse_outgrown(spec: ClusterSpec, changes: Iterable[Change]) -> None:
    """Refuse restored CIB settings that are unsafe with the current pillar.

    These are shorter fencing timeouts, the loss of a VM's constraints on its filesystems, and a
    VM's former directory or name.
    """
    derived = timeouts.derive(spec)
    waits = {"timeout": derived.stonith_timeout, "watchdog-timeout": derived.watchdog_fencing}
    needed = {
        f"cib:constraint/{constraint.id}"
        for vm in spec.vms
        for item in spec.filesystems_of_disks(vm)
        for constraint in on_filesystem(vm, item)
    }
    homes = {f"{spec.folder_of(vm)}/{vm.name}.xml" for vm in spec.vms}
    former = {vm_resource(old) for vm in spec.vms for old in vm.former_names if old != vm.name}
    for change in changes:
        name = re.sub("^cib:property/(stonith|fencing)-", "", change.address)
        least = ZERO if "fencing" in spec.as_found or change.new == "-1" else waits.get(name, ZERO)
        is_short = least and (duration_of(change.new) or ZERO) < least
        has_moved = change.at.key == "param/config" and change.old in homes
        has_moved |= change.action is Action.CREATE and change.at.name in former
        if is_short or has_moved or (change.address in needed and change.new is None):
            hint = "restore a later backup, or single objects: only=cib/ID"
            raise Refused(f"unsafe with the current pillar: {change.text()}", hint=hint)


def _refuse_lost_disks(text: str) -> None:
    root = domain.parse(text)
    paths, needed = domain.disk_files(root).values(), needs(root).things["disks"]
    if lost := [path for path in paths if path in needed and not Path(path).exists()]:
        hint = "backups do not include disk contents; choose other objects with only="
        raise Refused(f"the VM could not start without {', '.join(lost)}", hint=hint)


def _cib(runner: Runner, here: NodeConfig, saved: str, only: str, text: str) -> Proposal:
    root, marked = cib.parse(text), here.configuration(text)
    saved = with_present(here.spec, saved, root)
    _restore(marked, saved, only)
    changes = tuple(versions.diff(here.configuration(text), marked))
    if not changes:
        return Proposal(text)
    _refuse_outgrown(here.spec, changes)
    refuse_unwatched(here.spec, marked, root)
    _refuse_missing_sbd_agent(here, marked, root)
    refuse_reservation(here.spec, marked, root)
    if _is_erased(root):  # as after ``_clean_up``
        etree.strip_elements(root, "lrm_resource", "transient_attributes")
    base = xml_text.text_of(root)
    _edit(root, saved, only)
    todo = with_impact(runner, Plan(changes), base, xml_text.text_of(root), owners(here.spec))
    _refuse_orphans(runner, root)
    return todo


def _refuse_missing_sbd_agent(here: NodeConfig, restored: Any, current: Any) -> None:
    """Refuse a backup that fences with external/sbd if this platform lacks that agent.

    Platforms that use fence_sbd, such as SLES 16, do not ship external/sbd. After such a restore,
    no host could be fenced.
    """
    saved, in_use = ({it.get("type") for it in setup.resources_in(c)} for c in (restored, current))
    if here.fencing_agent == "fence_sbd" and "external/sbd" in saved - in_use:
        hint = "restore a later backup, or single objects: only=cib/ID"
        raise Refused("the backup fences with external/sbd, which these hosts lack", hint=hint)


def _refuse_orphans(runner: Runner, root: Any) -> None:
    """Refuse a restored CIB that lacks a running resource.

    Pacemaker gives an orphaned resource 20 s to stop, and then fences its host.
    """
    kept = set(root.xpath("configuration/resources//primitive/@id"))
    active = {
        item["id"].partition(":")[0]
        for item in pacemaker.status(runner)["resources"]
        if item["active"] and not item["orphaned"]
    }
    if names := ", ".join(sorted(active - kept)):
        hint = "stop or remove that first, or restore single objects: only=cib/ID"
        raise Refused(f"the backup does not contain {names}, which is running", hint=hint)


def _edit(root: Any, saved: str, only: str) -> None:
    _restore(root.find("configuration"), backup.plain("cib", saved), only)


def _restore(configuration: Any, saved: str, only: str) -> None:
    """Copy the ``saved`` CIB configuration, or the element ``only``, into ``configuration``.

    A backup that predates kvmha's resource agents is upgraded first. Otherwise the VMs would lose
    those agents, and restart.
    """
    former = xml_text.parse(saved, "cib")
    steering.forget(former)
    cib_backups.upgrade(former, configuration)
    versions.restore(configuration, former, only)


def _is_erased(root: Any) -> bool:
    return root.find("configuration/resources/*") is None


def _clean_up(runner: Runner) -> str:
    """Clear the failures of orphaned resources; return a message while some are still stopping.

    Erasing the CIB turns all running resources into orphans. Pacemaker stops orphans in no
    particular order, so stopping DLM fails while a filesystem is still mounted. Once the restore
    brings the fence device back, each host with such a failure would be fenced. In a cluster
    without a watchdog, Pacemaker does not stop the orphans at all.
    """
    runner.run(["crm_resource", "--cleanup"], timeout=120)
    text = pacemaker.require_cib(runner)
    pending = crm_simulate.actions(simulation.simulate(runner, text))
    left = {action.resource or action.source for action in pending}
    left |= {item["id"] for item in pacemaker.status(runner)["resources"] if item["failed"]}
    return f"Pacemaker is still stopping {', '.join(sorted(left))}" if left else ""


def with_present(spec: ClusterSpec, saved: str, current: Any) -> str:
    """Return the ``saved`` CIB configuration with its SBD resources set to the disks in use.

    While the disks are being replaced, these are the interim disks in the ``current`` CIB: the
    "bridge" of ``desired_disk_change``.
    """
    former, bridge = xml_text.parse(saved, "cib"), setup.bridge_in(current)
    present = {it.get("id"): setup.named_by(it) for it in setup.resources_in(current)}
    for resource in setup.resources_in(former):
        name, agent, named = resource.get("id"), resource.get("type"), setup.named_by(resource)
        disks = bridge or setup.watched() or spec.fencing.disks
        if not disks or named == present.get(name) or not (named or (bridge and name == SBD_ID)):
            continue
        old, new = setup.devices(named), setup.devices(disks)
        # An erased CIB has lost its bridge, so the backup's may still be needed.
        if old != new and (present or not reaches(old, new)):
            value = ("," if agent == "fence_sbd" else ";").join(disks)
            settings.put(resource, "instance_attributes", DISK_PARAMS[agent], value)
    return xml_text.text_of(former)


def refuse_reservation(spec: ClusterSpec, restored: Any, current: Any) -> None:
    """Raise Refused if the backup would add the fence device of a fast failover that is off."""
    saved, in_use = (
        it.xpath(".//primitive[@type=$it]", it=RESERVATION_AGENT) for it in (restored, current)
    )
    if saved and not in_use and not spec.fencing.fast_failover:
        hint = "restore a later backup, or single objects: only=cib/ID"
        raise Refused("the backup has a fast failover, but the pillar has none", hint=hint)


def refuse_unwatched(spec: ClusterSpec, restored: Any, current: Any) -> None:
    """Raise Refused if the backup would add an SBD resource to a cluster without SBD disks."""
    has_disks = spec.fencing.disks or ("sbd" in spec.as_found and setup.watched())
    if not has_disks and setup.resources_in(restored) and not setup.resources_in(current):
        hint = "restore a later backup, or single objects: only=cib/ID"
        raise Refused("the backup fences through SBD disks, but the pillar has none", hint=hint)
