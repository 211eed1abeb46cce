"""Which events follow from a series of looks.

tests/cases/notifications has what crm_mon printed in tests/long/test_notifications_of_three.py:
ha-host1 is the DC and runs both VMs, web1 fails, and then ha-host1 loses its power.
"""

from __future__ import annotations

import json
from dataclasses import replace

from kvmha.core import serialize
from kvmha.stack.notifications import lasting
from kvmha.stack.notifications.events import Memory
from kvmha.stack.notifications.look import Fencing, Look
from kvmha.stack.notifications.tracking import Tracker
from kvmha.stack.pacemaker import format_crm_mon as crm_mon
from tests.conftest import ROOT

H1, H2, H3 = "ha-host1", "ha-host2", "ha-host3"
FENCED = "Host ha-host1 was fenced by ha-host3."
FAILOVER = "Failover from ha-host1: restarted db1 on ha-host3, web1 on ha-host2."


def look(case: str, **reports: str) -> Look:
    """Return a recorded look; ``reports`` are those of storage-watch, by ``host1`` and so on."""
    status = crm_mon.parse((ROOT / f"tests/cases/notifications/{case}.xml").read_text())
    lines = (f'name="kvmha-storage" host="ha-{h}" value="{text}"' for h, text in reports.items())
    return Look.of(0.0, status, "\n".join(lines))


HEALTHY, OVER, BACK = look("healthy"), look("failed_over"), look("host_back")
THEN = OVER.fenced[H1].time


def events(*looks: Look, every: float = 5.0, since: float = 0.0):
    """Return the events of each look. The memory passes through JSON, as in the watcher."""
    memory, found = Memory(since), []
    for number, each in enumerate(looks):
        found.append(memory.see(replace(each, time=THEN + number * every)))
        memory = serialize.from_dict(Memory, json.loads(json.dumps(serialize.to_dict(memory))))
    return found


def told(*looks: Look, **options: float) -> list[list[str]]:
    return [[event.sentence for event in each] for each in events(*looks, **options)]


def test_a_failure_is_new_once_and_not_if_it_was_before_the_start():
    memory, failed = Memory(0.0), look("vm_failed")
    (new,) = memory.new_failures(failed)
    assert (new.name, new.host, new.text) == ("web1", H1, "monitor: not running")
    assert not memory.new_failures(failed) and not Memory(THEN).new_failures(failed)


def test_a_lost_host_is_told_once_for_each_step():
    stuck = look("fencing_failed")
    retried = replace(stuck, unfenced={H1: Fencing(THEN, H2)})
    again = replace(OVER, fenced={H1: Fencing(THEN + 100, H2)})
    _, (unfenced,), *rest = told(HEALTHY, replace(stuck, failures=()), retried, OVER, again, BACK)
    assert unfenced.startswith("Host ha-host1 could not be fenced")
    assert rest == [[], [FENCED, FAILOVER], [], []]


def test_a_host_that_was_back_is_told_again():
    again = replace(OVER, fenced={H1: Fencing(THEN + 150, H3)})
    assert told(HEALTHY, OVER, BACK, again, every=60)[1:] == [[FENCED, FAILOVER], [], [FENCED]]


def test_a_failed_attempt_is_forgotten_with_the_fencing_that_followed():
    lost_again = replace(BACK, online=(H2, H3), unclean=(H1,))
    assert BACK.unfenced and told(HEALTHY, OVER, BACK, lost_again, every=60)[3] == []


def test_a_fenced_dc_or_none_leaves_the_news_to_the_next():
    stale = replace(HEALTHY, fenced=OVER.fenced)
    assert told(HEALTHY, stale, replace(OVER, dc=""), OVER) == [[], [], [], [FENCED, FAILOVER]]


def test_vms_do_not_count_as_running_on_a_fenced_host():
    stale = replace(HEALTHY, dc=H3, fenced=OVER.fenced)
    assert told(HEALTHY, stale, stale, OVER) == [[], [FENCED], [], [FAILOVER]]


def test_a_vm_that_does_not_come_back_is_named():
    half = replace(OVER, places={"db1": (H3,)}, running={"db1": H3})
    late = "Failover from ha-host1: restarted db1 on ha-host3; web1 still down after 5 min."
    assert told(HEALTHY, half, half, half, half, every=200) == [[], [FENCED], [], [late], []]


def test_planned_moves_and_what_was_before_the_start_are_no_events():
    moved = replace(OVER, fenced={}, unfenced={})
    assert told(HEALTHY, moved, replace(moved, places={}, running={})) == [[], [], []]
    assert told(look("vm_failed"), OVER, BACK, since=THEN + 1) == [[], [], []]


def test_quorum_is_lost_at_once_unless_the_others_have_left_cleanly():
    alone = look("no_quorum")
    (lost,) = lasting.quorum(alone, Tracker(), H3, had_quorum=True)
    (left,) = lasting.quorum(replace(alone, unclean=()), Tracker(), H3, had_quorum=True)
    assert lost.sentence == "Quorum is lost on ha-host3 without ha-host1, ha-host2."
    assert (lost.after, left.after) == (0, 120)


def test_only_the_vms_that_leave_a_host_without_storage_have_failed_over():
    lost = look("healthy", host1="90,lost:vg-a")
    moved = replace(lost, places={"db1": (H2,), "web1": (H1,)}, running={"db1": H2, "web1": H1})
    assert told(HEALTHY, lost, moved, moved)[1:] == [
        [],
        ["Failover from ha-host1: restarted db1 on ha-host2."],
        [],
    ]
