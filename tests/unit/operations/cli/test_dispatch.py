"""The command on the master: its help, and the arguments that Salt reads from its words."""

from __future__ import annotations

import io
import re
import shlex

import pytest
from salt.utils.args import parse_input

from kvmha.operations.cli import main, runner_verbs, salt_run
from kvmha.operations.cli.dispatch import all_verbs, read_verb
from kvmha.operations.cli.runner_verbs import names_in
from kvmha.unattended.command.entry import master_command
from kvmha.unattended.command.verbs import HOST_VERBS
from scripts.salt_functions import modules

VERBS = all_verbs()


@pytest.fixture(autouse=True)
def calls(monkeypatch):
    """Return the calls that would reach Salt, as its own parser reads them."""
    made = []

    def run(words, _options):
        texts, function, *rest = words
        no_parse = texts.removeprefix("--no-parse=").split(",")
        made.append((function, *parse_input(rest, condition=False, no_parse=no_parse)))

    for name in ("run", "look"):
        monkeypatch.setattr(salt_run, name, run)
    monkeypatch.setattr(salt_run, "run_on_hosts", lambda verb, _: made.append((verb,)))
    return made


def test_one_screen_has_every_function_and_every_verb_of_the_hosts(capsys):
    assert main([]) == 0
    text = capsys.readouterr().out
    functions = {it.name.replace("_", "-") for file in modules("_runners") for it in file.functions}
    assert {*functions, *HOST_VERBS} <= set(text.split())
    assert len(text.splitlines()) < 24 and max(map(len, text.splitlines())) < 80


def test_a_function_in_a_new_file_is_a_verb():
    modules = dict.fromkeys(names_in("def new_vm(name): ..."), "kvmha_new")
    assert re.search("VMs +new-vm", runner_verbs.text(modules))


def test_a_command_parses_no_runner_file_but_its_own(tmp_path, monkeypatch, calls):
    (tmp_path / "kvmha_validate.py").write_text("def validate_pillar(): ...\ndef schema(): ...")
    (tmp_path / "kvmha_other.py").write_text("def other(not Python")
    monkeypatch.setattr("kvmha.loader.dirs", lambda: {"runners": [str(tmp_path)]})
    assert main(["schema"]) == 0 and calls == [("kvmha.schema", [], {})]


def test_each_help_is_plain_and_its_examples_are_accepted(capsys):
    for name in VERBS:
        if (verb := read_verb(name, VERBS)) and name != "check":
            with pytest.raises(SystemExit, match="0"):
                main(["help", name])
            assert not re.search("``|:param|:return|code-block", capsys.readouterr().out), name
            assert all(parameter.help for parameter in verb.parameters), name
            for example in verb.examples:
                assert main([name, *shlex.split(example.partition("|")[0], comments=True)]) == 0


@pytest.mark.parametrize("text", ["010", "no", "22:00", "{a: b}", "test=1", "=ä #1", "a\nb", ""])
def test_text_stays_text(calls, text):
    main(["snapshot-vm", "010", "--description", text, "no"])
    main(["snapshot_vm", "name=010", "snapshot=no", f"description={text}"])
    named = {"name": "010", "snapshot": "no", "description": text}
    assert [it[1:] for it in calls] == [(["010", "no"], {"description": text}), ([], named)]


def test_check_prints_in_an_ascii_locale(tmp_path, monkeypatch):
    (file := tmp_path / "kvmha.sls").write_text("kvmha: {grün: 1}", encoding="utf-8")
    monkeypatch.setattr(
        "sys.stdout", io.TextIOWrapper(out := io.BytesIO(), "ascii", write_through=True)
    )
    assert main(["check", str(file)]) == 1 and rb"gr\xfcn" in out.getvalue()


@pytest.mark.parametrize(
    ("line", "named"),
    [
        (
            "deploy allow='{data_loss: [a]}' test=True",
            {"allow": {"data_loss": ["a"]}, "test": True},
        ),
        ("status drift=False --silent 3", {"drift": False, "silent": 3}),
        ("adopt-vm --test name=a from=b", {"name": "a", "from": "b", "test": True}),
        ("check", {}),
        ("deploy 010 --test", {"name": "010", "test": True}),
        ("plan tag:prod", {"name": "tag:prod"}),
    ],
)
def test_other_values_get_their_types(calls, line, named):
    assert main(shlex.split(line)) == 0 and calls[0][1:] == ([], named)


@pytest.mark.parametrize(
    ("line", "error"),
    [
        ("start web1 --yes", "kvmha start-vm web1"),
        ("stop alpha", "kvmha stop-vm alpha"),
        ("backup web1", "kvmha backup-vm web1"),
        ("stop-vm web1 web1", "unexpected argument 'web1'"),
        ("stop-vm", "VM is missing"),
        ("deploy tets=True", "did you mean --test?"),
        ("deploy --tes", "did you mean --test?"),
        ("deploy --test test=False", "test is given twice"),
        ("deplyo", "did you mean deploy?"),
        ("destroy-vm web1", "kvmha delete-vm"),
        ("create", "kvmha create-vm"),
        ("migrate_vm web1", "kvmha move-vm"),
        ("rebuild-vm web1", "kvmha --help lists all"),
        ("--test deploy", "the verb comes first"),
        ("poweroff --within 5min", "--test --yes is required"),
    ],
)
def test_a_doubtful_line_runs_nothing(calls, capsys, line, error):
    assert main(line.split()) == 2 and not calls
    assert error in capsys.readouterr().err


@pytest.fixture
def installed(tmp_path):
    (tmp_path / "kvmha").touch(0o755)
    return tmp_path / "kvmha"


@pytest.mark.parametrize(
    ("line", "called"),
    [
        ("vms", "kvmha.vms"),
        ("start-vm a", "kvmha.start_vm"),
        ("stop-vm a --yes", "kvmha.stop_vm"),
        ("start --yes", "kvmha.start"),
        ("poweroff --within 5min --test", "poweroff"),
        ("continue-without a --yes", "continue-without"),
        ("continue-without a b --is-off", "continue-without"),
    ],
)
def test_a_hosts_line_works_on_the_master_but_never_leaves_a_host(calls, installed, line, called):
    assert main(line.split()) == 0 and calls[0][0] == called
    assert master_command(line.split(), [installed]) is None


def test_a_host_that_is_the_master_passes_on_other_lines(installed):
    for line in ("", "--help", "deploy", "vms --json", "start", "start-vm a,b"):
        assert master_command(line.split(), [installed]) == installed
    assert master_command(["finish-poweroff"], [installed]) is None
    assert master_command(["deploy"], [installed.with_name("absent")]) is None


@pytest.mark.parametrize(
    ("line", "way"),
    [("status", "look"), ("plan", "look"), ("deploy --test", "run"), ("set-vm a --yes", "run")],
)
def test_only_a_verb_that_never_changes_anything_does_without_a_job(monkeypatch, line, way):
    ways = []
    for name in ("run", "look"):
        monkeypatch.setattr(salt_run, name, lambda *_, name=name: ways.append(name))
    assert main(line.split()) == 0 and ways == [way]
