"""Deactivates a logical volume on all hosts before its removal, without fencing any.

The stop fails on a host that has the volume open, and one host cannot see that of another.
"""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import Any

from kvmha.core.errors import Refused
from kvmha.core.runner import Runner
from kvmha.model.storage.lvm import LogicalVolume
from kvmha.model.volumes import path
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import settings
from kvmha.stack.resources.lvm import resources
from kvmha.stack.resources.transition.transition import plain, transition


def deactivate(runner: Runner, volume: LogicalVolume) -> None:
    """Stop the resource of ``volume`` on all hosts, and wait for that.

    Raises Refused if a VM would stop with it. Also if a stop fails; the resource then runs again.
    """
    clone, primitive = resources(volume)
    outermost = clone if volume.shared else primitive

    def set_on_fail(root: Any, action: str) -> None:
        for op in settings.resource(root, primitive).iterfind("operations/op[@name='stop']"):
            op.set("on-fail", action)

    def stop(root: Any) -> None:
        set_on_fail(root, "block")
        settings.mark_stopped(settings.resource(root, outermost))

    def start(root: Any) -> None:
        settings.unmark_stopped(settings.resource(root, outermost))

    transition(runner, plain(runner, f"stop {outermost}", stop, primitive))
    entries = (it for it in pacemaker.status(runner)["resources"] if it["id"] == primitive)
    hosts = sorted(host for entry in entries for host in entry["nodes"])
    if not hosts:
        return
    # In this order: a cleanup of a stopped resource would repeat the stop, and Pacemaker would
    # fence for a failure that is still recorded.
    edit = plain(runner, f"start {outermost}", start, primitive)
    transition(runner, lambda base: replace(edit(base), retries=(primitive,)))
    fence = partial(set_on_fail, action="fence")
    transition(runner, plain(runner, f"restore the fencing of {outermost}", fence, primitive))
    raise Refused(
        f"refused: cannot remove {volume.name}: it stays active on {', '.join(hosts)}",
        hint=f"end the process that has it open there: fuser -v {path(volume.name)}",
    )
