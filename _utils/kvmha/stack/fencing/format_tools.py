"""The lists of ``stonith_admin``, and Pacemaker's log, which alone names the device that fenced."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from datetime import datetime

from kvmha.core.values import timestamp

_DEVICE = re.compile(r"^[\s*]*([\w.:@-]+)\s*$", re.MULTILINE)
_DAY = 86_400.0  # seconds
# Of ``log_async_result`` in fenced_commands.c; until Pacemaker 2.0 it had other words.
_LINE = re.compile(
    r"^(?P<day>\w{3} +\d+) (?P<clock>\d\d:\d\d:\d\d)\S* .*"
    r"Operation '(?P<action>off|reboot)' \[\d+\](?: \([^)]*\))? "
    r"(?:targeting (?P<target>\S+) using (?P<device>\S+) returned"
    r"|for host '(?P<old_target>[^']+)' with device '(?P<old_device>[^']+)' returned:)"
    r" (?P<code>-?\d{1,10})"
)


def devices(text: str) -> list[str]:
    """Return the names of the fencing devices; the sentence that counts them is left out."""
    return _DEVICE.findall(text)


def events(lines: Iterable[str], now: datetime) -> Iterator[dict[str, str | float | bool]]:
    """Yield each attempt: ``device`` (a resource), ``target``, ``action``, ``ok``, ``time``.

    ``time`` is in seconds since 1970. The log has local time without a year: nothing in it is
    of the future, which ``now`` tells.
    """
    for line in lines:
        match = _LINE.match(line) if " returned" in line else None
        if not match:
            continue
        time = _time(f"{match['day']} {match['clock']}", now)
        if time is not None:
            yield {
                "device": match["device"] or match["old_device"],
                "target": match["target"] or match["old_target"],
                "action": match["action"],
                "ok": int(match["code"]) == 0,
                "time": time,
            }


def _time(written: str, now: datetime) -> float | None:
    for year in (now.year, now.year - 1):
        time = timestamp(f"{written} {year}")  # None for the 29th of February, of another year
        if time is not None and time <= now.timestamp() + _DAY:
            return time
    return None
