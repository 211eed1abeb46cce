"""Shared disks that fail or hang on this node alone, below whatever has them open.

A SCSI disk is set offline (/sys/block/X/device/state), which is how the kernel treats one that
does not answer; a multipath map loses all of its paths so. Any other device-mapper map of plain
targets gets an error table, without flushing: what is in flight fails, as on a dead SAN.

To hang, a map is suspended: the kernel holds its I/O, as multipath does while it queues. A disk
without a map cannot hang: since Linux 5.3, its state can only be set to running or offline.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.core.errors import InvalidInput, KvmhaError, Problem
from kvmha.core.runner import Runner
from kvmha.operations.drills.faults import cuts, healing
from kvmha.operations.drills.faults import kinds as faults
from kvmha.operations.drills.faults.fault import Facts, Here, Prepared
from kvmha.operations.drills.faults.format_packet_filter import Peer
from kvmha.operations.drills.faults.healing import Piece
from kvmha.stack.storage.iscsi import desired as iscsi_desired
from kvmha.stack.storage.iscsi import iscsi

_SYS = Path("/sys/class/block")
# Tables without secrets (crypt has a key) and without state (a mirror has a log).
_PLAIN = {"linear", "striped"}


def prepare_sbd(here: Here, arguments: Facts) -> Prepared:
    """Look at what makes the disks of SBD fail."""
    sbd = here.spec.fencing.sbd
    disks = arguments.get("devices") or (sbd.devices if sbd else ())
    if not disks:
        raise KvmhaError("this cluster has no SBD disk", hint="see fencing.sbd.devices")
    return _prepare(here, disks)


def prepare_san(here: Here, _: Facts) -> Prepared:
    """Look at what takes all shared disks from this node: portals are cut, others fail here."""
    paths = [
        path
        for target in here.spec.storage.iscsi.targets
        for path in iscsi_desired.paths_of(target)
    ]
    sessions = iscsi.sessions()
    remote = {disk for names in sessions.values() for disk in names}
    portals = dict.fromkeys(Peer(path.address, path.port) for path in [*paths, *sessions])
    disks = [path for path in faults.shared_disks(here.spec) if not _is_remote(path, remote)]
    if not disks and not portals:
        raise KvmhaError("this cluster has no shared disk", hint="see storage and fencing.sbd")
    ready = _prepare(here, disks)
    if not portals:
        return ready
    cut = cuts.prepare_peers(here, list(portals))
    return Prepared(
        {**ready.facts, **cut.facts}, (*cut.does, *ready.does), (*cut.pieces, *ready.pieces)
    )


def prepare_vm_disk(here: Here, arguments: Facts) -> Prepared:
    """Look at what makes the first LUN or volume group of ``vm`` fail."""
    disks = faults.block_disks(here.spec, arguments["vm"])
    if not disks:
        raise KvmhaError(
            f"{arguments['vm']} has no disk on a LUN or logical volume",
            hint="use the fault san_loss for disk files",
        )
    return _prepare(here, disks[0])


def prepare_hang(here: Here, _: Facts) -> Prepared:
    """Look at what makes all shared disks hang on this node."""
    maps, problems = {}, []
    for path in faults.shared_disks(here.spec):
        device = Path(path).resolve().name
        if name := _map_name(device):
            maps[name] = device
        elif Path(path).exists():
            message = f"{device} is not a device-mapper map, so the host cannot hold its I/O"
            hint = "use multipath for this disk, stall it on the SAN, or run the drill lose_san"
            problems.append(Problem(path, message, hint, "FAULT_DISK"))
        else:
            problems.append(Problem(path, "no such device on this node", "", "FAULT_DISK"))
    if problems:
        raise InvalidInput(f"hanging disks on {here.node}", problems)
    if not maps:
        raise KvmhaError("this cluster has no shared disk", hint="see storage and fencing.sbd")
    return Prepared(
        {"suspended": maps},
        tuple(f"suspend disk map {name}" for name in maps),
        tuple(Piece(f"disk map {name}", healing.map_resumed(name)) for name in maps),
    )


def put_hang(here: Here, facts: Facts) -> None:
    """Suspend the maps. Their filesystems are not frozen, and nothing is flushed."""
    here.runner.run(["dmsetup", "suspend", "--noflush", "--nolockfs", *facts["suspended"]])


def hang_in_force(_: Runner, facts: Facts) -> bool:
    """Return True if every map is suspended."""
    states = (files.read(_SYS / name / "dm/suspended") for name in facts["suspended"].values())
    return all((state or "").strip() == "1" for state in states)


def put(here: Here, facts: Facts) -> None:
    """Make the disks of ``facts`` fail, and cut the portals."""
    cuts.put(here, facts)
    for disk in facts["scsi"]:
        files.set_value(_state(disk), "offline")
    for name, table in facts["maps"].items():
        _swap(here.runner, name, f"0 {_sectors(table)} error")


def in_force(runner: Runner, facts: Facts) -> bool:
    """Tell whether every disk fails, and every portal is cut."""
    offline = all("offline" in (files.read(_state(disk)) or "") for disk in facts["scsi"])
    tables = (runner.run(["dmsetup", "table", name], ok=None).stdout for name in facts["maps"])
    failing = all(table.split()[2:3] == ["error"] for table in tables)
    return offline and failing and cuts.in_force(runner, facts)


def _prepare(here: Here, disks: Sequence[str]) -> Prepared:
    scsi: list[str] = []
    maps: dict[str, str] = {}
    problems = []
    # The table of a map that fails already is in what heals it.
    before = {n: t for facts in here.standing for n, t in facts.get("maps", {}).items()}
    for path in disks:
        try:
            for name in _leaves(path):
                if _is_scsi(name):
                    scsi.append(name)
                else:
                    map_name = _map_name(name)
                    maps[map_name] = before.get(map_name) or _plain_table(here.runner, map_name)
        except KvmhaError as error:
            problems.append(Problem(path, error.message, error.hint, "FAULT_DISK"))
    if problems:
        raise InvalidInput(f"disk loss on {here.node}", problems)
    scsi = list(dict.fromkeys(scsi))
    facts: dict[str, Any] = {"scsi": scsi, "maps": maps}
    pieces = [Piece(f"disk map {name}", healing.map_restored(name, maps[name])) for name in maps]
    if scsi:
        pieces.append(Piece(f"disks {' '.join(scsi)}", healing.scsi_running(scsi)))
    does = [f"set disk {name} offline" for name in scsi]
    does += [f"give disk map {name} an error table" for name in maps]
    return Prepared(facts, tuple(does), tuple(pieces))


def _leaves(path: str) -> list[str]:
    """Return the names of the disks, or plain maps, that stand for ``path``."""
    if not Path(path).exists():
        raise KvmhaError("no such device on this node")
    name = Path(path).resolve().name
    if (_SYS / name / "partition").exists():
        name = (_SYS / name).resolve().parent.name
    if _is_multipath(name):
        return sorted(slave.name for slave in (_SYS / name / "slaves").iterdir())
    if _is_scsi(name) or (_SYS / name / "dm").exists():
        return [name]
    raise KvmhaError(
        f"{name} is neither a SCSI disk nor a device-mapper map",
        hint="its loss cannot be simulated on the host: fail it on the SAN",
    )


def _plain_table(runner: Runner, name: str) -> str:
    table = runner.run(["dmsetup", "table", name]).stdout
    kinds = {line.split()[2] for line in table.splitlines()}
    if not kinds <= _PLAIN:
        raise KvmhaError(
            f"map {name} has a table of {', '.join(sorted(kinds))}",
            hint="only linear and striped maps are supported",
        )
    return table


def _swap(runner: Runner, name: str, table: str) -> None:
    runner.run(["dmsetup", "load", name], stdin=f"{table}\n")
    try:
        runner.run(["dmsetup", "suspend", "--noflush", "--nolockfs", name])
    finally:
        # A suspended map holds up every process that touches it.
        runner.run(["dmsetup", "resume", "--noudevsync", name])


def _sectors(table: str) -> int:
    return sum(int(line.split()[1]) for line in table.splitlines())


def _map_name(name: str) -> str:
    return (files.read(_SYS / name / "dm/name") or "").strip()


def _is_multipath(name: str) -> bool:
    return (files.read(_SYS / name / "dm/uuid") or "").startswith("mpath-")


def _is_scsi(name: str) -> bool:
    """Tell whether ``name`` is a SCSI disk; NVMe has a state too, which cannot be set."""
    return (_SYS / name / "device" / "scsi_level").exists()


def _is_remote(path: str, remote: set[str]) -> bool:
    """Tell whether ``path`` stands on disks of iSCSI alone; they go with their portals."""
    name = Path(path).resolve().name
    slaves = _SYS / name / "slaves"
    below = {slave.name for slave in slaves.iterdir()} if slaves.is_dir() else set()
    return (below or {name}) <= remote


def _state(disk: str) -> Path:
    return _SYS / disk / "device" / "state"
