"""The facts that a report takes from a drill's record, in any output format."""

from __future__ import annotations

import ipaddress

from kvmha.core.immutable import immutable
from kvmha.core.printable import counted
from kvmha.observing.facts import timeline
from kvmha.observing.facts.aspects import Crm, Host
from kvmha.observing.views.page.wording import standing_of
from kvmha.operations.drills.outcome import has_partitions
from kvmha.operations.drills.record import WRONG, Absence, DrillRecord, StepRecord
from kvmha.stack.corosync.quorum import Outcome, Partition

_LATE = 5.0  # seconds by which an answer may be late


@immutable
class Line:
    """A row in the report's table of events; ``kind`` is its CSS class."""

    time: float
    name: str
    text: str
    kind: str = ""


def verdict(record: DrillRecord) -> str:
    """Return the verdict in one sentence."""
    steps, looks = counted(len(record.steps), "step"), counted(len(record.watched), "check")
    if record.verdict == "passed":
        held = f"no invariant was broken in {looks}" if record.invariants else looks
        return (
            f"Passed: {steps} of {record.scenario} on {record.cluster} followed the quorum rules, "
            f"{held}, and the cluster is {_healed(record)}."
        )
    if record.verdict == "broken":
        broken = ", ".join(
            dict.fromkeys(f"\u201c{breach.invariant}\u201d" for breach in record.breaches)
        )
        when = f" at {record.breaches[0].at:.1f} s" if record.breaches else ""
        return (
            f"Broken{when}: {broken or 'an invariant'} did not hold. {record.scenario} ended there;"
            f" {record.cluster} is {_healed(record)}."
        )
    if record.verdict == "interrupted":
        return (
            f"Interrupted after {record.seconds:.0f} s and {steps} of {record.scenario};"
            f" {record.cluster} is {_healed(record)}."
        )
    wrong = [step.name for step in record.steps if step.verdict in WRONG]
    where = f" in {', '.join(wrong)}" if wrong else ""
    return (
        f"Failed{where}: {record.scenario} on {record.cluster} did not go as the quorum rules "
        f"predict; the cluster is {_healed(record)}."
    )


def addresses(record: DrillRecord) -> tuple[str, ...]:
    """Return the virtual IP addresses that the drill monitored."""
    names = {name for sample in record.watched for name in sample.where}
    names |= {absence.name for absence in record.absences}
    return tuple(sorted(name for name in names if is_address(name)))


def is_address(name: str) -> bool:
    """Return True for an IP address, and False for the name of a VM."""
    try:
        ipaddress.ip_address(name)
    except ValueError:
        return False
    return True


def hosts(record: DrillRecord) -> tuple[str, ...]:
    """Return the names of all nodes: those in the steps' snapshots, then others in the samples."""
    named = [node.name for step in record.steps for node in step.snapshot.nodes]
    places = [place for sample in record.watched for place in sample.where.values()]
    observed = {host for place in places for host in timeline.hosts_of(place)}
    return tuple(dict.fromkeys([*named, *sorted(observed)]))


def partitions(step: StepRecord) -> tuple[Partition, ...]:
    """Return the step's distinct partitions: first the observed ones, then the predicted ones.

    The report assigns letters to the partitions in this order.
    """
    first = {frozenset(part.members): part for part in step.snapshot.partitions}
    for outcome in step.predicted:
        for part in outcome.partitions:
            first.setdefault(frozenset(part.members), part)
    return tuple(first.values())


def before(record: DrillRecord, number: int) -> StepRecord | None:
    """Return the step before the one at index ``number``; None for the first."""
    return record.steps[number - 1] if number else None


def came(outcome: Outcome, step: StepRecord, last: StepRecord | None) -> bool:
    """Return True if the predicted ``outcome`` matches the cluster as observed after ``step``.

    The partitions must match, and so must the fenced nodes. A node counts as fenced if it does not
    respond, or if it has rebooted since the previous step, ``last``.
    """
    ended = {node.name for node in step.snapshot.nodes if not node.answered} | restarted(step, last)
    return has_partitions(outcome, step.snapshot) and {*outcome.fenced} == ended


def fenced(step: StepRecord, last: StepRecord | None) -> frozenset[str]:
    """Return the nodes that the report shows as fenced after ``step``.

    These are the fenced nodes of each predicted outcome that occurred, and the unreachable nodes
    that Pacemaker marks as unclean.
    """
    silent = {node.name for node in step.snapshot.nodes if not node.answered}
    outcomes = [outcome for outcome in step.predicted if came(outcome, step, last)]
    predicted = {name for outcome in outcomes for name in outcome.fenced}
    flags = (item for crm in step.snapshot.each(Crm).values() for item in crm.flags.items())
    return frozenset(predicted | (silent & {name for name, said in flags if "unclean" in said}))


def restarted(step: StepRecord, last: StepRecord | None) -> frozenset[str]:
    """Return the nodes that rebooted between the step ``last`` and ``step``."""
    if last is None:
        return frozenset()
    passed = step.snapshot.time - last.snapshot.time
    earlier = last.snapshot.each(Host)
    return frozenset(
        name
        for name, host in step.snapshot.each(Host).items()
        if name in earlier and host.uptime + _LATE < earlier[name].uptime + passed
    )


def standings(step: StepRecord, last: StepRecord | None) -> list[str]:
    """Return a line for each partition, and each fenced, unreachable or rebooted node."""
    down, anew = fenced(step, last), restarted(step, last)
    lines = [standing_of(partition) for partition in step.snapshot.partitions]
    for node in step.snapshot.nodes:
        state = "fenced" if node.name in down else "" if node.answered else "silent"
        back = "and back" * (node.answered and bool(state)) or "restarted" * (node.name in anew)
        lines += [" ".join(filter(None, [node.name, state, back]))] * bool(state or back)
    return lines


def lines(record: DrillRecord) -> list[Line]:
    """Return the drill's steps, invariant violations and resource moves, sorted by time."""
    moments = [
        Line(step.at, f"step {number}", f"{step.name}: {step.action}", "step")
        for number, step in enumerate(record.steps, 1)
    ]
    moments += [
        Line(breach.at, breach.invariant, breach.evidence, "bad") for breach in record.breaches
    ]
    events: dict[tuple[float, str], list[str]] = {}
    for event in timeline.events(record.watched):
        events.setdefault((event.time, event.name), []).append(event.what)
    moments += [Line(time, name, ", ".join(texts)) for (time, name), texts in events.items()]
    return sorted(moments, key=lambda line: line.time)


def away(absence: Absence) -> str:
    """Return a downtime and its limit as text: ``12.0 s (limit 60.0 s)``."""
    if not absence.worst:
        return f"{absence.seconds:.1f} s (no limit)"
    return f"{absence.seconds:.1f} s (limit {absence.worst:.1f} s)"


def is_over(absence: Absence) -> bool:
    """Return True if the downtime exceeds the limit that the timeouts imply."""
    return bool(absence.worst) and absence.seconds > absence.worst


def gaps(record: DrillRecord, name: str) -> list[timeline.Gap]:
    """Return the periods in which ``name`` ran on no host, after the first sample with it."""
    first = next((sample.time for sample in record.watched if name in sample.where), None)
    places = [timeline.Sample(sample.time, sample.where) for sample in record.watched]
    return [] if first is None else timeline.missing(places, [name], since=first)


def _healed(record: DrillRecord) -> str:
    return "healed" if record.healed else "NOT healed"
