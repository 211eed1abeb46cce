"""Whether the pillar that a minion has in memory is still the one that the master would send."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any


def is_outdated(opts: Mapping[str, Any], pillar: Mapping[str, Any]) -> bool:
    """Tell whether keys or passwords have changed: the digest of a document leaves those out.

    States always get a new pillar, other functions the one that the minion has read last.
    """
    if not opts.get("master_uri"):
        return False
    import salt.pillar  # noqa: PLC0415 - the library loads without Salt

    environment = {"saltenv": opts["saltenv"], "pillarenv": opts.get("pillarenv")}
    compiler = salt.pillar.get_pillar(dict(opts), dict(opts["grains"]), opts["id"], **environment)
    try:
        new = compiler.compile_pillar()
    finally:
        compiler.destroy()
    ours = (key for key in {*new, *pillar} if str(key).startswith("kvmha"))
    return any(new.get(key) != pillar.get(key) for key in ours)
