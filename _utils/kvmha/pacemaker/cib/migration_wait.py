"""How long the cluster waits for a live migration whose bandwidth limit is unmanaged.

A limit that leaves the pillar stays in the CIB. The shorter timeout of a VM without a limit
would then end its migrations, and Pacemaker restarts a VM whose migration fails.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from kvmha.core.typed_values import duration_of
from kvmha.pacemaker.resources.migration_time import GIGABIT

_LIMIT = "instance_attributes/nvpair[@name='migration_speed']"
_OPERATION = "operations/op[@name='migrate_to']"


def keep(configuration: Any, wanted: Mapping[str, Any]) -> Iterator[str]:
    """Give the ``wanted`` resources the longer timeouts that such limits need; yield notes."""
    path = f"resources//primitive[{_LIMIT}[@value > 0][@value < $rate]][{_OPERATION}]"
    for current in configuration.xpath(path, rate=GIGABIT):
        desired = wanted.get(current.get("id"))
        if desired is None or desired.find(_LIMIT) is not None:
            continue
        old = current.find(_OPERATION).get("timeout")
        for operation in desired.iterfind(_OPERATION):
            if 0 < (duration_of(operation.get("timeout")) or 0) < (duration_of(old) or 0):
                operation.set("timeout", old)
                yield (
                    f"{current.get('id')} keeps its migration timeout of {old}, since its limit of "
                    f"{current.find(_LIMIT).get('value')} MiB/s stays: "
                    "to change both, set libvirt.migration.bandwidth"
                )
