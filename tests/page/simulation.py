"""Cockpit in front of the simulated cluster, and the handles that tests have on both."""

from __future__ import annotations

import fcntl
import functools
import json
import pickle
import shlex
import shutil
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory

import yaml

from kvmha.core.wait import eventually
from kvmha.jobs.deployed import note_deployment
from kvmha.operations.cli.shared_overview import FOLDER
from kvmha.stack.host.desired_timer import Settings
from kvmha.stack.pillar import load
from kvmha.stack.vm_backup.desired import TIMER
from kvmha.stack.vms.files.format_catalogue import Saved
from lab import cockpit
from tests.page import many_vms, shared_world
from tests.page.furnished_nodes import FurnishedCluster
from tests.page.shared_world import State
from tests.page.stand_in import ALIVE, CALLS
from tests.simulated.conftest import _salt_keys
from tests.simulated.scenario_player import Site
from tests.simulated.simulated_node import ssh_identity

_KEY, _HOUR = b"0" * 256, 3600
# The launcher asks the Python beside salt-run whether it has Salt, and then gives it code to run.
_PYTHON = """#!/bin/sh
[ "$1" != -I ] || exit 0
exec {python} {source}/tests/page/python.py {home} "$@"
"""


@dataclass
class Simulation:
    """The cluster alpha of ``pillar.yaml``. ``home`` is the folder of its master.

    web1 has the snapshot ``before-update`` and two backups; db1 has one backup.
    """

    home: Path
    server: cockpit.Cockpit
    _pristine: tuple[int, int] = (0, 0)  # the version of the state after a reset, and its VMs

    def kvmha(self, line: str, user: str = "root", given: str = "") -> subprocess.CompletedProcess:
        """Run ``kvmha`` with the arguments in ``line`` as ``user``, with ``given`` as its input."""
        argv = [*self.server.words(user), "kvmha", *shlex.split(line)]
        return subprocess.run(argv, input=given, capture_output=True, text=True, check=False)

    @property
    def cluster(self) -> FurnishedCluster:
        """A copy of the cluster as it is now."""
        return State.read(self.home).cluster

    def host_of(self, vm: str) -> str:
        """Return the host that runs ``vm``; empty if none does."""
        return next((it.name for it in self.cluster.hosts.values() if vm in it.domains), "")

    def calls(self) -> list[str]:
        """Return each runner function that was called since the reset, with its arguments."""
        return (self.home / CALLS).read_text().splitlines()

    def entry(self, vm: str) -> Path:
        """Return the pillar file of ``vm``."""
        return self.home / f"kvmha/alpha/vms/{vm}.yaml"

    @contextmanager
    def changing(self) -> Iterator[State]:
        """Let the block change the state, or a VM's ``entry``. Open pages then look again."""
        with shared_world.changing(self.home) as state:
            yield state
        if (folder := self.server.path(FOLDER)).is_dir():
            (folder / "changed.new").write_text(str(time.time()))
            (folder / "changed.new").replace(folder / "changed")

    def fault(self, kind: str, *words: str) -> None:
        """Let a fault of the scenarios happen, such as ``fault("power_off", "ha-host2")``."""
        with self.changing() as state:
            keys = shared_world.keys_in(self.home)
            Site(self.home, keys, state.cluster, state.document).fault(kind, *words)

    def fail(self, message: str) -> None:
        """Let each command that needs the cluster fail with ``message``; "" ends that."""
        with self.changing() as state:
            state.failure = message

    @contextmanager
    def holding(self) -> Iterator[Callable[[], None]]:
        """Hold all jobs before their next change. Yields a function that waits for the first."""
        held = self.home / shared_world.HELD
        with shared_world.locked(self.home / shared_world.GATE):
            held.unlink(missing_ok=True)
            yield lambda: _until(lambda: "" if held.exists() else "no job has begun to act")

    def until_idle(self) -> None:
        """Wait until no command runs. No page may be open."""
        with self._without_commands():
            pass

    def forget(self) -> None:
        """Remove the last known state. No page may be open."""
        with self._without_commands():
            shutil.rmtree(self.server.path(FOLDER), ignore_errors=True)

    def reset(self, vms: int = 3) -> None:
        """Begin again with ``vms`` VMs. No page may be open, unless nothing has changed."""
        if self._pristine != (self._version(), vms):
            with self._without_commands():
                for folder in (self.server.path(FOLDER), self.home / "kvmha/alpha"):
                    shutil.rmtree(folder, ignore_errors=True)
                shutil.rmtree(self.home / "cache/kvmha", ignore_errors=True)
                _deploy(self.home, vms)
            self._pristine = self._version(), vms
        (self.home / "kvmha/roles.new").write_text(cockpit.ROLES)
        (self.home / "kvmha/roles.new").replace(self.home / "kvmha/roles.yaml")
        (self.home / CALLS).write_text("")

    def _version(self) -> int:
        return (self.home / shared_world.STATE).stat().st_mtime_ns

    @contextmanager
    def _without_commands(self) -> Iterator[None]:
        with (self.home / ALIVE).open() as alive:

            def running() -> str:
                try:
                    fcntl.flock(alive, fcntl.LOCK_EX | fcntl.LOCK_NB)
                except BlockingIOError:
                    return "a command still runs; is a page open?"
                return ""

            _until(running)
            yield


@contextmanager
def serving(vms: int = 3, port: int = 0) -> Iterator[Simulation]:
    """Run Cockpit for a new cluster with ``vms`` VMs. The page must be built."""
    with TemporaryDirectory(prefix="kvmha-page-", dir="/tmp") as folder:  # Cockpit shares /tmp
        home = Path(folder)
        _set_up_master(home)
        _deploy(home, vms)
        server = cockpit.start(home / "bin/salt-run", home, home / "cockpit.log", port=port)
        preloaded = _preload(home, server)
        try:
            simulation = Simulation(home, server)
            simulation._pristine = simulation._version(), vms
            yield simulation
        finally:
            server.stop()
            preloaded.wait()


def _preload(home: Path, server: cockpit.Cockpit) -> subprocess.Popen[bytes]:
    paths = f"PYTHONPATH={cockpit.INSTALLED}/_utils:{cockpit.INSTALLED}"
    argv = [*server.words(), paths, sys.executable, "-m", "tests.page.preloaded", home]
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(str(home / "preloaded"))
        listener.listen()
        return subprocess.Popen(
            argv, stdin=listener, env={"PATH": cockpit.PATH}, start_new_session=True
        )


def _until(missing: Callable[[], str]) -> None:
    eventually(missing, timeout=300, interval=0.05)


def _set_up_master(home: Path) -> None:
    places = {"pki_dir": "/pki", "cachedir": "/cache", "log_file": "/master.log"}
    (home / "master").write_text(json.dumps({"root_dir": str(home), "id": "master"} | places))
    _salt_keys(home / "pki")
    for name in (ALIVE, CALLS):
        (home / name).touch()
    programs = {
        "python3": _PYTHON.format(python=sys.executable, source=cockpit.INSTALLED, home=home),
        "salt-run": "#!/bin/sh\necho 'the simulated cluster has only kvmha' >&2\nexit 1\n",
    }
    (home / "bin").mkdir()
    for name, text in programs.items():
        (home / "bin" / name).write_text(text)
        (home / "bin" / name).chmod(0o755)


def _deploy(home: Path, vms: int) -> None:
    """Write the state and the master's records. The VMs after the first three have no files."""
    state: State = pickle.loads(_deployed(vms))
    folder, hosts = home / "kvmha/alpha", list(state.cluster.hosts)
    (folder / "vms").mkdir(parents=True)
    (folder / "authkey").write_bytes(_KEY)
    (folder / "members.json").write_text(json.dumps(hosts))
    (folder / "ssh.json").write_text(json.dumps({name: ssh_identity(name) for name in hosts}))
    for entry in state.document["vms"][:3]:
        (folder / f"vms/{entry['name']}.yaml").write_text(yaml.safe_dump(entry, sort_keys=False))
    del state.document["vms"][:3]
    state.save(home)
    world = shared_world.SharedWorld.of(home, is_changing=False)
    state.pillars = dict.fromkeys(hosts, world.fresh_pillar())
    for name, host in state.cluster.hosts.items():
        settings = Settings(name, state.pillars[name]["kvmha"])
        host.timer_settings = TIMER.settings(settings)[TIMER.config]
    state.save(home)
    opts = {"__role": "master", "id": "master", "conf_file": f"{home}/master"}
    note_deployment(world.master(opts | {"pki_dir": f"{home}/pki"}))


@functools.cache
def _deployed(vms: int) -> bytes:
    document = yaml.safe_load(Path(__file__).with_name("pillar.yaml").read_text())
    disks = [{"file": "disk0.qcow2", "size": "10GiB"}]
    document["vms"][vms:] = [
        {"name": f"vm{number:03}", "tags": [f"team{number % 10}"], "disks": disks}
        for number in range(4, vms + 1)
    ]
    first = load(document | {"vms": document["vms"][:3]})
    cluster, now = FurnishedCluster.deployed(first, _KEY), time.time()
    many_vms.add_running(cluster, load(document))
    cluster.log.clear()
    cluster.addresses = {"web1": ("192.0.2.11",), "db1": ("192.0.2.12",), "app1": ("192.0.2.13",)}
    cluster.snapshots["web1"] = (Saved("before-update", 1, now - 5 * _HOUR, "Version 4.2", True),)
    for vm, hours in (("web1", 27), ("web1", 3), ("db1", 3)):
        cluster.add_backup(vm, now - hours * _HOUR)
    return pickle.dumps(State(cluster, document, {}))
