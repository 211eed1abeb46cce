"""What a host says of itself before a deployment; ``host`` collects most of it."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import KW_ONLY, field

from kvmha.core.immutable import immutable
from kvmha.observing.facts.aspects import Disk
from kvmha.stack.storage.growth.desired import Layer


@immutable
class HostDisks:
    """The pillar's disks by path. ``pending`` are logins and multipath names that are to come."""

    devices: Mapping[str, Disk]
    initiator: str | None = None
    pending: tuple[str, ...] = ()
    sbd_runs: bool = False


@immutable
class HostFacts(HostDisks):
    """A fact has a default only if a host may omit it, or if that permits nothing dangerous."""

    _: KW_ONLY
    version: str
    hostname: str
    time: float
    kvm: bool
    corosync: int
    addresses: tuple[str, ...]
    in_use: tuple[str, ...]  # sentences
    was_node: bool
    key: str = ""  # the fingerprint of the corosync key that it uses in this cluster
    time_zone: str = ""  # its offsets from UTC
    leases: bool = False
    accepts_leases: bool = False  # libvirt has no lock manager, or the one that kvmha configures
    domains: tuple[str, ...] = ()  # those that run, or that libvirt starts at boot
    memory: int = 0
    huge_pages: int = 0  # bytes of that memory
    linked: Mapping[str, str] = field(default_factory=dict)  # mount point -> its real path
    hidden: Mapping[str, str] = field(default_factory=dict)  # mount point -> a local file in it
    open_volumes: Mapping[str, str] = field(default_factory=dict)  # absent ones -> their users
    refused: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()
    path_problems: tuple[str, ...] = ()
    path_notes: tuple[str, ...] = ()
    layers: tuple[Layer, ...] = ()  # with the sizes that a deployment would give their devices
    # Only with SBD:
    watchdog: bool = False
    watchdog_device: str = ""
    watchdog_module: bool = True
    watchdog_users: tuple[str, ...] = ()
    watchdog_denied: str = ""
    # Only for DLM over several links:
    sctp: bool | None = None
    locks_over: str = ""
    tcp_over_links: bool = True
