"""The slow reader: files that all nodes share, the CIB's faults, fencing devices."""

from __future__ import annotations

import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.core.in_parallel import at_once
from kvmha.core.unknown import Unknown
from kvmha.core.values import canonical
from kvmha.observing.facts.aspects import Crm, Examination
from kvmha.observing.facts.leader import leader
from kvmha.observing.readers.look import Look
from kvmha.stack.corosync import corosync
from kvmha.stack.corosync import format_conf as corosync_conf
from kvmha.stack.fencing import fencer
from kvmha.stack.host import format_sysconfig as sysconfig
from kvmha.stack.host import host
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.resources.fencing import for_dead_hosts
from kvmha.stack.storage import marks

_SECONDS = 300.0  # a fencing device may take ``fencer.answers`` 150 s
_VERIFY, _FENCING = "crm_verify", "fencing devices"


def examination(look: Look, crm: Crm | Unknown) -> Examination | Unknown:
    """Examine this node. The leader also asks the fencing devices, for the whole cluster."""
    if isinstance(crm, Unknown):
        return crm
    paths = look.here.minion.platform.shared_files
    readers: dict[str, Callable[[], Any]] = {
        "files": lambda: {path: settings_digest(path) for path in paths},
        "test files": lambda: marks.read(look.spec),
        _VERIFY: lambda: pacemaker.verify(look.runner),
    }
    names = [node.name for node in look.spec.nodes]
    if look.here.node == leader(names, crm.online, crm.flags):
        insufficient = for_dead_hosts(look.spec)
        readers[_FENCING] = lambda: fencer.answers(look.runner, names, insufficient)["problems"]
    results, errors = at_once(readers, _SECONDS)
    faults = {name: tuple(results[name]) for name in (_VERIFY, _FENCING) if name in results}
    return Examination(results.get("files", {}), results.get("test files", {}), faults, errors)


def settings_digest(path: str) -> str:
    """Return a digest of the settings that all nodes share; pcs names each node in ``SBD_OPTS``."""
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
