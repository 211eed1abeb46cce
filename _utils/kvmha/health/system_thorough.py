"""The slow part of a look: files that all nodes share, the CIB's faults, fencing devices."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from dataclasses import replace
from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.core.in_parallel import at_once
from kvmha.core.runner import Runner
from kvmha.core.values import canonical
from kvmha.corosync import format_conf as corosync_conf
from kvmha.corosync import system as corosync
from kvmha.fencing import system_fencer as fencer
from kvmha.health.leader import seen_by
from kvmha.health.snapshot import (
    ObservedNode,
)
from kvmha.host import format_sysconfig as sysconfig
from kvmha.host import system as host
from kvmha.pacemaker import system as pacemaker
from kvmha.spec.cluster import ClusterSpec
from kvmha.storage import system_marks as marks

_EXAMINE_SECONDS = 300.0  # a fencing device may take ``fencer.answers`` 150 s
_VERIFY, _FENCING = "crm_verify", "fencing devices"


def examine(
    runner: Runner, spec: ClusterSpec, observed: ObservedNode, shared_files: Iterable[str]
) -> ObservedNode:
    """Return ``observed`` with what takes longer to see: all of a thorough look.

    ``shared_files`` are the paths of those that all nodes have. The leader asks the fencing
    devices: many programs, one answer for the whole cluster.
    """
    readers: dict[str, Callable[[], Any]] = {
        "files": lambda: {path: _content(path) for path in shared_files},
        "test files": lambda: marks.read(spec),
        _VERIFY: lambda: pacemaker.verify(runner),
    }
    if observed.name == seen_by(spec, observed):
        names = [node.name for node in spec.nodes]
        readers[_FENCING] = lambda: fencer.answers(runner, names)["problems"]
    results, errors = at_once(readers, _EXAMINE_SECONDS)
    return replace(
        observed,
        files=results.get("files", {}),
        test_files=results.get("test files", {}),
        faults={name: tuple(results[name]) for name in (_VERIFY, _FENCING) if name in results},
        errors={**observed.errors, **errors},
    )


def _content(path: str) -> str:
    """Return a digest of what has to be equal on all nodes; pcs names each node in ``SBD_OPTS``."""
    text = files.read(path) if Path(path).name in ("sbd", "corosync.conf") else None
    if text is None:
        return host.fingerprint(path)
    if Path(path).name == "corosync.conf":  # each tool has its own layout
        flat = corosync_conf.flatten(corosync_conf.parse(text))
        settings = {key: canonical(value) for key, value in flat.items()}
    else:
        settings = sysconfig.parse(text)
        settings["SBD_OPTS"] = re.sub(r"-n\s*\S+", "", settings.get("SBD_OPTS", "")).strip()
        settings.pop("SBD_WATCHDOG_DEV", None)  # it depends on each host's hardware
    return corosync.sha256(repr(sorted(settings.items())))
