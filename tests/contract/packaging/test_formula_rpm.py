"""The package for SUSE Multi-Linux Manager: installed, updated and removed by a real rpm."""

from __future__ import annotations

import shutil
import subprocess

import pytest

import kvmha
from tests.conftest import ROOT
from tests.salt.managed import OWN
from tests.support.installation import build_rpm, copy_source, has_examples, with_page

CODE = "srv/salt/kvmha/code"


@pytest.fixture(scope="module")
def packages(tmp_path_factory):
    """Return the package of this version, and that of a next one which lacks a module."""
    folder = tmp_path_factory.mktemp("rpm")
    following = with_page(copy_source(folder / "source"))
    (following / "_modules/o2cb.py").unlink()
    shutil.rmtree(following / "_utils/kvmha/operations/watch")
    library = following / "_utils/kvmha/__init__.py"
    library.write_text(library.read_text().replace(kvmha.__version__, "99.0"))
    return build_rpm(ROOT, folder), build_rpm(following, folder)


@pytest.fixture
def server(tmp_path):
    """Return the root of a server: the files of its own packages, and an empty rpm database."""
    for name, text in OWN.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    return tmp_path


def run_rpm(server, *arguments):
    argv = ["rpm", "--root", server, "--dbpath", "/var/lib/rpm", "--nodeps", *arguments]
    return subprocess.run(argv, capture_output=True, text=True, check=False)


def rpm(server, *arguments):
    done = run_rpm(server, *arguments)
    assert done.returncode == 0, done.stderr


def files(server):
    """Return path -> mode of what is there, without folders and rpm's own database."""
    paths = (path for path in server.rglob("*") if not path.is_dir())
    listed = {str(path.relative_to(server)): path.stat().st_mode & 0o777 for path in paths}
    return {name: mode for name, mode in listed.items() if not name.startswith("var/lib/rpm")}


def run_modules(server):
    """Leave what Python leaves when the master has loaded the modules."""
    for folder in ("_modules", "_utils/kvmha/operations/watch"):
        (server / CODE / folder / "__pycache__").mkdir(exist_ok=True)
        (server / CODE / folder / "__pycache__/x.pyc").write_text("")


def test_installed_updated_and_removed(packages, server):
    before = files(server)
    rpm(server, "-i", packages[0])
    added = {name: mode for name, mode in files(server).items() if name not in before}
    expected = {
        "srv/formula_metadata/kvmha/form.yml",
        "srv/formula_metadata/kvmha/metadata.yml",
        "srv/salt/kvmha/init.sls",
        f"{CODE}/_modules/o2cb.py",
        f"{CODE}/_runners/kvmha.py",
        f"{CODE}/_states/cannot_run_kvmha.py",  # a link in the project, a file on a server
        f"{CODE}/_utils/kvmha/stack/pillar/loader.py",
        "etc/salt/master.d/zz-kvmha.conf",
    }
    assert expected <= set(added)
    assert added.pop("usr/bin/kvmha") == added.pop(f"{CODE}/_bin/kvmha") == 0o755
    assert "stop-vm" in subprocess.check_output([server / "usr/bin/kvmha"], text=True)
    assert set(added.values()) == {0o644}
    assert has_examples(server / "srv/formula_metadata/kvmha/examples")
    assert (server / "etc/salt/kvmha").stat().st_mode & 0o777 == 0o700
    run_modules(server)
    rpm(server, "-U", packages[1])
    assert not (server / CODE / "_modules/o2cb.py").exists()
    assert not (server / CODE / "_utils/kvmha/operations/watch").exists()
    (server / CODE / "_modules/__pycache__").mkdir()
    rpm(server, "-e", "kvmha-formula")
    assert files(server) == before
    assert not (server / "srv/salt/kvmha").exists()
    assert all((server / name).read_text() == text for name, text in OWN.items())


def test_cockpit_finds_the_page_until_the_package_is_removed(packages, server):
    rpm(server, "-i", packages[0])
    link = server / "usr/share/cockpit/kvmha"
    assert link.resolve() == server / CODE / "_page"
    subprocess.run(["diff", "-r", ROOT / "_page", link], check=True)
    rpm(server, "-e", "kvmha-formula")
    assert not link.is_symlink()


def test_new_container_finds_the_files_of_an_older_version(packages, server):
    """The volumes stay, the rpm database is that of the new image."""
    rpm(server, "-i", packages[0])
    key = server / "etc/salt/kvmha/alpha/authkey"
    key.parent.mkdir()
    key.write_text("key")
    shutil.rmtree(server / "var/lib/rpm")
    rpm(server, "-i", packages[1])
    assert not (server / CODE / "_modules/o2cb.py").exists()
    assert key.read_text() == "key"


@pytest.mark.slow
def test_a_later_build_of_the_same_version_is_an_update(packages, server, tmp_path_factory):
    rpm(server, "-i", packages[0])
    rpm(server, "-U", build_rpm(ROOT, tmp_path_factory.mktemp("again")))


@pytest.mark.parametrize("kind", ["checkout", "formula"])
def test_a_folder_of_somebody_else_is_left_alone(kind, packages, server):
    """As of who has put the files there by hand, or has written a formula of this name."""
    place = server / "srv/salt/kvmha"
    if kind == "checkout":
        (server / "opt/kvmha/salt/kvmha").mkdir(parents=True)
        place.symlink_to("../../opt/kvmha/salt/kvmha")
        own = server / "opt/kvmha/salt/kvmha/init.sls"
    else:
        place.mkdir()
        own = place / "init.sls"
    own.write_text("# mine")
    before = files(server)
    done = run_rpm(server, "-U", packages[0])
    assert done.returncode != 0
    assert "/srv/salt/kvmha is not of this package: move it away" in done.stderr
    assert (files(server), own.read_text()) == (before, "# mine")


def test_the_package_has_the_version_of_the_library(packages):
    assert packages[0].name == f"kvmha-formula-{kvmha.__version__}.noarch.rpm"
