"""A small Linux guest, built from Debian's packages: ``salt://kvmha-lab/linux.img``.

It needs 160 MiB of memory and its disk on virtio. Once a second it appends a numbered, checksummed
record to a journal on that disk, and acknowledges the record after fsync. At boot it verifies the
journal. Its serial console has the lines of ``lab.guest``, and these::

    journal intact      after the line ``boot``; or: journal damaged
    shutdown in 60 s    the power button or the guest agent asked; or: shutdown ignored

With a network card it answers HTTP at 192.168.56.N, where N is the last byte of the MAC address:
see ``lab.guest_client``. With a channel for it, QEMU's guest agent runs. An NMI
(``virsh inject-nmi``) makes the kernel panic: the guest reports that to a pvpanic device, if it has
one, and hangs.
"""

from __future__ import annotations

import shutil
from collections.abc import Sequence
from pathlib import Path

from kvmha.core import files
from lab import cache, recipe, sources

SOURCES = Path(__file__).parent / "image/guest"
PACKAGES = ("linux-image-cloud-amd64", "busybox-static", "qemu-guest-agent", "syslinux", "mtools")

SECTOR = 512
JOURNAL_OFFSET = 28 << 20  # the boot filesystem comes before it
SLOTS = 8192  # one sector for each record; after two hours the oldest is overwritten
SIZE = JOURNAL_OFFSET + SLOTS * SECTOR

# Emulation on a busy machine is slow: no checks that rely on timing, and no needless work.
COMMAND_LINE = (
    "console=ttyS0 loglevel=1 unknown_nmi_panic no_timer_check tsc=reliable nowatchdog "
    "mitigations=off nokaslr cryptomgr.notests init_on_alloc=0 ipv6.disable=1 audit=0"
)
_UNSHARE = ("unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc")


def build() -> Path:
    """Return a cached folder with the disk ``linux.img``, and its ``kernel`` and ``initrd``."""
    key = cache.digest(recipe.SUITE, PACKAGES, SOURCES, JOURNAL_OFFSET, SLOTS, COMMAND_LINE)
    return cache.made("guest", key, _make)


def image() -> Path:
    """Return the raw disk image. Boot a copy of it."""
    return build() / "linux.img"


def unpack(log: str, folder: Path, packages: Sequence[str], variant: str = "extract") -> Path:
    """Return ``folder/root`` with Debian's ``packages``; any other ``variant`` installs them."""
    lists, root = folder / "host.sources", folder / "root"
    files.write(lists, sources.of_suite(recipe.SUITE))
    cache.run_logged(log, [
        *_UNSHARE, "mmdebstrap", f"--variant={variant}", f"--include={','.join(packages)}",
        recipe.SUITE, root, lists,
    ])  # fmt: skip
    files.remove(lists)
    return root


def pack(log: str, root: Path, script: Path, *arguments: object) -> None:
    """Run ``script`` with busybox in a chroot of ``root``."""
    files.copy(script, root / "pack.sh")
    cache.run_logged(log, [*_UNSHARE, "chroot", root, "/bin/busybox", "sh", "/pack.sh", *arguments])


def _make(folder: Path) -> None:
    root = unpack("guest", folder, PACKAGES)
    files.make_folder(root / "guest/sbin")
    files.copy(SOURCES / "init", root / "guest/init", mode=0o755)
    files.copy(SOURCES / "shutdown", root / "guest/sbin/shutdown", mode=0o755)
    cache.run_logged("guest", [
        "gcc", "-static", "-s", "-O2", "-Wall", "-Wextra", "-pthread",
        f"-DJOURNAL_OFFSET={JOURNAL_OFFSET}", f"-DSLOTS={SLOTS}",
        "-o", root / "guest/sbin/journal", SOURCES / "journal.c",
    ])  # fmt: skip
    pack("guest", root, SOURCES / "pack.sh", JOURNAL_OFFSET // SECTOR, COMMAND_LINE)
    files.resize(root / "disk", SIZE)
    for made, name in {"disk": "linux.img", "kernel": "kernel", "initrd": "initrd"}.items():
        files.rename(root / made, folder / name)
    shutil.rmtree(root)
