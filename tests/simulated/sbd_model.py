"""Whether simulated hosts can fence each other, by the rules of sbd and its two agents."""

from __future__ import annotations

import functools
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from itertools import permutations, product
from typing import TYPE_CHECKING

from kvmha.stack.pacemaker.cib import document, watchdog_wait

if TYPE_CHECKING:
    from tests.simulated.cluster_model import Host

Disks = tuple[str, ...]
_NEEDED_TO_LIVE = {1: 1, 2: 1, 3: 2}  # of the disks that sbd watches


@dataclass
class Sbd:
    """A host's disks: in its file, in its running sbd, with its slot, and that have failed."""

    written: Disks = ()
    watched: Disks = ()
    slots: Disks = ()
    dead: Disks = ()
    is_enabled: bool = True

    def start(self) -> None:
        """Read the file, and take a slot on each disk."""
        self.watched = self.written
        self.allocate(self.written)

    def allocate(self, disks: Disks) -> None:
        """Give the host a slot on ``disks``."""
        self.slots = tuple(sorted({*self.slots, *map(device, disks)}))


def device(name: str) -> str:
    """Return the disk behind ``name``: each has a second name, which ends with ``-link``."""
    return name.removesuffix("-link")


@functools.cache
def fencing_of(cib: str) -> tuple[str, Disks, bool]:
    """Return the SBD resource's agent and disks, and whether the cluster relies on watchdogs."""
    root, own = document.parse(cib), "//primitive[@id='fencing-sbd']"
    disks = root.xpath(f"string({own}//nvpair[@name='devices' or @name='sbd_device']/@value)")
    agent = str(root.xpath(f"string({own}/@type)"))
    return agent, tuple(re.findall("[^,;]+", disks)), watchdog_wait.seconds(cib) > 0


def faults(hosts: Mapping[str, Host], cib: str) -> Iterator[str]:
    """Yield what is wrong now, or would be after a host's reboot."""
    agent, named, waits = fencing_of(cib)
    for writer, target in permutations(hosts.values(), 2):
        if not (writer.pacemaker and target.written):
            continue
        states = [target.sbd.watched] if target.running else []
        states += [] if target.held else [target.sbd.written if target.sbd.is_enabled else ()]
        disks = [device(disk) for disk in named or writer.sbd.written] if agent else []
        with_slot = [disk for disk in disks if disk in target.sbd.slots]
        if 2 * len(with_slot) <= len(disks) and not waits and 'type="fence_ipmilan"' not in cib:
            yield f"{writer.name} cannot fence {target.name}"
        for watched in states:
            if (waits and watched) or _is_missed(disks, with_slot, [*map(device, watched)]):
                yield f"{writer.name} would report {target.name} as fenced while it runs"


def _is_missed(disks: list[str], with_slot: list[str], watched: list[str]) -> bool:
    """Try every split of the disks between those that get the message and those that are read."""
    for gets in product((True, False), repeat=len(with_slot)):
        written = [disk for disk, has_it in zip(with_slot, gets, strict=True) if has_it]
        clean = [disk for disk in watched if disk not in written]
        if 2 * len(written) > len(disks) and len(clean) >= _NEEDED_TO_LIVE.get(len(watched), 0):
            return True
    return False
