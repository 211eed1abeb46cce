"""Live migrations: those that must precede a change, their progress, and their cancellation."""

from __future__ import annotations

import re
import time
from collections.abc import Collection
from dataclasses import replace
from typing import Any

from kvmha.core.names import vm_name_of
from kvmha.core.plan import Disruption
from kvmha.core.runner import Runner
from kvmha.core.xml_text import text_of
from kvmha.stack.agents.state import CANCEL, PROGRESS
from kvmha.stack.pacemaker import format_crm_simulate as crm_simulate
from kvmha.stack.pacemaker.cib.document import parse
from kvmha.stack.pacemaker.cib.history import Activity
from kvmha.stack.resources.transition import steering
from kvmha.stack.resources.transition.proposal import Proposal
from kvmha.stack.resources.transition.simulation import preview, simulate

_STEP = 5  # percent


def ahead_of(runner: Runner, base: str, proposal: Proposal) -> Proposal | None:
    """Return the live migrations of VMs that could not stay once ``proposal`` is written.

    None if there are none, or if they would interrupt more than ``proposal`` does.
    """
    live = [move for move in proposal.moves if move.verb == "migrate"]
    if not live:
        return None
    root, new = parse(base), parse(proposal.new)
    until = time.time() + steering.seconds(new, proposal.resources)
    steering.send(new, {move.resource: move.source for move in live}, until, "INFINITY")
    pinned = crm_simulate.expected(simulate(runner, text_of(new)))
    targets = {it.resource: it.target for it in live if pinned.get(it.resource) != (it.source,)}
    if not targets:
        return None
    _clear_the_way(root, new, targets)
    steering.send(root, targets, until)
    ahead, planned = preview(runner, base, text_of(root)), proposal.resources
    # VMs that keep apart from the arriving ones would use the host that is about to be banned.
    if displaced := {it.resource: it.source for it in ahead.moves if it.resource not in planned}:
        steering.hold(root, displaced, until)
        ahead = preview(runner, base, text_of(root))
    ahead = replace(ahead, subjects=tuple(targets))
    return ahead if ahead.moves and _interrupted(ahead) <= _interrupted(proposal) else None


def _clear_the_way(root: Any, new: Any, resources: Collection[str]) -> None:
    """Give ``resources`` their timeouts from the CIB ``new``, and drop the rules that it drops."""
    kept = set(new.xpath("//rsc_location/@id"))
    path = "//primitive[@id=$id]/operations/op[@name='migrate_to']"
    for name in resources:
        for old, wanted in zip(root.xpath(path, id=name), new.xpath(path, id=name), strict=False):
            old.attrib.update({**wanted.attrib, "id": old.get("id")})
        for rule in root.xpath("//rsc_location[@rsc=$id]", id=name):
            if rule.get("id") not in kept:
                rule.getparent().remove(rule)


def _interrupted(proposal: Proposal) -> set[str]:
    return {item.action.resource for item in proposal.expected if item.cost > Disruption.RELOAD}


def progress(runner: Runner, migration: Activity) -> int | None:
    """Return the percent of ``migration`` that are done; None unless the agent is at it."""
    answer = runner.run([*_attribute(PROGRESS, migration), "--query"], ok=None).stdout
    return int(found[1]) if (found := re.search(r' value="(\d+)"', answer)) else None


def describe(runner: Runner, activity: Activity) -> str:
    """Return ``activity`` as text; for a migration, with the share of memory that has arrived."""
    if activity.state != "migrating" or (percent := progress(runner, activity)) is None:
        return activity.text()
    cancel = f"salt-run kvmha.cancel {vm_name_of(activity.resource)}"
    done = f"{max(percent // _STEP * _STEP, 1)} %" if percent else "the target prepares"
    return f"{activity.text()}: {done} (to cancel: {cancel})"


def cancel(runner: Runner, migration: Activity) -> None:
    """Ask the agent on the source to abort ``migration``."""
    runner.run([*_attribute(CANCEL, migration), "--private", "--update=yes"])


def _attribute(prefix: str, migration: Activity) -> list[str]:
    return ["attrd_updater", f"--name={prefix}{migration.resource}", f"--node={migration.node}"]
