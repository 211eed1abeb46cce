"""A healthy cluster, and the master on nodes that are data."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest

from kvmha.jobs.run_record import Run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.world import SaltWorld
from tests.fleet.minions import finished_job
from tests.support.healthy_cluster import facts, healthy, spec  # noqa: F401 - fixtures


@pytest.fixture
def make_master(monkeypatch, tmp_path) -> Callable[..., Master]:
    """Return a function that makes a master with a pillar, whose minions are ``nodes``.

    ``nodes.cmd`` returns their replies; ``run`` has fields of its ``Run``.
    """

    def make(nodes: Any, pillar: dict[str, Any], **run: Any) -> Master:
        def start(_world, minions, function, kwargs, _tell):
            """A stand-in for a Salt job: silent minions are given up at once."""
            replies = nodes.cmd(minions, function, kwarg=kwargs)
            return finished_job(replies)

        monkeypatch.setattr(SaltWorld, "start", start)
        opts = {
            "__role": "master",
            "id": "master_master",
            "quiet": True,
            "test": False,
            "grains": {},
        }
        opts |= {"conf_file": str(tmp_path / "master"), "cachedir": str(tmp_path)}
        opts |= {"pki_dir": str(tmp_path / "pki")}
        return Master(opts, pillar, Run(**run))

    return make
