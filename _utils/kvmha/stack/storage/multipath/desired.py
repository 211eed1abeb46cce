"""What the pillar wants in multipath.conf, given what the host's files already say."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace

from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.values import whole_seconds
from kvmha.model import timeouts
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.resources.storage_watch import data_disks
from kvmha.stack.storage.multipath import blacklist
from kvmha.stack.storage.multipath.blacklist import DiskPath
from kvmha.stack.storage.multipath.format import Conf, DesiredConf, Scalar, edit
from kvmha.stack.storage.multipath.warnings import POLLING, RETRY, polling_of, wwid_of

FILE = "/etc/multipath.conf"
_INTERVAL = 5  # multipath.conf(5), polling_interval; the longest is four times that
_MAP_NAMES = ("/dev/mapper/", "/dev/disk/by-id/dm-")

Maps = Mapping[str, Sequence[str]]  # by a disk's path: the WWIDs of the host's maps below it


def desired_conf(spec: ClusterSpec, texts: Mapping[str, str], maps: Maps) -> DesiredConf:
    """Return the pillar's settings, and the defaults for a host with the files ``texts``.

    Data disks queue: an I/O error would make OCFS2 reset the host. SBD's disks do not, or the
    fence agent would hang on one and not use the others. Both are set for each disk, because
    multipath's built-in settings for an array override the section ``defaults``.

    The section ``overrides`` would also reach the host's own disks. A disk with both data and SBD
    queues, because a blocked fence agent matters only with a second failure.
    """
    multipath = spec.storage.multipath
    devnodes = [("devnode", pattern) for pattern in multipath.blacklist.devnodes]
    wwids = [("wwid", wwid) for wwid in multipath.blacklist.wwids]
    disks: dict[str, dict[str, Scalar]] = {
        disk.wwid: {**({"alias": disk.name} if disk.name else {}), **disk.options}
        for disk in multipath.aliases
    }
    for wwid in _wwids(spec, data_disks(spec), maps):
        disks.setdefault(wwid, {}).setdefault(RETRY, multipath.defaults.get(RETRY, "queue"))
    of_sbd = _wwids(spec, spec.fencing.disks, maps)
    for wwid in of_sbd:
        disks.setdefault(wwid, {}).setdefault(RETRY, "fail")
    own = {key: value for text in texts.values() for key, value in Conf(text).defaults().items()}
    defaults: dict[str, Scalar] = {}
    if multipath.used and "find_multipaths" not in own:
        defaults["find_multipaths"] = "yes"  # SUSE's default, greedy, takes local disks too
    defaults |= {**multipath.defaults, **(_polling(spec, own) if of_sbd else {})}
    return DesiredConf(defaults, (*devnodes, *wwids), disks)


def required_maps(spec: ClusterSpec) -> list[str]:
    """Return the WWIDs of the disks that the pillar names as maps, even if they have one path."""
    multipath = spec.storage.multipath
    paths = [it for it in (*data_disks(spec), *spec.fencing.disks) if it.startswith(_MAP_NAMES)]
    aliased = (disk.wwid for disk in multipath.aliases if disk.name)
    return list(dict.fromkeys((*aliased, *_wwids(spec, paths, {}))))


def refuse_overridden(spec: ClusterSpec, desired: DesiredConf, texts: Mapping[str, str]) -> None:
    """Raise Refused if a file in conf.d undoes the default of ``no_path_retry`` for a disk."""
    chosen = {disk.wwid for disk in spec.storage.multipath.aliases if RETRY in disk.options}
    defaults = {wwid: str(own[RETRY]) for wwid, own in desired.disks.items() if RETRY in own}
    later = {name: Conf(text) for name, text in texts.items() if name != FILE}
    conflicts = [
        f"{name} sets {RETRY} {found} for {wwid}, which needs {value}"
        for name, conf in later.items()
        for wwid, value in defaults.items()
        if wwid not in chosen and (found := conf.disk(wwid).get(RETRY, value)) != value
    ]
    if conflicts:
        hint = "remove that line; to keep it, set it in the options of storage.multipath.aliases"
        raise Refused("; ".join(conflicts), hint=hint)


def _wwids(spec: ClusterSpec, paths: Sequence[str], maps: Maps) -> list[str]:
    """Return the maps below ``paths``, and those that the pillar's multipath may yet create."""
    named = (wwid_of(spec, path) for path in paths if spec.storage.multipath.used)
    return [*filter(None, named), *(wwid for path in paths for wwid in maps.get(path, ()))]


def _polling(spec: ClusterSpec, own: Mapping[str, str]) -> dict[str, Scalar]:
    """Return intervals that fit SBD's watchdog, unless the pillar sets one or the host's fit."""
    watchdog = whole_seconds(timeouts.derive(spec).watchdog)
    if polling_of(spec.storage.multipath.defaults) or (polling_of(own) or 4 * _INTERVAL) < watchdog:
        return {}
    longest = max(watchdog * 2 // 3, 1)
    # Else multipath takes a quarter of the longest, which shortens each numeric no_path_retry.
    shortest = {} if "polling_interval" in own else {"polling_interval": min(_INTERVAL, longest)}
    return {**shortest, POLLING: longest}


def unhidden(
    desired: DesiredConf, texts: Mapping[str, str], paths: Mapping[str, Sequence[DiskPath]]
) -> DesiredConf:
    """Return ``desired`` with an exception for each alias whose WWID is on the blacklist.

    ``texts`` are multipath's files by name, ``paths`` those of each WWID. Raises KvmhaError for
    aliases that are hidden in another way: an exception of that kind would let in other disks too.
    """
    edited = {**texts, FILE: edit(texts.get(FILE, ""), desired)}
    files = {name: Conf(text) for name, text in edited.items()}
    aliases = {wwid: own["alias"] for wwid, own in desired.disks.items() if "alias" in own}
    hidden = [
        f"the disk {alias} ({wwid}) is on multipath's blacklist, by {entry}"
        for wwid, alias in aliases.items()
        if (entry := blacklist.hiding_all(files, paths.get(wwid, ())))
    ]
    if hidden:
        hint = "remove that entry, or add one of the same kind to blacklist_exceptions"
        raise KvmhaError("; ".join(hidden), hint=hint)
    exceptions = (wwid for wwid in aliases if blacklist.hiding(files, {"wwid": wwid}))
    return replace(desired, exceptions=tuple(exceptions))
