"""Asks the Linux guest (``lab.linux_guest``) over the network.

A test notes ``before = guest.status()``, causes a failure, and then checks that
``guest.wait(after=before)`` returns and that ``guest.losses(before)`` is empty.
"""

from __future__ import annotations

import json
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from lab import linux_guest
from lab.errors import LabError
from lab.shell import PATIENCE, Result

NETWORK = "192.168.56"
# Needs nothing but bash, which the master and every node have.
_HTTP = r'exec 3<>"/dev/tcp/$0/$1" && printf "%s HTTP/1.0\r\n\r\n" "$2" >&3 && cat <&3'


@dataclass(frozen=True)
class Status:
    """The guest's answer.

    boot: eight letters, new at each boot. journal: ``intact`` or ``damaged`` at boot, or still
    ``unread``. found: the last record at boot. acknowledged: the last record now. conflicts: how
    often this boot noticed a second writer. disk_errors: how often its disk failed. grown: the MiB
    that this boot has written for ``Guest.grow``, and read back.
    """

    boot: str
    journal: str
    found: int
    acknowledged: int
    conflicts: int
    disk_errors: int
    grown: int = 0


def address_of(mac: str) -> str:
    """Return the IP address that a guest with this MAC address has."""
    return f"{NETWORK}.{int(mac[-2:], 16)}"


@dataclass(frozen=True)
class Guest:
    """The guest at ``address``, asked by ``run``: ``lab.master.run``, or that of a node.

    Through macvtap, a guest cannot be reached from its own host. A guest that does not answer
    raises LabError.
    """

    address: str
    run: Callable[..., Result]
    port: int = 80

    def status(self) -> Status:
        """Return what the guest says now. It also answers while its disk hangs."""
        return Status(**self._ask("GET /"))

    def wait(self, after: Status | None = None, timeout: float = PATIENCE) -> Status:
        """Wait until the guest acknowledges a write; with ``after``, one in a later boot."""
        deadline = time.monotonic() + timeout
        while True:
            try:
                status = self.status()
                if status.acknowledged > status.found and not (after and after.boot == status.boot):
                    return status
                last = str(status)
            except LabError as error:
                last = error.message
            if time.monotonic() > deadline:
                again = " again" if after else ""
                raise LabError(f"after {timeout:.0f} s the guest has not started{again}: {last}")
            time.sleep(1)

    def losses(self, before: Status) -> list[str]:
        """Return what is wrong with the writes up to ``before``: nothing, if all are there.

        Records form a chain, so the last one in an intact journal vouches for all before it.
        """
        now = self.status()
        problems = [] if now.journal == "intact" else [f"the journal is {now.journal}"]
        if before.conflicts or now.conflicts:
            problems.append("a second guest wrote the disk")
        number = before.acknowledged
        record = self._ask(f"GET /record/{number}")
        overwritten = record["number"] >= number + linux_guest.SLOTS
        own = number > before.found
        there = record["number"] == number and (record["boot"] == before.boot or not own)
        if not (there or overwritten):
            problems.append(f"write {number} was acknowledged, and is lost")
        return problems

    def grow(self, mebibytes: int) -> None:
        """Make the guest write that much more behind ``linux_guest.SIZE``, within a second.

        Its disk must be large enough. Each boot begins at the same place.
        """
        self._ask(f"PUT /grow/{mebibytes}")

    def delay_shutdown(self, seconds: int) -> None:
        """Make the guest take ``seconds`` to shut down. Each boot begins with 0."""
        self._ask(f"PUT /shutdown/{seconds}")

    def ignore_shutdown(self) -> None:
        """Make the guest ignore the power button and the agent's request, for this boot."""
        self._ask("PUT /shutdown/ignore")

    def _ask(self, request: str) -> dict[str, Any]:
        argv = ["timeout", "30", "bash", "-c", _HTTP, self.address, str(self.port), request]
        done = self.run(argv, timeout=120, check=False)
        body = done.stdout.partition("\r\n\r\n")[2]
        if not body.endswith("}\n"):
            reason = done.stderr.strip().rpartition(": ")[2] or done.stdout.strip() or "no reply"
            raise LabError(f"the guest at {self.address} does not answer: {reason}")
        return dict(json.loads(body))
