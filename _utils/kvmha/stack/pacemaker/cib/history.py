"""Actions under way, starts and failed migrations, from the status section of a CIB."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import Any

from kvmha.core import printable
from kvmha.core.immutable import immutable
from kvmha.core.names import vm_name_of
from kvmha.stack.agents.state import ARRIVING, KEEP, UNCHECKED

_MEMBERS = "status/node_state[@join='member'][@crmd='online' or @crmd > 0]"
_PINS = f"{_MEMBERS}/transient_attributes/*/nvpair[starts-with(@name, '{KEEP}')]"
_PENDING = "-1"
_STATES = {"start": "starting", "stop": "stopping", "promote": "starting", "demote": "stopping"}
# A VM that is blocked for longer than this waits for a standby or a ban to end.
_RECOVERY_SECONDS = 30


@immutable
class FailedMigration:
    """``resource`` did not leave ``source`` at the epoch ``time``, and is pinned there."""

    resource: str
    source: str
    target: str
    time: int
    reason: str

    @classmethod
    def of_attribute(cls, node: str, name: str, value: str) -> FailedMigration | None:
        """Return the failure that an attribute of ``node`` records, if it records one."""
        time, _, rest = printable.line(value).partition(" ")
        target, _, reason = rest.partition(" ")
        if not (name.startswith(KEEP) and time.isdecimal()):
            return None
        return cls(name.removeprefix(KEEP), node, target, int(time), reason)

    def text(self) -> str:
        """Return the failure as a sentence."""
        name = vm_name_of(self.resource)
        return f"{name} did not migrate from {self.source} to {self.target}: {self.reason}"


@immutable
class Activity:
    """``resource`` is in a ``state`` such as ``starting``; only a migration has a ``target``."""

    resource: str
    state: str
    node: str
    target: str = ""

    def text(self) -> str:
        """Return ``web1 is starting on ha-host1``."""
        where = f"from {self.node} to {self.target}" if self.target else f"on {self.node}"
        return f"{vm_name_of(self.resource)} is {self.state} {where}"


def suspended_checks(root: Any, now: float) -> dict[str, int]:
    """Return the resources whose guest checks are suspended at ``now``, each with the end."""
    xpath = f"{_MEMBERS}/transient_attributes/*/nvpair[starts-with(@name, $name)][@value > $now]"
    pairs = root.xpath(xpath, name=UNCHECKED, now=now)
    ends = ((it.get("name").removeprefix(UNCHECKED), int(float(it.get("value")))) for it in pairs)
    return dict(sorted(ends))


def pins(root: Any) -> dict[tuple[str, str], str]:
    """Return the value of each pin, by its resource and node."""
    return {
        (pair.get("name").removeprefix(KEEP), _node_of(pair)): pair.get("value", "")
        for pair in root.xpath(_PINS)
    }


def unpin(root: Any, resources: Collection[str]) -> None:
    """Remove the pins of ``resources``, for a simulation."""
    unblock(root)
    for pair in root.xpath(_PINS):
        if pair.get("name").removeprefix(KEEP) in resources:
            pair.getparent().remove(pair)


def failed_migrations(root: Any) -> set[FailedMigration]:
    """Return the failures that still pin a VM."""
    pairs = pins(root).items()
    found = (FailedMigration.of_attribute(node, KEEP + name, it) for (name, node), it in pairs)
    return set(filter(None, found))


def unblock(root: Any) -> None:
    """Show each VM that a failed migration blocks as started, as the agent will soon."""
    pinned = pins(root)
    for resource, node, last in _last_actions(root):
        if (resource, node) in pinned and _has_failed_to_migrate(last):
            for entry in last.xpath("../*[@operation='migrate_to']"):
                entry.attrib.update({"operation": "start", "rc-code": "0", "op-status": "0"})


def under_way(root: Any, now: float) -> list[Activity]:
    """Return the starts, stops and migrations that have begun; ``now`` is the epoch time."""
    pinned, found = pins(root), []
    failures = {(item.resource, item.source): item for item in failed_migrations(root)}
    for resource, node, last in _last_actions(root):
        action, is_pending = last.get("operation"), last.get("op-status") == _PENDING
        route = last.get("migrate_source", ""), last.get("migrate_target", "")
        ended = int(last.get("last-rc-change", "0")) + int(last.get("exec-time", "0")) / 1000
        failure = failures.pop((resource, node), None) if action != "monitor" else None
        if action == "monitor" and not is_pending:
            failures.pop((resource, node), None)
        elif _has_failed_to_migrate(last):
            if now - (failure.time if failure else ended) < _RECOVERY_SECONDS:
                found.append(Activity(resource, "failing to migrate", *route))
            elif not failure:
                found.append(Activity(resource, "blocked", node))
        elif action == "migrate_to" or (action == "migrate_from" and is_pending):
            # It ends with a stop on the source, unless somebody has made the VM unmanaged.
            is_arriving = pinned.get((resource, route[1])) == ARRIVING
            if is_pending or is_arriving or now - ended < _RECOVERY_SECONDS:
                found.append(Activity(resource, "migrating", *route))
        elif is_pending and action in _STATES:
            found.append(Activity(resource, _STATES[action], node))
    for item in failures.values():  # not yet probed again
        if root.xpath("configuration/resources//primitive[@id=$id]", id=item.resource):
            found.append(Activity(item.resource, "failing to migrate", item.source, item.target))
    return list(dict.fromkeys(found))


def unprobed(root: Any, earlier: Any) -> set[str]:
    """Return the resources that Pacemaker must probe again since the CIB ``earlier``."""
    members = set(root.xpath(f"{_MEMBERS}/@uname"))
    ended = (item for item in _last_actions(root) if item[2].get("op-status") != _PENDING)
    lost = {item[:2] for item in _last_actions(earlier)} - {item[:2] for item in ended}
    configured = set(root.xpath("configuration/resources//primitive/@id"))
    return {resource for resource, node in lost if node in members} & configured


def is_electing(root: Any) -> bool:
    """Return True while there is no DC, or while nodes tell a new one what they run."""
    running = "status/node_state[@crmd='online' or @crmd > 0]"
    has_dc = root.xpath(f"{running}[@id=$id]", id=root.get("dc-uuid", ""))
    is_joining = root.xpath(f"{running}[@join='pending']")
    return bool(root.xpath(running) and root.get("dc-uuid") and (is_joining or not has_dc))


def shuts_down(root: Any, node: str) -> bool:
    """Return True if Pacemaker on ``node`` was asked to stop."""
    path = f"{_MEMBERS}[@uname=$node]//nvpair[@name='shutdown'][@value > 0]"
    return bool(root.xpath(path, node=node))


def starts(root: Any, resource: str) -> set[tuple[str, str]]:
    """Return the recorded starts of ``resource``; a later start is not equal to any of them."""
    path = "status//lrm_resource[@id=$id]/*[@operation='start']"
    return {(_node_of(item), item.get("transition-key")) for item in root.xpath(path, id=resource)}


def fail_counts(root: Any, resource: str) -> list[Any]:
    """Return the attributes that count failures of ``resource``."""
    path = "status//nvpair[starts-with(@name, concat('fail-count-', $id, '#'))][@value!='0']"
    return list(root.xpath(path, id=resource))


def _last_actions(root: Any) -> Iterator[tuple[str, str, Any]]:
    """Yield resource, node and its latest action there, without recurring monitors."""

    def order(entry: Any) -> tuple[bool, int]:
        return entry.get("op-status") == _PENDING, int(entry.get("call-id", "0"))

    for node in root.xpath(_MEMBERS):
        for history in node.iterfind("lrm/*/lrm_resource"):
            if entries := history.findall("*[@interval='0']"):
                resource = history.get("id").partition(":")[0]
                yield resource, node.get("uname"), max(entries, key=order)


def _has_failed_to_migrate(entry: Any) -> bool:
    has_ended = entry.get("op-status") != _PENDING
    return bool(
        entry.get("operation") == "migrate_to" and has_ended and entry.get("rc-code") != "0"
    )


def _node_of(element: Any) -> str:
    return str(element.xpath("string(ancestor::node_state/@uname)"))
