"""Whatever happens to a VM, its commands work, it keeps its data, and each listed backup restores.

``KVMHA_MODEL_MINUTES=30`` draws new histories for that long. A failure prints the settings that
repeat it, ``KVMHA_MODEL_SEED`` and ``KVMHA_MODEL_HISTORY``: shorten the history, mend the cause,
and add the history to ``FOUND`` in tests/support/life/histories.py.
"""

from __future__ import annotations

import json
import subprocess
import sys
from collections import Counter
from pathlib import Path

import pytest

from kvmha.stack.vm_backup.take import running
from tests.conftest import ROOT
from tests.contract.stack.vm_backup import two_hosts
from tests.support.backup_site import run
from tests.support.life import histories
from tests.support.life.model import NAME, new_life

SAMPLE = (12, 31)


@pytest.fixture(scope="module")
def started():
    with two_hosts.started() as made:
        yield made


@pytest.fixture
def hosts(started):
    started.wipe()
    return started


def test_random_histories(hosts, capsys):
    counts = Counter()
    for history in histories.chosen(SAMPLE):
        hosts.wipe()
        with new_life(hosts, counts) as life:
            life.play(history)
    with capsys.disabled():
        print("\n" + ", ".join(f"{name}: {count}" for name, count in sorted(counts.items())))


def test_the_steps_that_the_sample_lacks(hosts):
    with new_life(hosts) as life:
        life.play("start, convert, snapshot, cd, write, move 1, clone 1, revert, remove, back_up")
        life.play("kill, grow, reuse_name, start, remove 2, crash, expire, stop, expire 3")
        assert life.counts["refusals"] and life.counts["expired"]


def test_a_vm_that_commands_create_resize_and_delete(hosts):
    with new_life(hosts) as life:
        life.play("create_vm, start, write, snapshot, grow, move 1, reuse_name")


@pytest.mark.slow
@pytest.mark.parametrize("history", histories.FOUND)
def test_a_history_that_once_failed(hosts, history):
    with new_life(hosts) as life:
        life.play(history)


@pytest.mark.slow
@pytest.mark.parametrize("ending", ["back_up", "stop, back_up"])
def test_no_round_trip_hides_a_write(hosts, ending):
    with new_life(hosts) as life:
        life.play("start, write, convert")
        for trip in histories.ROUND_TRIPS:
            life.play(f"start, back_up, write 1, {trip}, write 2, {ending}")


@pytest.mark.slow
@pytest.mark.parametrize("history", histories.PENDING)
def test_a_pending_change_of_disks_spoils_no_backup(hosts, history):
    with new_life(hosts) as life:
        life.play(f"start, {history}")


def test_a_bitmap_that_is_split_between_two_files_is_not_trusted(hosts):
    """Without its catalogue, a VM gets the path of a former overlay again."""
    with new_life(hosts) as life:
        life.play("remove, start, snapshot, back_up, write, delete")
        Path(hosts.home, NAME, ".snapshots.json").unlink()
        life.play("snapshot, stop, back_up")


BACK_UP_WITH_THE_RELEASE = f"""
import json, pathlib, sys
library, pillar, uri, private = sys.argv[1:]
sys.path.insert(0, library)
from kvmha.core.runner import Runner
from kvmha.jobs.system_node_calls import Here
from kvmha.pacemaker import format_crm_mon, system as pacemaker
from kvmha.pillar import load
from kvmha.vm_backup import system_backup, system_running
pacemaker.status = lambda _: format_crm_mon.NOT_RUNNING
system_running.PRIVATE = pathlib.Path(private)
system_backup.back_up(Here(Runner(), load(json.loads(pillar)), "ha-host1", uri=uri), "{NAME}")
"""


def test_a_chain_of_release_1e032b12_restores_and_is_not_built_upon(hosts, tmp_path):
    archive = subprocess.check_output(["git", "-C", ROOT, "archive", "1e032b12:_utils"])
    subprocess.run(["tar", "-x", "-C", tmp_path], input=archive, check=True)
    with new_life(hosts) as life:
        vm = {key: it for key, it in hosts.pillar["vms"][0].items() if key != "cdrom"}
        given = tmp_path, json.dumps(hosts.pillar | {"vms": [vm]}), hosts.here.uri, running.PRIVATE
        for history in ("start, write 1, write 2", "write 3, discard 6"):
            life.play(history)
            run(sys.executable, "-c", BACK_UP_WITH_THE_RELEASE, *given)
            life.note_backup()
        life.play("write 4, back_up, write 5, back_up")
        assert list(map(bool, hosts.backups().values())) == [False, True, False, True]
