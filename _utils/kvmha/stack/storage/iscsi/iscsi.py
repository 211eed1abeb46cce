"""open-iscsi on this node: its records, its sessions, logging in and out.

Records are read and written as files, sessions read from sysfs: looking starts no program.

A password never goes through ``iscsiadm``: it takes one as an argument (``-o update -v``), where
every user of the host can read it (/proc/PID/cmdline). iscsid.conf, the other way in, would give
it to every target that is added later. So iscsiadm makes the record, with the defaults of the
host, and the settings are written into its file, which is root's alone.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path as File

from kvmha.core import files
from kvmha.core.errors import CommandFailed, KvmhaError
from kvmha.core.plan import Action, Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.disks import blockdev, openers, stacking
from kvmha.stack.resources.storage_watch import data_disks
from kvmha.stack.storage.iscsi import desired
from kvmha.stack.storage.iscsi.desired import RULE_FILE, Observed, Path, Session

INITIATOR = "etc/iscsi/initiatorname.iscsi"
# Where distributions have open-iscsi keep its records: dbroot of its build.
NODES = ("etc/iscsi/nodes", "var/lib/iscsi/nodes")
SESSIONS = "sys/class/iscsi_session"
CONNECTIONS = "sys/class/iscsi_connection"

# Exit codes of iscsiadm(8), and what a person does about them.
_HINTS = {
    4: "check the portal address, and that a target is listening on it",
    5: "see the target's log and journalctl -b -u iscsid",
    8: "check with ping that the portal is reachable from this node",
    19: "the portal has no target with this name: check targets[].iqn",
    24: "the target rejects the CHAP name or password, or this node's initiator name: check "
    "targets[].user, its secret in kvmha_secrets, and the target's access list",
}
_SESSION_EXISTS = 15


def observe(root: File = File("/")) -> Observed:
    """Return what this node has of initiator name, records and sessions."""
    return Observed(initiator_name(root), _records(root), frozenset(sessions(root)))


def observe_for(spec: ClusterSpec, root: File = File("/")) -> Observed:
    """Return the same, with the timeouts in force and the disks of ``spec`` in each session."""
    paths = (*data_disks(spec), *spec.fencing.disks)
    below = {path: {disk.name for disk in stacking.disks_below(path, root)} for path in paths}
    running = {}
    for path, folder in _session_folders(root):
        disks = _disks(folder)
        carried = [name for name in below if any(disk.name in below[name] for disk in disks)]
        retries = (file for disk in disks for file in disk.glob("device/scsi_disk/*/max_retries"))
        running[path] = Session(
            str(folder / "recovery_tmo"),
            _value(folder / "recovery_tmo").replace("off", "-1"),
            {str(file): _value(file) for file in retries},
            tuple(name for name in carried if name not in spec.fencing.disks),
            has_sbd=any(name in spec.fencing.disks for name in carried),
            has_maps=any(stacking.map_wwid(it) for disk in disks for it in disk.glob("holders/*")),
        )
    rules = files.read(files.below(root, RULE_FILE)) or ""
    return replace(observe(root), running=running, rules=rules)


def initiator_name(root: File = File("/")) -> str | None:
    """Return this node's initiator name, None where it has none yet."""
    for line in (files.read(root / INITIATOR) or "").splitlines():
        key, _, value = line.partition("=")
        if key.strip() == "InitiatorName":
            return value.strip() or None
    return None


def sessions(root: File = File("/")) -> dict[Path, list[str]]:
    """Return path -> names of its disks (``sda``), of every session that is logged in."""
    return {
        path: [disk.name for disk in _disks(folder)]
        for path, folder in _session_folders(root)
        if _value(folder / "state") == "LOGGED_IN"
    }


def _session_folders(root: File) -> Iterator[tuple[Path, File]]:
    for session in sorted((root / SESSIONS).glob("session*")):
        number = session.name.removeprefix("session")
        connection = root / CONNECTIONS / f"connection{number}:0"
        port = _value(connection / "persistent_port") or "0"
        address = _value(connection / "persistent_address")
        yield Path(_value(session / "targetname"), address, int(port)), session


def _disks(session: File) -> list[File]:
    return sorted((session / "device").glob("target*/*/block/*"), key=lambda disk: disk.name)


def _value(file: File) -> str:
    try:
        return (files.read(file) or "").strip()
    except OSError:  # the kernel refuses to tell of a connection that is down
        return ""


def pending(spec: ClusterSpec, root: File = File("/")) -> list[str]:
    """Return the paths of the pillar that this node is not logged in to."""
    logged_in = sessions(root) if spec.storage.iscsi.targets else {}
    paths = (path for target in spec.storage.iscsi.targets for path in desired.paths_of(target))
    return [str(path) for path in paths if path not in logged_in]


def plan(spec: ClusterSpec, node: str, secrets: Mapping[str, str]) -> Plan:
    """Return what makes this node, called ``node``, logged in to the pillar's targets."""
    return desired.plan(spec, node, secrets, observe_for(spec))


def apply(
    runner: Runner, spec: ClusterSpec, node: str, secrets: Mapping[str, str], todo: Plan
) -> None:
    """Do what ``plan`` found: name, records, logins; wait for udev.

    Every login is tried. Raises KvmhaError with all that failed, each with iscsiadm's words.
    """
    addresses = {change.address for change in todo.changes}
    if "iscsi:initiator" in addresses:
        text = f"InitiatorName={desired.initiator(spec, node)}\n"
        files.write(f"/{INITIATOR}", text, mode=0o600)
        runner.run(["systemctl", "try-restart", "iscsid.service"], timeout=120)
    paths = [path for target in spec.storage.iscsi.targets for path in desired.paths_of(target)]
    for path in paths:
        if str(path) in addresses:
            _iscsiadm(runner, path, "--op", "new")
    if "udev:iscsi" in addresses:
        if text := desired.rules(spec):
            files.write(RULE_FILE, text, mode=0o644)
        else:
            files.remove(RULE_FILE)
        runner.run(["udevadm", "control", "--reload"])
    configure(spec, secrets)
    logins = [path for path in paths if f"{path}:session" in addresses]
    _run_for_all(logins, lambda path: _iscsiadm(runner, path, "--login"))
    if logins:
        runner.run(["udevadm", "settle", "--timeout=30"], ok=None)
        configure(spec, secrets)  # only now is it known which disks a session carries


def configure(spec: ClusterSpec, secrets: Mapping[str, str], root: File = File("/")) -> None:
    """Write the records, and give the running sessions their timeouts."""
    observed = observe_for(spec, root)
    for name, text in desired.edited(spec, secrets, observed):
        files.write(name, text, mode=0o600)
    for _, name, value in desired.live_values(spec, observed):
        files.set_value(File(name).resolve(), value)


def plan_out(iqn: str, portals: Sequence[str]) -> Plan:
    """Return what makes this node forget ``iqn``; raise Refused where its disks are in use."""
    observed, by_path = observe(), sessions()
    leaving = [path for path in by_path if path.iqn == iqn]
    if chosen := desired.portals_of(portals):
        leaving = [path for path in leaving if (path.address, path.port) in chosen]
    names = [disk for path in leaving for disk in by_path[path]]
    users = {path: [u for disk in by_path[path] for u in _users(disk, names)] for path in leaving}
    return desired.plan_out(iqn, portals, observed, users)


def apply_out(runner: Runner, todo: Plan) -> None:
    """Do what ``plan_out`` said: take idle multipath maps apart, log out, forget the records."""
    by_path = sessions()
    leaving = [
        path for path in by_path if any(c.address == f"{path}:session" for c in todo.changes)
    ]
    disks = {disk for path in leaving for disk in by_path[path]}
    for name in sorted({held for disk in disks for held in _maps(disk) if _slaves(held) <= disks}):
        runner.run(["multipath", "-f", _map_name(name)], ok=None)
    _run_for_all(leaving, lambda path: _iscsiadm(runner, path, "--logout"))
    known = observe().records
    for path in known:
        if any(c.address == str(path) and c.action is Action.DELETE for c in todo.changes):
            _iscsiadm(runner, path, "--op", "delete")


def _records(root: File) -> dict[Path, dict[str, str]]:
    records: dict[Path, dict[str, str]] = {}
    for folder in (root / name for name in NODES):
        for place in sorted(folder.glob("*/*")):
            address, port, *_ = [*place.name.split(","), "0"]
            path = Path(place.parent.name, address, int(port))
            record_files = sorted(place.iterdir()) if place.is_dir() else [place]
            texts = {str(file): files.read(file) or "" for file in record_files}
            records[path] = {**records.get(path, {}), **texts}
    return records


def _iscsiadm(runner: Runner, path: Path, *arguments: str) -> None:
    argv = ["iscsiadm", "--mode", "node", "--target", path.iqn, "--portal", path.portal, *arguments]
    result = runner.run(argv, ok=None, timeout=180)
    if result.returncode not in (0, _SESSION_EXISTS):
        hint = _HINTS.get(result.returncode, "see: journalctl -b -u iscsid")
        raise CommandFailed(argv, result.returncode, result.stderr or result.stdout, hint=hint)


def _run_for_all(paths: Sequence[Path], action: Callable[[Path], None]) -> None:
    failed = []
    for path in paths:
        try:
            action(path)
        except CommandFailed as error:
            failed.append(str(error))
    if failed:
        raise KvmhaError("\n".join(failed))


def _users(disk: str, leaving: Sequence[str]) -> Iterator[str]:
    """Yield who uses ``disk``, or the multipath map over it when all of its paths leave."""
    maps = _maps(disk)
    over = [name for name in maps if _slaves(name) <= set(leaving)]
    for name in over or ([] if maps else [disk]):
        device = f"/dev/{name}"
        busy = blockdev.in_use(device, alone=True) or openers.opener(device, alone=True)
        if busy:
            label = f" ({_map_name(name)})" if name != disk else ""
            yield f"{name}{label} is {busy}"


def _maps(disk: str) -> list[str]:
    holders = File("/sys/class/block", disk, "holders")
    names = sorted(entry.name for entry in holders.iterdir()) if holders.is_dir() else []
    return [name for name in names if (_dm(name, "uuid")).startswith("mpath-")]


def _slaves(name: str) -> set[str]:
    return {entry.name for entry in File("/sys/class/block", name, "slaves").iterdir()}


def _map_name(name: str) -> str:
    return _dm(name, "name")


def _dm(name: str, attribute: str) -> str:
    return (files.read(f"/sys/class/block/{name}/dm/{attribute}") or "").strip()
