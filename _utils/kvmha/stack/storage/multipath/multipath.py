"""Configures multipath and its daemon on this node, and reports the multipath maps."""

from __future__ import annotations

import re
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.core.secrets import fingerprint
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.disks import blockdev, identity, openers, stacking, sysfs
from kvmha.stack.host import services
from kvmha.stack.host.services import Unit
from kvmha.stack.resources.storage_watch import data_disks
from kvmha.stack.storage.health import wwids
from kvmha.stack.storage.multipath import format as multipath_format
from kvmha.stack.storage.multipath import initrd
from kvmha.stack.storage.multipath.blacklist import DiskPath
from kvmha.stack.storage.multipath.desired import (
    FILE,
    desired_conf,
    refuse_overridden,
    required_maps,
    unhidden,
)
from kvmha.stack.storage.multipath.renames import new_name

CONF = Path(FILE)
MAPPER = Path("/dev/mapper")
_DROP_INS = Path("/etc/multipath/conf.d")
_WWIDS, _ADD = "/etc/multipath/wwids", "multipath.wwids:"
_COMPLAINT = re.compile(r"multipath\.conf.*line \d+.*", re.IGNORECASE)


def plan(runner: Runner, spec: ClusterSpec) -> Plan:
    """Plan the changes to multipath's configuration, WWID list, service and initrd on this node.

    If the pillar has no ``storage.multipath``, the plan covers only the maps that the host already
    has for the cluster's disks.

    Raises KvmhaError if the blacklist hides a disk that has an alias, and no blacklist exception
    can be added. Raises Refused if a map in use would be renamed, or if a file in conf.d keeps a
    data disk from queueing I/O while it has no path.
    """
    is_used, maps = spec.storage.multipath.used, _maps_below(spec)
    if not (is_used or any(maps.values())):
        return Plan()
    texts = _texts()
    desired = unhidden(desired_conf(spec, texts, maps), texts, disk_paths())
    refuse_overridden(spec, desired, texts)
    notes = tuple(
        f"{name} overrides the pillar's {', '.join(keys)} (hint: remove that from the file)"
        for name, text in texts.items()
        if name != FILE and (keys := multipath_format.overridden(text, desired))
    )
    changes = multipath_format.diff(texts[FILE], desired)
    if changes:
        _refuse_renames(multipath_format.edit(texts[FILE], desired))
    conf = Plan((*changes, *_unknown_wwids(spec, texts[FILE])), fingerprint(texts), notes)
    units = services.plan(runner, [Unit("multipathd", running=True)]) if is_used else Plan()
    return Plan.joined([conf, units, initrd.plan(is_changing=bool(changes))])


def apply(runner: Runner, spec: ClusterSpec, todo: Plan) -> None:
    """Apply the plan ``todo``: write multipath.conf, reload it, and start multipathd.

    Raises KvmhaError, and restores the old file, if multipath rejects an option.
    """
    addresses = [change.address for change in todo.changes]
    if any(address.startswith("multipath.conf:") for address in addresses):
        texts = _texts()
        desired = unhidden(desired_conf(spec, texts, _maps_below(spec)), texts, disk_paths())
        write(runner, multipath_format.edit(texts[FILE], desired))
    services.apply(runner, todo)  # loads the kernel module, without which ``multipath -a`` fails
    if added := [it.removeprefix(_ADD) for it in addresses if it.startswith(_ADD)]:
        for wwid in added:
            runner.run(["multipath", "-a", wwid])
        _reconfigure(runner)
    initrd.apply(runner, todo)


def _maps_below(spec: ClusterSpec) -> dict[str, list[str]]:
    return {path: stacking.map_wwids(path) for path in (*data_disks(spec), *spec.fencing.disks)}


def _unknown_wwids(spec: ClusterSpec, text: str) -> list[Change]:
    """Plan to add the missing disks to multipath's wwids file.

    A disk that is listed there gets a multipath map even if it has only one path.
    """
    path = multipath_format.Conf(text).defaults().get("wwids_file", _WWIDS)
    known = (files.read(Path(path).resolve()) or "").splitlines()
    return [
        Change(Action.CREATE, f"{_ADD}{wwid}", None, "a map", Disruption.RELOAD)
        for wwid in required_maps(spec)
        if f"/{wwid}/" not in known
    ]


def _refuse_renames(text: str) -> None:
    """Raise Refused if ``text`` as multipath.conf renames a map in use."""
    before = _texts()
    after, renames = before | {FILE: text}, []
    for name, wwid in sorted(wwids().items()):
        if new := new_name(wwid, name, before.values(), after.values()):
            path = str(MAPPER / name)
            if use := blockdev.in_use(path, alone=True, held=False) or openers.opener(
                path, alone=True
            ):
                renames.append(f"multipath would rename {name} ({wwid}) to {new}, but it is {use}")
    if renames:
        raise Refused(
            "; ".join(renames),
            hint="keep its name: an entry of storage.multipath.aliases needs only wwid and "
            "options; or release the disk first, see docs/how-to/san.md#rename-a-map",
        )


def _texts() -> dict[str, str]:
    """Return the files of multipath by name, in the order in which it reads them."""
    paths = (CONF, *sorted(_DROP_INS.glob("*.conf")))
    return {str(path): files.read(path.resolve()) or "" for path in paths}


def disk_paths(root: Path = Path("/")) -> dict[str, list[DiskPath]]:
    """Return WWID -> the paths that this host has to that disk."""
    paths: dict[str, list[DiskPath]] = {}
    for device in sorted(root.glob("sys/dev/block/*/device")):
        vendor, model = (sysfs.attribute(device / name) for name in ("vendor", "model"))
        path = DiskPath(device.parent.resolve().name, vendor, model)
        paths.setdefault(identity.wwid(device.parent.name, root), []).append(path)
    return paths


def plan_absent(alias: str) -> Plan:
    """Plan to remove ``alias`` from multipath.conf; the map is then named by its WWID."""
    text = files.read(CONF) or ""
    named = [wwid for wwid, name in multipath_format.Conf(text).aliases().items() if name == alias]
    changes = [
        Change(Action.DELETE, f"multipath.conf:multipaths[{wwid}]", alias, None, Disruption.RELOAD)
        for wwid in named
    ]
    if changes:
        _refuse_renames(multipath_format.without(text, alias))
        changes += initrd.plan(is_changing=True).changes
    return Plan(tuple(changes), fingerprint(text))


def apply_absent(runner: Runner, alias: str) -> None:
    """Remove ``alias`` from multipath.conf, reload multipathd, and update the initrd."""
    write(runner, multipath_format.without(files.read(CONF) or "", alias))
    initrd.apply(runner, initrd.plan(is_changing=True))


def write(runner: Runner, text: str) -> None:
    """Write ``text`` to multipath.conf and reload; roll back if multipath reports a new error.

    Errors that it reported before, such as options of an older release, are ignored.
    """
    before, known = files.read(CONF), _complaints(runner)
    files.write(CONF, text)
    complaints = [line for key, line in _complaints(runner).items() if key not in known]
    if complaints:
        if before is None:
            files.remove(CONF)
        else:
            files.write(CONF, before)
        raise KvmhaError(
            "multipath rejected the configuration: " + "; ".join(complaints),
            hint="see multipath.conf(5); the change to the file was rolled back",
        )
    _reconfigure(runner)


def _reconfigure(runner: Runner) -> None:
    # Fails where the daemon does not run: it reads its files when it starts.
    runner.run(["multipathd", "reconfigure"], ok=None)


def _complaints(runner: Runner) -> dict[str, str]:
    """Return multipath's complaints about its file, each by its text without the line number."""
    # The only check that there is: multipath cannot be given another file.
    output = runner.run(["multipath", "-t"], ok=None).output
    lines = (match[0] for match in map(_COMPLAINT.search, output.splitlines()) if match)
    return {re.sub(r"line \d+", "", line): line for line in lines}


def maps(runner: Runner) -> dict[str, dict[str, str]]:
    """Return each multipath map's ``wwid`` and its number of ``active`` paths, as strings."""
    output = runner.run(["multipathd", "show", "maps", "raw", "format", "%n|%w|%N"], ok=None).stdout
    rows = (line.split("|") for line in output.splitlines() if line.count("|") == 2)
    return {name.strip(): {"wwid": w.strip(), "active": n.strip()} for name, w, n in rows}
