"""A command that only looks has a fork compile the master's pillar, by Salt's real compiler."""

from __future__ import annotations

import os
import signal

import pytest
import salt.config

from kvmha.jobs.salt_adapter import compilation


@pytest.fixture
def opts(tmp_path):
    """Return the options of a master whose pillar names the process that has compiled it."""
    (tmp_path / "top.sls").write_text("base: {'*': [who]}")
    (tmp_path / "who.sls").write_text("#!py\nimport os\ndef run(): return {'pid': os.getpid()}")
    path = tmp_path / "master"
    path.write_text(f"root_dir: {tmp_path}\npillar_roots: {{base: [{tmp_path}]}}\n")
    return salt.config.master_config(str(path))


def test_only_the_first_pillar_comes_from_the_fork(opts):
    with compilation.ahead(opts):
        (own, first), (_, second) = (compilation.of_master(opts) for _ in range(2))
    assert first["pid"] != second["pid"] == os.getpid()
    assert own["grains"]["kernel"] == "Linux"
    with pytest.raises(ChildProcessError):
        os.waitpid(first["pid"], os.WNOHANG)


def test_a_pillar_that_was_not_taken_is_not_used_later(opts):
    with compilation.ahead(opts):
        pass
    assert compilation.of_master(opts)[1] == {"pid": os.getpid()}


def test_the_command_compiles_for_itself_if_the_fork_is_killed(opts, monkeypatch):
    monkeypatch.setattr(compilation, "keep_quiet", lambda _: signal.raise_signal(signal.SIGKILL))
    with compilation.ahead(opts):
        assert compilation.of_master(opts)[1] == {"pid": os.getpid()}
