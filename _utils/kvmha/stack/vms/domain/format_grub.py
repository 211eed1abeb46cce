"""Parses the GRUB menu of an installation medium."""

from __future__ import annotations

import re
import shlex

from kvmha.core.immutable import immutable

# Where SLES 16, SLES 15 and RHEL, and Debian keep it.
PLACES = ("/boot/grub2/grub.cfg", "/EFI/BOOT/grub.cfg", "/boot/grub/grub.cfg")
_COMMAND = re.compile(r"^\s*\$?(linux|initrd)(?:efi|16)?\s+(.+)$", re.MULTILINE)
_VARIABLE_OR_DRIVE = re.compile(r"(?<!\S)\([^)]*\)|\$\{\w+\}|\$\w+")


@immutable
class Entry:
    """The paths of a kernel and its initrd on the medium, and the kernel's arguments."""

    kernel: str
    initrd: str
    arguments: tuple[str, ...]


def first_linux(text: str) -> Entry | None:
    """Return the first GRUB entry that boots a kernel, skipping "Boot from Hard Disk"; or None.

    Variables count as empty: the menus set them only when another boot loader has called them.
    """
    linux: list[str] = []
    for command, rest in _COMMAND.findall(text.replace("\\\n", " ")):
        try:
            words = shlex.split(_VARIABLE_OR_DRIVE.sub("", rest))
        except ValueError:
            return None
        if command == "linux":
            linux = words
        elif linux and words:
            return Entry(linux[0], words[-1], tuple(linux[1:]))  # earlier initrds are microcode
    return None
