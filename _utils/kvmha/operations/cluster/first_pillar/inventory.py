"""The reports of bare hosts, and their common networks, disks and devices.

A report is not trusted. The master renders the pillar with Jinja, comments included, so only
addresses, numbers and plain names get from a report into the file. Free text is for the terminal.
"""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Iterable, Mapping

from kvmha.core import printable
from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.values import rounded_size

BY_ID = "/dev/disk/by-id"
SOFTDOG = "softdog"
NAME = re.compile(r"\w[\w.-]{0,252}", re.ASCII)
# Names that come from the storage itself, the best first. Others (dm-name-, md-) come from a host.
_STABLE = ("dm-uuid-mpath-", "scsi-3", "wwn-", "nvme-eui.", "nvme-", "scsi-", "virtio-")
_WHOLE_DISK = re.compile(r"(?!.*-part\d+$)[\w.:+=@-]{1,255}", re.ASCII)
_WWID = re.compile(r"[23][0-9a-f]{16,32}")


@immutable
class Disk:
    """A disk of one host: ``names`` are below ``BY_ID``, ``content`` is empty for a blank one."""

    names: tuple[str, ...]
    size: int
    wwid: str
    paths: int
    is_multipath: bool
    content: str


@immutable
class Address:
    """An address with its prefix length; ``is_dynamic`` if it expires, as with DHCP."""

    cidr: str
    interface: str
    is_dynamic: bool


@immutable
class Host:
    """The report of one host; ``watchdogs`` maps each hardware watchdog to its kernel module."""

    has_single_lines = True

    hostname: str
    platform: str
    corosync: int
    filesystems: tuple[str, ...]
    has_kvm: bool
    was_node: bool
    addresses: tuple[Address, ...]
    bridges: tuple[str, ...]
    disks: tuple[Disk, ...]
    watchdogs: Mapping[str, str]
    has_softdog: bool


Hosts = Mapping[str, Host]  # by minion id


@immutable
class SharedDisk:
    """A disk that all hosts have.

    ``obstacle`` is why it cannot be used. ``unjoined_wwid`` is its WWID if it has several paths
    that multipath has yet to join.
    """

    path: str
    size: int = 0
    paths: int = 1
    has_wwid: bool = False
    unjoined_wwid: str = ""
    obstacle: str = ""

    def __str__(self) -> str:
        details = [rounded_size(self.size), self.obstacle or "blank"]
        details += [f"{self.paths} paths"] if self.paths > 1 else []
        details += ["multipath will be configured"] if self.unjoined_wwid else []
        return ", ".join(details if self.has_wwid else [*details, "no WWID"])


def check(minion: str, host: Host) -> None:
    """Raise KvmhaError unless the names and addresses in a report are safe in a pillar."""
    names = (host.hostname, *host.watchdogs, *filter(None, host.watchdogs.values()))
    faults = [f"{name!r} is not a valid name" for name in names if not NAME.fullmatch(str(name))]
    faults += [f"{it.cidr!r} is no address" for it in host.addresses if not _is_address(it.cidr)]
    if faults:
        hint = f"see: salt {minion} kvmha_observe.inventory"
        raise KvmhaError(f"{minion}: invalid report: {printable.short(faults[0])}", hint=hint)


def _is_address(cidr: str) -> bool:
    """Python accepts any text as the zone of an IPv6 address."""
    try:
        return "%" not in str(ipaddress.ip_interface(cidr))
    except ValueError:
        return False


def stable_names(names: Iterable[str]) -> tuple[str, ...]:
    """Return the ``names`` that identify a whole disk on every host, the best first."""
    whole = sorted(filter(_WHOLE_DISK.fullmatch, names))
    ranked = (name for prefix in _STABLE for name in whole if name.startswith(prefix))
    return tuple(dict.fromkeys(ranked))


def common(lists: Iterable[Iterable[str]]) -> list[str]:
    """Return the items that all ``lists`` have, in the order of the first."""
    first, *others = map(dict.fromkeys, lists)
    return [item for item in first if all(item in other for other in others)]


def ip(address: Address) -> str:
    """Return ``address`` without its prefix length."""
    return str(ipaddress.ip_interface(address.cidr).ip)


def networks(hosts: Hosts) -> dict[str, dict[str, Address]]:
    """Return network -> minion -> address, for networks where each host has its own address.

    A network that is private to each host, such as libvirt's, has the same address everywhere.
    """
    members: dict[str, dict[str, Address]] = {}
    for minion, host in hosts.items():
        for address in sorted(host.addresses, key=lambda address: address.is_dynamic):
            network = str(ipaddress.ip_interface(address.cidr).network)
            members.setdefault(network, {}).setdefault(minion, address)
    return {
        network: addresses
        for network, addresses in members.items()
        if len(set(map(ip, addresses.values()))) == len(hosts)
    }


def shared_disks(hosts: Hosts) -> list[SharedDisk]:
    """Return the disks that all hosts have, the smallest first; without a WWID the name counts."""
    views: dict[str, dict[str, Disk]] = {}
    for minion, host in hosts.items():
        # A disk can be listed once for each path: a path that is in use comes last, and counts.
        for disk in sorted(host.disks, key=lambda disk: disk.content):
            if names := stable_names(disk.names):
                views.setdefault(disk.wwid or names[0], {})[minion] = disk
    shared = (_shared(disks) for disks in views.values() if len(disks) == len(hosts))
    return sorted(shared, key=lambda disk: (disk.size, disk.path))


def _shared(views: Mapping[str, Disk]) -> SharedDisk:
    disks = list(views.values())
    first, names = disks[0], stable_names(common(disk.names for disk in disks))
    is_unjoined = any(disk.paths > 1 and not disk.is_multipath for disk in disks)
    can_join = _WWID.fullmatch(first.wwid) and all(disk.paths > 1 for disk in disks)
    obstacles = [f"{minion}: {disk.content}" for minion, disk in views.items() if disk.content]
    if len({disk.size for disk in disks}) > 1:
        obstacles.append("the size differs between hosts")
    if not names:
        obstacles.append("the name differs between hosts")
    if is_unjoined and not can_join:
        obstacles.append("configure multipath first")
    return SharedDisk(
        path=f"{BY_ID}/{(names or stable_names(first.names))[0]}",
        size=first.size,
        paths=max(disk.paths for disk in disks),
        has_wwid=bool(first.wwid),
        unjoined_wwid=first.wwid if is_unjoined and not obstacles else "",
        obstacle=printable.short(obstacles[0]) if obstacles else "",
    )


def watchdogs(hosts: Hosts) -> dict[str, str]:
    """Return device, or softdog -> kernel module; the module is empty if the hosts differ."""
    usable = {}
    for name in common(host.watchdogs for host in hosts.values()):
        modules = {host.watchdogs[name] for host in hosts.values()}
        usable[f"/dev/{name}"] = modules.pop() if len(modules) == 1 else ""
    if not usable and all(host.has_softdog for host in hosts.values()):
        usable[SOFTDOG] = SOFTDOG
    return usable


def bridges(hosts: Hosts) -> list[str]:
    """Return the bridges that all hosts have, except those of libvirt and Docker."""
    names = filter(NAME.fullmatch, common(host.bridges for host in hosts.values()))
    return [name for name in names if not name.startswith(("virbr", "docker"))]
