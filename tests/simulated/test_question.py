"""Jobs and deployments with an attendant: a yes does what was shown, and nothing else."""

from __future__ import annotations

import pytest

from kvmha.jobs import attendant, lock
from kvmha.jobs.attendant import Attendant
from kvmha.jobs.salt_adapter.master import Master
from tests.simulated import master_commands
from tests.simulated.real_modules import salt_module

REMOVED = {"vms[0].state": "absent"}


@pytest.fixture(autouse=True)
def _deploy_through_the_runner(monkeypatch):
    """Scenarios enter a deployment at its orchestration, which comes after the question."""
    runner, states = salt_module("_runners/kvmha"), master_commands._deploy

    def deploy(world, opts, **given):
        outcomes = []

        def orchestrate(_sls, pillar, _minion):
            outcomes.append(states(world, opts, allow=pillar["kvmha_allow"]))
            return {}

        master = Master(opts, {"kvmha": world.document}, simulation=world)
        monkeypatch.setattr(Master, "load", lambda *_, **__: master)
        monkeypatch.setattr(runner, "_orchestrate", orchestrate)
        vars(runner).update(__opts__=opts, __context__={})
        answer = runner.deploy(**given)
        return outcomes[0] if outcomes else master_commands.Outcome(1, answer["problems"], {})

    monkeypatch.setattr(master_commands, "_deploy", deploy)


def answered(site, command, reply, meanwhile=lambda: None):
    """Return the outcome of ``command``, and its questions."""
    questions = []

    def answer(question):
        assert not lock._held
        questions.append(question)
        with attendant.present(Attendant()):
            meanwhile()
        return reply

    with attendant.present(Attendant(answer)):
        return site.type(command), questions


@pytest.mark.parametrize(
    ("command", "pillar", "reply", "arguments"),
    [
        ("stop_vm web1", {}, "y", "confirm=web1"),
        ("maintenance HOST", {}, "yes", "confirm=HOST allow=resource_restart"),
        ("stop", {}, "alpha", "confirm=alpha"),
        ("check_filesystem vmstore repair=True", {}, "vmstore", "confirm=vmstore allow=data_loss"),
        ("deploy", REMOVED, "y", "allow=resource_restart"),
        ("deploy", {"corosync.token": "17s"}, "y", ""),
        ("deploy", {"corosync.crypto_cipher": "aes128"}, "alpha", "allow=cluster_stop"),
    ],
)
def test_only_a_yes_does_what_the_arguments_do(
    site_with, changed, *, command, pillar, reply, arguments
):
    site = site_with()
    site.document = changed(site.document, pillar)
    command, arguments = (it.replace("HOST", host_of_web1(site)) for it in (command, arguments))
    twin, before = site.copy(), site.state()
    outcome, _ = answered(site, command, "" if reply.startswith("y") else "y")
    assert outcome.problems == ["not confirmed; nothing was changed"] and site.state() == before
    outcome, questions = answered(site, command, reply)
    assert (outcome.status, outcome.problems, len(questions)) == (0, [], 1)
    assert twin.type(f"{command} {arguments}").status == 0
    assert list(site.summary()) == list(twin.summary())


def host_of_web1(site):
    return next(name for name, host in site.cluster.hosts.items() if "web1" in host.domains)


@pytest.mark.parametrize("command", ["stop_vm web1,db1", "deploy"])
def test_a_yes_does_not_cover_what_has_changed_meanwhile(site_with, changed, command):
    site = site_with()
    site.type("stop_vm web1 confirm=web1")
    former = site.document
    site.document = changed(former, REMOVED if command == "deploy" else {})

    def start():
        site.document = former
        assert site.type("start_vm web1").status == 0

    outcome, _ = answered(site, command, "y", start)
    assert "the preview did not show" in outcome.problems[0] and host_of_web1(site)


def _steps_after_the_answer(site, command, meanwhile):
    """Return the outcome of ``command``, and the functions that the nodes ran after the answer."""
    world, names = site.world(), []
    real = world.cmd

    def cmd(minions, function, kwargs):
        names.append(kwargs.get("name", function).rpartition(".")[2])
        return real(minions, function, kwargs)

    def answer(_question):
        with attendant.present(Attendant()):
            meanwhile(site)
        names.clear()
        return "y"

    world.cmd = cmd
    with attendant.present(Attendant(answer)):
        return site.type(command, world), names


def _wait(site):
    site.cluster.time += 301


def _pause_by_hand(site):
    site.cluster.hosts[host_of_web1(site)].paused.add("web1")


@pytest.mark.parametrize(
    ("command", "plan"), [("stop_vm web1", "first_look"), ("deploy", "survey")]
)
@pytest.mark.parametrize(
    ("meanwhile", "plans_again"),
    [
        (lambda _: None, False),
        (_wait, True),
        (_pause_by_hand, True),
        (lambda site: site.type("snapshot_vm db1"), True),
    ],
)
def test_only_a_change_or_a_late_answer_causes_a_second_plan(
    site_with, changed, *, command, plan, meanwhile, plans_again
):
    site = site_with()
    site.document = changed(site.document, REMOVED if command == "deploy" else {})
    _, names = _steps_after_the_answer(site, command, meanwhile)
    assert (plan in names[:2]) == plans_again, names


@pytest.mark.parametrize(
    "command", ["stop_vm web1 test=True", "stop_vm web1 confirm=web1", "snapshot_vm db1", "deploy"]
)
def test_no_needless_question(site_with, command):
    outcome, questions = answered(site_with(), command, "")
    assert (outcome.status, questions) == (0, [])


def test_a_given_allow_stays_the_limit(site_with, changed):
    site = site_with()
    for command in (f"maintenance {host_of_web1(site)}", "deploy"):
        outcome, questions = answered(site, f"{command} allow=reload", "y")
        assert "needs permission" in outcome.problems[0] and not questions
        site.document = changed(site.document, REMOVED)


def test_the_option_yes_confirms_but_allows_nothing(site_with):
    site = site_with()
    with attendant.present(Attendant(confirms=True)):
        assert "needs permission" in site.type(f"maintenance {host_of_web1(site)}").problems[0]
        assert site.type("stop_vm web1 confirm=db1").status == 1
        assert site.type("stop_vm web1").status == 0


@pytest.mark.parametrize("verb", ["restart_vm", "stop_vm"])
def test_the_option_yes_interrupts_only_the_named_vms(site_with, verb):
    tiers = [{"name": "data"}, {"name": "front", "after": "data"}]
    site = site_with({"tiers": tiers, "vms[0].tier": "front", "vms[1].tier": "data"})
    with attendant.present(Attendant(confirms=True)):
        (problem,) = site.type(f"{verb} db1").problems
        assert "web1" in problem and not site.cluster.log
        assert site.type(f"{verb} web1,db1").status == 0
