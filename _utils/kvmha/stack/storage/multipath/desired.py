"""What the pillar wants in multipath.conf, given what the host's files already say."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace

from kvmha.core.errors import KvmhaError
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.storage.multipath import blacklist
from kvmha.stack.storage.multipath.blacklist import DiskPath
from kvmha.stack.storage.multipath.format import Conf, DesiredConf, Scalar, edit
from kvmha.stack.storage.multipath.warnings import wwid_of

FILE = "/etc/multipath.conf"


def desired_conf(spec: ClusterSpec) -> DesiredConf:
    """Return what the pillar says of multipath.conf.

    SBD's disks do not queue: the fence agent would hang on one disk, and not use the others.
    """
    multipath = spec.storage.multipath
    devnodes = [("devnode", pattern) for pattern in multipath.blacklist.devnodes]
    wwids = [("wwid", wwid) for wwid in multipath.blacklist.wwids]
    disks: dict[str, dict[str, Scalar]] = {
        disk.wwid: {**({"alias": disk.name} if disk.name else {}), **disk.options}
        for disk in multipath.aliases
    }
    for wwid in filter(None, (wwid_of(spec, path) for path in spec.fencing.disks)):
        disks.setdefault(wwid, {}).setdefault("no_path_retry", "fail")
    return DesiredConf(multipath.defaults, (*devnodes, *wwids), disks)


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
