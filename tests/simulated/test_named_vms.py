"""How commands take VMs: selectors, ``confirm``, and names in the wrong place."""

from __future__ import annotations

import re
import shlex

import pytest

from kvmha.operations.vm.listing import on_master as listing
from tests.salt.test_grants import RESTART
from tests.salt.test_unknown_arguments import runner_parameters

LABELS = {"vms[0].tags": ["prod", "front"], "vms[1].tags": ["prod"], "vms[1].description": "Kim's"}


@pytest.fixture
def site(site_with, changed):
    made = site_with()
    made.document = changed(made.document, LABELS)
    return made


def running(site):
    return {vm: host.name for host in site.cluster.hosts.values() for vm in host.domains}


def hinted(line):
    return re.search(r"salt-run kvmha\.([^)]+)", line)[1]


@pytest.mark.parametrize(
    ("name", "vms"),
    [
        ("tag:prod", ["web1", "db1"]),
        ("tag:front", ["web1"]),
        ("d*", ["db1"]),
        ("web[0-3]", ["web1"]),
        ("db1,tag:prod", ["db1", "web1"]),
        ("host:{db1}", ["db1"]),
        ("tier:data", ["db1"]),
    ],
)
def test_selectors(site, changed, name, vms):
    site.document = changed(site.document, {"tiers": [{"name": "data"}], "vms[1].tier": "data"})
    assert list(site.type(f"vms {name.format(**running(site))}").answer["vms"]) == vms


@pytest.mark.parametrize(
    ("name", "hint"),
    [
        ("web1,tag:prdo", "did you mean 'prod'?"),
        ("tier:", "known names: none"),
        ("host:ha-host", "did you mean 'ha-host"),
        ("host:ha-host1", "kvmha.vms"),
        ("x*", "kvmha.vms"),
    ],
)
def test_a_selector_that_matches_nothing_is_an_error(site, name, hint):
    (problem,) = site.type(f"stop_vm {name} allow=resource_restart").problems
    assert "matches no VM" in problem
    assert hint in problem
    assert len(running(site)) == 2


def test_the_vms_of_a_host_are_not_guessed_without_quorum(site):
    for host in list(site.cluster.hosts):
        site.fault("power_off", host)
    assert "VMs on ha-host2 are unknown" in site.type("vms host:ha-host2").problems[0]


def test_each_function_resolves_a_selector_or_says_that_it_takes_none(site):
    for function, parameters in runner_parameters().items():
        first, *rest = parameters.values()
        if first.name not in ("name", "vm") or function in ("check_filesystem", "drill", "init"):
            continue
        required = " ".join(f"{it.name}=x" for it in rest if it.default is it.empty)
        expected = "takes one VM" if first.annotation is str else "matches no VM"
        (problem,) = site.type(f"{function} tag:none {required}").problems
        assert ("no selector" if function == "delete_disks" else expected) in problem, function


@pytest.mark.parametrize(
    ("confirm", "stops"),
    [
        ("db1,web1", True),
        ("[db1,web1,db1]", True),
        ("db1", False),
        ("db1,web1,ap1", False),
        ("tag:prod", False),
    ],
)
def test_confirm_is_the_set_of_the_names(site, confirm, stops):
    assert site.type(f"stop_vm tag:prod confirm={confirm}").status == (0 if stops else 1)
    assert len(running(site)) == (0 if stops else 2)


def test_the_short_confirmation_covers_only_the_vms_that_were_shown(site_with):
    db1 = site_with().document["vms"][1]
    site = site_with({f"vms[{n}]": db1 | {"name": f"db{n}"} for n in (2, 3, 4)})
    (refusal,) = site.type("stop_vm db*").problems
    assert "stops db1, db2, db3, db4" in refusal
    confirm = re.search(r"confirm=4-vms-\w+", refusal)[0]
    assert confirm in site.type("stop_vm db* test=True").answer["notes"][-1]
    for others in ("*", "db[1-3],web1"):
        assert "not confirmed" in site.type(f"stop_vm {others} {confirm}").problems[0]
    assert site.type(f"stop_vm db4,db* {confirm}").status == 0
    assert list(running(site)) == ["web1"]


@pytest.mark.parametrize(
    ("command", "meant"),
    [
        ("stop web1", "stop_vm web1"),
        ("stop web1 db1", "stop_vm web1,db1"),
        ("stop tag:prod test=True", "stop_vm tag:prod test=True"),
        ("start web1", "start_vm web1"),
        ("status web1", "vms web1"),
        ("restore web1", "restore_vm web1"),
        ("stop_vm web1 db1", "stop_vm web1,db1"),
        ("stop_vm web1 db1 ap1", "stop_vm web1,db1,ap1"),
        ("backup_vm web1 db1", "backup_vm web1,db1"),
        ("move_vm web1 db1 ha-host1", "move_vm web1,db1 ha-host1"),
        ("move_vm web1 db1 to=ha-host1", "move_vm web1,db1 to=ha-host1"),
    ],
)
def test_a_misplaced_vm_gets_the_command_that_was_meant(site, command, meant):
    before, outcome = running(site), site.type(command)
    assert (outcome.status, hinted(outcome.problems[-1])) == (1, meant)
    assert "confirm=alpha" not in str(outcome.problems)
    assert running(site) == before


@pytest.mark.parametrize(
    ("command", "undone", "hint"),
    [
        ("backup web1", "no disk of web1 was saved", "kvmha.backup_vm web1"),
        ("start_vm web1 db1", "db1 was not started", "kvmha.start_vm web1,db1"),
        ("start_vm web* db1", "db1 was not started", "kvmha.start_vm 'web*,db1'"),
        ("snapshot_vm web1 db1", "no snapshot of db1 was taken", "takes one VM"),
    ],
)
def test_a_call_that_would_leave_a_vm_out_fails(site, command, undone, hint):
    outcome = site.type(command)
    assert outcome.status == 1
    (problem,) = outcome.problems
    assert problem.startswith(undone) and "nothing was changed" in problem
    assert hint in problem


@pytest.mark.parametrize(
    "command",
    [
        "backup reason=web1",
        "backup 'before web1 moves'",
        "stop_vm web1 web1",
        "stop_vm tag:front web1",
        "stop alpha test=True",
        "snapshot_vm web1 before",
        "snapshot_vm web1 snapshot=db1",
    ],
)
def test_a_proper_call_gets_no_warning(site, command):
    outcome = site.type(command)
    assert (outcome.status, outcome.answer.get("warnings")) == (0, None)


def test_a_wrong_keyword_is_not_blamed_on_a_positional_argument(site):
    assert site.type("move_vm web1 ha-host1 test=maybe").problems == ["test must be true or false"]


def test_the_list_shows_labels_as_text(site, site_with, changed):
    site.document = changed(site.document, {"vms[0].description": "<b>{{ 1 }}"})
    *_, head, web1, _ = listing.text(site.type("vms").answer).splitlines()
    assert head.split()[-2:] == ["tags", "description"]
    assert web1.endswith("prod,front  <b>{{ 1 }}")
    assert "tags" not in listing.text(site_with().type("vms").answer)
    site.document = changed(site.document, {"vms[0].description": "\x1b[2J"})
    assert "HIDDEN_CHARACTER" in site.type("vms").problems[0]


def test_the_help_desks_request_restarts_its_vm(site):
    words = (f"{key}={value!r}" for key, value in RESTART["kwarg"].items())
    assert site.type(shlex.join(["restart_vm", *words])).status == 0
    assert re.findall(r"(\w+) starts on", "\n".join(site.cluster.log)) == ["web1"]
