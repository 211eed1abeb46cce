"""The promises that hold in every lab test, and the evidence against them.

Both guests of the lab print each boot and each acknowledged write on their serial console: see
``lab.guest``. ``tests.cluster.watch`` collects the evidence.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field
from itertools import pairwise

_ENTRY = re.compile(r"(boot kvmha )?(\d{10}) ([a-p]{8})|(conflict|journal damaged).*")


@dataclass(frozen=True)
class Disruptions:
    """The arguments of the mark ``disrupts``, with which a test announces its outages.

    hosts: how many resets or power losses there may be; the guests on such a host die with it.
    vms: other guests that may stop or reboot; ``"*"`` is all of them. reverts: guests that may
    reboot with older data. twice: VMs that the test itself starts a second time.
    """

    hosts: int = 0
    vms: Collection[str] = ()
    reverts: Collection[str] = ()
    twice: Collection[str] = ()


@dataclass
class Incidents:
    """Everything that happened in a period.

    resets: a host, once for each of its resets. stopped: guests that stopped or rebooted while
    their host stayed up. twice and lost: the evidence, by VM.
    """

    resets: list[str] = field(default_factory=list)
    stopped: set[str] = field(default_factory=set)
    twice: dict[str, str] = field(default_factory=dict)
    lost: dict[str, str] = field(default_factory=dict)

    def beyond(self, announced: Disruptions) -> Iterator[str]:
        """Yield a sentence for each broken promise."""
        for vm in sorted(self.twice.keys() - announced.twice):
            yield f"{vm} ran twice: {self.twice[vm]}"
        for vm in sorted(self.lost.keys() - announced.reverts):
            yield f"{vm} lost acknowledged writes: {self.lost[vm]}"
        if len(self.resets) > announced.hosts:
            yield f"hosts were reset: {', '.join(self.resets)}; announced: {announced.hosts}"
        if "*" not in announced.vms:
            for vm in sorted(self.stopped - {*announced.vms, *announced.reverts}):
                yield f"{vm} stopped or rebooted unannounced"


@dataclass
class Boot:
    """One boot of a guest: the last write that it found on its disk, and its own last one."""

    found: int
    acknowledged: int
    complaints: set[str] = field(default_factory=set)
    has_ended: bool = False


def boots_in(text: str) -> set[str]:
    """Return the letters of each boot in a piece of a serial log."""
    return {letters for _, _, letters, _ in _ENTRY.findall(text) if letters}


class Console:
    """The boots of one guest, from pieces of its serial log that may overlap."""

    def __init__(self, vm: str, past: Collection[str] = ()) -> None:
        """``past`` are boots from before the watch. A host's log shows them when the VM returns."""
        self.vm = vm
        self._past = past
        self._boots: dict[str, Boot] = {}  # by their eight letters, the oldest first
        self._reported: set[str] = set()

    @property
    def latest(self) -> Boot | None:
        """The newest boot; None for a guest that has printed none."""
        return next(reversed(self._boots.values()), None)

    @property
    def boots(self) -> Collection[str]:
        """The letters of all boots that were read."""
        return self._boots.keys()

    def read(self, text: str) -> None:
        """Add a piece of the log.

        A write counts only behind its predecessor: a power loss or a migration garbles lines.
        """
        previous, boot = None, None
        for is_boot, digits, letters, complaint in _ENTRY.findall(text):
            if complaint:
                if boot:
                    boot.complaints.add(complaint)
                continue
            number = int(digits)
            if letters in self._past:
                boot = None
            elif is_boot or previous == (number - 1, letters):
                boot = self._boots.setdefault(letters, Boot(number, number))
                boot.acknowledged = max(boot.acknowledged, number)
            previous = number, letters

    def report(self, incidents: Incidents, *, is_running: bool) -> None:
        """Add everything to ``incidents`` that no earlier call has reported."""

        def add(kind: dict[str, str], evidence: str) -> None:
            if evidence not in self._reported:
                self._reported.add(evidence)
                kind[self.vm] = evidence

        for (_, old), (letters, new) in pairwise(self._boots.items()):
            if new.found < old.acknowledged:
                add(incidents.lost, f"boot {letters} found {new.found} of {old.acknowledged}")
        for letters, boot in self._boots.items():
            if "conflict" in boot.complaints:
                add(incidents.twice, f"boot {letters} read back data that it has not written")
            if "journal damaged" in boot.complaints:
                add(incidents.lost, f"boot {letters} found its journal damaged")
            if not boot.has_ended and not (is_running and boot is self.latest):
                boot.has_ended = True
                incidents.stopped.add(self.vm)
