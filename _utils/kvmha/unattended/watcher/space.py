"""The lasting problems of filesystems that run full, and of the VMs that this halts."""

from __future__ import annotations

import functools
import logging
import threading
import time
from collections.abc import Collection, Iterator, Mapping
from pathlib import Path
from typing import Any

from kvmha.core import files, xml_text
from kvmha.core.allowance import GROW
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.stack.agents.state import USED
from kvmha.stack.host import host
from kvmha.stack.notifications import outbox
from kvmha.stack.notifications.condition import Condition
from kvmha.stack.pacemaker import format_tools
from kvmha.stack.storage.format_health import FILLING
from kvmha.stack.storage.health import used_share
from kvmha.stack.vms.libvirt import paused

log = logging.getLogger(__name__)

FILESYSTEM_FILLING, VM_PAUSED = "filesystem_filling", "vm_paused"
SERIAL_LOG_CLOSED = "serial_log_closed"

_FILLING = "/run/kvmha/filling"  # for each resource: "SHARE MOUNT"
_PAUSED = "/run/kvmha/io-paused"  # for each VM: when it was last seen paused
_CLOSED = "/run/kvmha/serial-log-closed"  # written by the agent VirtualDomain
_DIRECTORY = "string(//primitive[@id=$id]/instance_attributes/nvpair[@name='directory']/@value)"
_RELIEVED = 0.85  # used share
MEASURE_SECONDS = 30.0
STEADY_SECONDS = 60.0  # a VM that pauses again sooner has the same problem still


def conditions(runner: Runner, root: Path, status: Mapping[str, Any]) -> list[Condition]:
    """Return the problems as last measured; the measuring itself goes on in threads."""
    if not (settings := outbox.read_settings(root)):
        return []
    if status["running"] and status["dc"]:
        _survey(runner, root, status, settings.node)
    return [*_filling(root), *_paused(root, settings.node), *_closed(root)]


def _filling(root: Path) -> Iterator[Condition]:
    for text in _records(root, _FILLING).values():
        share, _, mount = text.partition(" ")
        yield Condition(
            FILESYSTEM_FILLING,
            mount,
            f"Filesystem {mount} is {float(share):.0%} full. VMs pause when it is full: free some "
            f"space, or {GROW}",
            f"Filesystem {mount} is no longer running full.",
        )


@functools.lru_cache(maxsize=1)
def _read_paused(root: Path, _version: float) -> tuple[str, ...]:
    return paused.by_io_error(root)


def _paused(root: Path, node: str) -> Iterator[Condition]:
    folder, now = files.below(root, _PAUSED), time.monotonic()
    for vm in _read_paused(root, paused.version(root)):
        files.write(folder / vm, str(now))
    for vm, seen in _records(root, _PAUSED).items():
        if now > float(seen) + STEADY_SECONDS:
            files.remove(folder / vm)
            continue
        yield Condition(
            VM_PAUSED,
            vm,
            f"{vm} is paused on {node}: its storage is full or gives errors. It resumes by itself "
            "when it can write again.",
            f"{vm} is no longer paused by an I/O error on {node}.",
            is_local=True,
        )


def _closed(root: Path) -> Iterator[Condition]:
    for vm in _records(root, _CLOSED):
        yield Condition(
            SERIAL_LOG_CLOSED,
            vm,
            f"libvirt has closed the serial log of {vm} after a failed write, so its serial check "
            "is off. Move or restart the VM to turn it on again.",
            f"The serial check of {vm} is on again.",
            is_local=True,
        )


def _records(root: Path, folder: str) -> dict[str, str]:
    paths = sorted(files.below(root, folder).glob("[!.]*"))
    return {path.name: text for path in paths if (text := files.read(path))}


def _survey(runner: Runner, root: Path, status: Mapping[str, Any], node: str) -> None:
    """Keep one thread for each filesystem: one that hangs holds up only its own."""
    mounted: dict[str, set[str]] = {}
    for item in status["resources"]:
        if (item["agent"] or "").endswith(":Filesystem"):
            hosts = mounted.setdefault(item["id"].partition(":")[0], set())
            hosts.update(item["nodes"] if item["role"] == "Started" else ())
    for removed in _records(root, _FILLING).keys() - mounted.keys():
        files.remove(files.below(root, _FILLING) / removed)

    def look(resource: str, hosts: set[str]) -> None:
        try:
            _update(runner, root, resource, node, hosts)
        except (KvmhaError, OSError) as error:  # lost storage has its own message
            log.debug("cannot measure %s: %s", resource, error)
        threading.Event().wait(MEASURE_SECONDS)

    busy = {thread.name for thread in threading.enumerate()}
    for resource, hosts in mounted.items():
        if hosts and (name := f"space:{resource}@{node}") not in busy:
            threading.Thread(target=look, args=(resource, hosts), name=name, daemon=True).start()


def _update(runner: Runner, root: Path, resource: str, node: str, hosts: Collection[str]) -> None:
    """The DC may not have the filesystem mounted. It then learns the share from those who have."""
    cib = xml_text.parse(host.cib(), "the CIB")
    mount = str(cib.xpath(_DIRECTORY, id=resource))
    attribute = ["attrd_updater", "--name", f"{USED}{resource}"]
    if node not in hosts:
        reports = format_tools.reports(
            runner.run([*attribute, "--query", "--all"], timeout=30).stdout
        )
        if shares := [float(share) for name, share in reports.items() if name in hosts]:
            _record(root, resource, mount, max(shares))
        return
    share = round(used_share(mount), 2)
    if Path(mount).is_mount():  # else that was the filesystem below it
        _record(root, resource, mount, share)
        runner.run([*attribute, "--private", "--update", str(share)], timeout=30)


def _record(root: Path, resource: str, mount: str, share: float) -> None:
    path = files.below(root, _FILLING) / resource
    if share >= (_RELIEVED if path.exists() else FILLING):
        files.write(path, f"{share} {mount}")
    else:
        files.remove(path)
