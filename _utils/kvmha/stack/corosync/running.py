"""Where the running corosync is not what its files say, and changing its key live."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace

from kvmha.core import files
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.corosync import corosync, desired, diff, format_conf, node_key
from kvmha.stack.corosync.quorum import rules_of

# What the map of corosync 2 and 3 spells as the file does.
_COMPARED = re.compile(r"corosync\.conf:(totem\.(token|consensus)|nodelist\.node\[.*|quorum\.\w+)")


def plan(runner: Runner, spec: ClusterSpec) -> Plan:
    """Return what somebody has changed in the running corosync alone, and a reload undoes.

    Nothing while corosync.conf has changes to come: they bring their own reload.
    """
    text, running = files.read(corosync.CONF), corosync.running(runner)
    written = format_conf.parse(text or "")
    if not running.items or diff.diff(written, desired.build(spec, written), running=True):
        return Plan()
    changes = [
        replace(change, address=f"running:{change.address}")
        for change in diff.diff(running, written, running=True)
        if change.disruption is Disruption.RELOAD and _COMPARED.fullmatch(change.address)
    ]
    return Plan((*changes, *_votes(runner, spec, written)))


def _votes(runner: Runner, spec: ClusterSpec, written: format_conf.Section) -> Iterator[Change]:
    """Yield what ``corosync-quorumtool -e`` has changed, once all nodes are back.

    Before that it may be what gives the others their quorum.
    """
    now, wanted = corosync.quorum(runner), rules_of(spec).expected
    # With these, corosync counts otherwise than the pillar.
    others = ("quorum.device", "quorum.expected_votes", "quorum.allow_downscale", "quorum_votes")
    if any(key in address for address in format_conf.flatten(written) for key in others):
        return
    if now and len(now.members) == len(spec.nodes) and now.expected_votes != wanted:
        address = "running:corosync:expected_votes"
        yield Change(Action.UPDATE, address, now.expected_votes, wanted, Disruption.RELOAD)


def reload(runner: Runner, spec: ClusterSpec) -> None:
    """Do what ``plan`` says."""
    corosync.refuse_unsafe_reload(runner)
    runner.run(corosync.RELOAD)
    eventually(lambda: plan(runner, spec).text(), timeout=10)


def can_switch(runner: Runner) -> bool:
    """Tell whether corosync takes a new key by a reload: with knet, since 3.1.0."""
    match = re.search(r"version '(\d+)\.(\d+)", runner.run(["corosync", "-v"]).stdout)
    transport = corosync.running(runner).section("totem").get("transport") or "knet"
    return bool(match and (int(match[1]), int(match[2])) >= (3, 1)) and transport == "knet"


def write_key(runner: Runner, spec: ClusterSpec, key: str | None) -> None:
    """Write the new key; corosync reads it at the next reload, from whichever node.

    The mark is in corosync's own map, so that it ends with the process that has the old key.
    """
    if corosync.is_running(runner):
        runner.run(["corosync-cmapctl", "-s", corosync.SWITCHING, "u8", "1"])
    node_key.apply_authkey(runner, spec, key)


def end_switch(runner: Runner) -> None:
    """Take the mark of ``write_key`` away, once the ring carries messages again."""
    runner.run(corosync.RELOAD, timeout=300)  # returns when its message has gone round
    runner.run(["corosync-cmapctl", "-d", corosync.SWITCHING], ok=None)
