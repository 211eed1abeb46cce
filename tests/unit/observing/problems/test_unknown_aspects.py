"""Slow is not absent: a healthy cluster with each aspect unknown in turn, or a silent node."""

from __future__ import annotations

import io
import re
from dataclasses import replace

import pytest
from rich.console import Console

from kvmha.core.unknown import Unknown
from kvmha.observing.facts.aspects import NOT_ASKED, Aspect
from kvmha.observing.facts.snapshot import ObservedNode
from kvmha.observing.problems import gates, guests
from kvmha.observing.problems.checks import status
from kvmha.observing.views.text import text
from kvmha.operations.watch import changes
from kvmha.operations.watch.frame import Frame
from kvmha.operations.watch.watch import Watch
from tests.support.seen import NAMES
from tests.unit.observing.problems.test_status import SPEC, found_in

WELL = found_in("healthy")
SLOW = Unknown("too slow")
ABSENCE = re.compile(
    r"nowhere|\bnone\b|not running|stopped|offline|is gone|never|booted|\bNO\b|\b0 (?:s|up)\b"
    r"|no (?:DC|quorum|corosync|pacemaker|longer)"
)
_QUORATE = {Aspect.MINION, Aspect.MEMBERSHIP, Aspect.CRM}
_FENCING = _QUORATE | {Aspect.WATCHDOG, Aspect.SBD_DISKS}
_STORAGE = _FENCING | {Aspect.DEVICES, Aspect.HOST, Aspect.STORAGE, Aspect.FILESYSTEMS}
_VMS = _STORAGE | {Aspect.HYPERVISOR, Aspect.SCHEDULE, Aspect.ADOPTION}
CLOSED_BY = {
    "disks": {Aspect.MINION, Aspect.DEVICES},
    "quorate": _QUORATE,
    "fencing": _FENCING,
    "storage": _STORAGE,
    "vms": _VMS,
    "guests": _VMS | {Aspect.NETWORK},
    "validated": _VMS | {Aspect.NETWORK, Aspect.EXAMINATION},
}


def without(aspects, names, why=SLOW):
    lost = {aspect.value: why for aspect in aspects}
    nodes = (replace(it, **lost) if it.name in names else it for it in WELL.snapshot.nodes)
    return replace(WELL.snapshot, nodes=tuple(nodes), time=WELL.snapshot.time + 5)


def silent(name):
    nodes = (ObservedNode.unseen(name) if it.name == name else it for it in WELL.snapshot.nodes)
    return replace(WELL.snapshot, nodes=tuple(nodes), time=WELL.snapshot.time + 5)


def views(snapshot):
    """Return the status, the watch's events and screen, and a job's summary."""
    watch, screen = Watch(changes.addresses(SPEC)), io.StringIO()
    watch.take(WELL.snapshot)
    events = "\n".join(event.what for event in watch.take(snapshot))
    Console(file=screen, width=120, height=40).print(Frame("", snapshot, watch.places))
    summary = "\n".join(guests.summary(SPEC, snapshot, snapshot))
    return text(status(SPEC, snapshot)), events, screen.getvalue(), summary


@pytest.mark.parametrize("aspect", Aspect, ids=lambda aspect: aspect.value)
def test_an_unknown_aspect_is_shown_with_its_reason_and_never_as_absent(aspect):
    for names in (*([name] for name in NAMES), NAMES):
        snapshot = without([aspect], names)
        shown, found = views(snapshot), status(SPEC, snapshot)
        assert found.problem_codes == ("UNOBSERVED",) * len(names)
        assert set(found.note_codes) <= set(WELL.note_codes)
        assert SLOW.reason in shown[0] and SLOW.reason in shown[1]
        assert not ABSENCE.findall("\n".join(shown)), names


@pytest.mark.parametrize("name", NAMES)
def test_pacemaker_speaks_for_a_silent_node(name):
    report, events, screen, summary = views(silent(name))
    assert status(SPEC, silent(name)).problem_codes == ("NODE_SILENT",)
    assert not ABSENCE.findall(report + events + screen + summary)
    assert re.search(f"{name} +no response +online", report)
    for vm in WELL.vms:
        for view in (report, screen):
            assert re.search(f"{vm.name} .*{vm.nodes[0]} +running", view)


@pytest.mark.parametrize("why", [SLOW, NOT_ASKED])
@pytest.mark.parametrize("name", gates.GATES)
def test_a_gate_stays_closed_without_an_aspect_that_it_needs(name, why):
    gate = gates.gate(name)
    closing = {it for it in Aspect if gate.problems(SPEC, without([it], NAMES[-1:], why))}
    assert closing == CLOSED_BY[name]
    assert not gate.problems(SPEC, without(set(Aspect) - gate.needs, NAMES, why))


@pytest.mark.parametrize("why", [SLOW, NOT_ASKED])
def test_the_flat_form_keeps_each_aspect_unknown(why):
    for aspect in Aspect:
        node = without([aspect], NAMES, why).nodes[0]
        assert ObservedNode.from_dict(node.to_dict()) == node
