"""Loads the pillar into a ClusterSpec, and reports all errors at once, with key and hint."""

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


class _ParsedPillar:
    """Pillar data whose single values are valid. The rules between values are checked on demand."""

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


# A cache of the latest documents, since each state of a run loads the same one three times. The key
# is the pickled data: ``==`` treats true as 1, and Salt's text form of a pillar hides secrets.
_latest: dict[bytes, _ParsedPillar] = {}
_KEPT = 8  # a plan alternates between variants: with and without passwords and resolved locking


def load(data: Mapping[str, Any]) -> ClusterSpec:
    """Validate ``data``, the pillar below the key ``kvmha``, and return it as a ClusterSpec.

    Accepts data from YAML and from Uyuni's forms: ``''`` selects a field's default, ``30.0`` is an
    integer, ``"true"`` a boolean, and a list of only blank items is empty. Data from a form has the
    key ``yaml`` (see ``form_yaml``), and all its blank list items are ignored; in other data, a
    blank item beside others is an error.

    Raises InvalidInput with all problems: invalid values, and violations of the rules between the
    valid values (``kvmha.stack.pillar.validate``).
    """
    return _read(data).cluster()


@cached_query
def _read(data: Mapping[str, Any]) -> _ParsedPillar:
    if not isinstance(data, Mapping) or not data:
        raise InvalidInput("pillar kvmha", [_absent(data)])
    if set(data) == {"kvmha"}:
        raise InvalidInput("pillar kvmha", [_extra_key_problem()])
    data = merge(data)
    try:
        document = pickle.dumps(data)
    except (TypeError, RecursionError):  # no plain data, as Salt's is; or too deep
        return _ParsedPillar(data)
    reading = _latest.get(document)
    if reading is None:
        if len(_latest) >= _KEPT:
            _latest.clear()
        reading = _latest[document] = _ParsedPillar(data)
    return reading


@cached_query
def load_own(
    pillar: Mapping[str, Any], spec: Mapping[str, Any] | str | None = None, *, rules: bool = True
) -> ClusterSpec:
    """Load the ClusterSpec from this minion's ``pillar``, or from ``spec``: see ``own_document``.

    ``libvirt.locking: auto`` is replaced by a concrete setting if the master has recorded that the
    cluster uses virtlockd's disk leases. Otherwise the value stays ``auto``, and each node keeps
    its current locking. ``rules=False`` skips the validation rules between values. Only a read-only
    caller may pass it, and only for a pillar that the master has validated.
    """
    document = own_document(pillar, spec)
    reading = _read(document)
    if reading.spec.libvirt.locking == "auto" and pillar.get(LOCKING) == "virtlockd":
        reading = _read(with_locking(merge(document), reading.spec.default_locking))
    return reading.cluster(rules=rules)


def allowance(pillar: Mapping[str, Any]) -> Allowance:
    """Return the disruption that the minion's pillar allows.

    This combines the ``allow`` settings of the cluster and its VMs with the pillar key
    ``kvmha_allow``, which the caller of a state run can pass. That key holds a level of disruption,
    such as ``resource_restart``, or a mapping from VM to level. During a deployment, only the
    disruption in the deployment's plan is allowed.
    """
    if limit := pillar.get(PLANNED, {}).get("allow"):
        return Allowance.from_pillar(limit)
    run = Allowance.from_pillar(pillar.get("kvmha_allow") or {})
    try:
        return run | Allowance.from_pillar(load_own(pillar).allowed)
    except KvmhaError:
        return run  # an invalid pillar allows nothing; the states report its errors


def load_part(data: Mapping[str, Any]) -> ClusterPart:
    """Load a partial pillar, which has only settings of corosync and Pacemaker.

    Raises InvalidInput with all problems of its values. The rules between values are skipped,
    since an existing cluster may break any.
    """
    if isinstance(data, Mapping) and set(data) == {"kvmha"}:
        raise InvalidInput("pillar kvmha", [_extra_key_problem()])
    extent.check(data)
    reader = Reader(ClusterPart)
    part: ClusterPart = reader.object(ClusterPart, data, "")
    if problems := [*reader.all_problems(), *unwritable(part.corosync)]:
        raise InvalidInput("pillar kvmha", problems)
    return part


def load_storage(data: Mapping[str, Any]) -> HasStorage:
    """Load ``data`` as a whole cluster, or as only the storage of a cluster without Pacemaker.

    The latter applies if it has no other keys than cluster, nodes, storage and consent. Raises
    InvalidInput with all problems.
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

    For example, ``devices:`` with nothing below it, or with unindented items, is null in YAML, and
    so gets its default.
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


def _extra_key_problem() -> Problem:
    hint = "pass only its contents: pillar['kvmha']"
    return Problem("kvmha", "the spec must not include the key kvmha itself", hint, "UNKNOWN_KEY")
