"""``kvmha poweroff`` on a stand-in host, with a stand-in clock."""

from __future__ import annotations

import subprocess
import time
from types import SimpleNamespace

import pytest

from kvmha.core.runner import Runner
from kvmha.stack.notifications.desired import WATCHER
from kvmha.stack.pacemaker.format_crm_mon import NOT_RUNNING, POWEROFF
from kvmha.stack.resources.agents import retry
from kvmha.stack.vms.files.tasks import tasks
from kvmha.unattended import poweroff_request
from kvmha.unattended.command import poweroff as command
from kvmha.unattended.command.cluster import obstacle
from kvmha.unattended.command.main import main
from kvmha.unattended.poweroff_request import Request
from tests.support.small_tmpfs import fill, tmpfs
from tests.support.standin_power import StandinHost

ASK = "virsh --quiet --connect qemu:///system shutdown"
ORDERLY, FORCE = "systemctl poweroff", "poweroff"
STOP, TERM, KILL = "systemctl stop pacemaker", "kill -s TERM", "kill -s KILL"


@pytest.mark.parametrize(
    "words", ["--within 5min", "--yes", "--within 300 --yes", "--within 5s --yes"]
)
def test_nothing_happens_by_accident(words, tmp_path):
    host = StandinHost()
    with pytest.raises(SystemExit, match="2"):
        main(["poweroff", *words.split()], host, tmp_path)
    assert main(["poweroff", "--within=5min", "--test"], host, tmp_path) == 0
    assert main([poweroff_request.OWN_PART], host, tmp_path) == 0
    assert not host.calls and not poweroff_request.accepted(tmp_path)


def test_a_second_command_can_only_shorten_the_time(tmp_path, monkeypatch):
    host, posted = StandinHost(), []
    monkeypatch.setattr(command.outbox, "post", lambda kind, *_, **__: posted.append(kind))
    for within, seconds in (("5min", 300), ("1h", 300), ("2min", 120)):
        assert main(["poweroff", "--within", within, "--yes"], host, tmp_path) == 0
        request = poweroff_request.accepted(tmp_path)
        assert request.deadline - request.began == seconds
    assert (host.count("systemd-run"), posted) == (1, ["powering_off"])


@pytest.mark.parametrize("since_boot", [False, True])
def test_a_request_from_before_the_boot_or_past_its_time_is_withdrawn(since_boot, tmp_path):
    now, host, deleted = int(time.time()), StandinHost(), []
    request = Request(now - 1, now - 2) if since_boot else Request(now + 300, 1)
    host.effects["attrd_updater --name=standby --node=a --delete"] = lambda: deleted.append("a")
    poweroff_request.follow(host, tmp_path, "a", {"nodes": {"a": {POWEROFF: str(request)}}})
    assert deleted and not host.calls and not poweroff_request.accepted(tmp_path)


@pytest.fixture
def clock(monkeypatch):
    """The uptime is the sum of ``pauses``; the time of day is ``step`` more."""
    clock = SimpleNamespace(pauses=[1000.0], step=0, CLOCK_BOOTTIME=None)
    clock.time = lambda: sum(clock.pauses) + clock.step
    clock.clock_gettime = lambda _: sum(clock.pauses)
    for module in (command, poweroff_request):
        monkeypatch.setattr(module, "time", clock)
    return clock


@pytest.fixture
def play(tmp_path, monkeypatch, clock):
    """Return a function that plays 300 s, and returns the second at which each step began."""
    monkeypatch.setattr(command, "pause", clock.pauses.append)
    monkeypatch.setattr(command.log, "propagate", False)  # Salt's handler prints it after pytest
    monkeypatch.setattr(tasks, "_LEAVING", tmp_path / "leaving")

    def run(guest_ends_at, *more):
        host, first = StandinHost(), {}
        for step in (ASK, TERM, KILL, STOP, ORDERLY, FORCE, *more):
            host.effects[step] = lambda step=step: first.setdefault(step, sum(clock.pauses[1:]))

        def guests():
            return [] if guest_ends_at in first else [("db1", 4711)]

        request = poweroff_request.accepted(tmp_path) or Request(1300, 1000)
        command.Shutdown(host, tmp_path, "a", request, guests).run()
        assert (tmp_path / "leaving").read_text() == "for the power-off"
        return first

    return run


def test_without_pacemaker_the_host_shuts_its_guests_down(play):
    assert play(ASK) == {ASK: 0, STOP: 2, ORDERLY: 2, FORCE: 295}


def test_a_slow_guest_loses_its_power_in_time(play):
    assert play(KILL) == {ASK: 0, TERM: 180, KILL: 190, STOP: 190, ORDERLY: 190, FORCE: 295}


@pytest.mark.parametrize("step", [200, 7200, -7200])
def test_a_step_of_the_clock_does_not_change_the_timetable(play, clock, tmp_path, step):
    command.begin(StandinHost(), tmp_path, "a", 300)
    clock.step = step
    poweroff_request.follow(StandinHost(), tmp_path, "a", {"nodes": {"a": {POWEROFF: "1000-1300"}}})
    assert play(TERM) == {ASK: 0, TERM: 180, STOP: 180, ORDERLY: 180, FORCE: 295}


def test_a_full_run_does_not_prevent_it(tmp_path, monkeypatch):
    monkeypatch.setattr(poweroff_request.log, "propagate", False)
    host = StandinHost()
    host.effects["systemd-run"] = lambda: (host.calls.clear(), Runner().run(["false"]))
    with tmpfs(tmp_path / "run") as folder:
        fill(folder)
        assert main(["poweroff", "--within=5min", "--yes"], host, tmp_path) == 0
        assert poweroff_request.accepted(tmp_path).applies()
        assert (folder / "kvmha/powering-off").exists()
    assert host.calls[0].endswith(f"kvmha {poweroff_request.OWN_PART}")


def test_a_broken_pacemaker_does_not_hold_up_the_timetable(play, monkeypatch):
    monkeypatch.setattr(command.pacemaker, "status", lambda _: 1 / 0)
    assert play(TERM) == {ASK: 90, TERM: 180, FORCE: 270}


def test_corosync_is_not_stopped_below_a_lockspace(play, tmp_path):
    (tmp_path / "sys/kernel/dlm/vmstore").mkdir(parents=True)
    assert play(ASK) == {ASK: 0, FORCE: 270}


def test_a_frozen_host_is_not_made_to_unmount(play, monkeypatch):
    node = {"online": True, "standby": False, "maintenance": False, POWEROFF: "1000-1300"}
    status = {"running": True, "dc": "a", "nodes": {"a": node}}
    status["options"] = {"no_quorum_policy": "freeze"}
    monkeypatch.setattr(command.pacemaker, "status", lambda _: NOT_RUNNING | status)
    unmanage, standby = (f"attrd_updater --name={name}" for name in ("maintenance", "standby"))
    assert play(ASK, unmanage, standby).keys() == {unmanage, ASK, FORCE}


@pytest.mark.parametrize(("value", "starts"), [("1000-1300", True), ("", False)])
def test_the_standby_of_a_power_off_starts_a_stopped_watcher(value, starts, tmp_path):
    """Both programs are stand-ins."""
    answer = f'[ "$2" = {POWEROFF} ] && echo \'name="{POWEROFF}" host="a" value="{value}"\''
    programs = {"attrd_updater": answer, "systemctl": 'echo "$@"', "logger": ""}
    for name, text in programs.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{text}\n")
        (tmp_path / name).chmod(0o755)
    env = {"PATH": f"{tmp_path}:/usr/bin:/bin", "KVMHA_RUN": str(tmp_path)}
    env["OCF_RESKEY_CRM_meta_on_node"] = "a"
    said = subprocess.check_output(
        ["bash", "-c", retry.SCRIPT, "Retry", "stop"], env=env, text=True
    )
    assert said == (f"start --no-block {WATCHER.unit}\n" if starts else "")


def test_a_power_off_is_given_as_the_reason_why_no_vm_starts():
    status = {"quorate": True, "options": {}, "nodes": {"a": {POWEROFF: "1000-1300"}}}
    assert "powering off" in obstacle(StandinHost(), "a", status)
