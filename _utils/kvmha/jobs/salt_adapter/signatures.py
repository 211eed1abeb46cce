"""Signatures of minions, made and checked by the executor ``kvmha_signed``."""

from __future__ import annotations

import functools
from collections.abc import Callable, Mapping
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.salt_commands import fetch_modules

EXECUTOR = "kvmha_signed"


def signer(opts: Mapping[str, Any]) -> Callable[..., str]:
    """Return what signs its arguments, data for JSON, on a minion; ``opts`` are the minion's."""
    return functools.partial(_loaded(opts, "sign"), opts)


def checker(opts: Mapping[str, Any]) -> Callable[..., bool]:
    """Return what tells whether a minion has signed something; ``opts`` are the master's.

    Its arguments are the minion's id, the signature and what was signed.
    """
    return functools.partial(_loaded(opts, "is_signed"), opts)


def unpacked(opts: Mapping[str, Any], signed: Mapping[str, Any]) -> tuple[Any, Any]:
    """Return answer and success of a large answer whose signature holds; an error if trimmed."""
    answer, success = _loaded(opts, "unpack")(
        opts, *map(signed.get, ("packed", "answer", "success"))
    )
    return answer, success


def _loaded(opts: Mapping[str, Any], name: str) -> Any:
    """Return a function of the executor; KvmhaError where Salt does not find it."""
    from salt.loader import executors  # noqa: PLC0415 - the library loads without Salt

    try:
        return executors(opts)[f"{EXECUTOR}.{name}"]
    except KeyError:
        command = fetch_modules(on_master=opts.get("__role") == "master")
        raise KvmhaError(
            f"Salt cannot find kvmha's executor {EXECUTOR}",
            hint="make kvmha's _executors directory available as salt://_executors, then run "
            f"{command}",
        ) from None
