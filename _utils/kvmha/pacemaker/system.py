"""Pacemaker: the CIB changed by compare-and-swap, and the cluster's state."""

from __future__ import annotations

import bz2
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any, TypeVar

from kvmha.core import files, limits, xml_text
from kvmha.core.allowance import AllowanceLike
from kvmha.core.errors import CommandFailed, InvalidInput, KvmhaError, TimedOut
from kvmha.core.memo import once
from kvmha.core.plan import Change, Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.pacemaker import (
    desired_xml,
    election,
    retries,
    steering,
    system_archive,
    system_patch,
    transitions,
)
from kvmha.pacemaker import format_crm_mon as crm_mon
from kvmha.pacemaker import system_simulation as simulation
from kvmha.pacemaker.agents import switch
from kvmha.pacemaker.cib import document as cib
from kvmha.pacemaker.cib import masking
from kvmha.pacemaker.cib import merge as cib_merge
from kvmha.pacemaker.cib import nodes as cib_nodes
from kvmha.pacemaker.cib.document import DesiredCib
from kvmha.pacemaker.system_domains import refuse_second
from kvmha.pacemaker.system_impact import with_impact
from kvmha.pacemaker.system_verify import find_faults

R = TypeVar("R")

# Each lost try means that another's change went in, so somebody always gets on, and a pause
# would only leave the field to the others. Many nodes at once lose to each other as often as
# there are nodes. Next to another applier and a tool that writes without a break (a change in
# 75 ms) nine tries in ten are lost, each in a fifth of a second: this many give one failure
# in 30 000.
TRIES = 100
BUSY_SECONDS = 600.0  # that a change waits for actions which it must not meet
NOT_RUNNING_HERE = "Pacemaker does not run on this node"
_START_HINT = "start it: salt NODE state.apply kvmha.node.running, or systemctl start pacemaker"

# Exit codes of Pacemaker's tools (crm_exit_t, results.h).
NOT_CONNECTED = (102, 107, 127)  # 107: ENOTCONN from Pacemaker 1.1; 127: not installed
_NO_INPUT = 66  # what crm_verify says when it cannot ask for the CIB


@dataclass(frozen=True)
class Proposal:
    """A plan with the CIB it was made from and the one it leads to.

    ``edits`` are its changes before their costs were known. With ``switches``, some of them must be
    made by ``agents.system_switch``.
    """

    plan: Plan
    base: str | None
    new: str
    edits: tuple[Change, ...]
    switches: bool = False


def query(runner: Runner, cib_file: str | None = None) -> str | None:
    """Return the CIB's text, or None when Pacemaker does not run here.

    ``cib_file`` is read as it is, by no program; it may be compressed (``.bz2``), as the
    scheduler's inputs are.
    """
    if cib_file is not None:
        return _read(Path(cib_file))
    try:
        return masking.of_cib(once("CIB", lambda: runner.run(["cibadmin", "--query"]).stdout))
    except CommandFailed as error:
        if error.returncode in NOT_CONNECTED:
            return None
        raise


def _read(path: Path) -> str:
    try:
        with path.open("rb") as file:
            stream = bz2.BZ2File(file) if file.peek().startswith(b"BZh") else file
            data = files.content(stream, path, limits.CIB)
    except (OSError, EOFError, ValueError) as error:
        raise KvmhaError(f"{path} cannot be read: {error}", hint="specify a CIB file") from None
    return xml_text.text_of(cib.parse(data, str(path))) + "\n"


def export(
    runner: Runner, secrets: Mapping[str, str], cib_file: str | None = None, text: str = ""
) -> dict[str, Any]:
    """Return what the pillar's key ``cib`` has to say to get ``text``, or the CIB that stands.

    Of ``secrets`` only the keys are said. Raises InvalidInput with everything that cannot be
    said, and KvmhaError when Pacemaker does not run here and no file is named.
    """
    return desired_xml.export(cib.parse(text or require_cib(runner, cib_file)), secrets)


def marks(runner: Runner, desired: DesiredCib | None, cib_file: str | None = None) -> list[Any]:
    """Return what operators did on purpose but ``desired`` does not say; see ``cib_archive``.

    Raises KvmhaError when Pacemaker does not run here and no file is named.
    """
    text = require_cib(runner, cib_file)
    return system_archive.marks_as_data(text, desired and desired.tree, live=cib_file is None)


def plan(
    runner: Runner,
    desired: DesiredCib,
    cib_file: str | None = None,
    *,
    losses: bool = False,
    after: DesiredCib | None = None,
) -> Plan:
    """Return what would change in the CIB, and as notes what the cluster would then do.

    Without a running cluster the plan is made from an empty CIB. One program when nothing is to
    change, three otherwise, four when something would be disturbed. With ``losses`` also what would
    then not run without one of the nodes, for a program more and one for each node. ``after`` is
    what will be in the CIB when this is done. Raises KvmhaError when Pacemaker would not accept it.
    """
    proposal = _propose(runner, desired, cib_file, always=True, after=after)
    planned = _with_marks(proposal, desired, cib_file)
    if not losses:
        return planned
    try:
        return planned.noted(*simulation.notes(simulation.losses(runner, proposal.new)))
    except KvmhaError as error:
        return planned.noted(f"cannot simulate the loss of a node: {error}")


def unmanaged(runner: Runner, desired: DesiredCib) -> tuple[str, ...]:
    """Return the addresses of what ``unmanaged: remove`` would delete; see ``MergeResult.kept``."""
    text = query(runner)
    return () if text is None else cib_merge.merge(text, desired).kept


def losses(runner: Runner, cib_file: str | None = None) -> dict[str, list[str]]:
    """Return what would not run without one of the nodes, as all is now; ``simulation.losses``.

    Raises KvmhaError when Pacemaker does not run here and no file is named.
    """
    return simulation.losses(runner, require_cib(runner, cib_file))


def require_cib(runner: Runner, cib_file: str | None = None) -> str:
    """Return the CIB's text; raise KvmhaError when Pacemaker does not run here."""
    text = query(runner, cib_file)
    if text is None:
        raise KvmhaError(NOT_RUNNING_HERE, hint=f"{_START_HINT}; or specify a file: cib_file=PATH")
    return text


def apply(
    runner: Runner,
    desired: DesiredCib,
    expect: str | None = None,
    cib_file: str | None = None,
    allow: AllowanceLike = Disruption.DATA_LOSS,
    *,
    switch_agents: Callable[[], None] | None = None,
    on_progress: Callable[[str], None] = lambda _: None,
) -> tuple[Plan, Plan]:
    """Bring the CIB to ``desired`` with one patch; return what was changed, and what is left.

    The patch holds the epoch of the CIB it was made from, so that it fails when anybody
    changed the configuration in between; then the plan is made afresh, a bounded number of
    times. A patch that was taken made the CIB what was planned, so what is left is seen from
    that, without another query. With ``expect``, the digest of a plan that was shown, another
    plan raises StalePlan; the epoch is no part of that digest, since a change elsewhere in the
    CIB does no harm. Raises Refused for a plan above ``allow``, and KvmhaError when Pacemaker
    does not run here. One program when nothing is to change, else three, or four where
    something runs; one more before a plan is refused, or with ``expect``. A live cluster with VMs
    needs ``switch_agents``: see ``agents.system_switch``. A change of a node waits for starts: see
    ``between_starts``.
    """
    rest = partial(apply, runner, desired, allow=allow, on_progress=on_progress)

    def plan_and_apply() -> tuple[Plan, Plan]:
        lost = None
        for _ in range(TRIES):
            lost = proposal = _propose(runner, desired, cib_file, lost=lost)
            if proposal.base is None:
                raise KvmhaError(NOT_RUNNING_HERE, hint=_START_HINT)
            proposal.plan.refuse_stale(expect)
            proposal.plan.refuse_above(allow)
            if not proposal.plan:
                return _with_marks(proposal, desired, cib_file), proposal.plan
            if proposal.switches and switch_agents:
                switch_agents()
                return proposal.plan, rest(switch_agents=switch_agents)[1]
            new = cib.parse(proposal.new)
            steering.keep_targets(new, {} if cib_file else proposal.plan.placement, time.time())
            if _send(runner, proposal.base, xml_text.text_of(new), cib_file):
                left = Plan(cib_merge.edit(proposal.new, desired)[1], "cib")
                return _with_marks(proposal, desired, cib_file), left
        raise KvmhaError(
            f"the CIB was changed by other clients {TRIES} times during this update",
            hint="find the client: cibadmin --query shows update-origin and update-client",
        )

    return between_starts(runner, plan_and_apply, on_progress)


def edit(runner: Runner, change: Callable[[Any], None]) -> None:
    """Have ``change`` edit the CIB's root, and send that as one patch; unplanned and unpriced.

    To change a node, call this within ``between_starts``.
    """
    for _ in range(TRIES):
        root = cib.parse(require_cib(runner))
        base = xml_text.text_of(root)
        change(root)
        if (new := xml_text.text_of(root)) == base or _send(runner, base, new):
            return
    raise KvmhaError(f"the CIB was changed by other clients {TRIES} times during this update")


def settle(
    runner: Runner, seconds: float, on_progress: Callable[[str], None] = lambda _: None
) -> None:
    """Wait until the cluster has nothing left to do; raise TimedOut with what it is still at.

    ``on_progress`` gets a line whenever that changes.
    """
    _wait(partial(pending, runner), seconds, on_progress)


def _wait(look: Callable[[], str], seconds: float, on_progress: Callable[[str], None]) -> None:
    last = ""

    def missing() -> str:
        nonlocal last
        now = look()
        if now and now != last:
            on_progress(now)
        last = now
        return now

    eventually(missing, timeout=seconds, interval=0.5)


def pending(runner: Runner) -> str:
    """Wait some seconds for the cluster to come to rest; return what it is still at."""
    done = runner.run(["crm_resource", "--wait", "--timeout=5s"], ok=None, timeout=60)
    at = [line.strip().lstrip("* ") for line in done.output.splitlines() if "\t" in line]
    # An action that has begun: Pacemaker 2.1.5 does not wait for it, and 3.0 does not name it.
    if done.returncode == 0 or (done.returncode == system_patch.TIMED_OUT and not at):
        at = [f"{name} {item['state']}" for name, item in status(runner)["transitions"].items()]
    if done.returncode == 0 and not at:
        return ""
    return f"the cluster still has pending actions: {'; '.join(at) or done.output.strip()}"


def _propose(
    runner: Runner,
    desired: DesiredCib,
    cib_file: str | None,
    *,
    always: bool = False,
    lost: Proposal | None = None,
    after: DesiredCib | None = None,
) -> Proposal:
    """Query, edit, judge; ``always`` also where nothing has been started yet.

    ``lost`` is a proposal that another's change has overtaken. Where the same edits are to be
    made now, they are not judged again: each of the two changes was, and the other could as
    well have come a moment after ours. Judging takes longer than all the rest, and whoever
    writes in that time wins.
    """
    base = query(runner, cib_file)
    if base is not None and after:
        base = switch.edit(base, after).simulated
    edited = switch.edit(cib.EMPTY if base is None else base, desired)
    new, changes = edited.text, edited.changes
    if lost and lost.edits == changes and base is not None:
        return replace(lost, base=base, new=new, switches=bool(edited.switched))
    plan = Plan(changes, "cib", edited.notes)
    if changes:
        refuse_second(base or "", new)
        root = cib.parse(new)
        problems, notes = desired.types.check(root, changes)
        problems += tuple(cib_nodes.problems(cib.parse(base), root)) if base else ()
        if problems:
            raise InvalidInput("pillar kvmha:cib", problems)
        plan = plan.noted(*notes)
    if base is None:
        plan = plan.noted(f"{NOT_RUNNING_HERE}: planned from an empty CIB")
    elif changes:
        is_priced = always or cib.anything_started(base)
        plan = with_impact(
            runner, plan, base, edited.simulated, desired.owners if is_priced else None
        )
    return Proposal(plan, base, new, changes, bool(edited.switched))


def _with_marks(proposal: Proposal, desired: DesiredCib, cib_file: str | None) -> Plan:
    """Return the plan with notes about operators' marks; not before a patch, since it reads."""
    if proposal.base is None:
        return proposal.plan
    live = cib_file is None
    return proposal.plan.noted(
        *system_archive.notes(proposal.base, proposal.new, desired.tree, live=live)
    )


def between_starts(
    runner: Runner, plan_and_apply: Callable[[], R], on_progress: Callable[[str], None]
) -> R:
    """Return ``plan_and_apply()``; if a start is in its way, wait and call it again.

    It must plan anew each time: once a VM has started, the same change may stop it. All waits
    share BUSY_SECONDS. See ``election``.
    """
    end = time.monotonic() + BUSY_SECONDS
    while True:
        try:
            return plan_and_apply()
        except election.StartUnderWay:
            if (left := end - time.monotonic()) <= 0:
                raise
        with suppress(TimedOut):  # the next attempt reports it
            _wait(partial(_starts, runner), left, lambda now: on_progress(f"waiting: {now}"))


def _send(runner: Runner, base: str, new: str, cib_file: str | None = None) -> bool:
    """Call ``system_patch.send``, unless the patch could start a VM twice."""
    if not cib_file and election.follows(base, new) and (starts := _starts(runner)):
        raise election.StartUnderWay(starts)
    return system_patch.send(runner, base, new, _env(cib_file))


def _starts(runner: Runner) -> str:
    """Return what starts or migrates, or is about to."""

    def begun() -> str:
        return election.obstacles(transitions.of_status(status(runner)))

    def scheduled() -> str:
        text = require_cib(runner)
        try:
            return election.obstacles(transitions.scheduled(simulation.simulate(runner, text)))
        except KvmhaError:  # as from a CIB with faults, which the patch may correct
            return ""

    return begun() or scheduled() or begun()  # the scheduler can take long


def _env(cib_file: str | None) -> Mapping[str, str] | None:
    return {"CIB_file": cib_file} if cib_file else None


# --- state -------------------------------------------------------------------------------------


def status(runner: Runner, cib_file: str | None = None, *, timeout: float = 60.0) -> dict[str, Any]:
    """Return the state of the cluster, from one ``crm_mon``; see ``crm_mon.parse``."""
    argv = ["crm_mon", "--one-shot", "--inactive", "--output-as=xml"]
    done = runner.attempt(argv, ok=(0, *NOT_CONNECTED), timeout=timeout, env=_env(cib_file))
    if done is None or done.returncode in NOT_CONNECTED:
        return dict(crm_mon.NOT_RUNNING)
    return crm_mon.parse(done.stdout)


def status_and_limits(
    runner: Runner, cib_file: str | None = None, *, timeout: float = 60.0
) -> dict[str, Any]:
    """Return the same with ``limits`` of what was given up, which cost a second program.

    See ``retries.limits``.
    """
    answer = status(runner, cib_file, timeout=timeout)
    text = query(runner, cib_file) if answer["given_up"] else None
    limits = retries.limits(cib.parse(text), answer["given_up"]) if text else {}
    return answer | {"limits": limits}


def verify(runner: Runner, cib_file: str | None = None) -> list[str]:
    """Return the errors that ``crm_verify`` finds in the CIB in use; empty means none."""
    if cib_file:
        return find_faults(runner, ["--xml-file", cib_file])
    try:
        return find_faults(runner, ["--live-check"])
    except CommandFailed as error:
        if error.returncode in (*NOT_CONNECTED, _NO_INPUT):
            return [NOT_RUNNING_HERE]
        raise
