"""Planned network outages on a node: a transient service raises corosync's consensus timeout."""

from __future__ import annotations

from datetime import timedelta
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError, TimedOut
from kvmha.core.runner import Runner
from kvmha.core.values import MILLISECOND
from kvmha.core.wait import eventually
from kvmha.stack.agents.scripts import script
from kvmha.stack.agents.state import AWAITED, RUN
from kvmha.stack.corosync import format_cmap as corosync_cmap
from kvmha.stack.host.host import uptime
from kvmha.stack.node_calls import NodeContext, acts, looks

LONGEST_OUTAGE, LONGEST_WORK = 300, 8 * 3600  # seconds
CONSENSUS = timedelta(seconds=LONGEST_OUTAGE + 60)  # the links need time to come up again
UNIT = "kvmha-network-work"
END = Path(RUN, "network-work")  # contains the uptime at which the work ends
_PROGRAM = Path(RUN, UNIT)
_PROPERTIES = (
    # Only the program knows when the consensus timeout is normal again.
    "Restart=always",
    "RestartSec=3",
    "RestartPreventExitStatus=0",
    "RefuseManualStop=1",
    f"ExecStopPost=/bin/rm -f {AWAITED}",  # nobody waits for a host that has shut down
    # When the SBD disks stall, the program must release its guard before the watchdog fires.
    "Nice=-20",
    "CPUWeight=10000",
)


@looks
def seconds_left(here: NodeContext) -> int | None:
    """Return how much longer this node tolerates network outages; None if none are announced."""
    text = (files.read(END) or "").strip()
    left = int(text) - int(uptime()) if text.isdecimal() else 0
    if left <= 0:
        return None
    return left if _has_long_timeout(here.runner) else 0


@acts
def begin(here: NodeContext, seconds: int) -> None:
    """Raise corosync's consensus timeout on this node for the next ``seconds``."""
    if not 0 < seconds <= LONGEST_WORK:
        raise KvmhaError(f"seconds: {seconds} is not between 1 and {LONGEST_WORK}")
    files.make_folder(END.parent)
    files.write(_PROGRAM, script(UNIT))
    files.write(END, f"{int(uptime()) + seconds}\n")
    options = ("--collect", f"--unit={UNIT}", *(f"--property={it}" for it in _PROPERTIES))
    arguments = ("hold", str(CONSENSUS // MILLISECOND), *here.cluster.fencing.disks)
    start = ["systemd-run", *options, "/bin/bash", str(_PROGRAM), *arguments]

    def missing() -> str:
        done = here.runner.run(start, ok=None)  # fails while the service runs, or is just ending
        if _has_long_timeout(here.runner):
            return ""
        return f"corosync has not got the long consensus timeout: {done.stderr.strip()}"

    try:
        eventually(missing, timeout=60, interval=1)
    except TimedOut as error:
        raise KvmhaError(str(error), hint=f"on {here.node}: journalctl -u {UNIT}") from None


@acts
def end(_here: NodeContext) -> None:
    """Make the transient service restore corosync's normal consensus timeout."""
    files.remove(END)


def _has_long_timeout(runner: Runner) -> bool:
    text = runner.run(["corosync-cmapctl", "totem.consensus"], ok=None).stdout
    return corosync_cmap.values(text).get("totem.consensus") == str(CONSENSUS // MILLISECOND)
