"""Reading the cluster's configuration on this node, and finding who last changed a value."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any

from kvmha.core import files, xml_text
from kvmha.core.immutable import immutable
from kvmha.core.in_parallel import at_once
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec, xml_path
from kvmha.operations.config_backup import lvm
from kvmha.stack.corosync import corosync
from kvmha.stack.disks.format_written import RECORD
from kvmha.stack.fencing import sbd
from kvmha.stack.host import host
from kvmha.stack.pacemaker import archive, pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.storage.ocfs2 import desired_o2cb

_SECONDS = 30.0
_FILES = {
    "corosync.conf:": corosync.CONF,
    "corosync:authkey": corosync.AUTHKEY,
    "hosts:": Path(host.HOSTS),
}


@immutable
class NodeConfig:
    """The settings that locate and read the configuration of the node ``name``.

    ``secrets`` holds the parameter names and values that count as passwords.
    """

    spec: ClusterSpec
    name: str
    sbd_config: str
    secrets: Collection[str] = ()
    fencing_agent: str = ""  # this platform's fence agent for SBD

    @property
    def paths(self) -> dict[str, Path]:
        """The path of each backup object that is a file; VMs on unmounted storage are omitted."""
        paths = {
            f"corosync.conf/{self.name}": corosync.CONF,
            f"authkey/{self.name}": corosync.AUTHKEY,
            f"sbd/{self.name}": Path(self.sbd_config),
            f"cluster.conf/{self.name}": Path(desired_o2cb.CONF),
        }
        mounts = host.mounts()
        for vm in (*self.spec.vms, *self.spec.former_vms):
            if (filesystem := self.spec.filesystem_of(vm)) and filesystem.mount in mounts:
                paths[f"domain/{vm.name}"] = Path(xml_path(self.spec, vm))
                paths[f"disks.json/{vm.name}"] = Path(self.spec.folder_of(vm), RECORD)
        return paths

    def configuration(self, text: str) -> Any:
        """Return the configuration section of the CIB ``text``, with passwords marked secret."""
        configuration = cib.parse(text).find("configuration")
        for pair in configuration.iterfind(".//instance_attributes/nvpair"):
            if pair.get("name") in self.secrets or pair.get("value") in self.secrets:
                pair.set(cib.SECRET, "true")
        return configuration


@immutable
class Collected:
    """One node's part of a configuration backup.

    ``objects`` maps each object's name to its text. ``errors`` has the error for each object that
    could not be read. ``live`` is True if the CIB came from a running Pacemaker.
    """

    objects: dict[str, str]
    errors: dict[str, str]
    live: bool


def collect(runner: Runner, here: NodeConfig) -> Collected:
    """Return this node's part of a backup.

    Without a running Pacemaker the CIB is the one on this node's disk.
    """
    readers: dict[str, Callable[[], str | None]] = {
        name: partial(read, path) for name, path in here.paths.items()
    }
    readers["cib"] = partial(pacemaker.query, runner)
    for disk in here.spec.fencing.disks:
        readers[f"sbd-header/{Path(disk).name}"] = partial(_sbd_header, disk)
    for group in here.spec.storage.volume_groups:
        readers[f"lvm/{group.name}"] = partial(lvm.read, runner, group.name)
    objects, errors = at_once(readers, _SECONDS)
    live = objects.pop("cib", None)
    if text := live or host.cib():
        objects["cib"] = xml_text.indented(here.configuration(text))
    existing = {name: text for name, text in objects.items() if text is not None}
    return Collected(existing, errors, bool(live))


def read(path: Path) -> str | None:
    """Return a file byte for byte, which a key needs: ``files.read`` changes line ends."""
    try:
        with files.reading(path) as stream:
            return stream.read().decode(errors="surrogateescape")
    except FileNotFoundError:
        return None


def _sbd_header(disk: str) -> str | None:
    header, slots = sbd.read_header(disk) if Path(disk).exists() else (None, {})
    if header is None:
        return None
    return f"uuid: {header.uuid}\ntimeouts: {header.timeouts}\nslots: {' '.join(slots)}\n"


def history(here: NodeConfig, addresses: Collection[str]) -> dict[str, tuple[float, str]]:
    """Return the time and author of the last change to each setting in ``addresses``, if known.

    Pacemaker records user, program and node. For a file, only the time of its last write is known.
    """
    known = archive.authors([address for address in addresses if address.startswith("cib:")])
    paths = _FILES | {f"sysconfig:{here.sbd_config}:": Path(here.sbd_config)}
    paths |= {
        re.sub("^domain/(.*)", r"domain:\1:", name): path for name, path in here.paths.items()
    }
    for address in addresses:
        for path in (path for prefix, path in paths.items() if address.startswith(prefix)):
            with suppress(OSError):
                known[address] = (path.stat().st_ctime, f"someone who wrote {path}")
    return known
