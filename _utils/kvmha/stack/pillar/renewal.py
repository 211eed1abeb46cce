"""The pillar that the master would send now, in the place of the one in a minion's memory."""

from __future__ import annotations

from collections.abc import Callable, Mapping, MutableMapping
from typing import Any


def renew(
    opts: Mapping[str, Any], pillar: MutableMapping[str, Any], refresh: Callable[[], object]
) -> None:
    """Update kvmha's keys in ``pillar`` for this job; if any has changed, ``refresh`` the minion's.

    States always get a new pillar, other functions the one that the minion has read last. The
    digest of a document cannot replace this: it leaves out keys and passwords.
    """
    if not opts.get("master_uri"):
        return
    import salt.pillar  # noqa: PLC0415 - the library loads without Salt

    environment = {"saltenv": opts["saltenv"], "pillarenv": opts.get("pillarenv")}
    compiler = salt.pillar.get_pillar(dict(opts), dict(opts["grains"]), opts["id"], **environment)
    try:
        new = compiler.compile_pillar()
    finally:
        compiler.destroy()
    ours = (key for key in {*new, *pillar} if str(key).startswith(("kvmha", "_errors")))
    changed = [key for key in ours if new.get(key) != pillar.get(key)]
    for key in changed:
        if key in new:
            pillar[key] = new[key]
        else:
            del pillar[key]
    if changed:
        refresh()
