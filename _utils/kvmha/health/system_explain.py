"""Asking Pacemaker's scheduler why a resource is where it is."""

from __future__ import annotations

from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.core.serialize import to_dict
from kvmha.health.explain import Explanation, explain
from kvmha.pacemaker import system as pacemaker
from kvmha.pacemaker import system_simulation as simulation
from kvmha.pacemaker.cib import document as cib


def explained(runner: Runner, vm: str, here: str = "") -> dict[str, Any]:
    """Return why ``vm`` runs where it does, as plain data of ``Explanation``; two programs.

    Beside it ``quorate``. With ``here``, the name of this node, only the DC answers: others
    return ``{"dc": name}``, which costs them one program. Raises KvmhaError where Pacemaker does
    not run.
    """
    text = pacemaker.query(runner)
    if text is None:
        raise KvmhaError(pacemaker.NOT_RUNNING_HERE)
    root = cib.parse(text)
    uuid = root.get("dc-uuid") or ""
    nodes = root.xpath("configuration/nodes/node[@id=$id]/@uname", id=uuid)
    if here and nodes != [here]:
        return {"dc": nodes[0] if nodes else ""}
    return {**to_dict(of_cib(runner, text, vm)), "quorate": root.get("have-quorum") == "1"}


def of_cib(runner: Runner, text: str, vm: str) -> Explanation:
    """Return why ``vm`` runs where it does in the CIB that ``text`` is; one program, or two.

    Raises KvmhaError where the scheduler's answer cannot be had.
    """
    return explain(cib.parse(text), simulation.explained(runner, text), vm)
