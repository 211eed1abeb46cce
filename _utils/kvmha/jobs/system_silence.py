"""Why a minion does not answer, as far as the master and the other nodes can tell."""

from __future__ import annotations

import shlex
from collections.abc import Collection
from pathlib import Path

from kvmha.core.errors import Problem
from kvmha.core.salt_commands import salt_call
from kvmha.health.snapshot import Snapshot
from kvmha.salt_adapter.system_salt_master import Master
from kvmha.spec.cluster import ClusterSpec

_COMPARE = "compare salt-key -f {0} with {1} --local key.finger there, then"
# By the folder in which salt-key(1) keeps the key.
_KEYS = {
    "minions_denied": (
        "the master denied a minion of this name with another Salt key: was the host reinstalled?",
        f"salt-key -d {{0}}; restart salt-minion there; {_COMPARE} salt-key -a {{0}}",
    ),
    "minions_pre": ("its Salt key is not accepted yet", f"{_COMPARE} salt-key -a {{0}}"),
    "minions_rejected": (
        "its Salt key was rejected",
        f"{_COMPARE} salt-key --include-rejected -a {{0}}",
    ),
}
_NO_KEY = ("the master has no Salt key for it", "start salt-minion there with the id {0}")
_HOST_RUNS = (
    "the host is still a cluster member: unless it has just failed, its minion is slow,"
    " has stopped, or has a full disk",
    "on that host: systemctl status salt-minion; df -h /var/cache",
)


def causes(master: Master, cluster: ClusterSpec, snapshot: Snapshot) -> list[Problem]:
    """Return a problem for each silent node of which more is known than that."""
    problems = []
    for node in cluster.nodes:
        if snapshot.node(node.name).answered or node.name in snapshot.out_of_service:
            continue
        runs = _HOST_RUNS if snapshot.is_member(node.name) else None
        if cause := _of_key(master, node.minion_id) or runs:
            hint = cause[1].format(shlex.quote(node.minion_id), salt_call())
            problems.append(Problem(node.name, cause[0], hint, code="MINION_UNREACHABLE"))
    return problems


def still_silent(master: Master, minions: Collection[str]) -> set[str]:
    """Return which ``minions`` of fenced hosts give no sign of life within five seconds."""
    if not minions:
        return set()
    replies = master.cmd(sorted(minions), "test.ping", timeout=2, gather_job_timeout=3)
    return {*minions} - {*replies}


def _of_key(master: Master, minion: str) -> tuple[str, str] | None:
    keys = Path(master.opts.get("pki_dir", ""))
    for folder, cause in _KEYS.items():
        if (keys / folder / minion).exists():
            return cause
    accepted = keys / "minions"
    return _NO_KEY if accepted.is_dir() and not (accepted / minion).exists() else None
