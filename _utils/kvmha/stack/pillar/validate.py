"""All rules between values of the pillar: loads the files ``validate*.py`` of each subject."""

from __future__ import annotations

import functools
import re
from collections.abc import Collection, Iterator

import kvmha.corosync.validate
import kvmha.corosync.validate_quorum
import kvmha.disks.validate_owners
import kvmha.drills.validate
import kvmha.fencing.validate
import kvmha.fencing.validate_devices
import kvmha.monitoring.validate
import kvmha.notifications.validate
import kvmha.pillar.validate_places
import kvmha.resources.rules.validate_colocations
import kvmha.resources.rules.validate_ids
import kvmha.resources.rules.validate_orders
import kvmha.resources.rules.validate_placement
import kvmha.resources.rules.validate_references
import kvmha.resources.rules.validate_shapes
import kvmha.resources.rules.validate_storage
import kvmha.resources.rules.validate_tiers
import kvmha.storage.lvm.validate
import kvmha.storage.validate
import kvmha.storage.validate_san
import kvmha.vm_backup.validate
import kvmha.vms.domain.validate
import kvmha.vms.libvirt.validate
import kvmha.vms.libvirt.validate_migration
import kvmha.vms.validate
import kvmha.vms.validate_disks
import kvmha.vms.validate_monitor
from kvmha.core.errors import Problem
from kvmha.resources.rules.objects import Objects
from kvmha.spec import rules
from kvmha.spec.cluster import ClusterSpec
from kvmha.storage.validate_alone import check_storage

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
