"""Adds and removes the location constraint that keeps a filesystem unmounted during its check.

Pacemaker stops the filesystem's VMs before the unmount, and starts them again after the mount.
Their target roles are not changed.
"""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import Any

from lxml.builder import E

from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.names import vm_name_of
from kvmha.core.plan import Action, Change, Plan
from kvmha.model.storage import Filesystem
from kvmha.stack.node_calls import NodeContext, acts, looks
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import history, settings
from kvmha.stack.pacemaker.cib.document import parse
from kvmha.stack.pacemaker.cib.marks import CHECK
from kvmha.stack.resources import lvm, retries
from kvmha.stack.resources.transition.proposal import Proposal, no_worse_than
from kvmha.stack.resources.transition.simulation import propose
from kvmha.stack.resources.transition.transition import transition
from kvmha.stack.storage import storage


@looks
def is_held(here: NodeContext, name: str) -> bool:
    """Return True if a check's location constraint bans the filesystem ``name`` from all hosts."""
    return bool(parse(pacemaker.require_cib(here.runner)).xpath("//*[@id=$id]", id=_ban(name)))


@looks
def plan_hold(here: NodeContext, name: str) -> Plan:
    """Plan the unmount of the filesystem ``name`` on all hosts, with the VMs that this stops."""
    return _propose_hold(here, name, pacemaker.require_cib(here.runner)).plan


@acts
def hold(here: NodeContext, name: str, approved: Plan) -> Plan:
    """Ban the filesystem ``name`` from all hosts, and wait until it is unmounted."""
    edit = partial(_propose_hold, here, name)
    return transition(here.runner, edit, no_worse_than(approved), here.tell)


@looks
def plan_release(here: NodeContext, name: str) -> Plan:
    """Plan the mount of the filesystem ``name`` after its check, with the VMs that this starts."""
    return _propose_release(here, name, pacemaker.require_cib(here.runner)).plan


@acts
def release(here: NodeContext, name: str, approved: Plan) -> Plan:
    """Remove the filesystem's ban, and wait; raise KvmhaError if its mount or a VM fails."""
    edit = partial(_propose_release, here, name)
    done = transition(here.runner, edit, no_worse_than(approved), here.tell)
    root, status = parse(pacemaker.require_cib(here.runner)), pacemaker.status(here.runner)
    failed = _failed(root, storage.filesystem(here.cluster, name))
    if down := [vm_name_of(it) for it in failed if not retries.hosts(status, it)]:
        text = f"the check of {name} has ended, but {', '.join(down)} failed to start"
        raise KvmhaError(text, hint=f"salt-run kvmha.explain {down[0]}")
    return done


def _propose_hold(here: NodeContext, name: str, base: str) -> Proposal:
    filesystem = storage.filesystem(here.cluster, name)
    volume = lvm.base(here.cluster, filesystem.device.removeprefix("/dev/"))

    def change(root: Any) -> None:
        _refuse_undeployed(root, filesystem)
        _remove_constraints(root, name)
        constraints, ban = root.find("configuration/constraints"), _ban(name)
        everywhere = E.expression(id=f"{ban}.node", attribute="#uname", operation="defined")
        rule = E.rule(everywhere, id=f"{ban}.rule", score="-INFINITY")
        constraints.append(E.rsc_location(rule, id=ban, rsc=filesystem.resource))
        if volume and settings.resource(root, volume).tag == "primitive":
            # An exclusive volume that had to move while it is open would get its host fenced.
            pin = E.rsc_location(id=_pin(name), rsc=volume, node=here.node, score="INFINITY")
            constraints.append(pin)

    proposal = replace(propose(here.runner, base, change), subjects=(f"fs-{name}",))
    if hosts := proposal.after.get(f"fs-{name}"):
        text = f"Pacemaker would not unmount {name} on {', '.join(hosts)} now"
        raise Refused(text, hint="salt-run kvmha.status lists unmanaged resources and maintenance")
    text = "stop its VMs, and unmount it on all hosts"
    changes = [Change(Action.RUN, f"mount:{filesystem.mount}", None, text)]
    return proposal.priced(changes if proposal.before.get(f"fs-{name}") else [])


def _propose_release(here: NodeContext, name: str, base: str) -> Proposal:
    filesystem, root = storage.filesystem(here.cluster, name), parse(base)
    proposal = replace(
        propose(here.runner, base, partial(_remove_constraints, name=name)),
        subjects=_with_dependents(root, filesystem),
        retries=_failed(root, filesystem),
    )
    text = "mount it, and start its VMs unless they were stopped on purpose"
    return proposal.priced([Change(Action.RUN, f"mount:{filesystem.mount}", None, text)])


def _refuse_undeployed(root: Any, filesystem: Filesystem) -> None:
    """Raise Refused if the filesystem's resource in the CIB differs from the pillar.

    Otherwise one disk would be unmounted, and another one repaired.
    """
    pairs = settings.resource(root, f"fs-{filesystem.name}").iterfind("instance_attributes/nvpair")
    params = {pair.get("name"): pair.get("value") for pair in pairs}
    wanted = {"device": filesystem.device, "fstype": filesystem.type, "directory": filesystem.mount}
    for key, value in wanted.items():
        if params.get(key) != value:
            text = f"{filesystem.name} has the {key} {params.get(key)}, but {value} in the pillar"
            raise Refused(text, hint="deploy that first, or undo it in the pillar for now")


def _with_dependents(root: Any, filesystem: Filesystem) -> tuple[str, ...]:
    later = root.xpath("//rsc_order[@first=$id]/@then", id=filesystem.resource)
    return f"fs-{filesystem.name}", *sorted(set(map(str, later)))


def _failed(root: Any, filesystem: Filesystem) -> tuple[str, ...]:
    return tuple(it for it in _with_dependents(root, filesystem) if history.fail_counts(root, it))


def _remove_constraints(root: Any, name: str) -> None:
    for item in root.xpath("//rsc_location[@id=$ban or @id=$pin]", ban=_ban(name), pin=_pin(name)):
        item.getparent().remove(item)


def _ban(name: str) -> str:
    return f"{CHECK}fs-{name}"


def _pin(name: str) -> str:
    return f"{CHECK}volume-{name}"
