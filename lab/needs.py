"""What this machine must have before a lab can be built: all that is missing, at once."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterable
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from lab import recipe
from lab.errors import LabError

_MAPPINGS = Path("/proc/sys/vm/max_map_count")
_ENOUGH_MAPPINGS = 1048576


def check(*, bmc: bool = False, iscsi: bool = False, sles: bool = False) -> None:
    """Raise one LabError that names everything that is missing and how to get it.

    ``bmc``: whether board controllers are wanted, ``iscsi``: an iSCSI target,
    ``sles``: nodes of SLES.
    """
    programs = recipe.NEEDED_PROGRAMS | (recipe.BMC_PROGRAMS if bmc else {})
    programs |= recipe.ISCSI_PROGRAMS if iscsi else {}
    programs |= recipe.SUSE_PROGRAMS if sles else {}
    absent = _absent(programs)
    missing = [*_machine(), *(f"the program {program}" for program in absent)]
    if missing:
        packages = sorted({programs[p] for p in absent})
        hint = f"apt-get install --yes {' '.join(packages)}" if packages else ""
        raise LabError("this machine lacks " + "; ".join(missing), hint)


def allow_mappings(say: Callable[[str], None]) -> None:
    """Raise this machine's limit of memory mappings to Debian 13's, until its next boot.

    Each page of a node's process can be a mapping of its own here. At Debian 12's limit, which
    256 MiB reach, that process takes the same page fault for ever.
    """
    if int(_MAPPINGS.read_text()) >= _ENOUGH_MAPPINGS:
        return
    command = f"sysctl vm.max_map_count={_ENOUGH_MAPPINGS}"
    say(f"  {command}")
    try:
        files.set_value(_MAPPINGS, str(_ENOUGH_MAPPINGS))
    except (KvmhaError, OSError):
        say("  that is not allowed here: a node's process above 256 MiB may hang")


def _machine() -> list[str]:
    missing = []
    if sys.version_info < (3, 11):
        missing.append("Python 3.11 or later")
    if os.geteuid() != 0:
        return [*missing, "root rights (run it as root)"]
    if not Path("/dev/net/tun").exists():
        missing.append("/dev/net/tun (modprobe tun)")
    if not shutil.which("unshare") or not shutil.which("ip"):
        return missing
    return missing + _kernel_features()


def _kernel_features() -> list[str]:
    probes = {
        "namespaces (net, pid, mount, uts, ipc)": "true",
        "network bridges": "ip link add labprobe type bridge",
        "tap devices": "ip tuntap add dev labprobe mode tap",
        "nftables bridge filters": "nft add table bridge labprobe",
    }
    inside = ["unshare", "--net", "--pid", "--mount", "--uts", "--ipc", "--fork", "--mount-proc"]
    return [
        f"kernel support for {feature}"
        for feature, probe in probes.items()
        if not (feature.startswith("nft") and not shutil.which("nft"))
        and subprocess.run(
            [*inside, "sh", "-c", probe], capture_output=True, check=False
        ).returncode
    ]


def _absent(programs: Iterable[str]) -> list[str]:
    path = f"{os.environ.get('PATH', '')}:/usr/sbin:/sbin"
    return [program for program in programs if not shutil.which(program, path=path)]
