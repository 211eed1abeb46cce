"""Replaces the pillar in a minion's memory with a fresh one from the master."""

from __future__ import annotations

from collections.abc import Callable, Mapping, MutableMapping
from typing import Any

from kvmha.stack.pillar.document import FROM_MASTER


def renew(
    opts: Mapping[str, Any], pillar: MutableMapping[str, Any], refresh: Callable[[], object]
) -> None:
    """Fetch kvmha's keys from the master into ``pillar``; call ``refresh`` if any has changed.

    Salt compiles a fresh pillar for states, but other functions get the minion's cached one.
    Comparing digests is not enough, because a digest omits passwords and some keys. A document that
    the master has sent is never replaced.
    """
    if not opts.get("master_uri") or FROM_MASTER in pillar:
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
