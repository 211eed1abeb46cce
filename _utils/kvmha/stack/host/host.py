"""Reads this host's state without running commands, and edits kvmha's part of system files."""

from __future__ import annotations

import hashlib
import os
import socket
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from kvmha.core import files, limits, marked_block, secrets, values
from kvmha.core.memo import cached_query
from kvmha.core.plan import Change, Plan
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.host import format_fstab, format_hosts, format_sysconfig

HOSTS = "/etc/hosts"
CIB = "/var/lib/pacemaker/cib/cib.xml"


def unwritable(*folders: str, least: int = 16 * values.MIB) -> Iterator[str]:
    """Yield a problem for each filesystem that holds one of ``folders`` and is read-only or full.

    A filesystem is full if it has no free inodes, or less than ``least`` bytes free. The blocks
    reserved for root do not count as free, because Pacemaker does not write the CIB as root. Writes
    nothing.
    """
    existing = [folder for folder in folders if Path(folder).is_dir()]
    problems: dict[int, str] = {}
    for folder in existing:
        status = os.statvfs(folder)
        if status.f_flag & os.ST_RDONLY:
            text = f"{folder} is read-only (hint: check findmnt -T {folder} and dmesg)"
        elif status.f_bavail * status.f_frsize < least or (status.f_files and not status.f_favail):
            text = (
                f"the filesystem of {folder} is full (hint: check df -h {folder} and df -i "
                f"{folder})"
            )
        else:
            continue
        problems.setdefault(status.f_fsid, text)
    yield from problems.values()


def was_node() -> bool:
    """Tell whether this host has been a node of a cluster: Pacemaker has run here before."""
    return Path(CIB).exists()


def cib() -> str:
    """Return the XML of the CIB saved on this host's disk; empty if Pacemaker never ran here."""
    return files.read(CIB, limits.CIB) or ""


def memory(kind: str = "MemTotal") -> int:
    """Return this host's memory in bytes; 0 if the kernel does not report it.

    ``kind`` selects the key of /proc/meminfo, such as MemAvailable.
    """
    known = values.pairs(files.read("/proc/meminfo") or "", ":")
    return int(known.get(kind, "0").split()[0]) * 1024


def time_zone() -> str:
    """Return the offsets from UTC that local time has in the coming year: ``+0100/+0200``."""
    time.tzset()  # the zone may have changed since this process began
    months = (time.localtime(time.time() + 30 * 86_400 * month) for month in range(12))
    return "/".join(sorted({time.strftime("%z", it) for it in months}))


def uptime() -> float:
    """Return the seconds since boot, unaffected by changes of the system clock."""
    return float((files.read("/proc/uptime") or "0").split()[0])


def has_address(address: str) -> bool:
    """Return True if the IP ``address`` belongs to this host, tested by binding a socket to it."""
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    with socket.socket(family, socket.SOCK_DGRAM) as probe:
        try:
            probe.bind((address, 0))
        except OSError:
            return False
    return True


@cached_query
def mounts() -> dict[str, dict[str, str]]:
    """Return mount point -> ``device`` and ``type``."""
    return format_fstab.mounts(files.read("/proc/self/mounts") or "")


def type_at(point: str) -> str:
    """Return the type of the filesystem that is mounted at ``point``, or nothing."""
    return mounts().get(point, {}).get("type", "")


def mount_options(point: str) -> list[str]:
    """Return the options of the filesystem that is mounted at ``point``."""
    return format_fstab.options(files.read("/proc/self/mounts") or "", point)


def has_one_label(point: str) -> bool:
    """Return True if the mount at ``point`` has a fixed SELinux label (the option ``context=``)."""
    return any(option.startswith("context=") for option in mount_options(point))


def fingerprint(path: str) -> str:
    """Return the SHA-256 of a file, empty when it does not exist."""
    try:
        return hashlib.sha256(Path(path).read_bytes()).hexdigest()
    except FileNotFoundError:
        return ""


def write_settings(config: str, changes: Sequence[Change], root: Path) -> None:
    """Apply ``changes`` to the sysconfig file ``config``; changes to other files are skipped."""
    path = files.below(root, config)
    text = files.read(path) or ""
    if (new := format_sysconfig.edit(text, config, changes)) != text:
        files.write(path, new)


def plan_block(path: str, lines: list[str], *, name: str) -> Plan:
    """Plan to set kvmha's marked block in ``path`` to ``lines``; ``name`` labels the change."""
    text = files.read(path) or ""
    old = marked_block.lines_of(text)
    if old == (lines or None):
        return Plan()
    change = Change.between(name, "\n".join(old or []) or None, "\n".join(lines) or None)
    return Plan((change,), secrets.fingerprint(text))


def write_block(path: str, lines: list[str]) -> None:
    """Set kvmha's marked block in the file ``path`` to ``lines``; keep the rest of the file."""
    files.write(path, marked_block.replace(files.read(path) or "", lines))


def plan_names(spec: ClusterSpec, path: str = HOSTS) -> Plan:
    """Plan to list every node in ``/etc/hosts`` with its address on corosync link 0."""
    text = files.read(path) or ""
    addresses = {node.name: node.links[0] for node in spec.nodes}
    notes = tuple(
        f"{path} has a conflicting entry outside the kvmha block: {line}"
        for line in format_hosts.contradictions(text, addresses)
    )
    return plan_block(path, format_hosts.block(addresses), name="hosts:cluster").noted(*notes)


def apply_names(spec: ClusterSpec, path: str = HOSTS) -> None:
    """Write every node's name and link 0 address to kvmha's block in ``/etc/hosts``."""
    write_block(path, format_hosts.block({node.name: node.links[0] for node in spec.nodes}))
