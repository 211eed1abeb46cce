"""Which device fenced whom, from Pacemaker's log: its history does not tell the device.

The line is ``log_async_result``'s in fenced_commands.c; until Pacemaker 2.0 it had other words.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from datetime import datetime

from kvmha.core.values import timestamp

_DAY = 86_400.0  # seconds
_LINE = re.compile(
    r"^(?P<day>\w{3} +\d+) (?P<clock>\d\d:\d\d:\d\d)\S* .*"
    r"Operation '(?P<action>off|reboot)' \[\d+\](?: \([^)]*\))? "
    r"(?:targeting (?P<target>\S+) using (?P<device>\S+) returned"
    r"|for host '(?P<old_target>[^']+)' with device '(?P<old_device>[^']+)' returned:)"
    r" (?P<code>-?\d{1,10})"
)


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
