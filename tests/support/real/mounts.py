"""Real ext4 mounts, in a mount namespace with its own /dev/shm, for the real Filesystem agents.

A device node that is moved stands in for a multipath map that is renamed, and a link for udev's.
"""

from __future__ import annotations

import contextlib
import os
import shutil
from collections.abc import Iterator
from pathlib import Path

from kvmha.core.runner import Runner

DISK, MOUNT = "/dev/shm/by-id", "/run/vmstore"
RENAME = f"mv /dev/shm/mpatha /dev/shm/vmstore; ln -sf vmstore {DISK}"
VANISH = f"rm $(readlink -f {DISK}) {DISK}"


@contextlib.contextmanager
def disk(image: Path) -> Iterator[str]:
    """Yield a loop device with ext4."""
    Runner().run(["mkfs.ext4", "-q", str(image), "8M"])
    device = Runner().run(["losetup", "--find", "--show", str(image)]).stdout.strip()
    try:
        yield device
    finally:
        Runner().run(["losetup", "--detach", device])


def attach(device: str) -> str:
    """Return the shell command that makes ``device`` DISK."""
    return f"cp -a {device} /dev/shm/mpatha; ln -sf mpatha {DISK}"


def search_path(folder: Path) -> str:
    """Return a PATH with the programs that Debian 13's /usr lacks, as it is only unpacked."""
    links = {"awk": "mawk", "which": "which.debianutils"}
    for name, target in (links | dict.fromkeys(["logger", "modprobe"], "true")).items():
        (folder / name).symlink_to(f"/usr/bin/{target}")
    for name in ("find", "xargs"):
        shutil.copy(f"/usr/bin/{name}", folder)
    return f"{os.environ['PATH']}:{folder}"
