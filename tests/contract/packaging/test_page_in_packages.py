"""The page for Cockpit in the wheel, and what the builds do without it."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from zipfile import ZipFile

import pytest

from tests.conftest import ROOT
from tests.support.installation import copy_source, install_wheel, with_page


def test_the_wheel_has_the_page_beside_the_launcher_and_outside_of_the_modules(tmp_path):
    site = install_wheel(tmp_path, with_page(copy_source(tmp_path / "source")))
    assert [*site.rglob("manifest.json")] == [site / "kvmha/_salt/_page/manifest.json"]
    subprocess.run(["diff", "-r", ROOT / "_page", site / "kvmha/_salt/_page"], check=True)


@pytest.fixture
def source(tmp_path, monkeypatch):
    """Return a clone with the page of an earlier build, on a machine whose npm fails."""
    source = copy_source(tmp_path / "source")
    ignore = shutil.ignore_patterns("node_modules")
    shutil.copytree(ROOT / "cockpit", source / "cockpit", ignore=ignore)
    (source / "_page").mkdir()
    (source / "_page/manifest.json").write_text("{}")
    (tmp_path / "npm").symlink_to("/bin/false")
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    return source


def _run(*argv):
    return subprocess.run(argv, capture_output=True, text=True, check=False, start_new_session=True)


def test_without_npm_the_wheel_lacks_the_page_and_says_so(source, tmp_path):
    offline = ("--no-index", "--no-deps", "--no-build-isolation")
    done = _run(sys.executable, "-m", "pip", "wheel", "-v", *offline, "-w", tmp_path, source)
    assert done.returncode == 0, done.stderr
    assert "built without its page for Cockpit" in done.stderr
    with ZipFile(*tmp_path.glob("*.whl")) as wheel:
        assert not [name for name in wheel.namelist() if "/_page/" in name]


def test_without_npm_there_is_no_rpm(source, tmp_path):
    done = _run(source / "scripts/rpm", tmp_path)
    assert done.returncode == 1
    assert "needs the page for Cockpit" in done.stderr
    assert not [*tmp_path.glob("*.rpm")]
