"""Use the configuration backups to distinguish a VM whose resource was deleted from a new VM."""

from __future__ import annotations

import json
from contextlib import suppress

from kvmha.core.errors import KvmhaError
from kvmha.core.names import vm_resource
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.operations.config_backup.on_master import store_of


def deleted_vms(master: Master, cluster: ClusterSpec, snapshot: Snapshot) -> dict[str, str]:
    """Return the VMs that have lost their resource, each with the last backup that has it.

    A VM that a deployment removed, and that is back in the pillar, is not among them.
    """
    missing = {vm.name for vm in cluster.vms if not snapshot.has_resource(vm.resource)}
    deleted: dict[str, str] = {}
    if not (missing and snapshot.trusted):
        return deleted
    with suppress(KvmhaError, OSError):  # the status does not depend on backups
        store = store_of(master)
        for backup in reversed(store.names()):
            objects = store.load(backup)
            entries = json.loads(objects.get("pillar", "{}")).get("vms") or ()
            missing &= {vm.get("name") for vm in entries if vm.get("state") != "absent"}
            found = {vm for vm in missing if f' id="{vm_resource(vm)}"' in objects.get("cib", "")}
            deleted |= dict.fromkeys(found, backup)
            if not (missing := missing - found):
                break
    return deleted
