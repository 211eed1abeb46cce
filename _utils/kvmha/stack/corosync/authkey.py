"""corosync's key on the Salt master: made once, readable for the master alone."""

from __future__ import annotations

import fcntl
import hmac
import os
import secrets
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from kvmha.core import files

_LENGTH = 256


def path_of(config_dir: str | Path, cluster: str) -> Path:
    """Return where the key of ``cluster`` is kept below the master's configuration.

    ``_pillar/kvmha_pillar.py`` knows the same place, without this library.
    """
    return Path(config_dir, "kvmha", cluster, "authkey")


@contextmanager
def alone(config_dir: str | Path, *, owner: str = "") -> Iterator[None]:
    """Keep other processes from changing keys and members meanwhile: the master makes some, too.

    It does so for minions that a form makes nodes, see ``_pillar/kvmha_pillar.py``.
    """
    folder = Path(config_dir, "kvmha")
    files.make_folder(folder, mode=0o700, owner=owner)
    handle = os.open(folder, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    try:
        fcntl.flock(handle, fcntl.LOCK_EX)
        yield
    finally:
        os.close(handle)


def make(path: Path, *, owner: str = "") -> None:
    """Write a new random key (corosync_overview(8): 256 bytes); an existing one is kept.

    ``owner`` is the user the master runs as, who must be able to read it.
    """
    if not path.exists():
        renew(path, owner=owner)


def renew(path: Path, *, owner: str = "") -> None:
    """Write a new random key in any case."""
    keep(path, secrets.token_bytes(_LENGTH), mode=0o600, owner=owner)


def sign(path: Path, challenge: str) -> str:
    """Return what only a holder of the key in ``path`` can say to ``challenge``; empty without.

    It tells nothing of the key: that is random, so that no guess can be tried.
    """
    if not path.exists():
        return ""
    return hmac.new(path.read_bytes(), challenge.encode(), "sha256").hexdigest()


def keep(path: Path, data: bytes, *, mode: int, owner: str = "") -> None:
    """Write a file of ours on the master, in folders that nobody but ``owner`` can look into."""
    for folder in (path.parent.parent, path.parent):
        files.make_folder(folder, mode=0o700, owner=owner)
        if owner:
            files.chown(folder, owner)
    files.write(path, data, mode=mode, owner=owner)
