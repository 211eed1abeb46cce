"""A real tmpfs that a test can fill."""

from __future__ import annotations

import os
import subprocess
from contextlib import contextmanager

import pytest


@contextmanager
def tmpfs(folder):
    if os.geteuid():
        pytest.skip("only root can mount")
    folder.mkdir(parents=True, exist_ok=True)
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1m,mode=755", "small", folder], check=True)
    try:
        yield folder
    finally:
        subprocess.run(["umount", "--lazy", folder], check=True)


def fill(folder):
    """Take all room that is left."""
    with (folder / "filler").open("ab", buffering=0) as stream:
        subprocess.run(["cat", "/dev/zero"], stdout=stream, stderr=subprocess.DEVNULL, check=False)
