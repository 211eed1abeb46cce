"""From pillar to ClusterSpec: every mistake at once, each with its place and the next step."""

from __future__ import annotations

import pickle
from collections.abc import Mapping
from functools import cached_property
from typing import Any

from kvmha.core.allowance import Allowance
from kvmha.core.errors import InvalidInput, KvmhaError, Problem
from kvmha.core.memo import cached_query
from kvmha.model.cluster import ClusterSpec
from kvmha.model.part import ClusterPart
from kvmha.model.reader import Reader, masked_problem, normalized, read_cluster
from kvmha.model.schema import extent, kinds
from kvmha.model.schema.form_yaml import merge
from kvmha.model.storage_part import HasStorage, StoragePart, is_storage_part
from kvmha.stack.corosync.keys import unwritable
from kvmha.stack.pillar.document import LOCKING, PLANNED, own_document, with_locking
from kvmha.stack.pillar.numbers import typographic_quotes
from kvmha.stack.vms.domain import migration_default


class _Reading:
    """A document whose single values have been read. The rules between them run on demand."""

    def __init__(self, data: Mapping[str, Any]) -> None:
        extent.check(data)
        self.spec, self.reader = read_cluster(data)
        if self.reader.all_problems():
            raise InvalidInput("pillar kvmha", self._problems)

    def cluster(self, *, rules: bool = True) -> ClusterSpec:
        """Return the cluster; with ``rules``, raise InvalidInput if it breaks any."""
        if rules and self._problems:
            raise InvalidInput("pillar kvmha", self._problems)
        return self._resolved

    @cached_property
    def _problems(self) -> list[Problem]:
        from kvmha.stack.pillar import validate  # noqa: PLC0415 - ADR 80

        return [*self.reader.all_problems(), *validate.check(self.spec, unread=self.reader.unread)]

    @cached_property
    def _resolved(self) -> ClusterSpec:
        return migration_default.resolved(normalized(self.spec))


# The latest documents, since each state of a run asks three times for the same one. The key is its
# bytes: for ``==`` true is 1, and Salt's own text of a pillar hides secrets.
_latest: dict[bytes, _Reading] = {}
_KEPT = 8  # a plan reads it by turns with and without its passwords, and its locking resolved


def load(data: Mapping[str, Any]) -> ClusterSpec:
    """Return the cluster that ``data``, the pillar below the key ``kvmha``, describes.

    Takes the data of YAML and Uyuni's forms: ``''`` leaves a field with a default at it,
    ``30.0`` is a whole number, ``"true"`` a boolean, a list of nothing but blank items is empty.
    In a form's document, known by its field ``yaml`` (see ``form_yaml``), every blank item is left
    out; elsewhere one beside others is a mistake.
    Raises InvalidInput with all problems: those of single values, and those of
    ``kvmha.stack.pillar.validate`` between values that could be read.
    """
    return _read(data).cluster()


@cached_query
def _read(data: Mapping[str, Any]) -> _Reading:
    if not isinstance(data, Mapping) or not data:
        raise InvalidInput("pillar kvmha", [_absent(data)])
    if set(data) == {"kvmha"}:
        raise InvalidInput("pillar kvmha", [_wrapped()])
    data = merge(data)
    try:
        document = pickle.dumps(data)
    except (TypeError, RecursionError):  # no plain data, as Salt's is; or too deep
        return _Reading(data)
    reading = _latest.get(document)
    if reading is None:
        if len(_latest) >= _KEPT:
            _latest.clear()
        reading = _latest[document] = _Reading(data)
    return reading


@cached_query
def load_own(
    pillar: Mapping[str, Any], spec: Mapping[str, Any] | str | None = None, *, rules: bool = True
) -> ClusterSpec:
    """Return the cluster of a function that takes ``spec``: see ``own_document``.

    ``libvirt.locking: auto`` is resolved if the master has recorded leases. Otherwise it stays,
    and each node keeps the locking that it has. Only a caller that changes nothing may skip the
    ``rules``, for a document that the master has validated.
    """
    document = own_document(pillar, spec)
    reading = _read(document)
    if reading.spec.libvirt.locking == "auto" and pillar.get(LOCKING) == "virtlockd":
        reading = _read(with_locking(merge(document), reading.spec.default_locking))
    return reading.cluster(rules=rules)


def allowance(pillar: Mapping[str, Any]) -> Allowance:
    """Return the disruption that the minion's pillar allows.

    That is ``allow`` of its cluster and VMs, and the key ``kvmha_allow`` that a run brings along:
    ``resource_restart``, or {VM: resource_restart}. A deployment limits both to its plan.
    """
    if limit := pillar.get(PLANNED, {}).get("allow"):
        return Allowance.from_pillar(limit)
    run = Allowance.from_pillar(pillar.get("kvmha_allow") or {})
    try:
        return run | Allowance.from_pillar(load_own(pillar).allowed)
    except KvmhaError:
        return run  # a document with mistakes allows nothing, and its states name them


def load_part(data: Mapping[str, Any]) -> ClusterPart:
    """Return the settings of corosync and Pacemaker in ``data``, a document without a cluster.

    Raises InvalidInput with all problems of its values. The rules between values are skipped,
    since an existing cluster may break any.
    """
    if isinstance(data, Mapping) and set(data) == {"kvmha"}:
        raise InvalidInput("pillar kvmha", [_wrapped()])
    extent.check(data)
    reader = Reader(ClusterPart)
    part: ClusterPart = reader.object(ClusterPart, data, "")
    if problems := [*reader.all_problems(), *unwritable(part.corosync)]:
        raise InvalidInput("pillar kvmha", problems)
    return part


def load_storage(data: Mapping[str, Any]) -> HasStorage:
    """Return the cluster that ``data`` describes, or the storage of one without Pacemaker.

    The latter is a document that names no more than cluster, nodes, storage and consent.
    Raises InvalidInput with all problems.
    """
    from kvmha.stack.pillar import validate  # noqa: PLC0415 - ADR 80

    if not is_storage_part(data):
        return load(data)
    extent.check(data)
    reader = Reader(StoragePart)
    part: StoragePart = reader.object(StoragePart, data, "")
    problems = [*reader.all_problems(), *validate.check_storage(part, unread=reader.unread)]
    if problems:
        raise InvalidInput("the storage configuration", problems)
    return part


def doubts(data: Mapping[str, Any]) -> list[Problem]:
    """Return a warning for each value of ``data`` that YAML reads in an unexpected way.

    One is a list or mapping that has a key and no content, and so its default: of ``devices:`` with
    nothing below it, or with its items not indented, YAML makes null.
    """
    extent.check(data)
    reader = Reader(ClusterSpec)
    reader.object(ClusterSpec, data, "")
    return [*reader.doubts, *typographic_quotes(data)]


def _absent(data: Any) -> Problem:
    hint = (
        "assign the pillar kvmha to this minion (see pillar/examples), then run "
        "saltutil.refresh_pillar"
    )
    if data is None or data in ("", {}):
        return Problem("kvmha", "is empty or missing", hint, "MISSING")
    if kinds.is_masked(data):
        return masked_problem(["kvmha"])
    return Problem(
        "kvmha", f"expected a mapping, found {kinds.described(data)}", hint, "WRONG_KIND"
    )


def _wrapped() -> Problem:
    hint = "pass only its contents: pillar['kvmha']"
    return Problem("kvmha", "the spec must not include the key kvmha itself", hint, "UNKNOWN_KEY")
