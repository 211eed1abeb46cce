"""What has happened to VMs during a run, though no plan said so: power cuts, failed migrations.

The resource agent records each on its host. Whatever is not in a node's first answer is new, which
needs no comparison of clocks, and survives the reboot of a host.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import Any

from kvmha.core import printable, serialize
from kvmha.core.errors import KvmhaError, Problem, Refused, texts
from kvmha.core.values import utc
from kvmha.health import guests
from kvmha.health.snapshot import FAILED_MIGRATIONS, POWER_CUTS, Snapshot
from kvmha.salt_adapter.system_salt_master import Master

_SEEN = "kvmha_incidents"  # in the context: {kind: {node: (its first answer, all since)}}


def remember(master: Master, snapshot: Snapshot) -> None:
    """Record the incidents in ``snapshot``."""
    for node in snapshot.nodes:
        kinds = {POWER_CUTS: node.power_cuts, FAILED_MIGRATIONS: node.failed_migrations}
        for kind, times in kinds.items():
            if node.answered and not node.is_unobserved(kind):
                _remember(master, kind, node.name, times)


def remember_answer(master: Master, node: str, answer: Any) -> bool:
    """Record the incidents in the result of a step; return False if it omits them."""
    try:
        kinds = {POWER_CUTS: answer["power_cuts"], FAILED_MIGRATIONS: answer["failed_migrations"]}
        kinds = serialize.load(Mapping[str, Mapping[str, int]], kinds)
    except (AttributeError, LookupError, TypeError, ValueError):
        return False
    for kind, times in kinds.items():
        _remember(master, kind, node, printable.data(times, printable.line))
    return True


def _remember(master: Master, kind: str, node: str, times: Mapping[str, int]) -> None:
    nodes, now = master.context.setdefault(_SEEN, {}).setdefault(kind, {}), set(times.items())
    first, seen = nodes.get(node, (now, now))
    nodes[node] = (first, seen | now)


def forget(master: Master) -> None:
    """Count incidents from the next look on."""
    master.context.pop(_SEEN, None)


def sentences(master: Master) -> list[str]:
    """Return a sentence for each incident of this run."""
    hint = "make the guest react to the power button, or raise its stop_timeout"
    return failed_migrations(master) + texts(
        Problem("", f"{vm} {guests.power_cut(host, when)}", hint)
        for vm, host, when in _new(master, POWER_CUTS)
    )


def failed_migrations(master: Master) -> list[str]:
    """Return a sentence for each live migration that has failed during this run."""
    return texts(
        Problem(
            "",
            f"{vm} was restarted, because its live migration failed on {host}; "
            f"it was stopped at {utc(when)}",
            f"for the cause, run on {host}: journalctl --since=-1d -g {vm}",
        )
        for vm, host, when in _new(master, FAILED_MIGRATIONS)
    )


def stop_after_failed_migration(master: Master, node: str) -> None:
    """Raise KvmhaError if a migration has failed: those from ``node`` could fail, too."""
    if failed_migrations(master):
        text = f"{node} keeps its VMs, since they could be restarted too: correct the cause first"
        raise KvmhaError(text)


@contextmanager
def told_with_errors(master: Master) -> Iterator[None]:
    """Put the incidents of this run above the message of an error."""
    try:
        yield
    except KvmhaError as error:
        if not (lines := sentences(master)):
            raise
        kind = Refused if isinstance(error, Refused) else KvmhaError
        raise kind("\n".join([*lines, error.message]), hint=error.hint) from None


def _new(master: Master, kind: str) -> Iterator[tuple[str, str, int]]:
    for host, (first, seen) in master.context.get(_SEEN, {}).get(kind, {}).items():
        yield from ((vm, host, when) for vm, when in sorted(seen - first))
