"""Decides which document a command uses if the pillar has an error.

An unfinished edit must not disable the status, or the start of a VM, so such commands get the last
deployed document. It travels encrypted, because Salt keeps a job's arguments. The master's list of
nodes selects the cluster: the editor of the faulty pillar could name another. After a failed
deployment or a highstate, the cluster can be ahead of the record, so the warning gives the record's
time.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from kvmha.core import printable
from kvmha.core.errors import InvalidInput, KvmhaError, Refused
from kvmha.core.secrets import without_values
from kvmha.jobs.salt_adapter import members, notices
from kvmha.jobs.salt_adapter.master import Fallback, Master
from kvmha.jobs.salt_adapter.node_pillar import DOCUMENT
from kvmha.stack.pillar import load
from kvmha.stack.pillar.document import secrets_of

_ON_A_HOST = "fix the pillar; meanwhile, run kvmha status on a host"


def errors(master: Master) -> list[str]:
    """Return the lines that report the errors of the master's pillar; none if it has no error.

    A pillar with a file that Salt cannot render is incomplete, even if the rest is valid.
    """
    if unrendered := master.pillar.get("_errors"):
        from kvmha.stack.pillar.rendered import unread  # noqa: PLC0415 - ADR 80

        return [unread(str(error), master.opts["pillar_roots"]) for error in unrendered]
    document: Mapping[str, Any] = {}
    try:
        if document := master.document(None):
            load(document)
    except InvalidInput as error:
        from kvmha.stack.pillar.origins import described  # noqa: PLC0415 - ADR 80

        lines = described(error.problems, document, master.opts.get("pillar_roots", {}))
        hidden = frozenset(secrets_of(master.pillar).values())
        heading = f"pillar kvmha has {printable.counted(len(lines), 'error')}:"
        return [heading, *(f"  {without_values(line, hidden)}" for line in lines)]
    return []


def choose(master: Master, *, applies_pillar: bool) -> Master:
    """Return ``master`` if its pillar is correct, or else a copy with the last deployed document.

    Raises Refused with the pillar's errors if the command ``applies_pillar``, or if the master has
    no deployed document of this cluster.
    """
    if not (lines := errors(master)):
        return master
    text = "\n".join(lines)
    if applies_pillar:
        raise Refused(text)
    try:
        return _with_deployed(master, lines)
    except KvmhaError as error:
        if master.pillar.get("_errors") and _is_valid(master.pillar.get("kvmha")):
            return master  # the unreadable file may belong to another formula
        raise Refused(f"{text}\n{error}") from None


def _with_deployed(master: Master, lines: list[str]) -> Master:
    from kvmha.jobs.deployed import last_document  # noqa: PLC0415 - ADR 80
    from kvmha.jobs.salt_adapter.seal import Keys  # noqa: PLC0415 - ADR 80

    known = members.read(master.config_folder)
    name = _cluster_name(master, known)
    keys = Keys.of_master(master.opts)
    last = last_document(master.config_folder / "kvmha" / name, keys)
    if not last or not _is_valid(last.document):
        raise KvmhaError(f"this master has no usable deployed pillar of {name}", hint=_ON_A_HOST)
    first, *others = [line.strip() for line in lines if line.startswith(" ")] or lines
    more = f"; and {len(others)} more: salt-run kvmha.validate_pillar" if others else ""
    if last.is_from_backup:  # the nodes may still have release 1.2, which takes no document
        more += "; if nodes do not respond: salt NODE saltutil.sync_all"
    notice = f"the pillar has an error, so this uses the one deployed to {name} at {last.time}"
    notices.tell(printable.line(f"{notice}: {first.splitlines()[0]}{more}"))
    pillar = {key: value for key, value in master.pillar.items() if key != "_errors"}
    fallback = Fallback("\n".join(lines), known[name], keys)
    return replace(master, pillar=pillar | {DOCUMENT: last.document}, fallback=fallback)


def _cluster_name(master: Master, known: Mapping[str, frozenset[str]]) -> str:
    """Return the ``known`` cluster that the command is for; raise KvmhaError unless that is clear.

    The faulty pillar never selects among clusters: its editor could name another one.
    """
    if master.source:
        names = [name for name, minions in known.items() if master.source in minions]
    elif len(known) > 1:
        arguments = [f"minion={min(ids)} ({name})" for name, ids in known.items() if ids]
        hint = f"select a cluster by one of its nodes: {' or '.join(arguments)}"
        raise KvmhaError("this master has deployed several clusters", hint=hint)
    else:
        names = [name for name in known if not _is_other(master.pillar.get("kvmha"), known[name])]
    if len(names) != 1:
        raise KvmhaError("this master has not deployed the cluster, so it has no earlier pillar")
    return names[0]


def _is_other(document: Any, minions: frozenset[str]) -> bool:
    """Return True if the faulty ``document`` clearly lists nodes, and none among ``minions``."""
    try:
        listed = {node.get("minion") or node["name"] for node in document["nodes"]}
    except (AttributeError, KeyError, TypeError):
        return False
    return bool(listed) and listed.isdisjoint(minions)


def _is_valid(document: Any) -> bool:
    try:
        load(document)
    except InvalidInput:
        return False
    return True
