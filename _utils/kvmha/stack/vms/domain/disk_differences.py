"""Comparing the disks that a domain writes with those that it would have after a failover."""

from __future__ import annotations

from collections.abc import Callable

from kvmha.core.immutable import immutable
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.domain.overlays import target_of

BEFORE_RESTART = "before a restart, see docs/how-to/domains.md#if-a-vm-runs-on-other-disks"
_WRITABLE = "devices/disk[source][not(readonly or @device='cdrom' or @device='floppy')]"
_NAMES = {"volume": ("pool", "volume"), "network": ("protocol", "name")}


@immutable
class Difference:
    """The sources of the disk ``target``; empty on the side that has no such disk."""

    target: str
    running: str
    stored: str

    def text(self) -> str:
        """Return the difference as a clause."""
        now, then = self.running or "absent", self.stored or "absent"
        return f"{self.target} is {now} in the running VM, but {then} in its XML"


def differences(
    running: Element, stored: Element, resolve: Callable[[str], str] = str
) -> list[Difference]:
    """Return the writable disks that only one domain has, under whichever target.

    ``resolve`` gives equal names to paths of the same file, as ``os.path.realpath`` does.
    """
    now, then = _sources(running), _sources(stored)
    if now == then:
        return []
    common = {*map(resolve, now.values())} & {*map(resolve, then.values())}
    odd = {target for target, it in (*now.items(), *then.items()) if resolve(it) not in common}
    return [Difference(it, now.get(it, ""), then.get(it, "")) for it in sorted(odd)]


def _sources(root: Element) -> dict[str, str]:
    return {target_of(disk): name for disk in root.xpath(_WRITABLE) if (name := _source(disk))}


def _source(disk: Element) -> str:
    keys = _NAMES.get(disk.get("type"), ("file", "dev", "dir", "path"))
    return ":".join(filter(None, map(disk.find("source").get, keys)))
