"""Summarizes a plan in one line for each thing that the user changed in the pillar.

Adding or removing a VM, a host or a resource is one line, however many changes it takes. Any other
change has its own line, with the old and the new value. kvmha's own files are summarized last.

A disruptive or destructive change also has its own line. The exception is a change that is part of
a removal and affects nothing else: its impact is shown in the line of that removal.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace

from kvmha.core import printable
from kvmha.core.address import BACKUPS, CONSTRAINT, LIVE, NODE, PRIMITIVE, Address
from kvmha.core.names import is_vm_resource, vm_name_of, vm_resource
from kvmha.core.plan import Action, Change, Disruption
from kvmha.operations.plans import outline_services
from kvmha.operations.plans.cluster_plan import CLUSTER, Line, brief
from kvmha.stack.host.link_faults import WATCH
from kvmha.stack.pacemaker.cib.document import UPLINK
from kvmha.stack.pacemaker.cib.thresholds import THRESHOLD
from kvmha.stack.resources.retry import RETRY

_MOST_NAMES = 6
_RETRIES = "retries: VMs, mounts and volumes that fail to start are tried again"
_OF_NEW_OBJECT = ("", "autostart", "build", "start", "stop")
_OF_NEW_VM = ("folder", "file", "install", "monitor", "seed", "tpm", "uefi")
_OF_MIGRATION = ("op/migrate_", "param/migrat")
_KEYS = dict.fromkeys(("ssh", "mine", "master:ssh"), "SSH keys") | {"tls": "certificates"}
_HOST_LISTS = ("hosts", "master:members", "firewalld", *_KEYS)
_CLUSTER_WIDE = ("cib:property", "cib:rsc_defaults", "cib:fencing-level")
_BASES = ("-dlm", "-lvmlockd", "-clvmd", "-storage-watch")


def lines(
    changes: Sequence[Line],
    nodes: Collection[str],
    starts: Mapping[str, str],
    deleted: Collection[str] = (),
) -> list[str]:
    """Return the summary lines for ``changes``, in order.

    ``starts`` maps new VMs to hosts. The VMs that are ``deleted`` lose their disks, too.
    """
    things = _Summarizer(changes, nodes, starts, deleted)
    impacts: dict[str, Disruption] = {}
    for line in changes:
        title = things.title(line)
        impacts[title] = max(impacts.get(title, Disruption.NONE), line.change.disruption)
    return [
        printable.line(f"{title}  [{impact.pillar_name}]" if impact else title)
        for title, impact in sorted(impacts.items(), key=lambda it: it[0] in things.upkeep)
    ]


def other_starts(changes: Sequence[Line], starts: Mapping[str, str]) -> list[str]:
    """Return a line for each VM in ``starts`` that ``lines`` does not show as new."""
    new = {
        _resource(line.change)
        for line in changes
        if line.change.action is Action.CREATE and line.change.disruption <= Disruption.RELOAD
    }
    return [f"{vm} starts on {host}" for vm, host in starts.items() if vm_resource(vm) not in new]


class _Summarizer:
    """Maps each change of a plan to its summary line; related changes share one line."""

    def __init__(
        self,
        changes: Sequence[Line],
        nodes: Collection[str],
        starts: Mapping[str, str],
        deleted: Collection[str],
    ) -> None:
        self._nodes, self._starts, self._deleted = nodes, starts, deleted
        self.upkeep: set[str] = set()  # the lines so far that are about kvmha's own files
        self._schedules = [line.change for line in changes if line.change.at.kind == BACKUPS]
        self._files = [line for line in changes if line.change.at.kind == "file"]
        self._changes = {line.change.at: line.change for line in changes}
        self._created = {
            (who, line.change.at)
            for line in changes
            if line.change.action is Action.CREATE
            for who in line.who
        }
        self._packages: dict[tuple[str, ...], list[str]] = {}
        self._former_hosts: set[str] = set()
        listing, named = set[str](), dict[str, str]()
        for line in changes:
            change, at = line.change, line.change.at
            if _is_package(change):
                self._packages.setdefault(line.who, []).append(at.name)
            elif at == ("corosync.conf", "", "totem.cluster_name"):
                named |= dict.fromkeys(line.who, str(change.new))
            elif at.kind == NODE and not at.key:
                listing.update(line.who if change.action is Action.CREATE else ())
                self._former_hosts.update([at.name] if change.action is Action.DELETE else ())
        # A host is new if its corosync.conf gets both the cluster's name and other nodes.
        self._new_hosts = [host for host in named if host in listing]
        self._is_new = bool(nodes) and set(self._new_hosts) >= set(nodes)
        hosts = ", ".join(self._new_hosts)
        self._joining = f"host {hosts}: set up, and added to the cluster"
        if self._is_new:
            self._joining = f"cluster {named[self._new_hosts[0]]}: set up on {hosts}"
        self._filesystems = {
            Address(_parameter(change.new, "fstype"), _parameter(change.new, "device")): resource
            for change in self._changes.values()
            if (resource := _resource(change)).startswith("fs-") and change.action is Action.CREATE
        }

    def title(self, line: Line) -> str:
        """Return the summary line for the change in ``line``, without its impact."""
        change = line.change
        is_harmless = change.disruption <= Disruption.RELOAD
        plain = replace(line, change=replace(change, disruption=Disruption.NONE))
        return (
            self._removal(change)
            or (self._of_uplinks(change) if is_harmless else "")
            or (self._of_schedule(line) if is_harmless else "")
            or (self._addition(line) if is_harmless else "")
            or (self._of_upkeep(line) if is_harmless else "")
            or self._of_vm(plain)
            or plain.text(self._nodes)
        )

    def _has(self, kind: str, name: str, action: Action = Action.CREATE) -> bool:
        change = self._changes.get(Address(kind, name))
        return change is not None and change.action is action

    def _of_schedule(self, line: Line) -> str:
        """Return the line for a VM's backups, unless only a new host has to learn of them."""
        is_news = self._is_new or not {*line.who} <= {*self._new_hosts}
        if line.change.at.kind == BACKUPS and is_news:
            return outline_services.of_schedule(line.change, self._schedules)
        return ""

    def _of_upkeep(self, line: Line) -> str:
        beside = [it.change for it in self._files if it.who == line.who]
        if not (text := outline_services.of_upkeep(line.change, beside)):
            return ""
        self.upkeep.add(title := f"{line.owners(self._nodes)}: {text}")
        return title

    def _of_uplinks(self, change: Change) -> str:
        """Return the line for a change to the uplink-watch resource or its rules, or ""."""
        at = change.at
        is_watch = at.name.removesuffix("-clone") == WATCH and at.key in ("", "param/networks")
        if at.system != "cib" or not (is_watch or at.name.startswith(UPLINK)):
            return ""
        if self._is_new:
            return self._joining
        if self._has(PRIMITIVE, WATCH):
            added = self._changes[Address(PRIMITIVE, WATCH)]
            if _parameter(added.new, "timeout") == "0":
                return "uplinks: watched; a loss is reported"
            return "uplinks: watched; a host that loses one hands its VMs over, live where possible"
        if at.key in ("", "@rsc-pattern", "param/networks"):
            return self._vm_that_comes_or_goes() or "uplinks: list of VMs and networks updated"
        return ""

    def _vm_that_comes_or_goes(self) -> str:
        vms = (each for each in self._changes.values() if is_vm_resource(_resource(each)))
        harmless = (replace(each, disruption=Disruption.NONE) for each in vms)
        return next((self._removal(each) or self._of_new_resource(each) for each in harmless), "")

    def _removal(self, change: Change) -> str:
        for name, title in self._removed(change):
            if change.disruption <= Disruption.RELOAD or (
                change.hits == (name,) and change.disruption < Disruption.DATA_LOSS
            ):
                return title
        return ""

    def _removed(self, change: Change) -> Iterator[tuple[str, str]]:
        """Yield the name and the line of each removal that ``change`` is a part of."""
        at, host = change.at, ""
        if (at.kind, at.key) in ((NODE, ""), ("cib:node", ""), ("cluster", "leave")):
            host = at.name
        elif (at.kind, at.element) == ("sbd", "slot"):
            host = at.label
        elif at.kind == "master:retired_id":
            host = str(change.new)
        elif at.kind in _HOST_LISTS and not self._new_hosts:
            host = min(self._former_hosts, default="")
        if host in self._former_hosts:
            yield host, f"host {host}: removed from the cluster"
        if change.action is not Action.DELETE:
            return
        for resource in _resources(change, change.old, ("rsc", "then", "first", "with-rsc")):
            if self._has(PRIMITIVE, resource, Action.DELETE):
                kind, name = _kind(resource)
                rest = "; its disks stay" if kind == "VM" and name not in self._deleted else ""
                yield name, f"{kind} {name}: removed from the cluster{rest}"

    def _addition(self, line: Line) -> str:
        change, at = line.change, line.change.at
        if _is_package(change):
            names = printable.some(self._packages[line.who], _MOST_NAMES)
            return f"{line.owners(self._nodes)}: packages installed: {names}"
        if self._is_new and change.action is Action.CREATE and _is_foundation(at):
            return self._joining
        is_new = self._has(at.kind, at.name)
        if is_new and at.kind == "domain" and (not at.key or at.element in _OF_NEW_VM):
            return self._new_resource(vm_resource(at.name))
        if is_new and at.kind in ("network", "pool") and at.key in _OF_NEW_OBJECT:
            return f"{at.kind} {at.name}: created, {self._changes[at._replace(key='')].new}"
        return self._of_new_resource(change) or self._of_hosts(line)

    def _of_new_resource(self, change: Change) -> str:
        if change.action is not Action.CREATE:
            return ""
        if title := self._of_retries(change):
            return title
        if change.at in self._filesystems:
            return self._new_resource(self._filesystems[change.at])
        for resource in _resources(change, change.new, ("rsc", "then")):
            if self._has(PRIMITIVE, resource):
                return self._new_resource(resource)
        return ""

    def _of_retries(self, change: Change) -> str:
        if _resource(change) == RETRY:
            return self._joining if self._is_new else _RETRIES
        if change.at.key == "meta/migration-threshold" and is_vm_resource(change.at.name):
            if self._has(PRIMITIVE, change.at.name):
                return self._new_resource(change.at.name)
            if self._has(PRIMITIVE, RETRY) and change.new == str(THRESHOLD):
                return f"retries: a VM that fails {THRESHOLD} times on a host tries another one"
        return ""

    def _new_resource(self, resource: str) -> str:
        kind, name = _kind(resource)
        added = self._changes.get(Address(PRIMITIVE, resource))
        definition = str(added.new) if added else ""
        facts = ["added to the cluster", definition.partition(" ")[0]]
        if kind == "VM":
            facts = ["added to the cluster"]
            if domain := self._changes.get(Address("domain", name)):
                summary = str(domain.new).replace(" 1 disk(s)", " 1 disk").replace("(s)", "s")
                facts = ["created" if added else "domain XML created", summary]
            facts += [f"starts on {self._starts[name]}"] if name in self._starts else []
        elif kind == "filesystem" and _parameter(definition, "fstype"):
            form, device = _parameter(definition, "fstype"), _parameter(definition, "device")
            is_made = self._has(form, device)
            disk = f"{device} formatted with {form}" if is_made else f"{form} on {device}"
            facts = [disk, f"mounted at {_parameter(definition, 'directory')}"]
        return f"{kind} {name}: {', '.join(facts)}"

    def _of_hosts(self, line: Line) -> str:
        """Return the line for a change that sets up a new host, or adds it to the other nodes."""
        change, at = line.change, line.change.at
        is_own = all(who in self._new_hosts for who in line.who) and (
            change.action is not Action.DELETE or at.system == "corosync.conf"
        )
        is_listed = at.kind in _HOST_LISTS or (
            at == (NODE, at.name, "") and at.name in self._new_hosts
        )
        if self._new_hosts and (is_own or is_listed):
            return self._joining
        # A run completes a new list of keys once the slower hosts have made theirs.
        is_new_key = at.kind in _KEYS and all((who, at) in self._created for who in line.who)
        return f"live migration: {_KEYS[at.kind]} set up" if is_new_key else ""

    def _of_vm(self, line: Line) -> str:
        """Return the line for a VM's setting; the same change to XML and running VM is one line."""
        change, at = line.change, line.change.at
        if at.kind == "failover":
            return f"VM {at.name}: failover test, which fences its host"
        is_resource = at.kind == PRIMITIVE and is_vm_resource(at.name)
        if not at.element or not (is_resource or at.system == "domain"):
            return ""
        vm, key = vm_name_of(at.name) if is_resource else at.name, at.key
        stored, live = (self._changes.get(Address(kind, vm, key)) for kind in ("domain", LIVE))
        if stored and live and (stored.action, stored.new) == (live.action, live.new):
            return f"VM {vm}: {_setting(stored, key)}, also in the running VM"
        switch = self._changes.get(Address(PRIMITIVE, vm_resource(vm), "meta/allow-migrate"))
        if (
            switch
            and change.action is not Action.UPDATE
            and key.startswith(_OF_MIGRATION)
            and "@" not in key
        ):
            return f"VM {vm}: {_setting(switch, 'meta/allow-migrate')}"
        where = "" if line.who == (CLUSTER,) else f" on {line.owners(self._nodes)}"
        return f"VM {vm}{where}: {_setting(change, f'live:{key}' if at.kind == LIVE else key)}"


def _setting(change: Change, name: str) -> str:
    return brief(replace(change, address=name, disruption=Disruption.NONE))


def _is_package(change: Change) -> bool:
    return change.at.kind == "package" and change.action is Action.CREATE


def _resource(change: Change) -> str:
    """Return the id of the primitive if ``change`` is about all of it, or about its clone."""
    kind, name, key = change.at
    if not key and kind == "cib:clone" and name.endswith("-clone"):
        return name.removesuffix("-clone")
    return name if not key and kind == PRIMITIVE else ""


def _is_foundation(at: Address) -> bool:
    """Return True if ``at`` is an object that every new cluster gets, whatever runs on it."""
    if at.system == "cib" and not at.key and f"-{at.name}".removesuffix("-clone").endswith(_BASES):
        return True
    is_lockspace = at.kind == "folder" and at.name.endswith("/.virtlockd")
    return is_lockspace or at.system == "master" or at.kind in _CLUSTER_WIDE


def _resources(change: Change, definition: object, roles: Sequence[str]) -> Iterator[str]:
    """Yield the IDs of the primitives that ``change`` is about.

    For a constraint, ``roles`` names the attributes of its ``definition`` that hold these IDs.
    """
    names = [_resource(change)]
    if change.at.kind == CONSTRAINT:
        names = [_parameter(definition, role).removesuffix("-clone") for role in roles]
    for name in filter(None, names):
        if name.startswith("up-"):  # the resource that shows that a VM of a tier is up
            yield vm_resource(name.removeprefix("up-"))
        yield name


def _kind(resource: str) -> tuple[str, str]:
    """Return the kind of ``resource`` in the user's terms, such as "VM", and its pillar name."""
    prefix, _, name = resource.partition("-")
    kinds = {"vm": "VM", "fs": "filesystem", "fencing": "fence device"}
    return (kinds[prefix], name) if name and prefix in kinds else ("resource", resource)


def _parameter(definition: object, key: str) -> str:
    """Return the value of ``key=value`` in the definition of a resource or constraint."""
    found = re.search(rf"(?:^| ){key}=(\S+)", str(definition))
    return found[1] if found else ""
