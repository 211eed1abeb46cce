"""Reading a cluster's document from a node's pillar, if the master's own pillar has none.

Forms of SUSE Multi-Linux Manager reach only the nodes. The master compiles the node's pillar as it
would for a highstate, without contacting the node.
"""

from __future__ import annotations

import functools
from collections.abc import Callable, Collection, Mapping
from pathlib import Path
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.values import is_file_name
from kvmha.jobs.salt_adapter import members
from kvmha.jobs.salt_adapter.compilation import compiled, with_grains
from kvmha.jobs.salt_adapter.log import without_excerpts

# An orchestration gets the document in this key: Salt would merge ``kvmha`` with the master's own.
DOCUMENT = "kvmha_document"
_Compile = Callable[[str], Mapping[str, Any]]


def rendered_in_memory(opts: Mapping[str, Any], minion: str) -> tuple[str, Mapping[str, Any]]:
    """Return the name and content of the pillar of a deployment, kept out of caches and logs."""
    own = with_grains(opts)
    render = functools.cache(functools.partial(compiled, own, is_stored=False))
    owner = minion if is_file_name(minion) else own["id"]
    with without_excerpts():
        pillar = render(owner)
        if not pillar.get("_errors"):
            node, theirs = pillar_of_node(render, Path(own["conf_file"]).parent, pillar, minion)
            if node and not minion:
                keys = theirs.keys() & {"kvmha", "_errors"}
                return "the pillar of the nodes", {key: theirs[key] for key in keys}
    if not pillar.keys() & {"kvmha", "_errors"}:
        hint = "add it to the top file; if it is there, name its file, or a node as minion=ID"
        raise KvmhaError(f"the master ({owner}) has no pillar kvmha", hint=hint)
    return f"the pillar of {owner}", pillar


def forget(opts: Mapping[str, Any], minions: Collection[str]) -> None:
    """Drop ``minions`` from ``pillar_cache``, so that their next request compiles the pillar."""
    import salt.pillar  # noqa: PLC0415

    for minion in minions if opts.get("pillar_cache") else ():
        salt.pillar.PillarCache(opts, {}, minion, opts["saltenv"]).clear_pillar()


def refuse_outdated(opts: Mapping[str, Any]) -> None:
    """Raise KvmhaError if Salt gave an orchestration an old pillar from ``pillar_cache``."""
    if not opts.get("pillar_cache"):
        return
    cached, fresh = (compiled(opts, opts["id"], is_fresh=is_fresh) for is_fresh in (False, True))
    if any(cached.get(key) != fresh.get(key) for key in {*cached, *fresh} if "kvmha" in str(key)):
        raise KvmhaError(
            "Salt started this run with an outdated pillar from pillar_cache, which is now renewed",
            hint="repeat the command; salt-run kvmha.deploy always reads the current pillar",
        )


def pillar_of_node(
    compile_pillar: _Compile, config_dir: Path, own: Mapping[str, Any], minion: str = ""
) -> tuple[str, Mapping[str, Any]]:
    """Return ``minion`` and its pillar; both are empty where the master is to use its own.

    Without ``minion``, and without a document in ``own``, the pillar of the master, it is a node of
    the one cluster which the master knows and whose nodes have one: a cluster that was removed or
    renamed has none. Raises KvmhaError where there are several. A pillar that Salt cannot render
    counts as one with a document.
    """
    if minion and not is_file_name(minion):  # Salt and its external pillars name files by it
        hint = "set minion= to an ID from `salt-key --list accepted`"
        raise KvmhaError(f"{minion!r} is not a minion ID", hint=hint)
    if minion:
        if not _may_have_document(pillar := compile_pillar(minion)):
            hint = f"salt-run pillar.show_pillar {minion}"
            raise KvmhaError(f"the pillar of {minion} has no kvmha", hint=hint)
        return minion, pillar
    known = {} if _may_have_document(own) else members.read(config_dir)
    pillars = {name: _first_pillar(compile_pillar, ids) for name, ids in known.items()}
    living = {name: pillars[name] for name in pillars if pillars[name][0]}
    if len(living) > 1:
        arguments = [f"minion={node} ({name})" for name, (node, _) in living.items()]
        raise KvmhaError(
            f"this master has several clusters: {', '.join(living)}",
            hint=f"select a cluster by one of its nodes: {' or '.join(arguments)}",
        )
    return next(iter(living.values()), ("", {}))


def _first_pillar(compile_pillar: _Compile, ids: Collection[str]) -> tuple[str, Mapping[str, Any]]:
    """Return the first node with a document, or else one with Salt's errors, and its pillar."""
    unrendered: tuple[str, Mapping[str, Any]] = "", {}
    for node in sorted(ids):
        pillar = compile_pillar(node)
        if pillar.get("kvmha"):
            return node, pillar
        if pillar.get("_errors"):
            unrendered = node, pillar
    return unrendered


def _may_have_document(pillar: Mapping[str, Any]) -> bool:
    return bool(pillar.get("kvmha") or pillar.get("_errors"))
