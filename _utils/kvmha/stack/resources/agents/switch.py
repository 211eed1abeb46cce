"""Edits a CIB to change the agent or the parameters of VMs and mounts without a restart.

Pacemaker restarts a resource whose definition changes. It does not if the resource stays unmanaged
until it has been probed with the new definition. A *switch* is a change that is made in this way. A
*hold* is the set of meta attributes that keeps a resource unmanaged during a switch. A hold expires
by itself.
"""

from __future__ import annotations

import copy
from collections.abc import Iterable
from typing import Any

from lxml.builder import E

from kvmha.core import xml_text
from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Disruption
from kvmha.core.values import utc
from kvmha.stack.pacemaker.cib import merge
from kvmha.stack.pacemaker.cib.document import DesiredCib, parse, view
from kvmha.stack.pacemaker.cib.marks import HOLD
from kvmha.stack.resources.agents.virtual_domain import LIVE_PARAMS

OURS, STOCK = "kvmha", ("heartbeat", "pacemaker")
PREFIX = "kvmha-switch-"  # of the ids of a switch's temporary CIB objects
_CHECK = f"{PREFIX}check-"
# The agents that wrap a stock agent of the same name, and the gain of each.
_GAINS = {
    "VirtualDomain": "a VM never runs twice, and leaves a host that loses its storage",
    "Filesystem": "a disk that is renamed, or gone on one host, stops no healthy VM",
    "controld": "after an outage of the network, no host is reset twice",
    "lvmlockd": "a volume that a job has left active fences no host",
}
_HELD = "change the {} without a restart; Pacemaker manages no resource for some seconds"
_MEMBERS = "/cib/status/node_state[@join='member']"
_SWITCHED = "kvmha-switched"  # in the hold of each resource that must be probed again
_NOT_RUNNING, _NOT_INSTALLED = "7", "5"


@immutable
class Edited:
    """The result of merging the desired configuration into a CIB.

    ``text`` is the new CIB. ``switched`` lists the resources that must be changed while they are
    unmanaged, since a plain patch would restart them. In ``simulated``, these resources keep their
    old definitions, so that a simulation of that CIB predicts no restart for them.
    """

    text: str
    simulated: str
    changes: tuple[Change, ...]
    notes: tuple[str, ...]
    switched: tuple[str, ...] = ()


def edit(text: str, desired: DesiredCib) -> Edited:
    """Merge ``desired`` into the CIB ``text``, and find the resources to change without a restart.

    If an earlier change without a restart was interrupted, the result includes a step to finish it.
    """
    ours, unfinished, base = _wrapped(desired.tree, OURS), [], text
    if ours and PREFIX in text and leftovers(root := parse(text)):
        unfinished = root.xpath("//primitive[*/nvpair[@name=$name]]/@id", name=_SWITCHED)
        clear(root)
        base = xml_text.text_of(root)
    new, changes, notes = merge.edit(base, desired)
    if base != text:
        step = "finish the interrupted change of running VMs"
        changes = (Change(Action.RUN, "cib:switch", None, step, Disruption.RELOAD), *changes)
    if not (ours and changes):
        return Edited(new, new, changes, notes)
    simulated = parse(new)
    before, after = _primitives(view(base)), _primitives(simulated)
    due = [name for name in ours if name in before and _can_change_live(before[name], after[name])]
    for name in due:
        _copy_definition(after[name], before[name])
    for name in unfinished:  # its history may be that of another definition
        after[name].append(_values("meta_attributes", f"{HOLD}{name}", {"is-managed": "false"}))
    if gains := "; ".join(_GAINS[kind] for kind in _stock_types(before[name] for name in due)):
        changes = (*changes, Change(Action.RUN, "cib:agent", None, f"use kvmha's agent: {gains}"))
    if due and not unfinished:
        has_vms = any(before[name].get("type") == "VirtualDomain" for name in due)
        step = _HELD.format("VMs" if has_vms else "storage")
        changes = (*changes, Change(Action.RUN, "cib:switch", None, step))
    switched = tuple(dict.fromkeys(map(str, (*due, *unfinished))))
    return Edited(new, xml_text.text_of(simulated) if switched else new, changes, notes, switched)


def _can_change_live(old: Any, new: Any) -> bool:
    """Return True if the definitions differ, but in nothing that a running VM depends on."""

    def params(primitive: Any) -> set[tuple[str, str]]:
        pairs = primitive.iterfind("instance_attributes/nvpair")
        return {(pair.get("name"), pair.get("value")) for pair in pairs}

    changed = {name for name, _ in params(old) ^ params(new)}
    differs = changed or old.get("provider") != new.get("provider")
    return bool(differs) and changed <= set(LIVE_PARAMS) and old.get("type") == new.get("type")


def _copy_definition(primitive: Any, model: Any) -> None:
    """Give ``primitive`` the agent and the parameters of ``model``."""
    primitive.set("provider", model.get("provider"))
    others = [child for child in primitive if child.tag != "instance_attributes"]
    primitive[:] = [*map(copy.deepcopy, model.iterfind("instance_attributes")), *others]


def leftovers(root: Any) -> list[Any]:
    """Return the temporary CIB objects of a change without restart: holds and dummy resources."""
    path = "configuration/resources//*[self::primitive or self::meta_attributes]"
    found = root.xpath(f"{path}[starts-with(@id, $prefix)]", prefix=PREFIX)
    return [element for element in found if element.getparent() not in found]


def clear(root: Any) -> None:
    """Remove the temporary holds and dummy resources from the CIB ``root``."""
    for element in leftovers(root):
        element.getparent().remove(element)


def add_check(root: Any, kind: str, now: float) -> None:
    """Add a stopped dummy resource, whose probes show which nodes have the agent ``kind``."""
    name = f"{_CHECK}{kind}-{now:.0f}"
    mount = {"device": f"/dev/{name}", "directory": f"/{name}"}
    params = mount if kind == "Filesystem" else {"config": f"/{name}.xml"}
    root.find("configuration/resources").append(
        E.primitive(
            _values("instance_attributes", f"{name}-params", params),
            _values("meta_attributes", f"{name}-meta", {"target-role": "Stopped"}),
            {"id": name, "class": "ocf", "provider": OURS, "type": kind},
        )
    )


def remove_checks(root: Any) -> None:
    """Remove the objects that ``add_check`` has added."""
    for element in leftovers(root):
        if element.tag == "primitive":
            element.getparent().remove(element)


def has_agent(root: Any, kind: str, now: float) -> dict[str, bool | None]:
    """Return whether each member has the agent ``kind``; None if its probe is still pending.

    ``now`` identifies the dummy resource from ``add_check``.
    """
    path = "lrm//lrm_resource[@id=$id]/lrm_rsc_op[@op-status != '-1']/@rc-code"
    answers = {
        node.get("uname"): set(node.xpath(path, id=f"{_CHECK}{kind}-{now:.0f}"))
        for node in root.xpath(_MEMBERS)
    }
    return {node: codes == {_NOT_RUNNING} if codes else None for node, codes in answers.items()}


def not_installed(root: Any, node: str) -> list[str]:
    """Return the resources that use a kvmha agent and whose probe on ``node`` found it missing."""
    probe = f"lrm_rsc_op[@operation='monitor'][@interval='0'][@rc-code='{_NOT_INSTALLED}']"
    path = f"{_MEMBERS}[@uname=$node]//lrm_resource[@provider='{OURS}'][{probe}]/@id"
    return list(map(str, root.xpath(path, node=node)))


def new_agents(root: Any, edited: Edited) -> list[str]:
    """Return the agent types for which ``edited`` replaces the stock agent with kvmha's."""
    return _stock_types(item for name, item in _primitives(root).items() if name in edited.switched)


def _stock_types(primitives: Iterable[Any]) -> list[str]:
    types = {item.get("type") for item in primitives if item.get("provider") in STOCK}
    return [kind for kind in _GAINS if kind in types]


def begin(root: Any, edited: Edited, until: float) -> None:
    """Give the resources in ``edited.switched`` their new definitions in the CIB ``root``.

    All resources except fence devices are also made unmanaged until the time ``until``. Otherwise
    Pacemaker would move or stop the resources that depend on a VM while that VM is probed.

    The redefined resources are also put in maintenance mode, which cancels their monitors.
    Otherwise Pacemaker would replace each monitor, and could lose the result of the new one. It
    would treat that as a timeout, and restart the VM.
    """
    clear(root)
    models, end = _primitives(parse(edited.text)), utc(until, "%Y-%m-%d %H:%M:%SZ")
    for identity, primitive in _primitives(root).items():
        values, name = {"is-managed": "false"}, f"{HOLD}{identity}"
        if identity in edited.switched:
            _copy_definition(primitive, models[identity])
            values |= {_SWITCHED: "true", "maintenance": "true"}
        if primitive.get("class") != "stonith":
            hold = _values("meta_attributes", name, values)
            date = E.date_expression(id=f"{name}-end", operation="lt", end=end)
            hold.insert(0, E.rule(date, id=f"{name}-rule", score="0"))
            hold.set("score", "INFINITY")
            primitive.append(hold)


def history(root: Any, resource: str) -> str:
    """Return an XPath that matches until the current operation history of ``resource`` is gone."""
    operations = f"{_MEMBERS}//lrm_resource[@id='{resource}']/lrm_rsc_op"
    keys = " ".join(root.xpath(f"{operations}/@transition-key"))
    return f"{operations}[contains('{keys}', @transition-key)]"


def _wrapped(configuration: Any, *providers: str) -> dict[str, Any]:
    """Return the VM and storage primitives whose agent is from one of ``providers``, by id.

    Only the agent types that kvmha wraps with an agent of its own are included.
    """
    primitives = configuration.iterfind("resources//primitive")
    found = (item for item in primitives if item.get("provider") in providers)
    return {item.get("id"): item for item in found if item.get("type") in _GAINS}


def _primitives(root: Any) -> dict[str, Any]:
    return {item.get("id"): item for item in root.iterfind("configuration/resources//primitive")}


def _values(tag: str, name: str, values: dict[str, str]) -> Any:
    pairs = (E.nvpair(id=f"{name}-{key}", name=key, value=value) for key, value in values.items())
    return E(tag, *pairs, id=name)
