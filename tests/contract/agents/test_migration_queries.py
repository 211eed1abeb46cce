"""The agent takes no query of the CIB that has failed for one that has found nothing."""

from __future__ import annotations

import os
import subprocess

import pytest

from kvmha.stack.resources.agents.virtual_domain import SCRIPT
from tests.support.real.standin_vms import DISPATCH

NODES = "".join(f'<node_state id="{it}" uname="{it}" join="member"/>' for it in "abc")
CIB = f"""<cib validate-with="pacemaker-3.7" admin_epoch="0" epoch="1" num_updates="0">
<configuration><crm_config/><nodes/><resources/><constraints/></configuration>
<status>{NODES}</status></cib>"""
# The query with the number $fails times out.
AROUND = """
: > queries
within() { echo >> queries; (($(wc -l < queries) != fails)) || return 137; "${@:2}"; }
would_complete() { echo yes; }
for it in scheduler_inputs forget_old_migrations pin log; do eval "$it() { :; }"; done
"""


def printed(script, tmp_path):
    """Return the words that ``script`` prints on the host a of three."""
    (tmp_path / "cib.xml").write_text(CIB)
    env = os.environ | {"CIB_file": "cib.xml", "OCF_RESKEY_CRM_meta_on_node": "a", "KVMHA_RUN": "."}
    argv = ["bash", "-c", SCRIPT.partition(DISPATCH)[0] + script]
    return subprocess.check_output(argv, env=env, cwd=tmp_path, text=True).split()


@pytest.mark.parametrize(
    ("decision", "queries"),
    [
        ("[[ $(runs_elsewhere) == no ]]", 2),
        ("[[ $(must_leave) == no ]]", 2),
        ("secure_arrival changed", 3),
        ("probe_on b", 1),
    ],
)
def test_a_decision_needs_the_answer_to_each_query(decision, queries, tmp_path):
    def holds(fails):
        return printed(f"fails={fails}{AROUND}{decision}; echo $?", tmp_path) == ["0"]

    assert [holds(fails) for fails in range(1, queries + 2)] == [False] * queries + [True]


@pytest.mark.parametrize(("answer", "status"), [("<actions/>", "0"), ("<modifications/>", "1")])
def test_a_simulation_without_a_plan_is_not_one_with_an_empty_plan(answer, status, tmp_path):
    script = f"within() {{ [[ $2 != crm_simulate ]] || echo '{answer}'; }}; simulate cib; echo $?"
    assert printed(script, tmp_path) == [status]


def test_a_failed_probe_does_not_keep_the_next_host_from_its_own(tmp_path):
    script = 'probe_on() { echo "$1"; [[ $1 != b ]]; }; probe_others || echo failed'
    assert printed(script, tmp_path) == ["b", "c", "failed"]


@pytest.mark.parametrize(("answer", "watches"), [("yes", True), ("unknown", True), ("no", False)])
def test_a_migration_watches_for_an_election_unless_it_is_not_recorded(answer, watches, tmp_path):
    script = f"cib_match() {{ echo {answer}; }}; libvirt() {{ false; }}; spawn() {{ : & }}; send"
    assert (printed(f'{script}; echo "$forgotten"', tmp_path) != ["/nothing"]) == watches


def test_history_is_deleted_only_after_a_pin_and_once_no_start_is_under_way(tmp_path):
    script = """answers=(yes unknown no) waits=0
        cib_match() { echo "${answers[waits]}"; }; pause() { echo waits; ((++waits)); }
        pin() { echo pins; }; cib_delete() { echo deletes; }; forget_old_migrations"""
    assert printed(script, tmp_path) == ["pins", "waits", "waits", "deletes"]
