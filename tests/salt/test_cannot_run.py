"""What every function and state answers where Salt's Python cannot run kvmha.

Stand-ins, in a process of their own: a Python that says it is 3.6, one that finds no lxml.
"""

from __future__ import annotations

import ast
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import lxml
import pytest
import yaml

from kvmha import __version__
from tests.salt.conftest import ROOT
from tests.salt.test_loading import KINDS

FOLDERS = ("_modules", "_states", "_runners")
FILES = sorted(path for folder in FOLDERS for path in (ROOT / folder).glob("*.py"))
OLD = "sys.version_info = (3, 6, 15, 'final', 0)"
NO_LXML = "sys.modules['lxml'] = None"
ONLY = "import salt.utils.path; salt.utils.path.which = lambda name: name == '{}'"
ASK = """
import json, sys
import salt.config, salt.loader
from salt.exceptions import CommandExecutionError

more, names = json.load(sys.stdin)
opts = salt.config.minion_config(None)
opts.update(more, grains={"os_family": "Suse"}, ext_pillar=[], log_level_logfile="quiet")
LACK
utils = salt.loader.utils(opts)
functions = salt.loader.minion_mods(opts, utils=utils)
loaded = {
    "_modules": functions,
    "_states": salt.loader.states(opts, functions, utils, None),
    "_runners": salt.loader.runner(opts, utils=utils),
}


def answer(folder, name):
    try:
        told = loaded[folder][name]("a name")
    except CommandExecutionError as error:
        return str(error)
    return told["comment"] if folder == "_states" else told["problems"][0]


print("FOUND" + json.dumps([answer(*each) for each in names]))
"""


def names() -> list[tuple[str, str]]:
    """Return the folder and name of each public function and state."""
    listed = []
    for path in FILES:
        module = "kvmha" if path.parent.name == "_runners" else path.stem
        for node in ast.parse(path.read_text(encoding="utf-8")).body:
            if isinstance(node, ast.FunctionDef) and not node.name.startswith("_"):
                listed.append((path.parent.name, f"{module}.{node.name}"))
    return listed


def answers(folder: Path, lack: str = "", code: Path = ROOT) -> set[str]:
    """Return what all functions and states of the checkout ``code`` answer."""
    opts = {"cachedir": str(folder), "extension_modules": str(folder), "module_dirs": [str(code)]}
    done = subprocess.run(
        [sys.executable, "-W", "ignore", "-c", ASK.replace("LACK", lack)],
        input=json.dumps([opts, names()]),
        env=os.environ | {"PYTHONPATH": "", "PYTHONDONTWRITEBYTECODE": "1"},
        capture_output=True,
        text=True,
        cwd=folder,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    assert "Traceback" not in done.stderr
    return set(json.loads(done.stdout.partition("FOUND")[2]))


def test_an_old_python_is_told_with_what_to_install(tmp_path):
    (line,) = answers(tmp_path, OLD)
    assert line == (
        "kvmha needs Python 3.10 or newer, and Salt has 3.6 here: install the Salt project's"
        " salt-minion package, which includes a newer Python"
    )


def test_missing_lxml_is_told_with_the_command_that_installs_it(tmp_path):
    (line,) = answers(tmp_path, NO_LXML)
    assert f"needs lxml in Salt's Python: run `{sys.executable} -m pip install lxml`" in line
    assert "without internet: run `pip download lxml` on another machine" in line


@pytest.mark.parametrize(
    ("lack", "program", "command"),
    [
        (OLD, "zypper", "zypper install python311-salt python311-lxml"),
        (NO_LXML, "zypper", "zypper install python{}{}-lxml"),
        (NO_LXML, "apt-get", "apt-get install python3-lxml"),
    ],
)
def test_the_python_of_a_distribution_gets_packages_of_the_distribution(
    lack, program, command, tmp_path
):
    (line,) = answers(tmp_path, f"{ONLY.format(program)}; {lack}; sys.prefix = '/usr'")
    assert f"run `{command.format(*sys.version_info)}`, then restart Salt" in line
    assert "without internet: the installation medium has the packages, too" in line


def test_a_service_pack_without_a_newer_python_has_another_way(tmp_path):
    (line,) = answers(tmp_path, f"{ONLY.format('zypper')}; {OLD}; sys.prefix = '/usr'")
    assert "if zypper finds no such package, install the Salt project's salt-minion package" in line


@pytest.mark.parametrize(
    ("python", "program"),
    [(sys.executable, "salt-call"), ("/usr/lib/venv-salt-minion/bin/python", "venv-salt-call")],
)
def test_a_missing_library_is_told(python, program, tmp_path):
    without_library(tmp_path)
    assert answers(tmp_path, f"sys.executable = {python!r}", code=tmp_path) == {
        f"kvmha needs its library: run `{command} saltutil.sync_all`, then restart Salt"
        for command in (program, "salt-run")
    }


def library_of(release: str, folder: Path) -> Path:
    """Make ``folder`` hold the library of a commit, or without one today's as version 0.1.0."""
    if release:
        archive = subprocess.check_output(["git", "-C", ROOT, "archive", f"{release}:_utils"])
        folder.mkdir()
        subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
    else:
        shutil.copytree(ROOT / "_utils", folder, ignore=shutil.ignore_patterns("__pycache__"))
        first = folder / "kvmha/__init__.py"
        first.write_text(first.read_text().replace(__version__, "0.1.0"))
    return folder


RELEASES = ["", *(pytest.param(name, marks=pytest.mark.slow) for name in ("6571236", "71ad376a"))]


@pytest.mark.parametrize("release", RELEASES)
def test_a_process_that_imported_the_library_before_a_sync_asks_for_a_restart(release, tmp_path):
    for kind in set(KINDS) - {"utils"}:
        shutil.copytree(
            ROOT / f"_{kind}", tmp_path / kind, ignore=shutil.ignore_patterns("__pycache__")
        )
    utils = str(library_of(release, tmp_path / "utils"))
    before = f"""
import shutil
opts["module_dirs"] = []
sys.path.append({utils!r})
import kvmha
shutil.rmtree({utils!r})
shutil.copytree({str(ROOT / "_utils")!r}, {utils!r}, ignore=shutil.ignore_patterns("__pycache__"))
"""
    assert answers(tmp_path, before) == {
        f"the modules need kvmha {__version__}, but Salt still has kvmha 0.1.0 in memory:"
        " restart Salt"
    }


@pytest.mark.parametrize("release", RELEASES)
def test_another_version_that_pip_installed_is_named(release, tmp_path):
    site = library_of(release, tmp_path / "site")
    assert answers(tmp_path, f"sys.path.append({str(site)!r})") == {
        f"the modules need kvmha {__version__}, but Salt uses kvmha 0.1.0 from {site}/kvmha:"
        f" uninstall or upgrade that copy, run `{program} saltutil.sync_all`, then restart Salt"
        for program in ("salt-call", "salt-run")
    }


def without_library(code: Path) -> None:
    """Make ``code`` a checkout that lacks the library."""
    for kind in set(KINDS) - {"utils"}:
        shutil.copytree(
            ROOT / f"_{kind}", code / f"_{kind}", ignore=shutil.ignore_patterns("__pycache__")
        )


def test_nothing_is_synced_or_replaced_on_a_server_of_suse_multi_linux_manager(tmp_path):
    """A sync deletes that server's own modules, and it needs the Salt that it has."""
    code = tmp_path / "srv/salt/kvmha/code"
    without_library(code)
    (line,) = answers(tmp_path, code=code)
    assert "reinstall the package kvmha-formula" in line
    (line,) = answers(tmp_path, f"{ONLY.format('zypper')}; {OLD}; sys.prefix = '/usr'", code)
    assert "server versions 5.1 and later include it" in line


@pytest.mark.slow
def test_a_server_gets_its_lxml_on_a_volume(tmp_path):
    """Stand-ins: a Python with all our packages but lxml, and our lxml as the wheel."""
    subprocess.run([ROOT / "packaging/install", tmp_path], check=True)
    settings = yaml.safe_load((tmp_path / "etc/salt/master.d/zz-kvmha.conf").read_text())
    site, others = Path(lxml.__file__).parents[1], tmp_path / "site"
    others.mkdir()
    for package in set(site.iterdir()) - {site / "lxml"}:
        (others / package.name).symlink_to(package)
    server = f"""
sys.path[sys.path.index("{site}")] = "{others}"
opts["module_dirs"] = {[f"{tmp_path}{folder}" for folder in settings["module_dirs"]]}
"""
    (line,) = answers(tmp_path, server)
    *program, _, folder = re.findall("`(.*?)`", line)[-1].split()
    wheel = shutil.make_archive(tmp_path / "lxml", "zip", site, "lxml")
    subprocess.run([*program, wheel, f"{tmp_path}{folder}"], check=True)
    (answer,) = answers(tmp_path, f"{server}names = [('_runners', 'kvmha.validate_pillar')]")
    assert "a name" in answer

    (compiled,) = Path(f"{tmp_path}{folder}").glob("lxml/etree.*.so")
    compiled.unlink()  # as for a server whose update has brought another Python
    assert answers(tmp_path, server) == {line}
