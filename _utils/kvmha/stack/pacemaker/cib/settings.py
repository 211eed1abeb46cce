"""Single values in the CIB's root, under the ids that crm_resource and crm_attribute would use."""

from __future__ import annotations

from typing import Any

from lxml.builder import E

from kvmha.core.errors import KvmhaError

_ROLE = "meta_attributes/nvpair[@name='target-role']"


def resource(root: Any, name: str) -> Any:
    """Return the resource ``name``; raise KvmhaError if there is none."""
    for found in root.xpath("configuration/resources//*[@id=$id]", id=name):
        return found
    raise KvmhaError(f"the cluster has no resource {name}", hint="salt-run kvmha.plan")


def put(owner: Any, tag: str, name: str, value: str | None) -> str | None:
    """Set ``name`` in the sets ``tag`` of ``owner``, or delete it; return the former value."""
    pairs = owner.xpath(f"{tag}/nvpair[@name=$name]", name=name)
    old = pairs[0].get("value") if pairs else None
    for pair in pairs:
        if value is None:
            pair.getparent().remove(pair)
        else:
            pair.set("value", value)
    if value is not None and not pairs:
        usual = {"node": f"nodes-{owner.get('id')}", "crm_config": "cib-bootstrap-options"}
        identity = usual.get(owner.tag, f"{owner.get('id')}-{tag}")
        path = f"{tag}[@id=$id]" if owner.tag in usual else f"{tag}[@id][not(rule)]"
        if not owner.xpath(path, id=identity):
            owner.append(E(tag, id=identity))
        values = owner.xpath(path, id=identity)[0]
        values.append(E.nvpair(id=f"{values.get('id')}-{name}", name=name, value=value))
    return old


def is_stopped(element: Any) -> bool:
    """Return True if the target role of a resource is Stopped."""
    return {role.get("value", "").lower() for role in element.xpath(_ROLE)} == {"stopped"}


def mark_stopped(element: Any) -> bool:
    """Set the target role of a resource to Stopped; return False if it was so already."""
    if is_stopped(element):
        return False
    put(element, "meta_attributes", "target-role", "Stopped")
    return True


def unmark_stopped(element: Any) -> bool:
    """Undo ``mark_stopped``; return False if there was nothing to undo."""
    roles = [role for role in element.xpath(_ROLE) if role.get("value", "").lower() == "stopped"]
    for role in roles:
        role.getparent().remove(role)
    return bool(roles)
