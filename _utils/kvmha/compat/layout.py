"""The keys of ``kvmha.layout`` and ``kvmha_master.layout`` that kvmha's SLS files do not read."""

from __future__ import annotations

from typing import Any

from kvmha.model import volumes
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.stages import node_steps


def of_node(spec: ClusterSpec | None) -> dict[str, Any]:
    """Return the names in ``spec``, in its order; all is empty for a pillar with mistakes."""
    named = list(volumes.volumes(spec)) if spec else []
    return _of_both(spec) | {
        "filesystems": [
            {"name": filesystem.name, "maker": filesystem.maker}
            for filesystem in (spec.storage.filesystems if spec else ())
        ],
        "ocfs2": spec.storage.ocfs2_stack if spec else "",
        "lvm_conf": node_steps.needs_lvm_conf(spec) if spec else False,
        "volumes": [volume.name for volume in named if volume.present],
        "former_volumes": [volume.name for volume in named if not volume.present],
        "vms": [vm.name for vm in spec.vms] if spec else [],
        "former_vms": [vm.name for vm in spec.former_vms] if spec else [],
        "lockspace": spec.lockspace.name if spec and spec.lockspace else "",
        "libvirt": [
            {"state": step.state.rpartition("_")[2], "kind": kind, "name": name}
            for step in (node_steps.libvirt_objects(spec) if spec else ())
            for kind, name in step.arguments.items()
        ],
        "settle": spec.deadlines.resources // 1000 if spec else 0,
    }


def _of_both(spec: ClusterSpec | None) -> dict[str, Any]:
    """Return the keys that both functions have; ``moves`` is the transport of live migration."""
    return {
        "valid": spec is not None,
        "moves": spec.libvirt.migration.transport if spec and spec.moves else "",
        "san": spec.storage.has_san if spec else False,
        "volume_groups": [group.name for group in spec.storage.volume_groups] if spec else [],
    }


def of_master(spec: ClusterSpec | None) -> dict[str, Any]:
    """Return those of ``kvmha_master.layout``; ``first`` is the minion ID of the first node."""
    return _of_both(spec) | {"first": spec.nodes[0].minion_id if spec else ""}
