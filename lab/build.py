"""Builds what a lab boots, side by side, unless it is cached."""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from lab import images, linux_guest, progress
from lab.kernel import kernel


def build(
    image: str, release: str, salt: str, kernel_kind: str, say: Callable[[str], None]
) -> dict[str, str]:
    """Return the folders that a ``LabSpec`` names, by its fields."""
    with progress.shown(say), ThreadPoolExecutor() as pool:
        system, guest = pool.submit(kernel, kernel_kind), pool.submit(linux_guest.build)
        roots, venv = pool.submit(images.roots, release), pool.submit(images.master_venv, salt)
        folders = {
            "repository": roots.result() / "apt",
            "kernel": system.result(),
            "image": images.image(image, release, system.result()),
            "venv": venv.result(),
        }
        guest.result()
    return {field: str(folder) for field, folder in folders.items()}
