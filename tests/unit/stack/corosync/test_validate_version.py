"""What each version of corosync cannot do of a valid spec, and that the hint leads on."""

from __future__ import annotations

import pytest
import yaml

from kvmha.stack.corosync.validate_version import fitted, problems
from kvmha.stack.pillar import load
from tests.conftest import ROOT

FOLDERS = sorted((ROOT / "tests/cases/corosync_version").glob("*/*"))


@pytest.mark.parametrize(
    "folder", FOLDERS, ids=lambda folder: f"{folder.parent.name}-{folder.name}"
)
def test_a_version_refuses_what_it_cannot_do(folder, example, changed):
    version = int(folder.parent.name)
    broken = changed(example("lab"), yaml.safe_load((folder / "change.yaml").read_text()))
    lines = "\n".join(str(problem) for problem in problems(load(broken), version))
    assert lines == (folder / "problems.txt").read_text().strip()
    cured = changed(broken, yaml.safe_load((folder / "cure.yaml").read_text()))
    assert problems(load(cured), version) == []


@pytest.mark.parametrize(("version", "transport"), [(2, "udpu"), (3, "knet")])
def test_the_version_decides_on_the_transport_and_keeps_the_encryption(version, transport, example):
    spec = load(example("lab"))
    corosync = fitted(spec, version).corosync
    assert (corosync.transport, corosync.crypto_cipher) == (transport, "aes256")
