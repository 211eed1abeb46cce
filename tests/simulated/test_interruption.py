"""Ctrl-C says what continues without the command, and whether to repeat it."""

from __future__ import annotations

import signal
import sys

import pytest

from kvmha.jobs import progress
from kvmha.stack.history.store import Store
from tests.simulated.simulated_world import SimulatedJob, SimulatedWorld

REPEAT = "repeat the command to do what is left"
TASKS = "see salt-run kvmha.tasks"


@pytest.fixture
def site(site_with):
    return site_with({"vm_backups": {"directory": "/mnt/nas"}})


@pytest.fixture
def interrupt_at(monkeypatch):
    """Return a function that sends SIGINT while the master waits for a function of a node."""
    real_cmd, real_poll, calls = SimulatedWorld.cmd, SimulatedJob.poll, [""]

    def cmd(world, minions, function, kwargs):
        calls.append(kwargs.get("name", ""))
        return real_cmd(world, minions, function, kwargs)

    def arm(name, after=""):
        def poll(job):
            if calls[-1].endswith(name) and any(it.endswith(after) for it in calls):
                calls.append("")
                signal.raise_signal(signal.SIGINT)
            return real_poll(job)

        monkeypatch.setattr(SimulatedJob, "poll", poll)

    monkeypatch.setattr(SimulatedWorld, "cmd", cmd)
    before = signal.signal(signal.SIGINT, lambda *_: sys.exit(0))  # as salt-run does
    yield arm
    signal.signal(signal.SIGINT, before)


def last_entry(site):
    entries = Store.of_master(str(site.home / "cache"), "alpha").entries()
    return max(entries, key=lambda it: (it.time, it.ended))


@pytest.mark.parametrize(
    ("command", "moment", "state", "hint"),
    [
        ("backup_vm web1", [".back_up"], "the backup of web1 continues on ha-host2", TASKS),
        (
            "clone_vm web1 web2",
            [".clone"],
            "a task continues on ha-host2",
            f"{TASKS}; afterwards, {REPEAT}",
        ),
        (
            "stop_vm web1 confirm=web1",
            [".stop"],
            "the current step continues on ha-host2",
            "see salt-run kvmha.status, and repeat the command if anything is left",
        ),
        ("maintenance ha-host1 confirm=ha-host1", [".observe", ".hold"], "", REPEAT),
        ("maintenance ha-host2 confirm=ha-host2", [".plan_standby"], "nothing was changed", ""),
    ],
)
def test_message_and_history_name_what_continues(
    site, interrupt_at, *, command, moment, state, hint
):
    interrupt_at(*moment)
    outcome = site.type(command)
    text = f"interrupted by SIGINT; {state}".removesuffix("; ")
    assert (outcome.status, outcome.problems) == (1, [f"{text} (hint: {hint})" if hint else text])
    assert (last_entry(site).outcome, last_entry(site).detail) == ("interrupted", state)


def test_a_command_that_only_looks_leaves_nothing_to_do(site, interrupt_at):
    site.type("backup_vm web1")
    interrupt_at(".plan_standby")
    assert site.type("maintenance ha-host1 test=True").problems == ["interrupted by SIGINT"]


def test_a_step_without_a_line_is_named_in_a_long_wait(site, monkeypatch):
    stages = []
    monkeypatch.setattr(progress, "begin_stage", stages.append)
    site.type("restore_vm web1 to=web2")
    assert {*stages} == {"the restore of web2"}
