"""Rules for names: what a constraint, a fencing level, a tag, an ACL names has to be there."""

from __future__ import annotations

import difflib
from collections.abc import Collection, Iterator

from kvmha.core.errors import Problem
from kvmha.model.cib import Constraint
from kvmha.model.cib.resources import Resource
from kvmha.model.rules import objects_rule
from kvmha.stack.resources.rules.objects import Objects
from kvmha.stack.resources.rules.validate_ids import stands

_RESOURCES = (
    *("cib.resources[].id", "cib.resources[].members", "cib.tags[].id"),
    *("vms[].name", "storage.filesystems[].name"),
)
_NODES = ("nodes[].name", "cib.nodes[].name", "cib.resources[].meta[].values", *_RESOURCES)
_SAID = (
    "add it to cib.resources, or remove this reference; pacemaker.export shows existing resources"
)
# Looking for what was meant takes a while among thousands; a pattern is clear before.
_GUESSES = 20


class _Names:
    """Known names, and what an unknown one may have been meant to be."""

    def __init__(self, known: Collection[str]) -> None:
        self.known = known
        self.guesses = _GUESSES

    def hint(self, name: str, otherwise: str) -> str:
        """Return ``did you mean``, or ``otherwise``."""
        self.guesses -= 1
        close = difflib.get_close_matches(name, self.known, n=1) if self.guesses >= 0 else []
        return f"did you mean {close[0]!r}?" if close else otherwise


@objects_rule(*_RESOURCES)
def constraints_name_resources(objects: Objects) -> Iterator[Problem]:
    """Require constraints to refer to known resources, templates or tags.

    Source: Pacemaker's schema, where these are IDREFs: one misspelt name invalidates the whole
    configuration. Clone instances (``dlm:0``) and bundle replicas (``web-podman-0``) have no ids
    there. A resource that exists only in the cluster must be added to the pillar, so that
    misspelt names are found before they are applied.
    """
    known = {*objects.resources, *(tag.id for tag in objects.cib.tags)}
    known |= {vm.resource for vm in objects.spec.vms}  # those without a filesystem too
    names = _Names(known)
    for place, constraint in objects.constraints:
        for key, name in _named(constraint):
            if name not in known:
                message = f"there is no resource '{name}'"
                hint = names.hint(name, _SAID)
                yield Problem(f"{place}.{key}", message, hint, "RESOURCE_UNKNOWN")


@objects_rule(*_RESOURCES, "cib.resources[].kind")
def constraints_name_clones(objects: Objects) -> Iterator[Problem]:
    """Refuse constraints on a member of a clone or bundle; refer to the clone or bundle.

    Source: crm_verify(8), "not a valid resource or tag": Pacemaker ignores such a constraint
    while its status has no instance, as is the case when the cluster starts.
    """
    for place, constraint in objects.constraints:
        for key, name in _named(constraint):
            clone = objects.clone_around.get(name)
            if clone is not None:
                message = f"{name} is inside {clone}: Pacemaker may ignore this constraint"
                yield Problem(
                    f"{place}.{key}", message, f"refer to {clone} instead", "RESOURCE_INSIDE"
                )


@objects_rule(*_NODES)
def locations_name_nodes(objects: Objects) -> Iterator[Problem]:
    """Require location constraints to refer to known cluster, remote or guest nodes.

    Source: Pacemaker Explained, "Location Constraints". Names are case-insensitive.
    """
    names = _Names(objects.nodes)
    for place, constraint in objects.constraints:
        node = constraint.node
        if place.startswith("cib.") and node is not None and not _is_node(objects, node):
            hint = names.hint(node.lower(), f"known nodes: {_join(objects.nodes.values())}")
            yield Problem(f"{place}.node", f"there is no node '{node}'", hint, "NODE_UNKNOWN")


@objects_rule(*_NODES)
def fencing_levels_name_nodes(objects: Objects) -> Iterator[Problem]:
    """Require a fencing level to target a known node (Pacemaker Explained, Fencing Levels)."""
    for index, level in enumerate(objects.spec.cib.fencing_levels):
        if level.target is not None and not _is_node(objects, level.target):
            place = f"cib.fencing_levels[{index}].target"
            hint = f"known nodes: {_join(objects.nodes.values())}"
            message = f"there is no node '{level.target}'"
            yield Problem(place, message, hint, "NODE_UNKNOWN")


@objects_rule(*_RESOURCES, "cib.resources[].agent", "cib.resources[].template")
def fencing_levels_name_devices(objects: Objects) -> Iterator[Problem]:
    """Require the devices of a fencing level to be primitives of class stonith.

    Source: Pacemaker Explained, "Fencing Levels"; ``watchdog`` is Pacemaker's own device.
    """
    devices = {i for i, placed in objects.resources.items() if _is_device(objects, placed.resource)}
    devices.add("watchdog")
    for i, level in enumerate(objects.spec.cib.fencing_levels):
        for j, name in enumerate(level.devices):
            if name not in devices:
                is_there = name in objects.resources
                message = (
                    f"{name} is not a fencing device"
                    if is_there
                    else f"there is no device '{name}'"
                )
                place = f"cib.fencing_levels[{i}].devices[{j}]"
                hint = f"known devices: {_join(devices)}"
                yield Problem(place, message, hint, "FENCING_DEVICE_UNKNOWN")


@objects_rule(*_RESOURCES, "cib.resources[].kind")
def templates_are_templates(objects: Objects) -> Iterator[Problem]:
    """Require ``template`` to refer to a known template (Pacemaker Explained, Templates)."""
    templates = {i for i, placed in objects.resources.items() if placed.resource.kind == "template"}
    names = _Names(templates)
    for placed in objects.all:
        template = placed.resource.template
        if template is not None and template not in templates:
            is_there = template in objects.resources
            message = (
                f"{template} is not a template"
                if is_there
                else f"there is no template '{template}'"
            )
            hint = names.hint(template, f"known templates: {_join(templates)}")
            yield Problem(f"{placed.place}.template", message, hint, "TEMPLATE_UNKNOWN")


@objects_rule(*_RESOURCES, "cib.constraints[].id", "cib.alerts[].id")
def tags_name_objects(objects: Objects) -> Iterator[Problem]:
    """Require tags to refer to known objects.

    Source: Pacemaker Explained, "Tagging Configuration Elements": any element with an id. Child
    elements derive their ids from their parent, so an id that starts with a known id is
    accepted.
    """
    known = {part.id for _, part in objects.parts if getattr(part, "id", None)}
    known |= {*objects.resources, *(constraint.id for _, constraint in objects.constraints)}
    known |= set(objects.nodes.values()) | {str(node.id) for node in objects.spec.nodes}
    names = _Names(known)
    for i, tag in enumerate(objects.cib.tags):
        for j, name in enumerate(tag.objects):
            if not stands(name, known):
                place = f"cib.tags[{i}].objects[{j}]"
                message = f"no object has the id '{name}'"
                yield Problem(place, message, names.hint(name, _SAID), "TAG_OBJECT_UNKNOWN")


@objects_rule("cib.acls[].kind", "cib.acls[].id")
def acls_name_roles(objects: Objects) -> Iterator[Problem]:
    """Require users and groups to refer to known roles (Pacemaker Explained, ACLs)."""
    roles = {acl.id for acl in objects.cib.acls if acl.kind == "role"}
    for i, acl in enumerate(objects.cib.acls):
        for key, names in (("roles", acl.roles), ("role_refs", acl.role_refs)):
            for j, name in enumerate(names):
                if name not in roles:
                    message = f"there is no role '{name}'"
                    hint = f"define it as an ACL of kind role; known roles: {_join(roles)}"
                    yield Problem(f"cib.acls[{i}].{key}[{j}]", message, hint, "ROLE_UNKNOWN")


def _named(constraint: Constraint) -> Iterator[tuple[str, str]]:
    for key in ("rsc", "with_rsc", "first", "then"):
        name = getattr(constraint, key)
        if name is not None:
            yield key, name
    for i, resource_set in enumerate(constraint.sets):
        for j, name in enumerate(resource_set.resources):
            yield f"sets[{i}].resources[{j}]", name


def _is_node(objects: Objects, name: str) -> bool:
    """Tell whether a node is called ``name``; replicas of bundles, ``web-0``, are nodes too."""
    if name.lower() in objects.nodes:
        return True
    bundle, _, number = name.rpartition("-")
    placed = objects.resources.get(bundle)
    return number.isdigit() and placed is not None and placed.resource.kind == "bundle"


def _is_device(objects: Objects, resource: Resource) -> bool:
    """Tell whether a resource fences, or may: one without any agent is told elsewhere."""
    agent = objects.agent(resource)
    return resource.kind == "primitive" and (not agent or agent.startswith("stonith:"))


def _join(names: Collection[str]) -> str:
    return ", ".join(sorted(names)) or "none"
