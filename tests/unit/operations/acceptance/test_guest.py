"""The guest that hosts get is the one whose source is in the lab."""

from __future__ import annotations

from kvmha.operations.acceptance.guest import image
from lab.guest import boot_sector


def test_it_is_the_labs_boot_sector():
    assert image().hex().startswith(boot_sector().hex())
    assert len(image()) == 1024**2
