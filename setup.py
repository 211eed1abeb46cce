"""Make a Salt extension of this checkout: the library, and a file root for the master."""

from __future__ import annotations

import re
import shutil
from pathlib import Path

from setuptools import find_packages, setup
from setuptools.command.build_py import build_py

HERE = Path(__file__).parent
VERSION = re.search(
    r'^__version__ = "(.+)"$', (HERE / "_utils/kvmha/__init__.py").read_text(), re.MULTILINE
)[1]
FOLDERS = (
    *("_modules", "_states", "_runners", "_pillar", "_executors"),
    *("_bin", "_utils/kvmha", "salt/kvmha"),
)


class BuildWithFileRoot(build_py):
    """Add ``kvmha/_salt``: Salt loads the modules from there, and serves all of it to the nodes.

    It has a second copy of the library, since a wheel cannot hold a symbolic link. The example
    pillars are in ``kvmha/examples``, which is not served.
    """

    def run(self) -> None:
        """Build the package afresh, without files that an earlier version left in ``build``."""
        package = Path(self.build_lib, "kvmha")
        shutil.rmtree(package, ignore_errors=True)
        super().run()
        for folder in FOLDERS:
            target = package / "_salt" / folder.removeprefix("salt/")
            shutil.copytree(HERE / folder, target, ignore=shutil.ignore_patterns("__pycache__"))
        shutil.copytree(HERE / "pillar/examples", package / "examples")


setup(
    name="kvmha",
    version=VERSION,
    description="From bare hosts with a shared SAN to a validated cluster of virtual machines",
    long_description=(HERE / "README.md").read_text(encoding="utf-8"),
    long_description_content_type="text/markdown",
    license_files=["LICENSE*"],
    python_requires=">=3.10",
    install_requires=["argcomplete>=3", "lxml", "PyYAML"],
    extras_require={
        "libvirt": ["libvirt-python"],  # on nodes; virsh is used without it
        "report": ["drawsvg>=2.4"],  # on the master: salt-run kvmha.report path=...
        "watch": ["rich>=13"],  # on the master: salt-run kvmha.watch
    },
    packages=find_packages("_utils"),
    package_dir={"": "_utils"},
    cmdclass={"build_py": BuildWithFileRoot},
    entry_points={
        "console_scripts": ["kvmha = kvmha.cli.system_main:main"],
        "salt.loader": ["kvmha = kvmha.loader:dirs"],
    },
    zip_safe=False,
)
