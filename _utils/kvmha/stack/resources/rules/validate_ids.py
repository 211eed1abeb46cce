"""Rules for ids: each once, and each that is named stands somewhere."""

from __future__ import annotations

from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.model.cib import Acl, CibNode
from kvmha.model.rules import objects_rule
from kvmha.stack.resources.overlay import flatten
from kvmha.stack.resources.rules.objects import Objects

# Ids that are derived where none is said, beside those that begin with an owner's id.
_DERIVED = ("cib-bootstrap-options", "rsc-options", "op-options", "fl-")


@objects_rule()
def ids_are_used_once(objects: Objects) -> Iterator[Problem]:
    """Require ids to be unique in the whole CIB.

    Source: Pacemaker's schema, where ``id`` has the type ID, except for nodes and for ACL users
    and groups. You may repeat the id of a generated resource or constraint to override its
    settings: see ``shorthands_keep_their_kind``.
    """
    first: dict[str, str] = {}
    for place, part in objects.parts:
        identity = getattr(part, "id", None)
        if not identity or isinstance(part, CibNode) or _is_name(part):
            continue
        other = first.setdefault(identity, place)
        if other != place:
            hint = "give every object its own id"
            message = f"{identity} is already used by {other}"
            yield Problem(f"{place}.id", message, hint, "CIB_ID_DUPLICATE")


@objects_rule("cib.resources[].kind", "cib.constraints[].kind")
def shorthands_keep_their_kind(objects: Objects) -> Iterator[Problem]:
    """Refuse an override that changes the kind or the parent of a generated object.

    An object with the id of a generated object is merged into that object.
    """
    own = {constraint.id: constraint.kind for constraint in objects.own.constraints}
    holders = {
        inner.id: outer.id for outer in objects.own.resources for inner in outer.members
    } | dict.fromkeys((resource.id for resource in objects.own.resources), "")
    kinds = {resource.id: resource.kind for resource in flatten(objects.own.resources)}
    for placed in objects.explicit:
        resource = placed.resource
        if resource.id not in kinds and resource.id not in own:
            continue
        kind = kinds.get(resource.id) or f"{own.get(resource.id)} constraint"
        message = ""
        if resource.kind not in (kind, "primitive") or resource.id in own:
            message = (
                f"{resource.id} is the id of a generated {kind}, so this {resource.kind} cannot "
                "use it"
            )
        elif placed.holder and placed.holder.resource.id != holders[resource.id]:
            message = f"{resource.id} cannot be moved into {placed.holder.resource.id}"
        if message:
            yield _id_taken(objects, placed.place, resource.id, message)
    for index, constraint in enumerate(objects.spec.cib.constraints):
        kind = own.get(constraint.id) or kinds.get(constraint.id, constraint.kind)
        if kind != constraint.kind:
            message = (
                f"{constraint.id} is the id of a generated {kind}, so this {constraint.kind} "
                "cannot use it"
            )
            yield _id_taken(objects, f"cib.constraints[{index}]", constraint.id, message)


@objects_rule("storage.filesystems[].name")
def filesystem_names_leave_room(objects: Objects) -> Iterator[Problem]:
    """Refuse filesystems whose resources get the same id, such as ``a`` and ``a-clone``."""
    names = {fs.name for fs in objects.spec.storage.filesystems}
    for index, fs in enumerate(objects.spec.storage.filesystems):
        clone = f"{fs.name}-clone"
        if clone in names:
            message = f"the clone of '{fs.name}' would get the same id as the filesystem '{clone}'"
            place = f"storage.filesystems[{index}].name"
            yield Problem(place, message, f"rename '{clone}'", "FILESYSTEM_NAME_TAKEN")


@objects_rule(
    *("unmanaged", "cib.resources[].id", "cib.resources[].members", "cib.resources[].ops_id"),
    *("cib.resources[].ops[].id", "cib.resources[].params[].id", "cib.resources[].meta[].id"),
    *("cib.constraints[].id", "cib.constraints[].rules[].id", "cib.constraints[].sets[].id"),
)
def references_stand_somewhere(objects: Objects) -> Iterator[Problem]:
    """Require ``id_ref`` and ``ops_ref`` to resolve within the pillar if ``unmanaged: remove``.

    With ``keep`` or ``report``, they may refer to objects that exist only in the cluster.
    """
    if objects.spec.unmanaged != "remove":
        return
    known = {part.id for _, part in objects.parts if getattr(part, "id", None)}
    known |= {part.ops_id for _, part in objects.parts if getattr(part, "ops_id", None)}
    known |= set(objects.own_places)
    for place, part in objects.parts:
        for key in ("id_ref", "ops_ref"):
            identity = getattr(part, key, None)
            if identity and not stands(identity, known):
                message = f"no object has the id {identity!r}"
                hint = "add the object to the pillar: unmanaged: remove deletes all others"
                yield Problem(f"{place}.{key}", message, hint, "CIB_REFERENCE_UNKNOWN")


def stands(identity: str, known: set[str]) -> bool:
    """Tell whether ``identity`` is one of ``known``, or can be derived from one of them."""
    if identity in known or identity.startswith(_DERIVED):
        return True
    parts = identity.split("-")
    return any("-".join(parts[:count]) in known for count in range(1, len(parts)))


def _is_name(part: object) -> bool:
    return isinstance(part, Acl) and part.kind != "role"


def _id_taken(objects: Objects, place: str, identity: str, message: str) -> Problem:
    hint = f"choose another id: this one belongs to {objects.own_places.get(identity, 'kvmha')}"
    return Problem(f"{place}.id", message, hint, "CIB_ID_OF_SHORTHAND")
