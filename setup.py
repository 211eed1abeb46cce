"""Add the master's file root to the package that pyproject.toml describes."""

from __future__ import annotations

import shutil
import subprocess
import sys
from contextlib import suppress
from pathlib import Path

from setuptools import setup
from setuptools.command.build_py import build_py

HERE = Path(__file__).parent
FOLDERS = (
    *("_modules", "_states", "_runners", "_pillar", "_executors", "_grains"),
    *("_bin", "_utils/kvmha", "salt/kvmha"),
)
WITHOUT_PAGE = (
    "warning: kvmha is built without its page for Cockpit "
    "(hint: install npm, see that cockpit/build succeeds, and build again)\n"
)


def build_page() -> bool:
    """Bring ``_page`` up to date; warn and return False if that fails."""
    if not subprocess.run(["sh", HERE / "cockpit/build"], check=False).returncode:
        return True
    sys.stderr.write(WITHOUT_PAGE)
    if not sys.stderr.isatty():  # pip shows the output of a build only if it fails
        with suppress(OSError), Path("/dev/tty").open("w") as terminal:
            terminal.write(f"\n{WITHOUT_PAGE}")
    return False


class BuildWithFileRoot(build_py):
    """Add ``kvmha/_salt``: Salt loads the modules from there, and serves them to the nodes.

    It has a second copy of the library, since a wheel cannot hold a symbolic link. The example
    pillars are in ``kvmha/examples``, which is not served. No node fetches ``_page``.
    """

    def run(self) -> None:
        """Build the package afresh, without files that an earlier version left in ``build``."""
        package = Path(self.build_lib, "kvmha")
        shutil.rmtree(package, ignore_errors=True)
        super().run()
        for folder in (*FOLDERS, "_page") if build_page() else FOLDERS:
            target = package / "_salt" / folder.removeprefix("salt/")
            shutil.copytree(HERE / folder, target, ignore=shutil.ignore_patterns("__pycache__"))
        shutil.copytree(HERE / "pillar/examples", package / "examples")


# The license is here because no form of it in pyproject.toml suits all of setuptools>=68: a string
# needs version 77, which deprecates the table and the classifier.
setup(license="Apache-2.0", cmdclass={"build_py": BuildWithFileRoot})
