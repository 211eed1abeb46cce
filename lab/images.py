"""Root file systems of the nodes, the package repository, and the Salt environments.

Three layers, each cached by a hash of its recipe: *wheels* (and the master's venvs), *roots*
(mmdebstrap: ``bare.tar``, ``prepared.tar`` and the repository), *image* (root, kernel modules
and overlay as ext4).
"""

from __future__ import annotations

import os
import shutil
import stat
import subprocess
import sys
from pathlib import Path

from kvmha.core import files
from lab import cache, chroot, recipe, sources
from lab.cache import run_logged
from lab.errors import LabError

HERE = Path(__file__).parent / "image"
OVERLAY = HERE / "overlay"
_UNOPTIMISED: dict[str, object] = {"CFLAGS": "-O0"}  # or timelib compiles for over a minute


def wheels(release: str = recipe.SUITE) -> Path:
    """Return a folder with the wheels of both Salt lines for ``release``, one subfolder a line.

    Each file is compared with its hash on the way here; what is installed from here is not again.
    """
    key = cache.digest(recipe.release(release).python, recipe.REQUIREMENTS)

    def make(folder: Path) -> None:
        chrooted = chroot.words(release) if release != recipe.SUITE else []
        builder = folder / "builder"
        run_logged(
            "wheels", [*chrooted, "python3" if chrooted else python(), "-m", "venv", builder]
        )
        pip = [*chrooted, builder / "bin/python", "-m", "pip", "-q"]
        needed = ["-r", recipe.REQUIREMENTS / "build.txt"]
        run_logged("wheels", [*pip, "install", "--require-hashes", *needed])
        pip += ["wheel", "--require-hashes", "--no-build-isolation"]
        for line in recipe.SALT_VERSIONS:
            needed = ["-r", recipe.REQUIREMENTS / f"salt-{line}.txt"]
            run_logged("wheels", [*pip, *needed, "-w", folder / line], _UNOPTIMISED)
        shutil.rmtree(builder)

    return cache.made("wheels", key, make)


def master_venv(line: str) -> Path:
    """Return the Salt environment of the master on this machine."""
    key = cache.digest(python(), recipe.MASTER_EXTRAS, recipe.REQUIREMENTS)

    def make(folder: Path) -> None:
        source = wheels() / line
        run_logged(f"salt-{line}", [python(), "-m", "venv", folder])
        pip = [folder / "bin/python", "-m", "pip", "install", "-q", "--no-index"]
        run_logged(f"salt-{line}", [*pip, "--find-links", source, "salt", *recipe.MASTER_EXTRAS])
        _relocate(folder, cache.path_of(f"salt-{line}", key))

    return cache.made(f"salt-{line}", key, make)


def _relocate(venv: Path, final: Path) -> None:
    """Make the programs of ``venv`` name the folder it is about to be renamed to."""
    for program in (venv / "bin").iterdir():
        if program.is_file() and not program.is_symlink():
            files.write(program, program.read_bytes().replace(bytes(venv), bytes(final)))


def roots(release: str) -> Path:
    """Return a folder with ``bare.tar``, ``prepared.tar`` and ``apt/`` (the repository)."""
    packages = recipe.release(release)
    suite = packages.suite
    shelf = recipe.SHELF_PACKAGES + packages.nas_packages
    suse = [*sorted(HERE.glob("suse*.sh")), HERE.parent / "suse.py"] if packages.sles else []
    key = cache.digest(
        release, recipe.BASE_PACKAGES, packages.host_packages, packages.cluster_packages,
        shelf, recipe.DISABLED_UNITS,
        recipe.REQUIREMENTS, recipe.SALT_EXTRAS,
        HERE / "bare.sh", HERE / "prepared.sh", OVERLAY / "etc/dpkg/dpkg.cfg.d/lab", *suse,
    )  # fmt: skip

    def make(folder: Path) -> None:
        lists = folder / "host.sources"
        files.write(lists, sources.of_suite(suite))
        environment = {
            "WHEELS": wheels(suite),
            "SALT_LINES": " ".join(recipe.SALT_VERSIONS),
            "PACKAGES": " ".join(packages.cluster_packages),
            "SHELF": " ".join(shelf),
            "DISABLE": " ".join(recipe.DISABLED_UNITS),
            "OUT": folder,
            "TMPDIR": folder / "tmp",
            "SLES": packages.sles,
        }
        files.make_folder(folder / "tmp")
        run_logged("roots", _mmdebstrap(release, suite, lists), environment)
        _index(folder / "apt")
        lists.unlink()
        (folder / "tmp").rmdir()

    if not cache.path_of("roots", key).is_dir():
        wheels(suite)  # first, or their time would count as that of the roots
    return cache.made("roots", key, make)


def _mmdebstrap(release: str, suite: str, lists: Path) -> list[str | Path]:
    """Build in namespaces of its own: whatever ends it, no mount and no process stays."""
    packages = recipe.BASE_PACKAGES + recipe.release(release).host_packages
    return [
        "unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc",
        "mmdebstrap", "--variant=apt", "--format=null", "--skip=cleanup/apt/lists",
        f"--include={','.join(packages)}",
        "--aptopt=APT::Install-Recommends \"false\"",
        f"--dpkgopt={OVERLAY / 'etc/dpkg/dpkg.cfg.d/lab'}",
        *[f"--customize-hook={hook} \"$1\"" for hook in _hooks(release)],
        suite, "/dev/null", lists,
    ]  # fmt: skip


def _hooks(release: str) -> list[str]:
    hooks = [f"sh {HERE / 'bare.sh'}", f"sh {HERE / 'prepared.sh'}"]
    if recipe.release(release).sles:
        checkout = HERE.parents[1]
        suse = f"env PYTHONPATH={checkout}:{checkout / '_utils'} {sys.executable} -m lab.suse"
        return [f"sh {HERE / 'suse.sh'}", *hooks, suse]
    return hooks


def _index(repository: Path) -> None:
    packages = subprocess.run(
        ["apt-ftparchive", "packages", "."], cwd=repository, check=True, stdout=subprocess.PIPE
    ).stdout
    files.write(repository / "Packages", packages)
    release = subprocess.run(
        ["apt-ftparchive", "release", "."], cwd=repository, check=True, stdout=subprocess.PIPE
    ).stdout
    files.write(repository / "Release", release)


def image(kind: str, release: str, kernel: Path) -> Path:
    """Return a folder with ``root.ext4`` of ``kind`` for ``kernel``, and the key to its nodes."""
    base = roots(release)
    selinux = [HERE / "selinux.sh", HERE / "selinux.cil"] if recipe.release(release).selinux else []
    key = cache.digest(
        base.name, kernel.name, recipe.IMAGE_SIZE, OVERLAY, HERE / "qmp_buffer.c", *selinux
    )

    def make(folder: Path) -> None:
        tree = folder / "tree"
        files.make_folder(tree)
        run_logged(kind, ["tar", "-C", tree, "--numeric-owner", "--xattrs", "-xpf",
                       base / f"{kind}.tar"])  # fmt: skip
        _add_mount_points(tree)
        files.make_folder(tree / "usr/lib/modules")
        run_logged(kind, ["cp", "-a", kernel / "modules", tree / "usr/lib"])
        for version in (kernel / "modules").iterdir():
            run_logged(kind, ["depmod", "--basedir", tree, version.name])
        run_logged(kind, ["cp", "-a", "--no-preserve=ownership", f"{OVERLAY}/.", tree])
        run_logged(kind, ["gcc", "-O2", "-shared", "-fPIC", HERE / "qmp_buffer.c", "-o",
                       tree / "usr/lib/lab-qmp-buffer.so"])  # fmt: skip
        run_logged(kind, ["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "lab", "-f",
                       folder / "key"])  # fmt: skip
        _authorize(tree, folder / "key.pub")
        if selinux:
            run_logged(kind, ["sh", HERE / "selinux.sh", tree])
        run_logged(kind, ["mke2fs", "-q", "-t", "ext4", "-m", "0", "-J", "size=16", "-N", "150000",
                       "-E", "assume_storage_prezeroed=1,root_owner=0:0", "-d", tree,
                       folder / "root.ext4", recipe.IMAGE_SIZE])  # fmt: skip
        shutil.rmtree(tree)

    return cache.made(f"image-{kind}", key, make)


def _add_mount_points(tree: Path) -> None:
    """Make what a root needs before systemd has mounted anything."""
    for name in ("proc", "sys", "dev", "run"):
        files.make_folder(tree / name)
    for name, minor in (("console", (5, 1)), ("null", (1, 3))):
        os.mknod(tree / "dev" / name, 0o600 | stat.S_IFCHR, os.makedev(*minor))


def _authorize(tree: Path, public_key: Path) -> None:
    folder = tree / "root/.ssh"
    files.make_folder(folder, mode=0o700)
    files.copy(public_key, folder / "authorized_keys", mode=0o600)


def python() -> str:
    """Return an interpreter of this machine's release that has pip, venv and headers."""
    wanted = recipe.RELEASES[recipe.SUITE].python
    base = "import sys; print(sys._base_executable)"  # not a virtual environment's
    probe = (
        "import os, sys, sysconfig, pip, venv, ensurepip;"
        "os.stat(sysconfig.get_path('include') + '/Python.h');"
        "print('%d.%d' % sys.version_info[:2])"
    )
    for name in ("python3", f"python{wanted}", f"/usr/bin/python{wanted}"):
        found = shutil.which(name)
        found = found and _output([found, "-c", base])
        if found and _output([found, "-c", probe]) == wanted:
            return found
    raise LabError(
        f"the wheels need Python {wanted} with pip, venv and headers; none was found",
        "apt-get install --yes python3-pip python3-venv python3-dev",
    )


def _output(argv: list[str]) -> str:
    return subprocess.run(argv, capture_output=True, text=True, check=False).stdout.strip()
