"""Deployed sites, made once."""

from __future__ import annotations

import functools
import gc
import json
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa

from kvmha.jobs.salt_adapter.seal import Keys
from tests.simulated import simulated_world
from tests.simulated.scenario_player import Site


@pytest.fixture(autouse=True)
def _rare_collections() -> Iterator[None]:
    """Keep the garbage collector from walking through the cached answers again and again."""
    thresholds = gc.get_threshold()
    gc.set_threshold(100_000)
    yield
    gc.set_threshold(*thresholds)


@pytest.fixture
def monkeypatch(monkeypatch):
    """Keep the cached answers of a patched cluster apart from those of other tests."""
    patch = monkeypatch.setattr

    def with_new_answers(*args, **kwargs):
        patch(*args, **kwargs)
        patch(simulated_world, "_ANSWERS", {})

    monkeypatch.setattr = with_new_answers
    return monkeypatch


@pytest.fixture(scope="session")
def site_with(tmp_path_factory, pillar_of, changed) -> Callable[..., Site]:
    """Return a function that makes a site from changes to ``pillar.yaml``.

    ``out`` is the index of a node that is in maintenance.
    """
    root = tmp_path_factory.mktemp("sites")
    keys = _salt_keys(root / "pki")
    base = pillar_of(yaml.safe_load(Path(__file__).with_name("pillar.yaml").read_text()))

    @functools.cache
    def make(changes: str, out: int | None) -> Site:
        if out is None:
            home = root / f"deployed{len(list(root.iterdir()))}"
            return Site.deployed(home, keys, changed(base, json.loads(changes)))
        site = make(changes, None).copy()
        node = list(site.cluster.hosts)[out]
        outcome = site.type(f"maintenance {node} confirm={node} allow=resource_restart")
        assert outcome.status == 0, outcome.problems
        return site

    def copy_of(changes: dict[str, Any] | None = None, out: int | None = None) -> Site:
        site = make(json.dumps(changes or {}), out).copy()
        site.cluster.log.clear()
        return site

    return copy_of


def _salt_keys(folder: Path) -> Keys:
    """Give the master and all minions one key, a short one because it is loaded often."""
    key, pem = rsa.generate_private_key(65537, 1024), serialization.Encoding.PEM
    (folder / "minions").mkdir(parents=True)
    private = key.private_bytes(
        pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )
    (folder / "master.pem").write_bytes(private)
    public = key.public_key().public_bytes(pem, serialization.PublicFormat.SubjectPublicKeyInfo)
    for number in range(1, 6):
        (folder / f"minions/ha-host{number}").write_bytes(public)
    return Keys(key, key.public_key())
