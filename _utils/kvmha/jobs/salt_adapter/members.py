"""The master's files that record which minions are nodes of which cluster.

``_pillar/kvmha_pillar.py`` distributes keys based only on these files, without this library. It
trusts nothing that a minion reports about itself, including its pillar.
"""

from __future__ import annotations

import secrets
from collections.abc import Callable, Collection, Container, Iterator, Mapping
from pathlib import Path
from typing import Any

from kvmha.core import files, records
from kvmha.core.errors import Refused
from kvmha.core.plan import Action, Change, Plan
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.corosync import authkey

_FILE = "members.json"
_FIRST_NAME = "first-name"  # of a cluster that was renamed
_LOCKING = "locking"  # exists once a deployment has switched disk leases on


def plan(
    config_dir: Path,
    spec: ClusterSpec,
    pillar: Container[str],
    proofs: Callable[[str], Mapping[str, str]],
    *,
    begins_leases: bool = False,
) -> Plan:
    """Plan the master's changes for a cluster: its corosync key, and the minions that get it.

    ``pillar`` is the master's pillar, which may supply the key. With ``begins_leases``, the plan
    also records that ``libvirt.locking: auto`` now means virtlockd's disk leases.

    ``proofs`` is called before an existing key goes to more minions. It sends a challenge to all
    nodes, and returns minion -> ``authkey.proof`` for the minions whose pillar matches the
    master's. At least one of these minions must have the key, or have been a node of this cluster
    before. Otherwise they are taken for another cluster of the same name, and Refused is raised.

    Refused is also raised if a node already belongs to another cluster.
    """
    name, known = folder_of(config_dir, spec).name, read(config_dir)
    path = authkey.path_of(config_dir, name)
    minions, before = _minions(spec), known.get(name, frozenset())
    _refuse_foreign(config_dir, name, minions, known)
    if name != spec.cluster.name or (path.exists() and not minions <= before):
        _refuse_strangers(name, path, before, proofs)
    changes = list(_first_name(path.with_name(_FIRST_NAME), spec))
    if before != minions:
        old, new = (", ".join(sorted(ids)) or None for ids in (before, minions))
        changes.append(Change.between(f"master:members[{name}]", old, new))
    if "kvmha_authkey" not in pillar and not path.exists():
        changes.append(Change(Action.CREATE, f"master:{path}", None, "a random key"))
    if begins_leases and awaits_leases(config_dir, spec):
        changes.append(Change(Action.CREATE, f"master:{_LOCKING}[{name}]", None, "virtlockd"))
    if name != spec.cluster.name:
        changes.append(Change(Action.UPDATE, "master:cluster", name, spec.cluster.name))
    return Plan(tuple(changes))


def plan_leases(config_dir: Path, spec: ClusterSpec, *, has_leases: bool) -> Plan:
    """Plan to update the master's record of whether the cluster uses virtlockd's disk leases.

    ``has_leases`` is the actual state of the existing cluster.
    """
    folder = folder_of(config_dir, spec)
    old = "virtlockd" if (folder / _LOCKING).exists() else None
    new = "virtlockd" if has_leases else None
    if old == new or spec.default_locking != "virtlockd":
        return Plan()
    return Plan((Change.between(f"master:{_LOCKING}[{folder.name}]", old, new),))


def awaits_leases(config_dir: Path, spec: ClusterSpec) -> bool:
    """Return True if ``libvirt.locking: auto`` calls for disk leases that are not recorded yet."""
    is_wanted = spec.libvirt.locking == "auto" and spec.default_locking == "virtlockd"
    return is_wanted and not (folder_of(config_dir, spec) / _LOCKING).exists()


def folder_of(config_dir: Path, spec: ClusterSpec) -> Path:
    """Return the cluster's folder on the master.

    After the cluster is renamed, the folder keeps the former name until ``apply`` renames it. A
    folder with a former name is used only if it records exactly the minions that ``spec`` has.
    Without that check, any pillar could claim the key of another cluster.
    """
    own = authkey.path_of(config_dir, spec.cluster.name).parent
    if spec.cluster.former_names and not (own / _FILE).exists():
        known = read(config_dir)
        for name in spec.cluster.former_names:
            if known.get(name) == _minions(spec):
                return own.with_name(name)
    return own


def apply(config_dir: Path, spec: ClusterSpec, todo: Plan, *, owner: str = "") -> None:
    """Apply the changes ``todo`` from ``plan``; ``owner`` is the user that the master runs as."""
    path = authkey.path_of(config_dir, spec.cluster.name)
    if not todo:
        return
    with authkey.alone(config_dir, owner=owner):
        former = folder_of(config_dir, spec)
        if spec.cluster.former_names:
            first = f"{spec.cluster.first_name}\n".encode()
            authkey.keep(former / _FIRST_NAME, first, mode=0o600, owner=owner)
        if former != path.parent:
            if path.parent.exists():  # a backup that was taken before former_names was set
                files.rename(path.parent, former / f"early-{secrets.token_hex(4)}")
            files.rename(former, path.parent)
        leases = [item for item in todo.changes if item.address.startswith(f"master:{_LOCKING}[")]
        if leases and leases[0].new:
            authkey.keep(path.with_name(_LOCKING), b"virtlockd\n", mode=0o600, owner=owner)
        elif leases:
            files.remove(path.with_name(_LOCKING))
        # Before the key: a run that ends between the two must not take the nodes for strangers.
        text = records.text_of(sorted(_minions(spec)), indent=None)
        authkey.keep(path.with_name(_FILE), text.encode(), mode=0o600, owner=owner)
        if any(change.address == f"master:{path}" for change in todo.changes):
            authkey.make(path, owner=owner)


def read(config_dir: Path) -> dict[str, frozenset[str]]:
    """Return cluster -> ids of its minions, of all clusters that this master has deployed.

    Raises KvmhaError for a damaged file.
    """
    members = {}
    for path in sorted(Path(config_dir, "kvmha").glob(f"*/{_FILE}")):
        hint = f"{records.removal(path)}; the next salt-run kvmha.deploy recreates it"
        ids = records.parse(tuple[str, ...], files.read(path), path, hint=hint)
        members[path.parent.name] = frozenset(ids or ())
    return members


def nodes(opts: Mapping[str, Any]) -> frozenset[str]:
    """Return the ids of all clusters' minions; ``opts`` are the master's."""
    return frozenset[str]().union(*read(Path(opts["conf_file"]).parent).values())


def _minions(spec: ClusterSpec) -> frozenset[str]:
    return frozenset(node.minion_id for node in spec.nodes)


def _first_name(path: Path, spec: ClusterSpec) -> Iterator[Change]:
    """Yield the change that records the original name of a renamed cluster in the file ``path``.

    Raises Refused if a name is already recorded, and the pillar has a different original name.
    """
    recorded, first = (files.read(path) or "").strip(), spec.cluster.first_name
    if recorded and recorded != first:
        raise Refused(
            f"cluster {spec.cluster.name} was first called {recorded}: its backups and its history "
            "are kept under that name",
            hint=f"begin cluster.former_names with {recorded}",
        )
    if spec.cluster.former_names and not recorded:
        yield Change(Action.CREATE, f"master:{_FIRST_NAME}", None, first)


def _refuse_foreign(
    config_dir: Path, name: str, minions: Collection[str], known: Mapping[str, Collection[str]]
) -> None:
    lines = []
    for other, ids in known.items():
        taken = sorted(set(ids) & set(minions)) if other != name else []
        folder = authkey.path_of(config_dir, other).parent
        if taken:
            lines.append(
                f"{', '.join(taken)}: belongs to cluster {other} of this master (hint: to rename "
                f"it, set cluster.former_names: [{other}], with the same nodes; otherwise deploy "
                f"{other} without it first; if {other} no longer exists: rm -r {folder})"
            )
    if lines:
        raise Refused("\n".join(lines))


def _refuse_strangers(
    name: str, path: Path, before: Collection[str], proofs: Callable[[str], Mapping[str, str]]
) -> None:
    challenge = secrets.token_hex(16)
    answers, expected = proofs(challenge), authkey.sign(path, challenge)
    if expected not in answers.values() and not answers.keys() & set(before):
        raise Refused(
            f"this master has a key for cluster {name}, but none of these nodes has it: they may "
            "be a different cluster",
            hint="choose another cluster.name; only if none of its former hosts is left:"
            f" rm -r {path.parent}",
        )
