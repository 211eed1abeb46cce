"""Each way to install, set up as the manual shows, on a real master and minion on the loopback.

Neither daemon sees this checkout. The minion is this machine, so deployments are only previewed.
"""

from __future__ import annotations

import contextlib
import json
import os
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from pytestshellutils.utils.ports import get_unused_localhost_port

from kvmha.core.fingerprint import fingerprint
from kvmha.core.wait import eventually
from tests.conftest import ROOT
from tests.salt import managed
from tests.salt.test_cannot_run import library_of
from tests.support.installation import (
    block,
    build_rpm,
    copy_source,
    has_examples,
    install,
    install_clone,
    install_wheel,
    repository,
)

pytestmark = [pytest.mark.slow, pytest.mark.timeout(1200)]

HOST = os.uname().nodename
ADDRESS = subprocess.check_output(["hostname", "-I"], text=True).split()[0]
MINION = "ha-host1"
SBD = "/dev/disk/by-id/scsi-sbd"
IPMI = {"name": "ipmi", "agent": "fence_ipmilan", "nodes": [HOST], "params": {"ip": "192.0.2.1"}}
CLUSTER = {
    "cluster": {"name": "alpha"},
    "nodes": [{"name": HOST, "id": 1, "links": [ADDRESS], "minion": MINION}],
    "fencing": {"devices": [IPMI]},
    "deadlines": {"answer": "2min"},  # for the first sync, on a busy machine
}


def served(site: Path) -> str:
    """Return the master's settings for what pip installed into ``site``."""
    assert has_examples(site / "kvmha/examples")
    settings = block("kvmha/_salt").replace("/opt/saltstack/salt/extras-3.10", str(site))
    return settings.replace("/srv/salt", str(site.parent / "states"))


def clone(folder: Path) -> str:
    return install_clone(copy_source(folder / "source"), folder)


def wheel(folder: Path) -> str:
    return served(install_wheel(folder))


def pip_from_git(folder: Path) -> str:
    return served(install(f"git+{repository(folder / 'source')}", folder))


def gitfs(folder: Path) -> str:
    url = repository(folder / "source")
    return block("gitfs_remotes:").replace("https://git.example.com/kvmha.git", url)


def configure(folder: Path, settings: str) -> None:
    publish, port = (get_unused_localhost_port(use_cache=True) for _ in range(2))
    both = {"user": "root", "publish_port": publish, "enable_fqdns_grains": False}
    master = {
        "id": "salt_master",
        "root_dir": str(folder / "master"),
        "interface": "127.0.0.1",
        "ret_port": port,
        "auto_accept": True,
        "worker_threads": 3,
        "timeout": 60,
        "file_roots": {"base": [str(folder / "states")]},
        "pillar_roots": {"base": [str(folder / "pillar")]},
    }
    minion = {"id": MINION, "master": "127.0.0.1", "master_port": port, "master_tries": -1}
    files = {
        "etc/master": yaml.safe_dump(both | master),
        "etc/minion": yaml.safe_dump(both | minion | {"root_dir": str(folder / "minion")}),
        "etc/master.d/files.conf": settings,
        "etc/master.d/kvmha.conf": block("ext_pillar:"),
        "pillar/top.sls": block("match: list"),
        "pillar/kvmha.sls": yaml.safe_dump({"kvmha": CLUSTER}),
        "pillar/kvmha_secrets.sls": "",
    }
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


def start(folder: Path, command: str, **options: Any) -> subprocess.Popen[str]:
    """Start one of Salt's programs. Only those of the master find an installed wheel."""
    program, *arguments = command.split()
    argv = [sys.executable, Path(sys.executable).with_name(program), "-c", folder / "etc"]
    env = os.environ | {
        "PYTHONPATH": str(folder / ("node" if program == "salt-minion" else "site"))
    }
    return subprocess.Popen([*argv, *arguments], env=env, cwd="/", text=True, **options)


def run(folder: Path, command: str) -> str:
    process = start(folder, command, stdout=subprocess.PIPE)
    output = process.communicate()[0]
    assert process.returncode == 0, output
    return output


@contextlib.contextmanager
def daemon(folder: Path, program: str) -> Iterator[None]:
    with start(folder, program, start_new_session=True) as process:
        try:
            yield
        finally:
            os.killpg(process.pid, signal.SIGKILL)


@contextlib.contextmanager
def running(folder: Path) -> Iterator[None]:
    def silence() -> str:
        return "no response" if start(folder, f"salt -t 5 {MINION} test.ping").wait() else ""

    with daemon(folder, "salt-master"), daemon(folder, "salt-minion"):
        eventually(silence, timeout=400, interval=5)
        yield


@pytest.fixture
def folder() -> Iterator[Path]:
    """Yield a folder whose path is short enough for sockets."""
    with tempfile.TemporaryDirectory(prefix="k", dir="/tmp") as name:
        yield Path(name)


@pytest.fixture(params=[clone, wheel, pip_from_git, gitfs])
def installed(request, folder) -> Iterator[Path]:
    """Yield the folder of a running master with kvmha."""
    configure(folder, request.param(folder))
    with running(folder):
        _restart, *commands = block("systemctl restart").splitlines()
        for command in commands:
            run(folder, command.removeprefix("# "))
        yield folder


def test_the_rpm_needs_no_sync_on_a_managed_server(folder):
    configure(folder, "")
    (folder / "etc/master.d/kvmha.conf").unlink()
    root = folder / "master"  # Salt puts its root_dir before an extension_modules outside it
    managed.lay_out(root, folder / "etc", build_rpm(ROOT, folder))
    managed.take_over(folder / "etc/master")
    fields = {key: CLUSTER[key] for key in ("cluster", "nodes")}
    fields["fencing"] = {"sbd": {"devices": [SBD]}}  # a form always has SBD
    more = yaml.safe_dump({"kvmha": {key: CLUSTER[key] for key in ("fencing", "deadlines")}})
    managed.save_form(root, [MINION], fields | {"yaml": more})
    with running(folder):
        command = f"salt-run kvmha.plan --out=json minion={MINION}"
        answer = json.loads(start(folder, command, stdout=subprocess.PIPE).communicate()[0])
    assert any(change["address"].startswith("corosync.conf") for change in answer["plan"]), answer
    assert any(SBD in problem for problem in answer["problems"]), "this machine has no such disk"


def test_the_plan_names_a_node_with_the_library_of_an_earlier_release(folder):
    configure(folder, wheel(folder))
    library_of("71ad376a", folder / "node")
    with running(folder):
        plan = start(folder, "salt-run kvmha.plan", stdout=subprocess.PIPE)
        output = plan.communicate()[0]
    assert plan.returncode == 1
    assert HOST in output and f"but Salt uses kvmha 0.1.0 from {folder}/node/kvmha" in output


def test_master_alone_is_installed_and_the_node_gets_code_states_and_key(installed):
    def call(function: str) -> Any:
        return json.loads(run(installed, f"salt --out=json --static {MINION} {function}"))[MINION]

    assert "corosync.conf" in run(installed, "salt-run kvmha.deploy test=True details=True")
    assert "corosync.conf" in run(installed, "salt-run state.orchestrate kvmha test=True")
    assert call("kvmha_observe.plan")["code"] == fingerprint()

    keys = installed / "etc/kvmha/alpha"
    keys.mkdir(parents=True, exist_ok=True)
    (keys / "members.json").write_text(json.dumps([MINION]))
    (keys / "authkey").write_bytes(bytes(256))
    assert "kvmha_authkey" in call("pillar.items")
    assert any("corosync" in state for state in call("state.show_sls kvmha").values())
