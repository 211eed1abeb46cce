"""Checks and loads kernel modules, and reads and sets the cluster stack that OCFS2 uses."""

from __future__ import annotations

import os
import re
import socket
from collections.abc import Sequence
from itertools import product
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner

STACK = "sys/fs/ocfs2/cluster_stack"
PLUGINS = "sys/fs/ocfs2/loaded_cluster_plugins"
_DLM_FIRST_ADDRESS = "multi-homed hosts but use only the first"  # fs/dlm/lowcomms.c
_GREP = {".gz": "zgrep", ".xz": "xzgrep", ".zst": "zstdgrep"}


def has(name: str, root: Path = Path("/")) -> bool:
    """Tell whether the running kernel has module ``name``, loaded or built in."""
    if (root / "sys/module" / name).exists():
        return True
    if name == "ocfs2_stack_user":
        return "user" in (files.read(root / PLUGINS) or "").split()
    filesystems = (files.read(root / "proc/filesystems") or "").split()
    return name in filesystems or is_built_in(name, root)


def is_built_in(name: str, root: Path = Path("/")) -> bool:
    """Tell whether ``name`` is part of the kernel itself and so never needs loading."""
    listed = root / "lib/modules" / os.uname().release / "modules.builtin"
    file_names = {f"{name}.ko", f"{name.replace('_', '-')}.ko"}
    return any(line.rpartition("/")[2] in file_names for line in (files.read(listed) or "").split())


def can_load(name: str, root: Path = Path("/")) -> bool:
    """Return True if module ``name`` is loaded, built in, or installed for the running kernel."""
    return has(name, root) or _module_file(name, os.uname().release, root) is not None


def _module_file(name: str, release: str, root: Path) -> Path | None:
    """Return the file of module ``name`` for the kernel ``release``; None if it has none."""
    folder = root / "lib/modules" / release
    spellings = {name.replace("-", "_"), name.replace("_", "-"), name}
    lines = (files.read(folder / "modules.dep") or "").splitlines()
    paths = (line.partition(":")[0] for line in lines)
    found = (path for path in paths if path.rpartition("/")[2].partition(".ko")[0] in spellings)
    return next((folder / path for path in found), None)


def _version(release: str) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", release)]


def refuse_until_reboot(names: Sequence[str], root: Path = Path("/")) -> None:
    """Raise KvmhaError if one of these modules is installed only for a newer kernel."""
    running = os.uname().release
    releases = sorted((folder.name for folder in root.glob("lib/modules/*")), key=_version)
    newer = [release for release in releases if _version(release) > _version(running)]
    for name, release in product(names, reversed(newer)):
        if not can_load(name, root) and _module_file(name, release, root):
            raise KvmhaError(
                f"module {name} is installed for kernel {release}, but this host runs {running}",
                hint="reboot the host, then deploy again",
            )


def dlm_tcp_takes_links(runner: Runner, root: Path = Path("/")) -> bool:
    """Return True if DLM is known to start over TCP on a node with several addresses.

    DLM can do that since Linux 6.15 ("dlm: make tcp still work in multi-link env"). An older kernel
    may have a backport. A backport is recognized by a log message in the dlm module's file, or by a
    DLM that already runs over TCP with several addresses.
    """
    release = os.uname().release
    if _version(release) >= [6, 15] or _dlm_runs_over_tcp_links(root):
        return True
    module = _module_file("dlm", release, root)
    if module is None:
        return False
    grep = _GREP.get(module.suffix, "grep")
    found = runner.attempt([grep, "-q", "-a", "-F", _DLM_FIRST_ADDRESS, str(module)])
    return found is not None and found.returncode == 0


def _dlm_runs_over_tcp_links(root: Path) -> bool:
    """Return True if DLM has a lockspace, uses TCP, and knows several addresses of this node."""
    cluster = root / "sys/kernel/config/dlm/cluster"

    def words(path: Path) -> list[str]:
        return (files.read(path) or "").split()

    own = [node for node in cluster.glob("comms/*") if words(node / "local") == ["1"]]
    has_links = any(len(words(node / "addr_list")) > 1 for node in own)
    return has_links and words(cluster / "protocol") == ["0"] and any(root.glob("sys/kernel/dlm/*"))


def supports_sctp() -> bool:
    """Return True if an SCTP socket can be opened.

    The attempt loads the sctp module, unless the module is blacklisted. RHEL ships the module in a
    separate package and blacklists it. Hardening guides also blacklist it.
    """
    try:
        socket.socket(socket.AF_INET, socket.SOCK_STREAM, socket.IPPROTO_SCTP).close()
    except OSError:
        return False
    return True


def needs_loading_at_boot(name: str, root: Path = Path("/")) -> bool:
    """Return True unless ``name`` is built into the kernel.

    A module counts as built in if the kernel has it, but /proc/modules does not list it.
    """
    loaded = {line.split()[0] for line in (files.read(root / "proc/modules") or "").splitlines()}
    return name in loaded or not has(name, root)


def load(runner: Runner, names: Sequence[str], root: Path = Path("/")) -> None:
    """Load the modules among ``names`` that the kernel does not have yet."""
    missing = [name for name in names if not has(name, root)]
    if missing:
        refuse_until_reboot(missing, root)
        runner.run(
            ["modprobe", "--all", *missing],
            hint="install the package that provides the kernel module (ocfs2 on SUSE: "
            "ocfs2-kmp-default; it may not exist for a cloud kernel); if that installs a new "
            "kernel, reboot the host",
        )


def stack(root: Path = Path("/")) -> str:
    """Return the cluster stack that OCFS2 uses (``o2cb`` or ``pcmk``), empty while unloaded."""
    return (files.read(root / STACK) or "").strip()


def is_online(stack_name: str, cluster: str, root: Path = Path("/")) -> bool:
    """Return True if OCFS2's cluster stack ``stack_name`` has members, so that locks can be taken.

    ``cluster`` is the name of the o2cb cluster; it is ignored for the stack ``pcmk``.
    """
    folder = "dlm/cluster/comms" if stack_name == "pcmk" else f"cluster/{cluster}/node"
    members = root / "sys/kernel/config" / folder
    return members.is_dir() and any(members.iterdir())


def set_stack(name: str, root: Path = Path("/")) -> None:
    """Make ``name`` the cluster stack of OCFS2; the kernel refuses while a volume is mounted."""
    try:
        files.set_value(root / STACK, name)
    except OSError as error:
        raise KvmhaError(
            f"the kernel rejected {name} as the OCFS2 cluster stack: {error.strerror}",
            hint="unmount the OCFS2 volumes of the other stack; if /sys/fs/ocfs2 is missing, load "
            "the module ocfs2",
        ) from None
