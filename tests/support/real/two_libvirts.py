"""Two hosts with a libvirtd each and one filesystem, at a real Pacemaker, for Salt's functions.

ha-host1 is ``cluster_of_one``. ha-host2 sees the same cluster and all that is mounted there. What
the master's functions ask of a host is done on it: see ``minion`` and ``tests.fleet.minions``.
"""

from __future__ import annotations

import functools
import json
import os
import subprocess
import sys
import uuid
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import salt.loader

from kvmha.core.wait import eventually
from kvmha.jobs.salt_adapter import signed_client
from kvmha.jobs.salt_adapter.master import Master
from tests.fleet.minions import Minions
from tests.salt.conftest import MASTER, ROOT, options
from tests.support.real import cluster_of_one, disks, libvirtd

HOSTS = ("ha-host1", "ha-host2")
SMALLEST_XFS = 300 * disks.MIB
# The second host gets what is mounted on the first. qemu:///system of each is its own libvirtd.
FIRST = 'mount --make-rshared / && mkdir /run/libvirt && mount --bind "{}" /run/libvirt'
SECOND = 'mount --bind "$0" /run/libvirt && exec "$@"'


class Minion:
    """Functions of Salt's modules by name, called on one host.

    After the function ``last``, who called it is interrupted: what he asked for is done.
    """

    def __init__(self, command: Sequence[str], opts: dict[str, Any]) -> None:
        self.last = ""
        self._process = subprocess.Popen(
            [*command, sys.executable, "-W", "ignore", str(ROOT / "tests/support/real/minion.py")],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            env=os.environ | {"PYTHONPATH": str(ROOT / "_utils")},
            text=True,
        )
        self._write({key: opts[key] for key in opts})

    def __getitem__(self, function: str) -> Any:
        return functools.partial(self._call, function)

    def _call(self, function: str, **arguments: Any) -> Any:
        self._write([function, arguments])
        answer = json.loads(self._process.stdout.readline())
        if self.last in (function, arguments.get("name")):
            raise KeyboardInterrupt
        if "error" in answer:
            raise RuntimeError(answer["error"])
        return answer["return"]

    def _write(self, data: Any) -> None:
        self._process.stdin.write(json.dumps(data, default=str) + "\n")
        self._process.stdin.flush()

    def end(self) -> None:
        self._process.kill()
        self._process.communicate()


@dataclass(frozen=True)
class Cluster:
    """The hosts: ``store`` is where their filesystem is mounted."""

    folder: Path
    pillar: dict[str, Any]
    commands: dict[str, list[str]]
    minions: dict[str, Minion]

    @property
    def store(self) -> Path:
        return self.folder / "vmstore"

    def run(self, script: str, host: str = "ha-host1") -> str:
        """Run lines of a shell on a host; return what they print."""
        return disks.run(*self.commands[host], "sh", "-ec", script)

    def master(self, *, test: bool = False) -> Master:
        """Return the master, whose minions are the hosts."""
        return Master(self._opts(test), {"kvmha": self.pillar})

    def states(self, *, test: bool = False) -> Any:
        """Return the states that the master has."""
        opts = self._opts(test)
        modules = salt.loader.minion_mods(opts, context={})
        return salt.loader.states(opts, modules, salt.loader.utils(opts), None)

    def _opts(self, test: bool) -> dict[str, Any]:
        return options(self.folder, MASTER, {"kvmha": self.pillar}, test=test)


def pillar_of(device: str, mount: Path) -> dict[str, Any]:
    """Return a cluster whose fencing device, of cluster-glue, says yes to everything."""
    fencing = {"name": "yes", "agent": "null", "params": {"hostlist": " ".join(HOSTS)}}
    store = {"name": "vmstore", "type": "xfs", "device": device, "mount": str(mount)}
    return {
        "cluster": {"name": "alpha"},
        "nodes": [
            {"name": host, "id": number, "links": [f"192.168.56.{number}"]}
            for number, host in enumerate(HOSTS, start=1)
        ],
        "fencing": {"devices": [fencing | {"nodes": list(HOSTS)}]},
        "storage": {"filesystems": [store]},
    }


@contextmanager
def started(folder: Path) -> Iterator[Cluster]:
    """Yield the hosts, set up as their pillar says, all their files in ``folder``."""
    sockets = {host: folder / host for host in HOSTS}
    for path in (*sockets.values(), folder / "vmstore"):
        path.mkdir()
    with ExitStack() as stack:
        device = stack.enter_context(disks.loop(disks.sparse(folder / "disk", SMALLEST_XFS)))
        disks.run("mkfs.xfs", "-q", device)
        first = FIRST.format(sockets["ha-host1"])
        pid = stack.enter_context(cluster_of_one.started(first=first))
        inside = cluster_of_one.inside(pid)
        alone = ["unshare", "--mount", "--propagation=slave", "sh", "-c", SECOND]
        commands = {"ha-host1": inside, "ha-host2": [*inside, *alone, str(sockets["ha-host2"])]}
        pillar = pillar_of(device, folder / "vmstore")
        minions = {}
        for host in HOSTS:
            own = [f'host_uuid = "{uuid.uuid4()}"']  # libvirt migrates to other hosts only
            stack.enter_context(
                libvirtd.private(sockets[host], libvirtd.QEMU_CONF, settings=own, inside=inside)
            )
            opts = options(folder / host, host, {"kvmha": pillar}, test=False)
            minions[host] = Minion(commands[host], opts)
            stack.callback(minions[host].end)
        patch = stack.enter_context(pytest.MonkeyPatch.context())
        patch.setattr(signed_client, "start", Minions({}, minions).start)
        minions["ha-host1"]["pacemaker.apply"](part="vms")
        mounted = f"mountpoint -q {folder / 'vmstore'} || echo nothing is mounted"
        cluster = Cluster(folder, pillar, commands, minions)
        eventually(lambda: cluster.run(mounted), timeout=120, interval=0.5)
        yield cluster
