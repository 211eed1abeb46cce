"""The agent takes no query of the CIB that has failed for one that has found nothing."""

from __future__ import annotations

import os
import subprocess

import pytest

from kvmha.agents.scripts import script as source

CIB = """<cib validate-with="pacemaker-3.7" admin_epoch="0" epoch="1" num_updates="0">
<configuration><crm_config/><nodes/><resources/><constraints/></configuration><status/></cib>"""
# The query with the number $1 times out.
AROUND = """
fails=$1 queries=0 forgotten=/nothing inputs=changed
within() { ((++queries != fails)) || return 137; "${@:2}"; }
for it in would_complete scheduler_inputs forget_old_migrations pin; do eval "$it() { :; }"; done
"""


@pytest.mark.parametrize(
    ("decision", "queries"),
    [("runs_nowhere_else", 2), ("secure_arrival", 2), ("probe ha-host2", 1)],
)
def test_a_decision_needs_the_answer_to_each_query(decision, queries, tmp_path):
    (tmp_path / "cib.xml").write_text(CIB)

    def holds(fails):
        argv = ["bash", "-c", source('vm/migration.sh') + AROUND + decision, "agent", str(fails)]
        env = os.environ | {"CIB_file": str(tmp_path / "cib.xml")}
        return subprocess.run(argv, env=env, check=False).returncode == 0

    assert [holds(fails) for fails in range(1, queries + 2)] == [False] * queries + [True]


def printed(script, tmp_path):
    """Return the words that ``script`` prints on a cluster of three."""
    nodes = "".join(f'<node_state id="{it}" uname="{it}" join="member"/>' for it in "abc")
    (tmp_path / "cib.xml").write_text(CIB.replace("<status/>", f"<status>{nodes}</status>"))
    env = os.environ | {"CIB_file": str(tmp_path / "cib.xml"), "OCF_RESKEY_CRM_meta_on_node": "a"}
    (tmp_path / "vms").mkdir(exist_ok=True)
    argv = ["bash", "-c", f"run=.\n{source('vm/migration.sh')}{script}"]
    return subprocess.check_output(argv, env=env, cwd=tmp_path, text=True).split()


def test_a_failed_probe_does_not_keep_the_next_host_from_its_own(tmp_path):
    script = 'probe() { echo "$1"; [[ $1 != b ]]; }; probe_others || echo failed'
    assert printed(script, tmp_path) == ["b", "c", "failed"]


@pytest.mark.parametrize(("status", "watches"), [(0, True), (137, True), (105, False)])
def test_a_migration_watches_for_an_election_unless_it_is_not_recorded(status, watches, tmp_path):
    script = f"cib_has() {{ return {status}; }}; now() {{ :; }}; stock=true limit=60; send"
    assert bool(printed(f'{script}; echo "$forgotten"', tmp_path)) == watches


def test_history_is_deleted_only_once_no_start_is_under_way(tmp_path):
    script = """answers=(0 137 105) limit=60
        cib_has() { return "${answers[asked++]}"; }; sleep() { echo waits; }; within() { echo $3; }
        forget_old_migrations"""
    assert printed(script, tmp_path) == ["waits", "--delete-all"]
