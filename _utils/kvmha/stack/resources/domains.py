"""Which resource runs which domain: known by its agent and ``config``, whatever its id is."""

from __future__ import annotations

from typing import Any

from kvmha.stack.resources.agents.virtual_domain import AGENT, STOCK

AGENTS = (AGENT, STOCK)
PAGE = "docs/how-to/adopt-cluster.md#adopted-vms"


def configs(root: Any) -> dict[str, str]:
    """Return resource -> path of its domain XML, for the QEMU guests in the CIB ``root``."""
    templates = {item.get("id"): item for item in root.iterfind("configuration/resources/template")}
    found = {}
    for primitive in root.iterfind("configuration/resources//primitive"):
        template = templates.get(primitive.get("template"), primitive)
        if ":".join(template.get(part, "") for part in ("class", "provider", "type")) in AGENTS:
            params = {
                pair.get("name"): pair.get("value", "")
                for owner in (template, primitive)
                for pair in owner.iterfind("instance_attributes/nvpair")
            }
            if params.get("config") and params.get("hypervisor", "qemu").startswith("qemu"):
                found[primitive.get("id")] = params["config"]
    return found


def file_name(config: str) -> str:
    """Return the name that the domain in ``config`` has by custom: that of the file."""
    return config.rpartition("/")[2].removesuffix(".xml")
