"""Compiling pillars on the master. This file imports little, so that it can begin early."""

from __future__ import annotations

import os
import signal
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from importlib import import_module
from multiprocessing.connection import Connection, Pipe
from typing import Any

from kvmha.core.memo import seldom_collected
from kvmha.jobs.salt_adapter.log import keep_quiet

_ahead: list[Connection] = []  # has the one result of ``ahead``, until that is taken


def compiled(
    opts: Mapping[str, Any], minion: str, *, is_fresh: bool = True, is_stored: bool = True
) -> dict[str, Any]:
    """Return the pillar that the master has for ``minion``, which may be the master itself.

    With ``pillar_cache``, a fresh one replaces the cached one, which orchestrations read. Salt 3008
    also writes it to ``minion_data_cache``. Without ``is_stored``, neither cache is used.
    """
    import salt.pillar  # noqa: PLC0415 - the library loads without Salt
    from salt.utils.minions import get_minion_data  # noqa: PLC0415

    grains = opts["grains"] if minion == opts["id"] else get_minion_data(minion, opts)[1] or {}
    if not is_stored:
        opts = {**opts, "pillar_cache": False, "minion_data_cache": False}
    if not {"git", "gitfs"} & {*opts.get("fileserver_backend", ())}:
        opts = {**opts, "disable_fileservers": ["gitfs"]}  # or Salt 3008 imports GitPython
    environment = {"saltenv": opts["saltenv"], "pillarenv": opts.get("pillarenv")}
    is_cleaned = is_fresh and bool(opts.get("pillar_cache"))
    compiler = salt.pillar.get_pillar(opts, grains, minion, clean_cache=is_cleaned, **environment)
    return dict(compiler.compile_pillar())


def with_grains(opts: Mapping[str, Any]) -> dict[str, Any]:
    """Return the master's ``opts`` with its grains."""
    import salt.loader  # noqa: PLC0415

    # A master's options lack this default, and each of its addresses would be looked up in DNS.
    return {**opts, "grains": salt.loader.grains({"enable_fqdns_grains": False, **opts})}


def of_master(opts: Mapping[str, Any]) -> tuple[dict[str, Any], dict[str, Any]]:
    """Return ``with_grains(opts)``, and the master's own pillar."""
    if _ahead:
        with suppress(EOFError):  # the fork has failed; the same error is then raised here
            grains, pillar = _ahead.pop().recv()
            return {**opts, "grains": grains}, pillar
    own = with_grains(opts)
    return own, compiled(own, own["id"])


@contextmanager
def ahead(opts: Mapping[str, Any]) -> Iterator[None]:
    """Let a fork do the first ``of_master`` of the block, while this process imports the library.

    That is only for commands that look. One that changes VMs must notice each edit of their files
    from before the compilation on: see ``with_current_pillar``.
    """
    with seldom_collected():
        import_module("salt.minion")  # both processes need it
    reader, writer = Pipe(duplex=False)
    if not (child := os.fork()):
        try:
            reader.close()
            keep_quiet(opts)
            own, pillar = of_master(opts)
            writer.send((own["grains"], pillar))
        finally:
            os._exit(0)
    writer.close()
    _ahead.append(reader)
    try:
        yield
    finally:
        _ahead.clear()
        reader.close()
        os.kill(child, signal.SIGTERM)  # unlike SIGKILL, it lets git_pillar remove its locks
        os.waitpid(child, 0)
