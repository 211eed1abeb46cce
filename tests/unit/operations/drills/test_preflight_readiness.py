"""What speaks against a drill. Cases: tests/cases/readiness"""

from __future__ import annotations

import pytest
import yaml

from kvmha.core.errors import KvmhaError
from kvmha.observing.facts.aspects import CorosyncSettings
from kvmha.observing.facts.cib_settings import of_cib
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems.checks import status
from kvmha.operations.drills.preflight import hazards
from kvmha.stack.pillar import load
from tests.support import observed
from tests.support.planted import CASES, refusals
from tests.unit.observing.problems.test_status import SPEC, found_in


@pytest.mark.parametrize("folder", CASES, ids=lambda folder: folder.name)
def test_each_planted_fault_is_told(folder, example, changed):
    case = yaml.safe_load((folder / "case.yaml").read_text())
    spec = load(changed(example(case["example"]), case.get("changed", {})))
    problems = refusals(spec, (folder / "cib.xml").read_text(), case.get("seen", {}))
    assert problems == yaml.safe_load((folder / "problems.yaml").read_text())


def test_a_qdevice_with_lms_has_the_votes_of_all_nodes_but_one(example, changed):
    """Chaos, seed 205: corosync expected 5 votes, and every drill was refused."""
    device = {"model": "net", "net": {"host": "192.168.56.104", "algorithm": "lms"}}
    spec = load(changed(example("lab"), {"corosync.quorum": {"device": device}}))
    seen = {node.name: {"cmap": {"runtime.votequorum.ev_barrier": "5"}} for node in spec.nodes}
    cib = (CASES[0].with_name("fit") / "cib.xml").read_text()
    assert "votes" not in " ".join(refusals(spec, cib, seen))


def test_unknown_settings_refuse_a_drill():
    node = observed.observed("ha-host2", errors={"settings": "timed out"})
    assert "ha-host2: cannot check settings: timed out" in hazards(SPEC, Snapshot(0, (node,)))


def test_an_unsafe_setting_is_a_note_of_the_status():
    seen = found_in("healthy").snapshot
    odd = observed.changed(seen.nodes[0], corosync_settings=CorosyncSettings(5000, 3, True, True))
    found = status(SPEC, Snapshot(seen.time, (odd, *seen.nodes[1:])))
    assert not found.problems and found.note_codes.count("SETTING_UNSAFE") == 1


def test_what_is_no_cib_is_told():
    with pytest.raises(KvmhaError, match="not a CIB"):
        of_cib(SPEC, "<html/>")
