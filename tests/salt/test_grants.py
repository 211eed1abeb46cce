"""The manual's grants, and wrong arguments, with a real master and salt-api on the loopback.

A shared secret replaces PAM. The cluster has no minions and no ``web1``, so a call that Salt
permits ends at once with kvmha's own error.
"""

from __future__ import annotations

import json
import re
import subprocess
import sys

import pytest
import requests
import yaml
from pytestshellutils.utils.ports import get_unused_localhost_port

from kvmha.core import read_only
from tests.conftest import ROOT
from tests.salt.live import BIN
from tests.salt.test_public_functions import RUNNER, functions
from tests.salt.test_unknown_arguments import runner_parameters

PAGE = (ROOT / "docs/how-to/grants.md").read_text(encoding="utf-8")
_, SETTINGS = map(yaml.safe_load, re.findall(r"```yaml\n(.*?)```", PAGE, re.DOTALL))
RESTART, LIST = map(json.loads, re.findall(r"```json\n(.*?)```", PAGE, re.DOTALL))
RULES = SETTINGS["external_auth"]["pam"]
DENIED = "denied"


@pytest.fixture(scope="module")
def master(salt_factories, example, changed, tmp_path_factory):
    tree = tmp_path_factory.mktemp("tree")
    pillar = changed(example("lab"), {"vms[0].name": "ap1", "validate": {}})
    calls = {
        "right": {"salt.runner": [{"name": "kvmha.schema"}]},
        "wrong": {"salt.runner": [{"name": "kvmha.schema"}, {"pth": "x"}]},
    }
    top = {"base": {"granting*": ["alpha"], "ha-host*": ["alpha"]}}
    files = {"top": top, "alpha": {"kvmha": pillar}, "calls": calls}
    for name, content in files.items():
        (tree / f"{name}.sls").write_text(yaml.safe_dump(content))
    api = {"host": "127.0.0.1", "port": get_unused_localhost_port(), "disable_ssl": True}
    config = SETTINGS | {
        "external_auth": {"sharedsecret": RULES},
        "sharedsecret": "secret",
        "rest_cherrypy": api,
        "module_dirs": [str(ROOT)],
        "pillar_roots": {"base": [str(tree)]},
        "file_roots": {"base": [str(tree)]},
        "worker_threads": 3,
        "user": "root",
    }
    with salt_factories.salt_master_daemon("granting", overrides=config).started() as daemon:
        yield daemon


@pytest.fixture(scope="module")
def ask(master):
    """Yield a function that returns the response to a user's request, or DENIED."""
    url = f"http://127.0.0.1:{master.config['rest_cherrypy']['port']}/"

    def post(user, request, **kwarg):
        with requests.Session() as session:
            session.trust_env = False  # no proxy
            login = {"eauth": "sharedsecret", "username": user, "password": "secret"}
            session.post(f"{url}login", data=login, timeout=300).raise_for_status()
            body = request | {"kwarg": request["kwarg"] | kwarg}
            response = session.post(url, json=body, timeout=300)
        if response.status_code == 401:
            return DENIED
        response.raise_for_status()
        return response.json()["return"][0]

    with master.salt_api_daemon().started():
        yield post


def test_the_viewers_rule_names_only_functions_that_change_nothing():
    (pattern,) = RULES["viewer"][0]["@runner"]
    runners = {it.name.removeprefix(RUNNER): it for it in functions() if it.name.startswith(RUNNER)}
    granted = [it for name, it in runners.items() if re.match(pattern, name)]
    assert granted
    assert all(read_only.is_promised(it.doc) for it in granted)


def test_the_help_desks_rule_restricts_every_argument():
    (rule,) = RULES["helpdesk"][0]["@runner"][0].values()
    assert rule["kwargs"].keys() == runner_parameters()["restart_vm"].keys() - {"test"}


def test_the_viewer_looks_and_changes_nothing(ask):
    assert "'tag:prod' matches no VM" in ask("viewer", LIST)["problems"][0]
    assert ask("viewer", RESTART) == DENIED
    assert ask("viewer", LIST | {"fun": "kvmha.backup", "kwarg": {}}) == DENIED


def test_the_help_desk_reaches_the_restart_of_its_vm(ask):
    assert "the pillar has no VM 'web1'" in ask("helpdesk", RESTART)["problems"][0]


@pytest.mark.parametrize(
    "kwarg",
    [
        *({"name": it} for it in ("web1,ap1", "web1*", "tag:prod", ["web1", "ap1"])),
        {"confirm": "web1,ap1"},
        {"allow": "resource_restart"},
        {"force": True},
        {"to": "ha-host2"},
        {"window": "22:00-02:00"},
        {"minion": "ha-host10"},
    ],
    ids=str,
)
def test_the_help_desk_can_change_no_argument(ask, kwarg):
    assert ask("helpdesk", RESTART, **kwarg) == DENIED


def test_the_help_desk_reaches_nothing_else(ask):
    assert ask("helpdesk", RESTART | {"fun": "kvmha.stop_vm"}) == DENIED
    assert "multiple values" in ask("helpdesk", RESTART | {"arg": ["ap1"]})["problems"][0]


def test_salt_api_drops_no_misspelt_argument(ask):
    problem = "kvmha.restart_vm has no argument 'tset' (hint: did you mean 'test'?)"
    assert ask("helpdesk", RESTART, tset=True) == {"retcode": 1, "problems": [problem]}


@pytest.mark.parametrize(
    ("command", "hint"),
    [
        ("--out=json kvmha.backup_vm vm=ap1", "did you mean 'name'?"),
        ("kvmha.explain name=ap1", "did you mean 'vm'?"),
        ("kvmha.backups ap1", "salt-run kvmha.vm_backups ap1"),
        ("kvmha.stop ap1", "salt-run kvmha.stop_vm ap1"),
    ],
)
def test_salt_run_exits_with_1(master, command, hint):
    done = salt_run(master, command)
    assert done.returncode == 1
    assert hint in done.stdout


def test_an_orchestration_fails_only_for_the_wrong_argument(master):
    answer = json.loads(salt_run(master, "--out=json state.orchestrate calls").stdout)
    (states,) = answer["data"].values()
    assert {it["__id__"]: it["result"] for it in states.values()} == {"right": True, "wrong": False}


def salt_run(master, command):
    argv = [sys.executable, BIN / "salt-run", "-c", master.config_dir, *command.split()]
    return subprocess.run(argv, capture_output=True, text=True, check=False, timeout=600)
