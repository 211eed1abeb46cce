"""Large CIBs that exist already: one with thousands of values, one with a long history."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from lxml import etree

from benchmarks.workload import AGENT, VALUE
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import merge as cib_merge
from kvmha.stack.pillar import load_part
from kvmha.stack.resources import desired as resources_desired

PAIRS, RESOURCES, PLACES = 3700, 250, 7
HOSTS, GUESTS, SERVICES = 16, 64, 16
_RUN = "11111111-1111-1111-1111-111111111111"
_PROPERTIES = {"stonith-enabled": False, "no-quorum-policy": "ignore"}


def many_values() -> str:
    """Return a CIB of 250 resources and 1,750 constraints; one resource has 3,700 pairs."""
    names = [f"r{number:03}" for number in range(RESOURCES)]
    resources = [_resource(name, {"target-role": "Stopped"}) for name in names]
    resources[-1]["meta"] |= {f"note-{number:04}": VALUE for number in range(PAIRS)}
    constraints = [
        {"kind": "location", "id": f"{name}-{place}", "rsc": name, "node": f"ha-host{place}",
         "score": place}
        for name in names
        for place in range(PLACES)
    ]  # fmt: skip
    return _build_cib({"resources": resources, "constraints": constraints})


def long_history() -> str:
    """Return the CIB of 16 hosts with 64 guests that are nodes too; all remember what they ran."""
    hosts = [f"ha-host{number}" for number in range(1, HOSTS + 1)]
    guests = [f"guest{number:02}" for number in range(GUESTS)]
    machines = [_resource(f"vm-{guest}", {"remote-node": guest}) for guest in guests]
    services = [_resource(f"app{number:02}", {"priority": 1}) for number in range(SERVICES)]
    root = cib.parse(_build_cib({
        "nodes": [{"name": name, "id": number} for number, name in enumerate(hosts, 1)],
        "resources": [*machines, *services],
    }))  # fmt: skip
    ran = {resource["id"]: hosts[number % HOSTS] for number, resource in enumerate(machines)}
    ran |= {resource["id"]: guests[number] for number, resource in enumerate(services)}
    status = root.find("status")
    for number, host in enumerate(hosts, 1):
        status.append(_state(host, ran, ran, id=str(number), crmd="online"))
    for guest in guests:
        apps = [resource["id"] for resource in services]
        status.append(_state(guest, apps, ran, id=guest, remote_node="true"))
    return str(etree.tostring(root, encoding="unicode"))


def with_hosts(text: str, hosts: Sequence[str]) -> str:
    """Return the CIB ``text`` with ``hosts`` online, and a quorum; nothing has run yet."""
    root = cib.parse(text)
    root.attrib.update({"have-quorum": "1", "dc-uuid": "1"})
    for number, host in enumerate(hosts, 1):
        etree.SubElement(root.find("configuration/nodes"), "node", id=str(number), uname=host)
        root.find("status").append(_state(host, (), {}, id=str(number), crmd="online"))
    return str(etree.tostring(root, encoding="unicode"))


CIBS: Mapping[str, Callable[[], str]] = {
    f"{PAIRS} values in a set": many_values,
    f"history of {HOSTS + GUESTS} nodes": long_history,
}


def _build_cib(sections: dict[str, Any]) -> str:
    part = load_part({"cib": {"properties": _PROPERTIES, **sections}})
    root = cib.parse(cib_merge.edit(cib.EMPTY, resources_desired.of_words(part.cib))[0])
    root.set("have-quorum", "1")
    root.set("dc-uuid", "1")
    return str(etree.tostring(root, encoding="unicode"))


def _resource(name: str, meta: dict[str, Any]) -> dict[str, Any]:
    ops = [{"name": "monitor", "interval": "10s", "timeout": "20s"}]
    return {"id": name, "agent": AGENT, "params": {"fake": VALUE}, "meta": meta, "ops": ops}


def _state(node: str, known: Any, ran: Mapping[str, str], **attributes: str) -> Any:
    """Return what the status says of a node: it runs its own, and probed the others."""
    member = {"in_ccm": "true", "join": "member", "expected": "member"}
    state = etree.Element("node_state", {**attributes, **member, "uname": node})
    lrm = etree.SubElement(state, "lrm", id=attributes["id"])
    resources = etree.SubElement(lrm, "lrm_resources")
    resources.extend(_history(list(known), node, ran))
    return state


def _history(known: list[str], node: str, ran: Mapping[str, str]) -> Iterator[Any]:
    agent = dict(zip(("class", "provider", "type"), AGENT.split(":"), strict=True))
    for call, name in enumerate(known, 1):
        verb, code = ("start", "0") if ran[name] == node else ("monitor", "7")
        key = f"{call}:1:{code}:{_RUN}"
        resource = etree.Element("lrm_resource", {"id": name, **agent})
        etree.SubElement(resource, "lrm_rsc_op", {
            "id": f"{name}_last_0", "operation_key": f"{name}_{verb}_0", "operation": verb,
            "transition-key": key, "transition-magic": f"0:{code};{key}", "call-id": str(call),
            "rc-code": code, "op-status": "0", "interval": "0", "crm_feature_set": "3.16.1",
        })  # fmt: skip
        yield resource
