"""Where a Salt master keeps its keys; ``opts`` are its options.

``_executors/kvmha_signed.py`` knows the place of accepted keys, too, without this library.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Any

from kvmha.core.errors import Refused

SYNDIC = "kvmha cannot verify responses through a Salt syndic"


def folder(opts: Mapping[str, Any]) -> Path:
    """Return the folder with the minions' keys; the masters of a master cluster share one."""
    return Path(opts.get("cluster_pki_dir") or opts.get("pki_dir", ""))


def accepted(opts: Mapping[str, Any], minion: str) -> Path:
    """Return the file with the public key of ``minion``, once it is accepted."""
    return folder(opts) / "minions" / minion


def private_key(opts: Mapping[str, Any]) -> Path:
    """Return the file with the key by which minions know this master."""
    return folder(opts) / ("cluster.pem" if opts.get("cluster_id") else "master.pem")


def former_keys(opts: Mapping[str, Any]) -> tuple[Path, ...]:
    """Return the other private keys that backups may be sealed with.

    These are copies from former masters, and the key that this one used before it joined a
    master cluster.
    """
    paths = [*sorted(folder(opts).glob("former-*.pem")), Path(opts["pki_dir"], "master.pem")]
    return tuple(path for path in paths if path != private_key(opts) and path.exists())


def refuse_unverifiable(opts: Mapping[str, Any], minions: Collection[str]) -> None:
    """Raise Refused if the master's setup is why it has no key file for any of ``minions``."""
    driver = opts.get("keys.cache_driver", "localfs_key")
    if any(accepted(opts, minion).exists() for minion in minions):
        return
    if driver != "localfs_key":
        raise Refused(
            f"kvmha cannot verify responses with keys.cache_driver: {driver}",
            hint="set keys.cache_driver: localfs_key in the master's configuration",
        )
    if opts.get("order_masters"):
        raise Refused(
            f"this master has order_masters set, and no key of {', '.join(minions)}: {SYNDIC}",
            hint="install and run kvmha on the master that accepted the nodes' keys",
        )
