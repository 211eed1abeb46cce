"""What corosync has on a simulated host, compared by the library's own functions."""

from __future__ import annotations

import functools
from dataclasses import dataclass
from typing import Any

from kvmha.core.plan import Change, Disruption
from kvmha.model.cluster import ClusterSpec
from kvmha.operations.plans import cluster_wide
from kvmha.stack.corosync import desired as corosync_desired
from kvmha.stack.corosync import diff, format_conf
from kvmha.stack.services import desired_restarts

_RING = ("totem.cluster_name", "totem.transport", "totem.crypto_cipher", "totem.crypto_hash")
_CONFS: dict[int, tuple[ClusterSpec, str]] = {}
_parsed = functools.cache(format_conf.parse)


@dataclass(frozen=True)
class Settings:
    """A corosync.conf and a key."""

    text: str
    key: bytes

    @property
    def conf(self) -> format_conf.Section:
        """The parsed text."""
        return _parsed(self.text)

    @functools.cached_property
    def ring(self) -> tuple[Any, ...]:
        """What two nodes must have in common to hear each other."""
        return self.key, *map(format_conf.flatten(self.conf).get, _RING)


def conf_of(spec: ClusterSpec) -> str:
    """Return the corosync.conf that a deployment writes."""
    if id(spec) not in _CONFS:  # the entry keeps ``spec`` alive, and with it its id
        _CONFS[id(spec)] = spec, format_conf.render(corosync_desired.build(spec))
    return _CONFS[id(spec)][1]


@functools.cache
def differences(old: Settings, new: Settings, *, running: bool) -> tuple[Change, ...]:
    """Return the changes of corosync.conf, with their impact."""
    return diff.diff(old.conf, new.conf, running=running)


@functools.cache
def awaiting_restart(running: Settings, wanted: Settings) -> tuple[Change, ...]:
    """Return what a restart of corosync would bring."""
    return tuple(desired_restarts.of_corosync(running.conf, wanted.conf))


@functools.cache
def awaiting_stop(written: Settings, running: Settings, wanted: Settings) -> tuple[Change, ...]:
    """Return what all nodes have to take at the same moment."""
    changes = cluster_wide.to_come(written.conf, running.conf, wanted.conf)
    return tuple(
        change for change in changes if needs_stop(change) and desired_restarts.takes_all(change)
    )


def needs_stop(change: Change) -> bool:
    """Return True if a running corosync cannot take ``change``."""
    return change.disruption is Disruption.CLUSTER_STOP and not diff.is_departure(change)
