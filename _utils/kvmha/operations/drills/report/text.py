"""The record of a drill in a few lines, for a terminal."""

from __future__ import annotations

from kvmha.observing.views.page import wording
from kvmha.operations.drills.record import WRONG, DrillRecord, StepRecord
from kvmha.operations.drills.report import facts


def of_record(record: DrillRecord) -> str:
    """Return each step with what was predicted and observed, and at the end the verdict."""
    lines = [f"{record.scenario} on {record.cluster}, {record.began}"]
    for number, step in enumerate(record.steps, 1):
        lines += _step(number, step, facts.before(record, number - 1))
    lines += [
        f"  downtime of {absence.name}: {facts.away(absence)}"
        + ("  OVER" if facts.is_over(absence) else "")
        for absence in record.absences
    ]
    lines += [
        f"  BROKEN  {breach.at:.1f} s  {breach.invariant}: {breach.evidence}"
        for breach in record.breaches
    ]
    lines += [f"  PROBLEM  {problem}" for problem in record.problems]
    return "\n".join([*lines, facts.verdict(record)])


def _step(number: int, step: StepRecord, last: StepRecord | None) -> list[str]:
    observed = "; ".join(facts.standings(step, last))
    lines = [f"  {number} {step.name}: {step.verdict}, at {step.at:.1f} s"]
    lines += [f"      observed   {observed}"]
    lines += [f"      predicted  {line}" for line in _predicted(step, last)]
    if step.verdict in WRONG:
        lines += [f"      {line}" for line in step.why]
    elif step.takeover:
        lines.append(f"      measured   {step.takeover.text()}")
    return lines


def _predicted(step: StepRecord, last: StepRecord | None) -> list[str]:
    """Return a line for the predicted outcome that occurred, or for all if none did."""
    came = [outcome for outcome in step.predicted if facts.came(outcome, step, last)]
    if not came:
        return [wording.outcome_text(outcome) for outcome in step.predicted]
    others = len(step.predicted) - 1
    also = f", one of {others + 1} allowed outcomes" if others else ""
    return [f"{wording.outcome_text(came[0])} (matched{also})"]
