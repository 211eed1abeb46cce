"""Passing ``poweroff`` and ``continue-without`` to the hosts. As there, they take no lock."""

from __future__ import annotations

import argparse
from collections.abc import Mapping
from typing import Any

from kvmha.core.change import Disruption
from kvmha.core.errors import Refused
from kvmha.core.unknown import Unknown
from kvmha.jobs import attendant
from kvmha.jobs.nodes import Nodes, required
from kvmha.jobs.salt_adapter import commands
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_run import answer_of
from kvmha.model.rule_helpers import known
from kvmha.operations.cli import on_node


def perform(opts: Mapping[str, Any], verb: str, given: argparse.Namespace) -> dict[str, Any]:
    """Return ``retcode``, and the ``lines`` that the hosts print for ``verb`` or ``problems``."""

    def run() -> dict[str, Any]:
        answer = answer_of(opts, _lines, None, given.minion, verb=verb, given=given)
        return answer | {"retcode": int("problems" in answer)}

    if getattr(given, "test", False):
        return run()
    shown = {key: it for key in ("hosts", "is_off", "within") if (it := vars(given).get(key))}
    return dict(commands.record({"__opts__": opts}, verb, shown, run))


def _lines(master: Master, verb: str, given: argparse.Namespace) -> dict[str, Any]:
    nodes = Nodes.of(master, *master.cluster(None))
    work = {"poweroff": _poweroff, "continue-without": _continue_without}[verb]
    return {"lines": work(nodes, given)}


def _poweroff(nodes: Nodes, given: argparse.Namespace) -> list[str]:
    """Ask every host, because each reaches only those that are online in its Pacemaker."""
    function = on_node.poweroff if given.yes else on_node.plan_poweroff
    answers = nodes.try_each(nodes.minions, function, given.within)
    heard = [it for it in answers.values() if not isinstance(it, Unknown)]
    lines = dict.fromkeys(line for it in heard or required(answers).values() for line in it)
    others = (f"{node}: {it.reason}" for node, it in answers.items() if isinstance(it, Unknown))
    return [*lines, *others]


def _continue_without(nodes: Nodes, given: argparse.Namespace) -> list[str]:
    for host in given.hosts:
        if host not in nodes.minions:
            raise Refused(f"the pillar has no node {host!r}", hint=known(host, nodes.minions))
    survivor = next((node for node in nodes.minions if node not in given.hosts), None)
    if not survivor:
        raise Refused("no host would be left", hint="name only the hosts that have not returned")
    if not given.yes:
        names = ",".join(given.hosts)
        text, impact = f"{survivor} fences {names}", Disruption.RESOURCE_RESTART
        if given.is_off:
            text = f"{survivor} takes {names} for off, which destroys data if that is wrong"
            impact = Disruption.DATA_LOSS
        if not (user := attendant.current()).can_be_asked:
            raise Refused(f"not confirmed: {text}", hint="repeat the command with --yes")
        user.ask(f"{text}. Then the VMs start.", (), impact, names)
    return [*nodes.ask(survivor, on_node.continue_without, tuple(given.hosts), given.is_off)]
