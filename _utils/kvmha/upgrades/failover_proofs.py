"""The pillar as release 6571236 read it, by which its failover proofs name their cluster."""

from __future__ import annotations

import copy
from collections.abc import Mapping
from typing import Any

# The keys of a proof's parts that this release did not have. Add each new one.
_LATER = ("cluster.former_names", "storage.dlm_protocol", "storage.failover")


def as_it_was_read(parts: Mapping[str, Any], said: Mapping[str, Any]) -> list[Any]:
    """Return ``parts`` of the cluster, which hold all defaults, as that release had them.

    ``said`` are the same without defaults. A later key that is set stays, so that the result
    differs from all that the release could have read.
    """
    old = copy.deepcopy(dict(parts))
    for part, key in (path.split(".") for path in _LATER):
        if key not in said[part]:
            del old[part][key]
    if old["corosync"]["transport"] == "auto":
        old["corosync"]["transport"] = "knet"
    return list(old.values())
