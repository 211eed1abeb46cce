"""The evidence of a fast failover: the time of the death, and Pacemaker's log.

The log is from Pacemaker 2.1.5 on the DC, after ha-host1 lost its power while it ran db1.
"""

from __future__ import annotations

import time
from contextlib import nullcontext
from dataclasses import replace
from datetime import datetime
from types import SimpleNamespace

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.operations.drills import fast_failover, on_node
from kvmha.operations.drills.faults import faults
from kvmha.operations.drills.record import Takeover
from kvmha.stack.node_calls import Minion, NodeContext
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pillar import load
from tests.conftest import ROOT

LOG = ROOT / "tests/cases/drills/failover_on_the_dc.log"
DEATH = datetime(2027, 1, 8, 10, 15, 35, 500_000).timestamp()
FAST = Takeover("ha-host1", ("fencing-reservation",), "db1", "ha-host2", 10.0)


def logged(*replacement, node="ha-host1", vms=("ap1", "db1"), death=DEATH):
    text = LOG.read_text().replace(*replacement or ("", ""))
    return fast_failover.logged(text.splitlines(), node, vms, death)


def test_a_node_reads_the_device_and_the_first_start_from_its_log(monkeypatch, tmp_path):
    monkeypatch.setattr(pacemaker, "LOG", str(LOG))
    found = on_node.takeover(Minion(), "ha-host1", ["db1"], DEATH)
    assert found == Takeover("ha-host1", ("fencing-sbd",), "db1", "ha-host2", 6.6)
    monkeypatch.setattr(pacemaker, "LOG", str(tmp_path / "missing.log"))
    with pytest.raises(KvmhaError, match=r"missing\.log"):
        on_node.takeover(Minion(), "ha-host1", ["db1"], DEATH)


def test_other_events_do_not_count():
    assert logged(death=DEATH + 8) == Takeover("ha-host1")
    assert logged(node="ha-host2") == Takeover("ha-host2")
    assert logged(vms=["ap1"]).vm == ""
    assert logged("returned 0", "returned 1").devices == ()


def test_the_start_may_be_on_another_host_than_the_dc():
    assert logged("locally on ha-host2", "on ha-host3").host == "ha-host3"


def test_a_log_without_milliseconds_does_not_look_faster():
    assert logged("42.103", "42").seconds == 7.5


def test_a_failover_across_new_year():
    death = datetime(2026, 12, 31, 23, 59, 58).timestamp()
    assert logged("Jan 08 10:15:42.103", "Jan 01 00:00:04.103", death=death).seconds == 6.1


def test_the_earliest_start_and_all_devices_count():
    late = replace(FAST, devices=("fencing-sbd",), vm="ap1", seconds=40.0)
    both = replace(FAST, devices=("fencing-reservation", "fencing-sbd"))
    assert fast_failover.merged("ha-host1", [late, Takeover("ha-host1"), FAST]) == both


@pytest.mark.parametrize(
    ("change", "count"),
    [
        ({}, 0),
        ({"seconds": 10.1}, 1),
        ({"vm": "", "seconds": 0.0}, 1),
        ({"devices": ()}, 1),
        ({"devices": ("fencing-reservation", "fencing-sbd")}, 1),
    ],
)
def test_requirements(change, count):
    assert len(fast_failover.unmet(replace(FAST, **change))) == count


class Armed:
    """A dead-man timer that is armed, and writes nothing."""

    locked = nullcontext

    def __init__(self, runner, folder):
        self.runner, self.folder = runner, folder

    def armed(self, _drill):
        return SimpleNamespace(made=()), 600.0

    def add(self, _state, _made):
        pass

    def left(self, _state):
        return 600.0


def test_the_death_is_timed_from_before_its_delay_begins(example, monkeypatch):
    began = []
    harmless = replace(faults.KINDS["crash"], put=lambda *_: began.append(time.time()))
    monkeypatch.setattr(faults, "KINDS", {"crash": harmless})
    monkeypatch.setattr(faults, "DeadMan", Armed)
    here, before = NodeContext(Runner(), load(example("lab")), "ha-host1"), time.time()
    death = on_node.inject(here, "friday", "crash", {})
    assert before + 2 <= death <= began[0] + 2
