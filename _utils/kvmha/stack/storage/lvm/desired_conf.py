"""The settings of a node's lvm.conf: locking for shared groups, and the device filter."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import field

from kvmha.core.errors import Refused
from kvmha.core.immutable import immutable
from kvmha.core.plan import Plan, differences
from kvmha.core.secrets import fingerprint
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import volume_group_devices
from kvmha.model.storage.lvm import CLVMD, LVMLOCKD
from kvmha.stack.storage.lvm import format_conf, format_filter

CONFIG = "/etc/lvm/lvm.conf"
LOCAL_CONFIG = "/etc/lvm/lvmlocal.conf"
FILTER = "devices/global_filter"
_RETRY = "activation/retry_deactivation"  # without it, a volume that is briefly open fences a node

# The resource agents set the same values when they start. ocf:heartbeat:lvmlockd sets
# use_lvmlockd and removes locking_type; ocf:lvm2:clvmd runs `lvmconf --enable-cluster`.
# `local/host_id` is for sanlock, and shared groups have no system id: neither is touched.
_LOCKING: Mapping[str, Mapping[str, str | None]] = {
    LVMLOCKD: {"global/use_lvmlockd": "1", "global/locking_type": None},
    CLVMD: {"global/use_lvmlockd": "0", "global/locking_type": "3", "global/use_lvmetad": "0"},
}


@immutable
class ObservedHost:
    """What decides the effect of a filter on a host.

    ``in_use`` maps each physical volume with an active logical volume to its group. ``aliases``
    has all names of these and of the pillar's disks. ``has_local_filter``: lvmlocal.conf overrides
    the filter. ``has_devices_file``: LVM may use only the disks listed in that file.
    """

    in_use: Mapping[str, str] = field(default_factory=dict)
    aliases: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    has_local_filter: bool = False
    has_devices_file: bool = False

    def is_scanned(self, device: str, patterns: list[str]) -> bool:
        """Return True if the filter ``patterns`` lets LVM see ``device``."""
        return format_filter.accepts(patterns, self.aliases.get(device, (device,)))


def plan_config(spec: ClusterSpec, text: str | None, host: ObservedHost) -> Plan:
    """Return the changes to lvm.conf (``text``, None without the file). Safe at any time.

    Raises Refused for a ``storage.lvm.filter`` that would harm this host.
    """
    present, desired = format_conf.parse(text or ""), settings(spec, text, host)
    changes = differences("lvm.conf:", present, desired, same=_same_setting)
    notes = (
        _notes(spec, format_filter.parse(desired[FILTER] or ""), host) if FILTER in desired else ()
    )
    return Plan(changes, fingerprint(text), tuple(notes))


def settings(spec: ClusterSpec, text: str | None, host: ObservedHost) -> dict[str, str | None]:
    """Return the settings that lvm.conf needs; None removes a setting."""
    desired = dict(_LOCKING[spec.storage.lvm.backend]) if spec.storage.volume_groups else {}
    if text is None and not desired and "packages" in spec.as_found:
        return {}  # the host has no LVM, and no deployment installs it
    present = format_conf.parse(text or "")
    if spec.storage.volume_groups and present.get(_RETRY, "1") != "1":
        desired[_RETRY] = "1"
    is_ignored = host.has_devices_file and present.get("devices/use_devicesfile") != "0"
    _refuse_harmful(spec, host, is_ignored=is_ignored)
    current = present.get(FILTER, "")
    earlier = [
        pattern for pattern in format_filter.parse(current) if format_filter.is_ours(pattern)
    ]
    ours = [] if is_ignored else _guest_patterns(spec, earlier, host)
    if spec.storage.lvm.filter:
        desired[FILTER] = format_filter.render(dict.fromkeys([*ours, *spec.storage.lvm.filter]))
    elif ours != earlier:
        desired[FILTER] = format_filter.with_ours(current, ours)
    elif not is_ignored:
        desired[FILTER] = current or None
    return desired


def _luns(spec: ClusterSpec) -> list[str]:
    return [disk.device for vm in spec.vms for disk in vm.disks if disk.device]


def _needed(spec: ClusterSpec, host: ObservedHost) -> list[str]:
    """Return the disks that LVM must see on this host."""
    return [*host.in_use, *(device for _, device in volume_group_devices(spec))]


def _guest_patterns(spec: ClusterSpec, earlier: list[str], host: ObservedHost) -> list[str]:
    """Return the patterns that hide guests' LUNs, and no disk that the host needs.

    The ``earlier`` ones stay: the LUN of a removed VM still holds the guest's volume groups.
    """
    needed = _needed(spec, host)
    rejecting = [
        pattern
        for pattern in dict.fromkeys([*earlier, *map(format_filter.hiding, _luns(spec))])
        if pattern != format_filter.MATCH_LINKS
        and all(host.is_scanned(device, [pattern]) for device in needed)
    ]
    return [*rejecting, format_filter.MATCH_LINKS] if rejecting else []


def _refuse_harmful(spec: ClusterSpec, host: ObservedHost, *, is_ignored: bool) -> None:
    patterns = list(spec.storage.lvm.filter)
    for pattern in patterns:
        if format_filter.regex(pattern) is None:
            raise Refused(
                f"refused: storage.lvm.filter: {pattern} is not a valid pattern, and would make "
                "every LVM command fail",
                hint="write a|REGEX| to accept devices, or r|REGEX| to reject them",
            )
    hidden = [
        f"{device} (volume group {host.in_use[device]})" if device in host.in_use else device
        for device in _needed(spec, host)
        if device in host.aliases and not host.is_scanned(device, patterns)
    ]
    if hidden and not is_ignored:
        raise Refused(
            "refused: storage.lvm.filter hides physical volumes that this host uses: "
            f"{', '.join(hidden)}",
            hint="reject fewer devices, or begin the filter with a|^NAME$| for each of these, "
            "where NAME is its name in /dev/disk/by-id",
        )


def _notes(spec: ClusterSpec, patterns: list[str], host: ObservedHost) -> Iterator[str]:
    """Yield what keeps the filter ``patterns`` from having its effect."""
    if patterns and host.has_local_filter:
        yield (
            f"global_filter in {LOCAL_CONFIG} overrides the filter in {CONFIG} (hint: move its "
            "patterns to storage.lvm.filter)"
        )
    for lun in _luns(spec):
        own = [format_filter.hiding(lun)]
        groups = {vg for device, vg in host.in_use.items() if not host.is_scanned(device, own)}
        if names := " ".join(sorted(groups)):
            yield (
                f"this host has activated {names} from the guest's disk {lun} (hint: run vgchange "
                f"--activate n {names} there, then deploy again to hide the disk from LVM)"
            )
        elif own[0] in patterns and host.is_scanned(lun, patterns):
            yield (
                f"LVM's global_filter accepts the guest's disk {lun} under another name (hint: "
                "remove or narrow the pattern that accepts it, such as a|.*|)"
            )


def _same_setting(_key: str, old: str, new: str) -> bool:
    """Return True if two values differ only in white space."""
    return "".join(old.split()) == "".join(new.split())
