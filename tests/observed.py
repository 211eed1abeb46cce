"""Stand-ins for a node's answer, written in the flat form: what is not given is known and empty."""

from typing import Any

from kvmha.core.serialize import to_dict
from kvmha.health.snapshot import ObservedNode


def observed(name: str, answered: bool = True, **flat: Any) -> ObservedNode:
    return ObservedNode.from_dict({"name": name, "answered": answered, **to_dict(flat)})


def changed(node: ObservedNode, **flat: Any) -> ObservedNode:
    return ObservedNode.from_dict(node.to_dict() | to_dict(flat))
