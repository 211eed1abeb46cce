"""A real Salt master with minions, made by pytest-salt-factories; the fixture is ``salt``.

They start once for all tests: ``NODES`` are nodes of the cluster alpha, whose ha-host3 is away.
``OTHER``, a node of the cluster beta, and ``STRANGER``, a minion that is no node of any cluster,
are accepted and hostile: ``tests.salt.hostile`` speaks for them. All is on the loopback.
"""

from __future__ import annotations

import contextlib
import json
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import psutil
import yaml
from saltfactories.manager import FactoriesManager

from tests.salt import daemons

ROOT = Path(__file__).parent.parent.parent
BIN = Path(sys.executable).parent
MASTER = "master_of_test"
NODES = ("ha-host1", "ha-host2")
OTHER = "beta1"
STRANGER = "stranger"

_SHARED = {"module_dirs": [str(ROOT)], "pillar_dirs": [str(ROOT / "_pillar")], "user": "root"}


def beta() -> dict[str, Any]:
    """Return the pillar of the cluster beta, whose second node is away."""
    nodes = [
        {"name": name, "id": number, "links": [f"192.168.56.{number}"]}
        for number, name in enumerate((OTHER, "beta2"), start=1)
    ]
    sbd = {"devices": ["/dev/disk/by-id/sbd-of-beta"]}
    return {"kvmha": {"cluster": {"name": "beta"}, "nodes": nodes, "fencing": {"sbd": sbd}}}


class Salt:
    """The master and its minions; ``folder`` is the master's."""

    def __init__(self, factories: FactoriesManager) -> None:
        config = _SHARED | {
            "auto_accept": True,
            "ext_pillar": [{"kvmha": {}}],
            "file_roots": {"base": [str(ROOT / "salt")]},
            "peer": False,  # the factories let minions publish; Salt does not
            "worker_threads": 3,
        }
        self.master = factories.salt_master_daemon(MASTER, overrides=config)
        self.folder = Path(self.master.config["root_dir"])
        self.pillar = self.folder / "pillar-tree" / "base"
        self.minions = {
            name: self.master.salt_minion_daemon(
                name, overrides=_SHARED, factory_class=daemons.Minion
            )
            for name in (*NODES, OTHER, STRANGER)
        }

    @contextlib.contextmanager
    def started(self) -> Iterator[Salt]:
        """Run them for as long as a block."""
        with daemons.started(self.master, [self.minions[name] for name in NODES]):
            yield self

    def argv(self, program: str, *arguments: str) -> list[str]:
        """Return the command line of one of Salt's programs on the master."""
        return [sys.executable, str(BIN / program), "-c", self.master.config_dir, *arguments]

    def run(self, program: str, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Run one of Salt's programs on the master."""
        return subprocess.run(
            self.argv(program, *arguments), capture_output=True, text=True, check=False, timeout=600
        )

    def call(self, minion: str, function: str, *arguments: str, **more: Any) -> Any:
        """Return what a function answers on a minion, asked by the master."""
        named = [f"{key}={json.dumps(value)}" for key, value in more.items()]
        options = ["--out=json", "--static", "--timeout=120"]
        done = self.run("salt", minion, function, *arguments, *named, *options)
        return json.loads(done.stdout)[minion]

    @contextlib.contextmanager
    def frozen(self, name: str) -> Iterator[None]:
        """Stop all processes of a minion for as long as a block; it answers again afterwards."""
        first = psutil.Process(self.minions[name].pid)
        processes = [first, *first.children(recursive=True)]
        for process in processes:
            process.suspend()
        try:
            yield
        finally:
            for process in processes:
                with contextlib.suppress(psutil.NoSuchProcess):  # a job that was over
                    process.resume()
            daemons.wait_for(self.master, [self.minions[name]])

    def describe(
        self, alpha: dict[str, Any], beta: dict[str, Any], secrets: dict[str, Any] | None = None
    ) -> None:
        """Make these the pillars of the clusters, each for its own nodes.

        The master sees that of alpha; ``secrets``, another file, are for alpha's nodes alone.
        """
        targets = {name: ["alpha", "secrets"] for name in NODES}
        targets |= {f"{MASTER}*": ["alpha"], OTHER: ["beta"]}
        files = {"top": {"base": targets}, "alpha": {"kvmha": alpha}, "beta": beta}
        for name, content in {**files, "secrets": secrets or {}}.items():
            (self.pillar / f"{name}.sls").write_text(yaml.safe_dump(content), encoding="utf-8")
