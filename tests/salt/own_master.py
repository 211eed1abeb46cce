"""A real master for one test, with settings of its own, and a real minion ha-host1.

Each has its files below a folder, at their usual places. The minion runs in a mount namespace, in
which that folder provides /etc/corosync. All is on the loopback.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import signal
import socket
import subprocess
from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.core.wait import eventually
from tests.salt.live import BIN, ROOT

NODE = "ha-host1"
_PLACES = re.compile(r"(?<=[ =])(?=/etc/salt|/srv/pillar|/var/cache/salt|/root/)")
_ENDS_WITH_US = ("setpriv", "--pdeathsig=TERM")
_MINION = 'mount --bind "$0/etc/corosync" /etc/corosync && exec salt-minion'


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


class Host:
    """A folder with the configuration of Salt's ``role``, and the daemon that runs on it."""

    def __init__(self, root: Path, role: str, **settings: Any) -> None:
        self.root, self.role = root, role
        self._daemon: Any = None
        self.settings = {
            "root_dir": str(root),
            "pki_dir": f"/etc/salt/pki/{role}",
            "cachedir": f"/var/cache/salt/{role}",
            "sock_dir": "/run",
            "user": "root",
            "enable_fqdns_grains": False,
            "module_dirs": [str(ROOT)],
        } | settings
        self._environment = os.environ | {
            "PATH": f"{BIN}:{os.environ['PATH']}",
            "SALT_CONFIG_DIR": str(root / "etc/salt"),
            "PYTHONPATH": str(ROOT / "_utils"),
        }

    def restart(self) -> None:
        self.stop()
        files.write(self.root / "etc/salt" / self.role, json.dumps(self.settings))
        argv = ["unshare", "--mount", "sh", "-c", _MINION, str(self.root)]
        with (self.root / "daemon.log").open("a") as log:
            self._daemon = subprocess.Popen(
                [*_ENDS_WITH_US, *(argv if self.role == "minion" else ["salt-master"])],
                env=self._environment,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    def stop(self) -> None:
        """End all its processes: Salt does not start while the one in its PID file is left."""
        if self._daemon:
            eventually(self._kill, timeout=120, interval=0.1)
            self._daemon = None

    def _kill(self) -> str:
        self._daemon.poll()
        try:
            os.killpg(self._daemon.pid, signal.SIGKILL)
        except ProcessLookupError:
            return ""
        return f"salt-{self.role} still has processes"

    def run(self, command: str, status: int | None = 0) -> str:
        """Return all that a line for the shell prints; it must end with ``status``, if given."""
        if command == f"systemctl restart salt-{self.role}":
            self.restart()
            return ""
        done = subprocess.run(
            ["sh", "-c", _PLACES.sub(str(self.root), command)],
            env=self._environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
        assert status in (None, done.returncode), f"{command}\n{done.stdout}{done.stderr}"
        return done.stderr + done.stdout


class Site:
    """``master`` and ``minion``, in ``folder``; a ``Site`` of ``tests.support.new_master_page``."""

    nodes = (NODE,)

    def __init__(self, folder: Path) -> None:
        self.folder, self.hosts = folder, []
        self._ports = {"publish_port": free_port(), "ret_port": free_port()}
        self.master = self.new_master("master")
        reach = {"master": "127.0.0.1", "master_port": self._ports["ret_port"]}
        self.minion = Host(folder / NODE, "minion", id=NODE, acceptance_wait_time=2, **reach)
        self.hosts.append(self.minion)
        (self.minion.root / "etc/corosync").mkdir(parents=True)

    def new_master(self, name: str, **settings: Any) -> Host:
        """Return a master that is not started yet."""
        usual = self._ports | {
            "id": f"salt-{name}_master",  # Salt 3008 names the key after it
            "interface": "127.0.0.1",
            "auto_accept": True,
            "worker_threads": 3,
            "timeout": 30,
            "ext_pillar": [{"kvmha": {}}],
            "pillar_dirs": [str(ROOT / "_pillar")],
            "file_roots": {"base": [str(ROOT / "salt")]},
            "pillar_roots": {"base": [str(self.folder / "master/srv/pillar")]},
        }
        self.hosts.append(Host(self.folder / name, "master", **usual | settings))
        return self.hosts[-1]

    def describe(self, document: dict[str, Any]) -> None:
        """Make ``document`` the pillar of all."""
        for name, content in {"top": {"base": {"*": ["a"]}}, "a": {"kvmha": document}}.items():
            files.write(self.master.root / f"srv/pillar/{name}.sls", json.dumps(content))

    def start(self) -> None:
        """Start the master, then the others: a peer asks only once to join a master cluster."""
        self.start_master()
        for host in self.hosts:
            if host is not self.master:
                host.restart()
        self.await_minion()

    def await_minion(self) -> None:
        def missing() -> str:
            output = self.master.run(f"salt -t 15 {NODE} test.ping", status=None)
            return "" if "True" in output else output or "no answer"

        eventually(missing, timeout=240, interval=1)

    def lose_master(self) -> None:
        """Put a master with another name in its place; the pillar and /root are carried over."""
        self.master.stop()
        for name in ("etc", "var"):
            shutil.rmtree(self.master.root / name)
        self.master.settings |= {"id": f"new_{self.master.settings['id']}", "auto_accept": False}
        self.start_master()

    def start_master(self) -> None:
        self.master.restart()
        eventually(self._master_missing, timeout=180)

    def _master_missing(self) -> str:
        with socket.socket() as probe:
            is_closed = probe.connect_ex(("127.0.0.1", self._ports["ret_port"]))
        return "the master does not listen" if is_closed else ""

    def on_master(self, command: str) -> str:
        return self.master.run(command)

    def on_node(self, node: str, command: str) -> str:
        assert node == NODE
        return self.minion.run(command)
