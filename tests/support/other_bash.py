"""With ``--bash=4.4``, /bin/bash is that version for all that pytest starts, and nothing else."""

from __future__ import annotations

import shutil
import subprocess

import pytest

from lab.model import CHECKOUT
from tests.sweep.namespaces import BIND, mount, unshare_mounts


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--bash", metavar="VERSION", help="use this bash from conda-forge")


def pytest_configure(config: pytest.Config) -> None:
    if (version := config.getoption("bash")) and not hasattr(config, "workerinput"):
        use(version)


def use(version: str) -> None:
    """Mount that bash over the system's, in a mount namespace of this process."""
    folder = CHECKOUT / "build" / f"bash-{version}"
    if not (bash := folder / "bin/bash").exists():
        if not (conda := shutil.which("micromamba") or shutil.which("conda")):
            raise pytest.UsageError(f"{bash} is missing: put it there, or install micromamba")
        options = ["--yes", "--quiet", "--override-channels", "--channel=conda-forge"]
        if subprocess.call([conda, "create", *options, f"--prefix={folder}", f"bash={version}"]):
            raise pytest.UsageError(f"{conda} cannot install bash {version}: put it at {bash}")
    unshare_mounts()
    mount(bash, "/bin/bash", flags=BIND)
    found = subprocess.getoutput("bash -c 'echo $BASH_VERSION'")
    if not found.startswith(version):
        raise pytest.UsageError(f"bash is '{found}', not {version}: check PATH, or delete {folder}")
