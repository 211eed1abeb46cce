"""Salt's loader finds everything, whichever way the modules came to it."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from kvmha.core.fingerprint import fingerprint
from tests.salt.conftest import ROOT
from tests.support.installation import install_wheel

KINDS = ("modules", "states", "runners", "pillar", "executors", "utils")
ASK = """
import json, sys
import salt.config, salt.loader
more = json.loads(sys.argv[1])
opts = salt.config.minion_config(None)
grains = {"os_family": "Debian", "os": "Debian", "osmajorrelease": 12, "kernel": "Linux"}
opts.update(more, grains=grains, ext_pillar=[], log_level_logfile="quiet")
utils = salt.loader.utils(opts)
functions = salt.loader.minion_mods(opts, utils=utils)
names = lambda loaded: sorted({name.partition(".")[0] for name in loaded})
found = {
    "modules": names(functions),
    "states": names(salt.loader.states(opts, functions, utils, None)),
    "runners": names(salt.loader.runner(opts, utils=utils)),
    "pillar": sorted(salt.loader.pillars(opts, functions)),
    "executors": names(salt.loader.executors(opts, functions)),
    "platform": functions["kvmha.platform"](),
}
print("FOUND" + json.dumps(found))
"""


@pytest.fixture(scope="module")
def wheel(tmp_path_factory) -> Path:
    """Return a folder into which the extension was installed by pip."""
    return install_wheel(tmp_path_factory.mktemp("wheel"))


def synced(folder: Path) -> None:
    """Lay the modules out as saltutil.sync_all does."""
    for kind in KINDS:
        shutil.copytree(
            ROOT / f"_{kind}", folder / kind, ignore=shutil.ignore_patterns("__pycache__")
        )


def ask(tmp_path: Path, path: str = "", **opts) -> dict:
    """Return what a fresh process loads."""
    base = {"cachedir": str(tmp_path / "cache"), "extension_modules": str(tmp_path / "ext")}
    environment = {key: value for key, value in os.environ.items() if key != "PYTHONPATH"}
    argv = [sys.executable, "-W", "ignore", "-c", ASK, json.dumps(base | opts)]
    done = subprocess.run(
        argv,
        capture_output=True,
        text=True,
        cwd=tmp_path,
        env=environment | {"PYTHONPATH": path, "PYTHONDONTWRITEBYTECODE": "1"},
        check=False,
    )
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout.partition("FOUND")[2])


OF_THE_MASTER = {"kvmha_master"}


def names(folder: str) -> set[str]:
    """Return the names of what the files in a folder of the checkout are to Salt."""
    return {path.stem for path in (ROOT / folder).glob("*.py")} - {"cannot_run_kvmha"}


def assert_complete(loaded: dict) -> None:
    assert names("_modules") - set(loaded["modules"]) == OF_THE_MASTER
    assert names("_states") <= set(loaded["states"])
    assert "kvmha" in loaded["runners"]
    assert "kvmha" in loaded["pillar"]
    assert "kvmha_signed" in loaded["executors"]
    assert loaded["platform"] == "Debian"


def test_synced_modules_load(tmp_path):
    synced(tmp_path / "ext")
    assert_complete(ask(tmp_path))


def test_modules_of_a_checkout_load(tmp_path):
    loaded = ask(tmp_path, module_dirs=[str(ROOT)], pillar_dirs=[str(ROOT / "_pillar")])
    assert_complete(loaded)


def test_installed_modules_load_and_the_wheel_has_all_files_for_nodes(tmp_path, wheel):
    assert_complete(ask(tmp_path, path=str(wheel)))
    states = [path.relative_to(ROOT / "salt") for path in ROOT.glob("salt/**/*.sls")]
    code = [path.relative_to(ROOT) for kind in KINDS for path in ROOT.glob(f"_{kind}/**/*.py")]
    assert not [path for path in [*states, *code] if not (wheel / "kvmha/_salt" / path).is_file()]


def test_an_installed_master_has_the_code_that_it_serves(wheel):
    """Otherwise it takes its nodes for outdated, and each plan syncs them and asks them again."""
    show = "from kvmha.core.fingerprint import fingerprint; print(fingerprint())"
    for folder in (wheel, wheel / "kvmha/_salt/_utils"):
        printed = subprocess.check_output([sys.executable, "-Ec", show], cwd=folder, text=True)
        assert printed.strip() == fingerprint(), folder
