"""The verbs and options that a role admits, before Salt is loaded."""

from __future__ import annotations

import shlex

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.read_only import is_promised
from kvmha.jobs.role_file import Role
from kvmha.jobs.role_verbs import VARIABLE, lowest_role, verbs_of
from kvmha.operations.cli import dispatch, main, roles

VERBS = dispatch.all_verbs()
ROLES = "administrator: ada\nviewer: vera\noperator: {otto: [web1, 'beta/tag:prod']}"
ROWS = {"web1": {"tags": [], "tier": ""}, "db1": {"tags": ["prod"], "tier": ""}}


@pytest.fixture(autouse=True)
def _config(tmp_path, monkeypatch):
    (tmp_path / "kvmha").mkdir()
    (tmp_path / "kvmha/roles.yaml").write_text(ROLES)
    monkeypatch.setenv("SALT_CONFIG_DIR", str(tmp_path))


@pytest.fixture
def refusal(monkeypatch, capsys):
    """Return a function that gives the refusal of a user's command; empty if it is admitted."""
    monkeypatch.setattr(dispatch, "perform", lambda _: 0)

    def of(user, command):
        monkeypatch.setenv(VARIABLE, user)
        status, text = main(shlex.split(command)), capsys.readouterr().err
        assert status == bool(text)
        return text

    return of


def test_each_verb_and_argument_is_listed_or_meant_for_root():
    unlisted = VERBS.keys() ^ {*verbs_of(Role.ADMINISTRATOR)}
    assert unlisted == {"help", "completion", "setup-access", "init", "unpack"}
    functions = {it: dispatch.read_verb(it, VERBS) for it in VERBS.keys() - unlisted if VERBS[it]}
    closed = {
        it.name
        for name, verb in functions.items()
        for it in verb.parameters
        if not lowest_role(name, [it.name])
    }
    assert closed == {"pillar", "path", "junit", "screenshot"}


def test_a_viewers_verbs_change_nothing():
    for name in {*verbs_of(Role.VIEWER)} - {"schema"}:
        assert is_promised(dispatch.read_verb(name, VERBS).description), name


@pytest.mark.parametrize(
    ("user", "command", "text"),
    [
        ("nobody", "vms", "nobody has no role"),
        ("vera", "console web1 --vnc -", "needs the role operator, but vera has the role viewer"),
        ("vera", "stop_vm web1 --test", "needs the role operator"),
        ("otto", "plan", "needs the role administrator"),
        ("otto", "poweroff --within 5min --yes", "needs the role administrator"),
        ("otto", "continue_without h1 --yes", "needs the role administrator"),
        ("ada", "setup-access", "no role may use setup-access"),
        ("ada", "a-new-verb", "no role may use a-new-verb"),
        *(
            ("ada", f"check {it}", "no role may name a file")
            for it in ("a.sls", "--json a.sls", "--out json a.sls", "-- --a", "'--a b'")
        ),
        *(
            ("ada", f"vms {it}", "no role may use the option")
            for it in ("-c x", "-cx", "-c=x", "'-c x'", "-hcx", "--config-dir x", "--config-dir=x")
        ),
        *(
            ("ada", f"vms {it}", "no role may use the option")
            for it in ("-lall", "--log-level=all", "--out yaml", "--out=json --out=txt", "--out")
        ),
    ],
)
def test_refused(refusal, user, command, text):
    assert text in refusal(user, command)


@pytest.mark.parametrize(
    ("user", "command"),
    [
        ("nobody", "help stop-vm"),
        ("vera", "vms --out json --out=json --json"),
        ("vera", "cdrom web1"),
        ("otto", "console web1 --vnc -"),
        ("ada", "poweroff --within 5min --test"),
        ("ada", "check --minion h1 --json"),
        ("root", "setup-access -c /etc/other"),
    ],
)
def test_admitted(refusal, user, command):
    assert not refusal(user, command)


@pytest.mark.parametrize(
    ("user", "cluster", "role", "vms"),
    [
        ("vera", "alpha", "viewer", []),
        ("otto", "alpha", "operator", ["web1"]),
        ("otto", "beta", "operator", ["web1", "db1"]),
        ("ada", "alpha", "administrator", None),
        ("", "alpha", "administrator", None),
    ],
)
def test_described(monkeypatch, user, cluster, role, vms):
    monkeypatch.setenv(VARIABLE, user)
    found = roles.described(cluster, ROWS)
    assert (found["role"], found["vms"]) == (role, vms)
    assert ({"cdrom", "console"} <= {*found["verbs"]}) is (role != "viewer")
    assert ("create-vm" in found["verbs"]) is (role == "administrator")


def test_a_role_ends_with_its_line_in_the_file(monkeypatch, tmp_path):
    monkeypatch.setenv(VARIABLE, "vera")
    assert roles.described("alpha", ROWS)["name"] == "vera"
    (tmp_path / "kvmha/roles.yaml").unlink()
    with pytest.raises(KvmhaError, match="vera has no role"):
        roles.described("alpha", ROWS)
