"""Writing the pillar of a cluster that exists, and making it known to this master."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from kvmha.core import files, printable
from kvmha.core.change import Disruption
from kvmha.core.errors import InvalidInput, KvmhaError, Problem, Refused, texts
from kvmha.jobs import attendant
from kvmha.jobs.job import refuse
from kvmha.jobs.nodes import Nodes
from kvmha.jobs.salt_adapter import members, pki
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.modules import own_path, refuse_unconfirmed
from kvmha.model.cluster import AS_FOUND, ClusterSpec
from kvmha.observing.problems.grouping import grouped
from kvmha.operations.cluster.adoption import desired
from kvmha.operations.cluster.adoption.differences import differences
from kvmha.operations.cluster.adoption.on_node import read
from kvmha.operations.config_backup.on_master import fetch_key
from kvmha.stack.corosync import authkey
from kvmha.stack.pillar import load
from kvmha.stack.pillar.warnings import warnings


def apply(
    master: Master, minions: Sequence[str], *, path: str = "", confirm: str = "", test: bool = False
) -> dict[str, Any]:
    """Return the ``pillar``, or that it was ``written``; see ``salt-run kvmha.adopt``."""
    own_path(master.opts, path)
    if not minions:
        raise KvmhaError(
            "no minions specified", hint="salt-run kvmha.adopt ha-host1,ha-host2 test=True"
        )
    pki.refuse_unverifiable(master.opts, minions)
    master.sync_minions(list(minions))
    nodes = Nodes.by_id(master, minions)
    found = nodes.ask_each(minions, read)
    pillar = desired.document(found)
    for resource in sorted({name for own in found.values() for name in own.failed}):
        hint = "see crm_mon --one-shot on a node; a deployment fails until this is fixed"
        master.progress(printable.line(f"warning: resource {resource} has failed (hint: {hint})"))
    faults = list(desired.without_faults(pillar, _problems(pillar)))
    if left := _problems(pillar):
        refuse(["fix this with the cluster's current tools first:", *map(str, left)])
    cluster = load(pillar)
    changes = nodes.ask_each(minions, differences, pillar)
    pillar["as_found"] = [part for part in AS_FOUND if _lines(changes, part)]
    advice = [*faults, *desired.weaknesses(pillar), *texts(warnings(cluster)), *_advice(changes)]
    advice = list(map(printable.line, advice))
    text, name = desired.text(pillar, advice), cluster.cluster.name
    if test:
        return {"pillar": text, "next": f"to adopt the cluster, add confirm={name} path=FILE"}
    effect, user = f"stores the key and the node list of {name} on this master", attendant.current()
    if user.can_be_asked and not confirm:
        user.ask(f"{text}\nThis {effect}.", (), Disruption.NONE, name)
    elif confirm or not user.confirms:
        refuse_unconfirmed(confirm, name, effect)
    if path and files.read(path) not in (None, text):
        raise Refused(f"{path} already exists", hint="specify a new file")
    _register(master, cluster, minions[0], fetch_key(nodes, minions[0]))
    after = (
        "assign the file to the nodes and the master in the pillar's top.sls; then: salt-run "
        "kvmha.plan"
    )
    if not path:
        return {"pillar": text, "next": after}
    files.write(path, text)
    roots = [root for listed in master.opts["pillar_roots"].values() for root in listed]
    if roots and not any(Path(path).is_relative_to(root) for root in roots):
        after = f"Salt does not look for pillars there: move the file to {roots[0]}; {after}"
    return {"written": path, "should be better": "\n".join(advice), "next": after}


def _problems(pillar: dict[str, Any]) -> tuple[Problem, ...]:
    try:
        load(pillar)
    except InvalidInput as error:
        return error.problems
    return ()


def _lines(changes: dict[str, dict[str, list[str]]], part: str) -> list[str]:
    listed = (Problem(node, line) for node, own in changes.items() for line in own.get(part, ()))
    return grouped(listed, changes)


def _advice(changes: dict[str, dict[str, list[str]]]) -> Iterator[str]:
    titles = {
        "anyway": "the pillar cannot express these settings, so a deployment would change them:"
    }
    titles |= {
        part: f"{why}: remove {part} from as_found, which changes:"
        for part, why in AS_FOUND.items()
    }
    for part, title in titles.items():
        if lines := _lines(changes, part):
            yield from (title, *(f"  {line}" for line in lines))


def _register(master: Master, cluster: ClusterSpec, minion: str, key: bytes) -> None:
    """Keep the nodes' own key, so that the first deployment hands out no other."""
    path, owner = master.folder_of(cluster) / "authkey", master.opts.get("user", "")
    known = members.read(master.config_folder).get(cluster.cluster.name)
    is_other = known not in (None, {node.minion_id for node in cluster.nodes})
    if is_other or (key and path.exists() and path.read_bytes() != key):
        hint = f"only if that cluster no longer exists: rm -r {path.parent}"
        raise Refused(f"this master has another cluster {cluster.cluster.name}", hint=hint)
    proofs = (lambda challenge: {minion: authkey.sign(path, challenge)}) if key else lambda _: {}
    todo = members.plan(master.config_folder, cluster, {}, proofs)
    if key:
        authkey.keep(path, key, mode=0o600, owner=owner)
    members.apply(master.config_folder, cluster, todo, owner=owner)
