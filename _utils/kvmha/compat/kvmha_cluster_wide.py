"""The adapters of the module ``kvmha_cluster_wide``: see ``adapters``."""

from __future__ import annotations

from kvmha.compat.adapters import Answer, Salt, Spec, context, disrupts
from kvmha.core.errors import KvmhaError
from kvmha.operations.cluster.cluster_wide import on_node as cluster_wide
from kvmha.operations.cluster.key_rotation import on_node as rotation
from kvmha.stack.corosync.node_key import plan_authkey


def plan(salt: Salt, spec: Spec = None) -> Answer:
    """Changes nothing. Example: ``plan``."""
    return cluster_wide.plan_changes(context(salt, spec)).to_dict()


@disrupts("runs one step of a corosync key change; steps in the wrong order split the cluster")
def key(salt: Salt, step: str, spec: Spec = None) -> Answer:
    """Example: ``key write confirm=alpha``."""
    here = context(salt, spec)
    steps = {"write": rotation.write_key, "reload": rotation.reload, "end": rotation.end_switch}
    if step not in steps:
        raise KvmhaError(f"step: {step!r} is unknown", hint=", ".join(steps))
    steps[step](here)
    return {"key": plan_authkey(here.runner, cluster_wide.fitted(here), None).base}


@disrupts("changes DLM's protocol, OCFS2's slots and the cluster's name in the CIB")
def storage(salt: Salt, addresses: list[str], spec: Spec = None) -> Answer:
    """Example: ``storage dlm:protocol confirm=alpha``."""
    cluster_wide.write_storage(context(salt, spec), addresses)
    return {"addresses": addresses}


@disrupts("rewrites SBD's headers, and the cluster's name on its filesystems")
def disks(salt: Salt, addresses: list[str], spec: Spec = None) -> Answer:
    """Example: ``disks sbd:/dev/disk/by-id/scsi-sbd:header confirm=alpha``."""
    cluster_wide.write_disks(context(salt, spec), addresses)
    return {"addresses": addresses}
