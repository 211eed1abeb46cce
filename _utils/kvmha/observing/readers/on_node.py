"""Collection of this node's facts (aspects), in parallel. Each reader is imported on demand."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from importlib import import_module
from typing import Any

from kvmha.core.in_parallel import at_once
from kvmha.core.memo import query_cache
from kvmha.core.unknown import Unknown
from kvmha.observing.facts.aspects import Aspect
from kvmha.observing.facts.snapshot import ObservedNode
from kvmha.observing.readers import basic
from kvmha.observing.readers.look import IF_LATE, Look
from kvmha.stack.node_calls import Minion, NodeContext, looks
from kvmha.stack.pillar.document import PillarDiffers

# These take Pacemaker's view as an argument. They run one after the other, with their own timeouts.
_LATER = (Aspect.SCHEDULE, Aspect.OVERRIDES, Aspect.COMPARISON, Aspect.SETTINGS, Aspect.EXAMINATION)


@looks
def observe(
    here: NodeContext | Minion,
    aspects: frozenset[Aspect],
    *,
    vms: Sequence[str] | None = None,
    seconds: float = 0.0,
    settle: float = 0.0,
    planned: bool = False,
    all_drift: bool = False,
    usage: bool = False,
) -> ObservedNode:
    """Collect the requested groups of facts (``aspects``) about this node.

    An aspect is ``Unknown`` if reading it fails, or takes longer than ``seconds`` (default:
    ``deadlines.check``). If ``vms`` is given, only the files of those VMs are read. ``settle`` is
    the number of seconds to wait first for a start, stop or migration to finish.

    If ``planned`` is set, each VM's pending changes are those that would still be pending after a
    deployment. ``all_drift`` adds the slow comparisons with the pillar. ``usage`` measures the VMs'
    resource usage.

    Only two things are written: the usage measurements and, if it is missing, the block of data
    that is read to test a filesystem.
    """
    node, differs = _as_node(here) if isinstance(here, Minion) else (here, "")
    spec = node.cluster
    if vms is not None:
        spec = replace(spec, vms=tuple(vm for vm in spec.vms if vm.name in vms))
    look = Look(
        node,
        spec,
        seconds or spec.deadlines.check.total_seconds(),
        planned,
        all_drift,
        differs,
        usage,
    )
    later = [aspect for aspect in _LATER if aspect in aspects]
    together = {*aspects, *([Aspect.CRM] if later else [])} - {Aspect.MINION, *later}
    # Each thread has its own query cache, so that the mount table is not read for every VM.
    readers = {it.value: partial(query_cache()(_reader(it)), look) for it in together}
    if settle:
        basic.await_transitions(look, settle)
    facts = {Aspect.MINION: _read(Aspect.MINION, look)} if Aspect.MINION in aspects else {}
    results, errors = at_once(readers, look.seconds + 1.5, IF_LATE)  # ``Look.parts`` ends first
    facts |= {Aspect(name): it for name, it in results.items()}
    facts |= {Aspect(name): Unknown(reason) for name, reason in errors.items()}
    with query_cache():
        facts |= {aspect: _read(aspect, look, facts[Aspect.CRM]) for aspect in later}
    return ObservedNode.of(node.node, facts)


def _reader(aspect: Aspect) -> Any:
    return getattr(import_module(f"{__package__}.{aspect.reader}"), aspect.value)


def _read(aspect: Aspect, *args: Any) -> Any:
    """Read ``aspect`` in the calling thread, the only one in which Salt's functions work."""
    try:
        return _reader(aspect)(*args)
    except Exception as error:
        # One aspect that cannot be read must not hide the rest.
        return Unknown(str(error) or type(error).__name__)


def _as_node(minion: Minion) -> tuple[NodeContext, str]:
    """Return the node's context, and an error text if its pillar differs from the master's."""
    try:
        return minion.as_node(), ""
    except PillarDiffers as error:
        return replace(minion, digest="").as_node(), str(error)
