"""Finding references to a filesystem: in the CIB, in the pillar, or in a VM's XML."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from kvmha.stack.pacemaker.cib.about import dependents
from kvmha.stack.pacemaker.cib.document import LEASE_TIES

_LEASES = (*LEASE_TIES, "order-lockspace-", "colocation-lockspace-")
_READ_ONCE = re.compile(r"vms\[\d+\]\.disks\[\d+\]\.source")


def is_below(mount: str, path: str) -> bool:
    """Return True if ``path`` is ``mount``, or lies in it."""
    return f"{path}/".startswith(f"{mount}/")


def in_cib(root: Any, resource: str, mount: str) -> Iterator[str]:
    """Yield the resources that depend on ``resource``, or have a parameter in ``mount``."""
    own = {resource, resource.removesuffix("-clone")}
    for constraint in root.iterfind("configuration/constraints/*"):
        if own.intersection(constraint.xpath("descendant-or-self::*/@*")):
            is_lease = constraint.get("id").startswith(_LEASES)
            for name in sorted(dependents(constraint) - own):
                yield "the disk leases" if is_lease else f"resource {name}"
    for primitive in root.iterfind("configuration/resources//primitive"):
        values = primitive.xpath("instance_attributes/nvpair/@value")
        if primitive.get("id") not in own and any(is_below(mount, value) for value in values):
            yield f"resource {primitive.get('id')}"


def in_pillar(value: Any, mount: str, place: str = "") -> Iterator[str]:
    """Yield the pillar keys below ``value`` whose values are paths in ``mount``."""
    if isinstance(value, Mapping) and value.get("state") != "absent":
        for key, item in value.items():
            yield from in_pillar(item, mount, f"{place}.{key}".lstrip("."))
    elif isinstance(value, list | tuple):
        for index, item in enumerate(value):
            yield from in_pillar(item, mount, f"{place}[{index}]")
    elif isinstance(value, str) and is_below(mount, value) and not _READ_ONCE.fullmatch(place):
        yield f"the pillar's {place}"


def in_domain(root: Any, mount: str) -> list[str]:
    """Return the paths in ``mount`` that a VM needs to start or to migrate."""
    parts = root.xpath("descendant-or-self::domain/*[not(self::metadata or self::description)]")
    values = (str(value) for part in parts for value in part.xpath(".//@* | .//text()"))
    return [value for value in values if is_below(mount, value)]
