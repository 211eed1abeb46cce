"""Creates and stores corosync's authkey on the Salt master, readable only by the master's user."""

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
    """Return the path of the authkey of ``cluster``, below the master's configuration directory.

    ``_pillar/kvmha_pillar.py`` builds the same path itself, because it does not use this library.
    """
    return Path(config_dir, "kvmha", cluster, "authkey")


@contextmanager
def alone(config_dir: str | Path, *, owner: str = "") -> Iterator[None]:
    """Lock the clusters' authkeys and member lists against other processes, for a ``with`` block.

    The Salt master writes them too, in ``_pillar/kvmha_pillar.py``. It does so when a minion
    becomes a node through form data, as on SUSE Multi-Linux Manager.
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
    """Return the HMAC of ``challenge`` with the key in ``path``; "" if that file is missing.

    The result proves possession of the key without revealing it. The key is random, so it cannot be
    found by testing guesses against the result.
    """
    if not path.exists():
        return ""
    return hmac.new(path.read_bytes(), challenge.encode(), "sha256").hexdigest()


def keep(path: Path, data: bytes, *, mode: int, owner: str = "") -> None:
    """Write ``data`` to ``path`` on the master, in folders that only ``owner`` can access."""
    for folder in (path.parent.parent, path.parent):
        files.make_folder(folder, mode=0o700, owner=owner)
        if owner:
            files.chown(folder, owner)
    files.write(path, data, mode=mode, owner=owner)
