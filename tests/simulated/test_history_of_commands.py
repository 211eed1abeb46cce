"""What commands leave in the history, and how it is found again."""

from __future__ import annotations

from dataclasses import replace

import pytest

from kvmha.core.errors import Refused
from kvmha.jobs import attendant
from kvmha.jobs.job import Job
from kvmha.jobs.nodes import Nodes
from kvmha.jobs.salt_adapter.master import Master
from kvmha.operations.cli.on_master import perform
from kvmha.operations.cluster.history import on_master as history
from kvmha.stack.history.entry import Entry
from kvmha.stack.history.query import Query
from kvmha.stack.history.store import Store
from kvmha.unattended.command.verbs import host_parser


@pytest.fixture
def site(site_with):
    made = site_with()
    store(made).remove()
    return made


def store(site):
    return Store.of_master(str(site.home / "cache"), "alpha")


def outcomes(site, *vms):
    return [it.outcome for it in Query(vms).select(store(site).entries())]


def test_a_command_with_a_selector_is_listed_while_it_runs_and_once_it_is_declined(site):
    seen = []
    with attendant.present(
        attendant.Attendant(lambda _: seen.extend(outcomes(site, "web1")) or "n")
    ):
        site.type("stop_vm web*")
    assert (seen, outcomes(site, "web1")) == (["begun"], ["refused"])


def test_only_a_command_that_has_acted_may_be_a_cause(site, monkeypatch):
    def refuse(*_):
        raise Refused("too late")

    site.type("stop_vm web1")
    site.type("stop_vm x*")
    monkeypatch.setattr(Job, "find_power_cuts", refuse)
    site.type("stop_vm web1 confirm=web1")
    assert outcomes(site) == ["refused", "refused", "failed"]
    commands = [replace(it, time=1, ended=3) for it in store(site).entries()]
    stop = Entry("1", 2, "ha-host1", "stopped", "", ("db1",))
    assert [it.outcome for it in Query(("db1",)).select([*commands, stop])] == ["failed", ""]


def test_a_clone_has_the_command_that_made_it(site):
    site.type("clone_vm web1 web2")
    assert outcomes(site, "web2") == ["done"]


def test_selectors_find_deleted_vms_and_hosts_without_vms(site, monkeypatch):
    now = site.world().now()
    entries = [
        Entry("1", now, "ha-host1", "stopped", "VM web9 has stopped on ha-host10.", ("web9",)),
        Entry("2", now, "ha-host2", "fenced", "ha-host1 was fenced."),
    ]
    monkeypatch.setattr(history, "_copies", lambda *_: ([entries], []))
    for name, found in {"web*": "1", "host:ha-host1": "2"}.items():
        assert [it["id"] for it in site.type(f"history {name}").answer["entries"]] == [found]
    assert "no node 'ha-host9'" in site.type("history host:ha-host9").problems[0]


@pytest.mark.parametrize(
    ("line", "recorded", "called"),
    [
        ("continue-without ha-host2", ["refused"], []),
        ("continue-without ha-host2 --yes", ["done"], ["continue_without"]),
        ("poweroff --within 5min --test", [], ["plan_poweroff"]),
        ("poweroff --within 5min --yes", ["done"], ["poweroff"]),
    ],
)
def test_forwarded_verbs_need_a_yes_and_are_recorded(site, monkeypatch, line, recorded, called):
    calls = []

    def answers(_self, _waits, nodes, function, *_):
        calls.append(function.__name__)
        return dict.fromkeys(nodes, ("a line",))

    opts = {"__role": "master", "id": "master", "cachedir": str(site.home / "cache")}
    opts |= {"pki_dir": str(site.home.parent / "pki"), "pillar_roots": {}, "quiet": True}
    master = Master(opts, {"kvmha": site.document}, simulation=site.world())
    monkeypatch.setattr(Master, "load", lambda *_, **__: master)
    monkeypatch.setattr(Nodes, "try_until", answers)
    monkeypatch.setenv("SUDO_USER", "alice")
    given = host_parser().parse_args(line.split())
    given.minion = ""
    assert perform(opts, given.command, given)["retcode"] == int(not called)
    assert (outcomes(site), calls) == (recorded, called)
    assert all(it.user == "sudo_alice" for it in store(site).entries())
