"""The record of a drill as JUnit XML: a test case for each step and each invariant.

The form is what Jenkins' junit-10.xsd allows, which GitLab and GitHub's actions read as well. Every
problem is written as a failure, since these readers differ on the form of an error.
"""

from __future__ import annotations

import re

from lxml import etree

from kvmha.observing.views.page import wording
from kvmha.operations.drills.record import WRONG, DrillRecord
from kvmha.operations.drills.report import facts

_ENDED = "The drill ran to its end and the cluster is healed"
_FORBIDDEN = re.compile("[^\t\n\r\x20-\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]")  # XML 1.0, Char


def of_record(record: DrillRecord) -> str:
    """Return the drill as one suite. A record that did not pass has at least one failure."""
    suite = etree.Element("testsuite", name=_clean(f"kvmha.{record.cluster}.{record.scenario}"))
    _properties(suite, record)
    for number, step in enumerate(record.steps, 1):
        case = _case(suite, record, f"step {number}: {step.name}", step.seconds)
        if step.verdict in WRONG:
            _add_failure(
                case,
                step.verdict,
                "; ".join(step.why) or step.verdict,
                _evidence(record, number - 1),
            )
    broken = dict.fromkeys([*record.invariants, *(breach.invariant for breach in record.breaches)])
    for name in broken:
        case = _case(suite, record, name, record.seconds)
        breaches = [breach for breach in record.breaches if breach.invariant == name]
        if breaches:
            evidence = "\n".join(f"at {breach.at:.1f} s: {breach.evidence}" for breach in breaches)
            _add_failure(case, "broken", breaches[0].evidence, evidence)
    _end(suite, record)
    suite.set("tests", str(len(suite.findall("testcase"))))
    suite.set("failures", str(len(suite.findall("testcase/failure"))))
    suite.set("errors", "0")
    suite.set("skipped", "0")
    suite.set("time", f"{record.seconds:.3f}")
    suite.set("timestamp", _clean(record.began[:19]))
    root = etree.Element("testsuites")
    root.append(suite)
    xml = etree.tostring(root, xml_declaration=True, encoding="UTF-8", pretty_print=True)
    return xml.decode()


def _end(suite: etree._Element, record: DrillRecord) -> None:
    """Add a last test case, which fails for an interrupted, unhealed or otherwise failed drill."""
    case = _case(suite, record, _ENDED, record.seconds)
    has_failure = suite.find("testcase/failure") is not None
    left = record.verdict == "interrupted" or not record.healed or record.problems
    if left or (record.verdict != "passed" and not has_failure):
        verdict = facts.verdict(record)
        _add_failure(case, record.verdict, verdict, "\n".join(record.problems) or verdict)


def _properties(suite: etree._Element, record: DrillRecord) -> None:
    values = {"id": record.id, "verdict": record.verdict, "looks": str(len(record.watched))}
    values |= {f"setting {name}": value for name, value in sorted(record.settings.items())}
    values |= {f"version {name}": value for name, value in sorted(record.versions.items())}
    for absence in record.absences:
        values[f"seconds away {absence.name}"] = f"{absence.seconds:.1f}"
        if absence.worst:
            values[f"seconds allowed {absence.name}"] = f"{absence.worst:.1f}"
    properties = etree.SubElement(suite, "properties")
    for name, value in values.items():
        etree.SubElement(properties, "property", name=_clean(name), value=_clean(value))


def _case(suite: etree._Element, record: DrillRecord, name: str, seconds: float) -> etree._Element:
    where = _clean(f"{record.cluster}.{record.scenario}")
    attributes = {"classname": where, "name": _clean(name), "time": f"{seconds:.3f}"}
    return etree.SubElement(suite, "testcase", attributes)


def _add_failure(case: etree._Element, kind: str, message: str, evidence: str) -> None:
    failure = etree.SubElement(case, "failure", type=_clean(kind), message=_clean(message))
    failure.text = _clean(evidence)


def _evidence(record: DrillRecord, number: int) -> str:
    step = record.steps[number]
    observed = facts.standings(step, facts.before(record, number))
    lines = [*step.why, *(f"observed: {line}" for line in observed)]
    return "\n".join(
        [*lines, *(f"predicted: {wording.outcome_text(outcome)}" for outcome in step.predicted)]
    )


def _clean(text: str) -> str:
    """Return ``text`` with the characters that XML forbids replaced by U+FFFD."""
    return _FORBIDDEN.sub("\ufffd", text)
