"""The program that asks a guest: its text. Cases: tests/cases/guest_monitor."""

from __future__ import annotations

import re

import pytest
import yaml

from kvmha.core.plan import Action
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import merge as cib_merge
from kvmha.stack.pillar import load
from kvmha.stack.resources import desired
from kvmha.stack.resources.vms import monitor_params
from kvmha.stack.vms.domain import desired as domain
from kvmha.stack.vms.domain import desired_monitor
from tests.conftest import ROOT

CASES = sorted((ROOT / "tests/cases/guest_monitor").iterdir())


@pytest.fixture(name="spec")
def monitored(example, changed):
    """Return a function that loads the lab's pillar with a monitor for its VM."""

    def loaded(monitor):
        changes = {"vms[0].monitor": monitor} if monitor is not None else {}
        return load(changed(example("lab"), changes))

    return loaded


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)
def test_program_is_the_recorded_one(case, spec):
    cluster = spec(yaml.safe_load((case / "monitor.yaml").read_text()))
    assert desired_monitor.script(cluster, cluster.vms[0]) == (case / "monitor").read_text()


def test_plan_tells_what_is_asked_and_then_nothing(spec):
    cluster = spec({"serial": {"max_age": "45s"}, "tcp": {"host": "192.168.56.20", "port": 22}})
    vm = cluster.vms[0]
    (change,) = desired_monitor.changes(cluster, vm, None)
    line = "+ domain:web1:monitor = serial output within 45s; tcp 192.168.56.20:22"
    assert change.text() == line
    text = desired_monitor.script(cluster, vm)
    assert desired_monitor.changes(cluster, vm, text) == []
    (change,) = desired_monitor.changes(cluster, vm, text + "# by hand\n")
    assert change.action is Action.UPDATE


def test_program_stays_when_it_is_no_longer_wanted(spec):
    """The cluster runs it until its CIB says otherwise, and would take its absence for a hang."""
    cluster = spec(None)
    assert desired_monitor.changes(cluster, cluster.vms[0], "#!/bin/bash\n") == []
    with pytest.raises(ValueError, match="web1 has no monitor"):
        desired_monitor.script(cluster, cluster.vms[0])


def test_cluster_runs_it_while_it_is_wanted(spec):
    whole = desired.build(spec({"serial": {}}), "external/sbd")
    text, _, _ = cib_merge.edit(cib.EMPTY, whole)
    assert 'name="monitor_scripts" value="/srv/vmstore/web1/monitor"' in text
    assert cib_merge.edit(text, whole)[1] == ()
    text, changes, _ = cib_merge.edit(text, desired.build(spec(None), "external/sbd"))
    assert [change.action for change in changes] == [Action.DELETE]
    assert "monitor_scripts" not in text


def test_disk_cannot_take_the_programs_place(spec, example, changed):
    with pytest.raises(Exception, match="the file name monitor is reserved"):
        load(changed(example("lab"), {"vms[0].disks[0].file": "monitor"}))


def test_another_program_is_another_plan(spec):
    cluster = spec({"serial": {}})
    digests = {
        domain.plan(cluster, cluster.vms[0], domain.Observed(mounted="ocfs2", monitor=text)).digest
        for text in (None, "#!/bin/bash\n", desired_monitor.script(cluster, cluster.vms[0]))
    }
    assert len(digests) == 3


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)
def test_nothing_is_defined_that_is_not_used(case):
    text = (case / "monitor").read_text()
    for name in re.findall(r"^(\w+)\(\)", text, re.M):
        assert len(re.findall(rf"\b{name}\b", text.replace("# ", ""))) > 1, name


@pytest.mark.parametrize(("given", "seconds"), [("1h", "3600"), ("0s", "0"), (None, None)])
def test_the_agent_gets_a_reboot_timeout_only_from_the_pillar(spec, given, seconds):
    cluster = spec({"guest_agent": True} | ({"reboot_timeout": given} if given else {}))
    assert monitor_params(cluster, cluster.vms[0]).get("reboot_timeout") == seconds
