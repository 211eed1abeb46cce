"""The lab's Linux guest, with its real guest agent, for a VM that has no disk to boot from."""

from __future__ import annotations

from lab import linux_guest


def boot() -> dict[str, str]:
    """Return the ``domain.os`` that boots it."""
    folder = linux_guest.build()
    return {
        "kernel": str(folder / "kernel"),
        "initrd": str(folder / "initrd"),
        "cmdline": linux_guest.COMMAND_LINE,
    }
