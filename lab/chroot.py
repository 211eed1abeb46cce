"""Another release of Debian in a folder, without a kernel of its own, to run programs on.

The wheels of the nodes are built on it, and the contract tests run on it::

    python -m lab chroot trixie ./check tests/contract

What is installed there stays; what is written to the checkout does not reach this machine's.
"""

from __future__ import annotations

from pathlib import Path

from kvmha.core import files
from lab import cache, recipe, sources
from lab.errors import LabError

HERE = Path(__file__).parent
DPKG_OPTIONS = HERE / "image/overlay/etc/dpkg/dpkg.cfg.d/lab"
PACEMAKER_PACKAGES = (
    "pacemaker", "pacemaker-cli-utils", "corosync",
    "bash", "coreutils", "dash", "grep", "hostname", "iproute2", "mount", "sed", "util-linux",
)  # fmt: skip


def words(release: str) -> list[str]:
    """Return the command words that run what follows on ``release``, in this checkout."""
    spaces = ["--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
    places = [HERE / "chroot.sh", _made(release), HERE.parent, cache.cache_root()]
    return ["unshare", *spaces, "sh", *map(str, places)]


def pacemaker_usr(release: str) -> Path:
    """Return a folder to mount on /usr, with the Pacemaker and corosync of ``release``.

    The packages are only unpacked, which is quick. Users and /etc stay those of this machine.
    """
    return _bootstrapped("pacemaker", release, "extract", PACEMAKER_PACKAGES) / "root/usr"


def _made(release: str) -> Path:
    if release not in recipe.CHROOTS:
        known = ", ".join(recipe.CHROOTS)
        raise LabError(f"no release is called '{release}'", f"releases: {known}")
    chosen = recipe.CHROOTS[release]
    packages = (*recipe.BUILD_PACKAGES, *chosen.split_off, *chosen.test_packages)
    return _bootstrapped("chroot", release, "apt", packages)


def _bootstrapped(name: str, release: str, variant: str, packages: tuple[str, ...]) -> Path:
    def make(folder: Path) -> None:
        lists = folder / "host.sources"
        files.write(lists, sources.of_suite(release))
        argv = [
            "unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc",
            "mmdebstrap", f"--variant={variant}", f"--include={','.join(packages)}",
            '--aptopt=APT::Install-Recommends "false"',
            *(f"--aptopt={line}" for line in sources.date_settings()),
            f"--dpkgopt={DPKG_OPTIONS}", release, folder / "root", lists,
        ]  # fmt: skip
        cache.run_logged(name, argv)

    return cache.made(name, cache.digest(release, packages), make)
