"""Packages that no repository has are told before anything is installed: apt, and dnf's words."""

from __future__ import annotations

import pytest

from kvmha.core import runner
from kvmha.core.errors import KvmhaError
from kvmha.stack.host.packages import refuse_unavailable

APT = """\
Dir::State "{folder}/state";
Dir::Cache "{folder}/cache";
Dir::Etc "{folder}";
Acquire::AllowInsecureRepositories "true";
"""


@pytest.fixture
def apt(tmp_path, monkeypatch):
    """Have the real apt know one repository, which has the package sbd."""
    for folder in ("state/lists/partial", "cache/archives/partial", "repository"):
        (tmp_path / folder).mkdir(parents=True)
    (tmp_path / "state/status").touch()
    (tmp_path / "repository/Packages").write_text(
        "Package: sbd\nVersion: 1\nArchitecture: all\nFilename: sbd.deb\nSize: 1\n"
    )
    (tmp_path / "sources.list").write_text(f"deb [trusted=yes] file:{tmp_path}/repository ./\n")
    (tmp_path / "apt.conf").write_text(
        APT.format(folder=tmp_path) + f'Dir::State::status "{tmp_path}/state/status";\n'
    )
    monkeypatch.setenv("APT_CONFIG", str(tmp_path / "apt.conf"))


@pytest.fixture
def dnf(tmp_path, monkeypatch):
    """Have a program dnf that answers as the real one does: with the names that it knows."""
    (tmp_path / "dnf").write_text("#!/bin/sh\nprintf 'sbd\\n\\n'\n")
    (tmp_path / "dnf").chmod(0o755)
    monkeypatch.setattr(runner, "_SBIN", f"{tmp_path}:/usr/bin:/bin")


@pytest.mark.parametrize(("family", "manager"), [("Debian", "apt"), ("RedHat", "dnf")])
def test_packages_that_no_repository_has_are_named(family, manager, request):
    request.getfixturevalue(manager)
    refuse_unavailable(runner.Runner(), family, ["sbd"])
    with pytest.raises(KvmhaError, match=r"no repository of this host has pacemaker \(hint: "):
        refuse_unavailable(runner.Runner(), family, ["sbd", "pacemaker"])
