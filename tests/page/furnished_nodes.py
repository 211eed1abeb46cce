"""Simulated nodes that also have what the page shows: figures, snapshots, backups and CDs."""

from __future__ import annotations

import time
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from kvmha.core import values
from kvmha.core.errors import Refused
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.observing.facts.figures import Figures, Space
from kvmha.observing.facts.snapshot import ObservedNode
from kvmha.operations.cluster.history.on_node import Copy
from kvmha.operations.vm.clone.on_node import Outcome as Cloned
from kvmha.operations.vm.listing import on_node as listing
from kvmha.operations.vm.restart import on_node as restarts
from kvmha.operations.vm.restore.on_node import Preview
from kvmha.stack import vm_power
from kvmha.stack.migration.offers import Offer
from kvmha.stack.vm_backup.format_records import BACKUP, Attempt, History
from kvmha.stack.vm_backup.on_node import Entry, Listing, Outcome
from kvmha.stack.vms.actions.usage.readings import Counters, VmUsage
from kvmha.stack.vms.files.format_catalogue import Catalogue, Saved, Usage
from tests.simulated import real_modules
from tests.simulated.cluster_model import Cluster
from tests.simulated.simulated_node import Answer, recorded
from tests.simulated.simulated_world import Minion
from tests.support.observed import changed
from tests.support.offers import offer_of

MIB, GIB = 2**20, 2**30
_HOST_MEMORY, _DAY = 128 * GIB, 86_400


@dataclass
class FurnishedCluster(Cluster):
    """All of these are by VM. ``addresses`` replace what its guest agent would say."""

    snapshots: dict[str, tuple[Saved, ...]] = field(default_factory=dict)
    backups: dict[str, tuple[Entry, ...]] = field(default_factory=dict)
    cds: dict[str, str] = field(default_factory=dict)
    addresses: dict[str, tuple[str, ...]] = field(default_factory=dict)

    def add_backup(self, vm: str, when: float) -> Entry:
        """Add a backup that builds on the last one of ``vm``."""
        earlier = self.backups.get(vm, ())
        parent, size = (earlier[-1].name, 80 * MIB) if earlier else ("", 3 * GIB)
        entry = Entry(vm, values.utc(when, "%Y%m%dT%H%M%SZ"), when, parent, size, is_quiesced=True)
        self.backups[vm] = (*earlier, entry)
        return entry


class FurnishedMinion(Minion):
    """A node that runs any number of VMs, each of which fits like the recorded db1."""

    cluster: FurnishedCluster

    def _observed(self) -> ObservedNode:
        backups = {
            vm: History().after(BACKUP, Attempt(entries[-1].time, entries[-1].name))
            for vm, entries in self.cluster.backups.items()
            if entries and self.has_storage
        }
        facts = {"uptime": 12 * _DAY, "memory": _HOST_MEMORY, "usage": self._usage()}
        return changed(super()._observed(), backups=backups, **facts)

    def _usage(self) -> dict[str, VmUsage]:
        rates = Counters(0.25, 2 * MIB, MIB, 300_000, 100_000)
        return {
            vm.name: VmUsage(int(time.time()) - _DAY, _DAY, vm.memory // 2, Counters(), rates, 60)
            for vm in self.spec.vms
            if vm.name in self.host.domains
        }

    def readers__figures(self, **_: Any) -> Figures:
        mounted = self.spec.storage.filesystems if self.has_storage else ()
        space = {it.mount: Space(1400 * GIB, 2600 * GIB) for it in mounted}
        space[self.spec.vm_backups.directory] = Space(900 * GIB, 700 * GIB)
        return Figures(_HOST_MEMORY, 32, space, usage=self._usage())

    def history__read(self, **_: Any) -> Copy:
        return Copy(time.time(), ())

    def vm_listing__overview(self, vms: list[str] | None = None) -> listing.Overview:
        elsewhere = {vm for it in self.cluster.members if it is not self.host for vm in it.domains}
        details = {
            vm.name: listing.Details(
                self.cluster.addresses.get(vm.name, ()) if vm.name in self.host.domains else (),
                sum(disk.size for disk in vm.disks) // 3,
            )
            for vm in self.spec.vms
            if self.has_storage and vm.name not in elsewhere and (not vms or vm.name in vms)
        }
        return listing.Overview(self.readers__observe(listing._NEEDS), details)

    def migration__offer(self, question: Answer) -> Offer:
        facts, here = recorded("offer"), self.host.domains
        domain = recorded("running_domains")["domains"]["db1"]
        views = {vm.name: facts["vms"]["db1"] | {"runs": vm.name in here} for vm in self.spec.vms}
        own = {
            "memory": _HOST_MEMORY,
            "vms": views,
            "domains": {vm: domain for vm in question["live"] if vm in here},
            "peers": dict.fromkeys(question["targets"], ""),
        }
        return offer_of(facts | own)

    # Snapshots

    def vm_snapshot__listed(self) -> dict[str, Usage]:
        return {
            vm: Usage(Catalogue(saved), {it.name: 200 * MIB for it in saved}, 20 * GIB)
            for vm, saved in self.cluster.snapshots.items()
            if saved
        }

    def _catalogue(self, vm: str) -> Catalogue:
        return Catalogue(self.cluster.snapshots.get(vm, ()))

    def vm_snapshot__plan_create(self, vm: str, name: str) -> Plan:
        if self._catalogue(vm).find(name):
            return Plan(notes=(f"{vm} already has the snapshot {name}",))
        return Plan((Change(Action.CREATE, f"vm:{vm}:snapshot[{name}]", None, "disks vda"),))

    def vm_snapshot__create(self, vm: str, name: str, description: str = "") -> Plan:
        known = self._catalogue(vm)
        saved = Saved(name, known.highest_layer() + 1, time.time(), description, is_quiesced=True)
        self.cluster.snapshots[vm] = (*known.snapshots, saved)
        return Plan()

    def vm_snapshot__plan_delete(self, vm: str, name: str) -> Plan:
        if not (saved := self._catalogue(vm).find(name)):
            return Plan(notes=(f"{vm} has no snapshot {name}",))
        taken = f"taken {values.utc(saved.time)}"
        return Plan((Change(Action.DELETE, f"vm:{vm}:snapshot[{name}]", taken, None),))

    def vm_snapshot__delete(self, vm: str, name: str) -> Plan:
        self.cluster.snapshots[vm] = self._catalogue(vm).without(name)
        return Plan()

    def vm_snapshot__plan_revert(self, vm: str, name: str) -> Plan:
        if not self._catalogue(vm).find(name):
            raise Refused(f"{vm} has no snapshot {name}")
        return _loss(vm, f"revert to {name}")

    def vm_snapshot__revert(self, vm: str, name: str) -> Plan:
        known = self._catalogue(vm)
        later = known.after(known.find(name))
        self.cluster.snapshots[vm] = tuple(it for it in known.snapshots if it not in later)
        return self._restart(vm)

    def _restart(self, vm: str) -> Plan:
        if not any(vm in host.domains for host in self.cluster.members):
            return Plan()
        vm_power.stop(real_modules.context(self), (vm,))
        return vm_power.start(real_modules.context(self), (vm,))

    # Backups and clones

    def vm_backup__listing(self, vms: list[str] | None = None, **_: Any) -> Listing:
        found = (
            it for vm in vms or self.cluster.backups for it in self.cluster.backups.get(vm, ())
        )
        return Listing(f"{self.spec.vm_backups.directory}/{self.spec.cluster.name}", tuple(found))

    def vm_backup__plan(self, vms: list[str], hosts: Mapping[str, str] | None, **_: bool) -> Plan:
        own = (vm for vm in vms if not hosts or hosts[vm] == self.host.name)
        return Plan(tuple(Change(Action.RUN, f"vm_backup:{vm}", None, "back up") for vm in own))

    def vm_backup__back_up(self, hosts: Mapping[str, str], **_: bool) -> dict[str, Outcome]:
        own = (vm for vm, node in hosts.items() if node == self.host.name)
        return {vm: Outcome(self.cluster.add_backup(vm, time.time()).name) for vm in own}

    def vm_backup__delete(self, vm: str, names: list[str], **_: str) -> Plan:
        kept = (it for it in self.cluster.backups.get(vm, ()) if it.name not in names)
        self.cluster.backups[vm] = tuple(kept)
        return super().vm_backup__delete(vm, names)

    def vm_restore__preview(self, request: dict[str, Any]) -> Preview:
        vm, names = request["vm"], [it.name for it in self.cluster.backups.get(request["vm"], ())]
        if not names or request["backup"] not in ("", *names):
            raise Refused(f"{vm} has no such backup", hint=f"salt-run kvmha.vm_backups {vm}")
        backup = request["backup"] or names[-1]
        if not request["to"]:
            return Preview(backup, _loss(vm, f"restore the backup {backup}"))
        return replace(
            super().vm_restore__preview(request), backup=backup, entry=self._like(request)
        )

    def vm_clone__preview(self, request: dict[str, Any]) -> Cloned:
        return replace(super().vm_clone__preview(request), entry=self._like(request))

    def _like(self, request: dict[str, Any]) -> Answer:
        (entry,) = (it for it in self.pillar["kvmha"]["vms"] if it["name"] == request["vm"])
        return entry | {"name": request["to"]}

    # CDs

    def vm_cdrom__plan(self, vm: str, iso: str | None) -> Plan:
        old = self.cluster.cds.get(vm, "")
        if iso in (None, old):
            return Plan(notes=(f"{vm} has {old or 'no CD'} in its drive",))
        return Plan((Change.between(f"vm:{vm}:cdrom", old or None, iso or None),))

    def vm_cdrom__change(self, vm: str, iso: str) -> None:
        self.cluster.cds[vm] = iso

    def vm_cdrom__plan_boot(self, vm: str, iso: str | None, force: bool) -> Plan:
        if not (path := iso or self.cluster.cds.get(vm)):
            raise Refused(f"{vm} has no CD in its drive", hint="name an image with iso=")
        here = real_modules.context(self)
        if vm in self.host.domains:
            todo = restarts.plan(here.runner, vm, "", force=force)
        else:
            todo = vm_power.plan_start(here, (vm,))
        once = Change(Action.RUN, f"vm:{vm}:boot", None, f"once from {path}")
        return replace(todo, changes=(*todo.changes, once))

    def vm_cdrom__boot(self, vm: str, force: bool, **_: str) -> Plan:
        done = self.vm_cdrom__plan_boot(vm, None, force)
        self._restart(vm)
        vm_power.start(real_modules.context(self), (vm,))
        return done


def _loss(vm: str, text: str) -> Plan:
    change = Change(Action.RUN, f"vm:{vm}", None, text, Disruption.DATA_LOSS, (vm,))
    return Plan((change,), impact=(f"{vm} loses all that it has written since then",))
