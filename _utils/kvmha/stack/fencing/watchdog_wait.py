"""The cluster waits longer before the watchdog of any node gets longer."""

from __future__ import annotations

from pathlib import Path

from kvmha.core.runner import Runner
from kvmha.core.values import whole_seconds
from kvmha.model import timeouts
from kvmha.model.cib import Cib
from kvmha.model.cib.parts import NvSet
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib.watchdog_wait import NAME, seconds
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources import desired as resources_desired

# What Pacemaker starts with. cibadmin writes it with its checksum, and as Pacemaker's own user.
STOPPED = "var/lib/pacemaker/cib/cib.xml"


def plan(runner: Runner, spec: ClusterSpec, root: Path) -> tuple[str, ...]:
    """Return a note where the CIB has to wait longer before this node has its new watchdog."""
    needed, current, _ = _compare(runner, spec, root)
    return (
        (f"{NAME} is raised in the CIB first: {current}s -> {needed}s",)
        if 0 < current < needed
        else ()
    )


def apply(runner: Runner, spec: ClusterSpec, root: Path) -> None:
    """Make the CIB wait long enough for the watchdog that ``spec`` says; never shorter.

    The running cluster's CIB, or where Pacemaker is stopped the one that it will start with.
    """
    needed, current, cib_file = _compare(runner, spec, root)
    if 0 < current < needed:
        longer = Cib(properties=(NvSet(values={NAME: f"{needed}s"}),))
        resources.apply(
            runner, resources_desired.of_words(longer, unmanaged="keep"), cib_file=cib_file
        )


def _compare(runner: Runner, spec: ClusterSpec, root: Path) -> tuple[int, int, str | None]:
    """Return the seconds that are needed, those in the CIB, and the CIB's file if it is stopped."""
    derived = timeouts.derive(spec)
    needed = whole_seconds(max(derived.watchdog_fencing, 2 * derived.watchdog))
    text, stopped = pacemaker.query(runner), root / STOPPED
    if text is not None:
        return needed, seconds(text), None
    if not stopped.exists():
        return needed, 0, None
    return needed, seconds(pacemaker.query(runner, str(stopped)) or ""), str(stopped)
