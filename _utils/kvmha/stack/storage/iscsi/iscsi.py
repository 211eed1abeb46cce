"""open-iscsi on this node: its records, its sessions, logging in and out.

Records are read and written as files, sessions read from sysfs: looking starts no program.

A password never goes through ``iscsiadm``: it takes one as an argument (``-o update -v``), where
every user of the host can read it (/proc/PID/cmdline). iscsid.conf, the other way in, would give
it to every target that is added later. So iscsiadm makes the record, with the defaults of the
host, and the settings are written into its file, which is root's alone.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path as File

from kvmha.core import files
from kvmha.core.errors import CommandFailed, KvmhaError
from kvmha.core.plan import Action, Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.disks import blockdev, openers
from kvmha.stack.storage.iscsi import desired
from kvmha.stack.storage.iscsi.desired import Observed, Path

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


def initiator_name(root: File = File("/")) -> str | None:
    """Return this node's initiator name, None where it has none yet."""
    for line in (files.read(root / INITIATOR) or "").splitlines():
        key, _, value = line.partition("=")
        if key.strip() == "InitiatorName":
            return value.strip() or None
    return None


def sessions(root: File = File("/")) -> dict[Path, list[str]]:
    """Return path -> names of its disks (``sda``), of every session that is logged in."""
    disks_by_path: dict[Path, list[str]] = {}
    folder = root / SESSIONS
    for session in sorted(folder.iterdir()) if folder.is_dir() else ():
        if (files.read(session / "state") or "").strip() != "LOGGED_IN":
            continue
        number = session.name.removeprefix("session")
        connection = root / CONNECTIONS / f"connection{number}:0"
        address = (files.read(connection / "persistent_address") or "").strip()
        port = (files.read(connection / "persistent_port") or "0").strip()
        iqn = (files.read(session / "targetname") or "").strip()
        disks = (session / "device").glob("target*/*/block/*")
        disks_by_path[Path(iqn, address, int(port))] = sorted(disk.name for disk in disks)
    return disks_by_path


def pending(spec: ClusterSpec, root: File = File("/")) -> list[str]:
    """Return the paths of the pillar that this node is not logged in to."""
    logged_in = sessions(root) if spec.storage.iscsi.targets else {}
    paths = (path for target in spec.storage.iscsi.targets for path in desired.paths_of(target))
    return [str(path) for path in paths if path not in logged_in]


def plan(spec: ClusterSpec, node: str, secrets: Mapping[str, str]) -> Plan:
    """Return what makes this node, called ``node``, logged in to the pillar's targets."""
    return desired.plan(spec, node, secrets, observe())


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
    for name, text in desired.edited(spec, secrets, _records(File("/"))):
        files.write(name, text, mode=0o600)
    logins = [path for path in paths if f"{path}:session" in addresses]
    _run_for_all(logins, lambda path: _iscsiadm(runner, path, "--login"))
    if logins:
        runner.run(["udevadm", "settle", "--timeout=30"], ok=None)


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
