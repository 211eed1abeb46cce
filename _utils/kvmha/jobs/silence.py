"""Why a minion does not answer, as far as the master and the other nodes can tell."""

from __future__ import annotations

import shlex

from kvmha.core.errors import Problem
from kvmha.core.salt_commands import salt_call
from kvmha.jobs.salt_adapter import pki
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.snapshot import Snapshot

# Hashes the lines that key.finger does. In Salt 3008.3, salt-key -f hashes the whole file.
_COMPARE = "| sha256sum with {1} --local key.finger there, then"
_PENDING = f"compare grep -v ^- {{2}}/minions_pre/{{0}} {_COMPARE}"
_REJECTED = f"compare grep -v ^- {{2}}/minions_rejected/{{0}} {_COMPARE}"
# By the folder in which salt-key(1) keeps the key.
_KEYS = {
    "minions_denied": (
        "the master denied a minion of this name with another Salt key: was the host reinstalled?",
        f"salt-key -d {{0}}; restart salt-minion there; {_PENDING} salt-key -a {{0}}",
    ),
    "minions_pre": ("its Salt key is not accepted yet", f"{_PENDING} salt-key -a {{0}}"),
    "minions_rejected": (
        "its Salt key was rejected",
        f"{_REJECTED} salt-key --include-rejected -a {{0}}",
    ),
}
_NO_KEY = ("the master has no Salt key for it", "start salt-minion there with the id {0}")
_BEHIND_SYNDIC = (f"{_NO_KEY[0]}, and {pki.SYNDIC}", "connect its minion directly to this master")
_HOST_RUNS = (
    "the host is still a cluster member: unless it has just failed, its minion is slow,"
    " has stopped, or has a full disk",
    "on that host: systemctl status salt-minion; df -h /var/cache",
)


def causes(master: Master, cluster: ClusterSpec, snapshot: Snapshot) -> list[Problem]:
    """Return the known cause for each unreachable minion."""
    problems = []
    for node in cluster.nodes:
        if snapshot.node(node.name).answered or node.name in snapshot.out_of_service:
            continue
        runs = _HOST_RUNS if snapshot.is_member(node.name) else None
        if cause := _of_key(master, node.minion_id) or runs:
            keys = shlex.quote(str(pki.folder(master.opts)))
            hint = cause[1].format(shlex.quote(node.minion_id), salt_call(), keys)
            problems.append(Problem(node.name, cause[0], hint, code="MINION_UNREACHABLE"))
    return problems


def _of_key(master: Master, minion: str) -> tuple[str, str] | None:
    keys = pki.folder(master.opts)
    for folder, cause in _KEYS.items():
        if (keys / folder / minion).exists():
            return cause
    accepted = pki.accepted(master.opts, minion)
    if accepted.exists() or not accepted.parent.is_dir():
        return None
    return _BEHIND_SYNDIC if master.opts.get("order_masters") else _NO_KEY
