"""Reading SELinux denials from this host's audit log."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator
from pathlib import Path

from kvmha.core import files
from kvmha.operations.acceptance.record import Audit, Denial
from kvmha.stack.vms.libvirt import selinux

LOG = Path("/var/log/audit/audit.log")
_MAX_KINDS = 50  # kinds of denial for each host
_DENIAL = re.compile(
    r"type=(?:USER_)?AVC msg=audit\((\d+)\.\d+:\d+\):.*?avc: +denied +\{ ([\w ]+) \}"
    r".* scontext=\w+:\w+:(\w+)\S* tcontext=\w+:\w+:(\w+)\S* tclass=(\w+)"
)


def audit(since: float) -> Audit:
    """Return the SELinux mode, and the denials since the time ``since``, rotated logs included."""
    if not selinux.is_enabled():
        return Audit("disabled")
    mode = "enforcing" if selinux.is_enforcing() else "permissive"
    if not LOG.exists():
        return Audit(f"{mode}; denials unknown, because auditd keeps no log")
    denials = denials_in(_lines(since), since)
    return Audit(mode, denials, is_clean=not denials)


def denials_in(lines: Iterable[str], since: float) -> tuple[Denial, ...]:
    """Return each kind of denial in the ``lines`` of an audit log, the most frequent first."""
    found = filter(None, map(_DENIAL.search, lines))
    counts = Counter((it[3], it[4], it[5], it[2]) for it in found if int(it[1]) >= int(since))
    return tuple(Denial(*kind, count) for kind, count in counts.most_common(_MAX_KINDS))


def _lines(since: float) -> Iterator[str]:
    for path in LOG.parent.glob(f"{LOG.name}*"):
        if path.stat().st_mtime >= since:
            with files.reading(path) as stream:
                yield from (line.decode(errors="replace") for line in stream if b"AVC" in line)
