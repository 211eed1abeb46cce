"""The agent takes no query of the CIB that has failed for one that has found nothing."""

from __future__ import annotations

import os
import subprocess

import pytest

from kvmha.resources.agents import migration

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
        argv = ["bash", "-c", migration.FUNCTIONS + AROUND + decision, "agent", str(fails)]
        env = os.environ | {"CIB_file": str(tmp_path / "cib.xml")}
        return subprocess.run(argv, env=env, check=False).returncode == 0

    assert [holds(fails) for fails in range(1, queries + 2)] == [False] * queries + [True]
