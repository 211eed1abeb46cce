"""The steps of docs/how-to/install.md, for the tests that follow them."""

from __future__ import annotations

import re
import shutil
import subprocess
import sys
from pathlib import Path

from tests.conftest import ROOT

_FOLDERS = (
    *("_modules", "_states", "_runners", "_pillar", "_executors", "_grains", "_utils"),
    *("salt", "pillar", "formulas", "packaging", "scripts", "_bin"),
)
_PIP = (sys.executable, "-m", "pip", "--quiet")
_OFFLINE = ("--no-index", "--no-deps", "--no-build-isolation")


def block(part: str) -> str:
    """Return the page's first code block that contains ``part``."""
    page = (ROOT / "docs/how-to/install.md").read_text(encoding="utf-8")
    return next(code for code in re.findall(r"```\w+\n(.*?)```", page, re.DOTALL) if part in code)


def copy_source(source: Path) -> Path:
    """Copy the files that an installation uses to ``source``, and return that folder."""
    for name in _FOLDERS:
        ignore = shutil.ignore_patterns("__pycache__")
        shutil.copytree(ROOT / name, source / name, symlinks=True, ignore=ignore)
    for name in ("setup.py", "pyproject.toml", "MANIFEST.in", "README.md", "LICENSE"):
        shutil.copy(ROOT / name, source)
    return source


def with_page(source: Path) -> Path:
    """Let the copy ``source`` share the checkout's page, which is built only once; return it."""
    for name in ("cockpit", "_page"):
        (source / name).symlink_to(ROOT / name)
    return source


def install_clone(clone: Path, folder: Path) -> str:
    """Type the commands for a clone, with ``folder`` as the root; return the master's settings."""

    def below_folder(text: str) -> str:
        return re.sub(" /(usr|srv)/", rf" {folder}/\1/", text).replace("/opt/kvmha", str(clone))

    (folder / "usr/local/share").mkdir(parents=True, exist_ok=True)
    subprocess.run(["sh", "-c", re.sub("(?m)^[#>]", "", below_folder(block("cp -RL")))], check=True)
    return below_folder(block("- /usr/local"))


def repository(source: Path) -> str:
    """Make ``source`` a Git repository of those files, and return its URL."""
    git = ["git", "-C", copy_source(source), "-c", "user.name=t", "-c", "user.email=t@example.com"]
    for command in ("init -q -b main", "add .", "commit -q -m kvmha"):
        subprocess.run([*git, *command.split()], check=True)
    return source.as_uri()


def _pip(verb: str, *words: str | Path) -> None:
    """Run pip without the terminal, on which a build would warn of the missing page."""
    subprocess.run([*_PIP, verb, *_OFFLINE, *words], check=True, start_new_session=True)


def install(what: Path | str, folder: Path) -> Path:
    """Install a wheel or a URL with ``--target`` as salt-pip does; return the target."""
    _pip("install", "--target", folder / "site", what)
    return folder / "site"


def install_wheel(folder: Path, source: Path | None = None) -> Path:
    """Build the wheel, by default without the page, and install it; return the target."""
    source = source or copy_source(folder / "source")
    _pip("wheel", "--wheel-dir", folder, source)
    (wheel,) = folder.glob(re.search(r"salt-pip install dist/(\S+)", block("salt-pip install"))[1])
    return install(wheel, folder)


def build_rpm(source: Path, folder: Path) -> Path:
    """Return the package that is built from ``source``."""
    printed = subprocess.check_output([source / "scripts/rpm", folder], text=True)
    return Path(printed.splitlines()[-1])


def has_examples(folder: Path) -> bool:
    """Return True if ``folder`` is a whole copy of the example pillars."""
    return not subprocess.run(
        ["diff", "-r", ROOT / "pillar/examples", folder], check=False
    ).returncode
