"""A host with SLES for the contract tests: its os-release, a repository, the real zypper and rpm.

What is written to /etc, /var and /run stays in a folder. The packages have SUSE's names and no
files. As a program, inside: call one of the functions below, and print what it returns as JSON.
"""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path
from typing import Any

import salt.config
import salt.loader

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.operations.host.patch import on_node
from kvmha.stack.host import zypper
from kvmha.stack.node_calls import Minion, NodeContext
from kvmha.stack.pillar import load

ROOT = Path(__file__).parents[4]
OS_RELEASE = """\
NAME="SLES"
VERSION_ID="{version}"
PRETTY_NAME="SUSE Linux Enterprise Server {version}"
ID="sles"
ID_LIKE="suse"
CPE_NAME="cpe:/o:suse:sles:{cpe}"
"""
REPOSITORY = """\
[ha]
name=High Availability
baseurl=dir:{folder}
type=plaindir
enabled=1
gpgcheck=0
"""
MOUNTS = """
for name in etc var; do
    mkdir -p "$0/$name" "$0/overlay/$name"
    mount -t overlay -o "lowerdir=/$name,upperdir=$0/$name,workdir=$0/overlay/$name" overlay /$name
done
mkdir -p "$0/run"
mount --bind "$0/run" /run
echo mounted
exec cat
"""
# Installing it takes until there is a file.
SLOW = "touch /run/begun; until [ -e /run/go-on ]; do sleep 0.1; done"
SPEC = "Name: {0}\nVersion: 1\nRelease: 1\nSummary: {0}\nLicense: none\n%description\n"
PACKAGE = "%package -n {0}\nSummary: {0}\n{1}\n%description -n {0}\n%files -n {0}\n"
REQUIRES = {"-kmp-": "kernel-default"}


class Host:
    """A host whose repository has ``packages``; the pattern requires none. It ends with a block."""

    def __init__(self, folder: Path, packages: Iterable[str], release: str) -> None:
        self.folder = folder
        self._add_packages(packages)
        cpe = release.replace(".", ":sp") if release.startswith("15") else f"16:{release}"
        self.write("etc/os-release", OS_RELEASE.format(version=release, cpe=cpe))
        self.write("etc/rpm/macros", "%_dbpath /var/lib/rpm\n")
        self.write("etc/zypp/repos.d/ha.repo", REPOSITORY.format(folder=folder / "packages"))
        self._mounts = subprocess.Popen(
            ["unshare", "--mount", "sh", "-ec", MOUNTS, folder],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE,
        )  # fmt: skip
        assert self._mounts.stdout.readline() == b"mounted\n"
        self.run("rpm -i packages/*/sles-release-*.rpm")

    def __enter__(self) -> Host:
        return self

    def __exit__(self, *_: object) -> None:
        self._mounts.communicate()

    def write(self, path: str, text: str, mode: int = 0o644) -> None:
        """Write a file of the host."""
        file = self.folder / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        file.chmod(mode)

    def _add_packages(self, names: Iterable[str]) -> None:
        spec = [SPEC.format("all"), PACKAGE.format("sles-release", "Provides: /bin/sh, glibc")]
        spec.append(PACKAGE.format("slow", "") + f"%pre -n slow\n{SLOW}\n")
        for name in {*names, *REQUIRES.values()}:
            required = [other for part, other in REQUIRES.items() if part in name]
            spec.append(PACKAGE.format(name, "".join(f"Requires: {other}" for other in required)))
        self._build("".join(spec))

    def offer_update(self, name: str, script: str) -> None:
        """Add a newer package to the repository, which runs ``script`` once it is installed."""
        newer = SPEC.format(name).replace("Version: 1", "Version: 2")
        self._build(f"{newer}%files\n%post\n{script}\n")

    def _build(self, spec: str) -> None:
        self.write("all.spec", spec)
        places = {"_rpmdir": self.folder / "packages", "_topdir": self.folder / "build"}
        defined = [f"--define={name} {path}" for name, path in places.items()]
        subprocess.run(
            ["rpmbuild", "-bb", "--quiet", *defined, self.folder / "all.spec"], check=True
        )

    def started(self, line: str) -> subprocess.Popen[bytes]:
        """Start a shell's command line on the host; the shell sees its program's end."""
        argv = self._words("sh", "-c", f"{line}; exit")
        return subprocess.Popen(argv, stdout=subprocess.DEVNULL)

    def _words(self, *argv: str | Path) -> list[str | Path]:
        """Return the command words that run ``argv`` on the host, in its folder."""
        return ["nsenter", f"--mount=/proc/{self._mounts.pid}/ns/mnt", f"--wd={self.folder}", *argv]

    def run(self, line: str) -> str:
        """Run a shell's command line on the host; return its output."""
        done = subprocess.run(
            self._words("sh", "-c", line), capture_output=True, text=True, check=False, timeout=120
        )
        assert done.returncode == 0, (line, done.stdout, done.stderr)
        return done.stdout

    def install(self, pillar: dict[str, Any], *, test: bool = False) -> dict[str, Any]:
        """Apply the state that installs the cluster's packages; return what Salt says."""
        return self._python("state", pillar, test)

    def prepared(self, missing: list[str]) -> str:
        """Return why zypper cannot install ``missing`` at this moment, or nothing."""
        return self._python("prepare", missing)

    def patch(self, pillar: dict[str, Any]) -> str:
        """Plan and install the updates; return the error, or nothing."""
        return self._python("patch", pillar)

    def _python(self, *arguments: Any) -> Any:
        self.write("arguments", json.dumps([str(self.folder), *arguments]))
        paths = f"PYTHONPATH={ROOT}:{ROOT / '_utils'}"
        inside = ["env", paths, sys.executable, "-m", __name__, "arguments"]
        done = subprocess.run(self._words(*inside), capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout.splitlines()[-1])


def _options(folder: str, pillar: dict[str, Any], test: bool) -> dict[str, Any]:
    opts = dict(salt.config.minion_config(None)) | {
        "id": "ha-host1", "test": test, "file_client": "local", "module_dirs": [str(ROOT)],
        "cachedir": f"{folder}/cache", "root_dir": folder, "extension_modules": "",
        "pillar": {"kvmha": pillar},
    }  # fmt: skip
    opts["grains"] = salt.loader.grains(opts)
    return opts


def patch(folder: str, pillar: dict[str, Any]) -> str:
    """Run the node's part of ``kvmha.patch``; this is inside the host, which has no cluster."""
    opts = _options(folder, pillar, False)
    modules = salt.loader.minion_mods(opts, utils=salt.loader.utils(opts))
    minion = Minion(grains=opts["grains"], salt=modules)
    here = NodeContext(Runner(), load(pillar), "ha-host1", minion=minion)
    on_node.refuse_in_service = lambda *_: None
    try:
        on_node.plan_updates(here)
        on_node.update(here)
    except KvmhaError as error:
        return str(error)
    return ""


def state(folder: str, pillar: dict[str, Any], test: bool) -> dict[str, Any]:
    """Return what Salt's state for the cluster's packages returns; this is inside the host."""
    opts = _options(folder, pillar, test)
    utils = salt.loader.utils(opts)
    modules = salt.loader.minion_mods(opts, utils=utils)
    states = salt.loader.states(opts, modules, utils, {})
    return states["kvmha.packages_installed"]("packages")


def prepare(_: str, missing: list[str]) -> str:
    """Return why zypper cannot install ``missing`` at this moment; this is inside the host."""
    try:
        zypper.prepare(Runner(), missing, timeout=0)
    except KvmhaError as error:
        return str(error)
    return ""


if __name__ == "__main__":
    place, what, *given = json.loads(Path(sys.argv[1]).read_text())
    print(json.dumps({"state": state, "prepare": prepare, "patch": patch}[what](place, *given)))
