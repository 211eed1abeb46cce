"""All rules between values of the pillar: loads the files ``validate*.py`` of each subject."""

from __future__ import annotations

import functools
import re
from collections.abc import Collection, Iterator

import kvmha.stack.corosync.validate
import kvmha.stack.corosync.validate_quorum
import kvmha.stack.disks.validate_owners
import kvmha.stack.fencing.validate
import kvmha.stack.fencing.validate_devices
import kvmha.stack.fencing.validate_fast_failover
import kvmha.stack.fencing.validate_targets
import kvmha.stack.monitoring.validate
import kvmha.stack.notifications.validate
import kvmha.stack.pillar.validate_backups
import kvmha.stack.pillar.validate_drills
import kvmha.stack.pillar.validate_places
import kvmha.stack.resources.rules.validate_colocations
import kvmha.stack.resources.rules.validate_ids
import kvmha.stack.resources.rules.validate_orders
import kvmha.stack.resources.rules.validate_placement
import kvmha.stack.resources.rules.validate_references
import kvmha.stack.resources.rules.validate_shapes
import kvmha.stack.resources.rules.validate_storage
import kvmha.stack.resources.rules.validate_tiers
import kvmha.stack.storage.lvm.validate
import kvmha.stack.storage.validate
import kvmha.stack.storage.validate_san
import kvmha.stack.vms.rules.validate
import kvmha.stack.vms.rules.validate_disks
import kvmha.stack.vms.rules.validate_domain
import kvmha.stack.vms.rules.validate_libvirt
import kvmha.stack.vms.rules.validate_migration
import kvmha.stack.vms.rules.validate_monitor
from kvmha.core.errors import Problem
from kvmha.model import rules
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.resources.rules.objects import Objects
from kvmha.stack.storage.validate_alone import check_storage

__all__ = ["check", "check_storage", "rules"]

# Resources within resources: places are told as those of the outermost.
_NESTED = re.compile(r"(\[\]\.members)+\[\]")


def check(spec: ClusterSpec, *, unread: Collection[str] = ()) -> tuple[Problem, ...]:
    """Return what the rules find in ``spec``, without those that need a place of ``unread``."""
    return tuple(_run_rules(spec, {_NESTED.sub("[]", place) for place in unread}))


def _run_rules(spec: ClusterSpec, unread: Collection[str]) -> Iterator[Problem]:
    objects = functools.cache(lambda: Objects(spec))  # made once, and only when asked for
    for rule in rules.RULES.values():
        if not rule.is_blind(unread):
            yield from rule.check(objects() if rule.over_objects else spec)
