"""Adapters of ``libvirt_migration``."""

from __future__ import annotations

from typing import Any

from kvmha.compat.adapters import Answer, Salt, Spec, context
from kvmha.compat.offers import cpus, view
from kvmha.core.serialize import from_dict, to_dict
from kvmha.stack.migration import on_node
from kvmha.stack.migration import running as migration_running
from kvmha.stack.migration.host import Host
from kvmha.stack.migration.offers import Question
from kvmha.stack.vms.domain.needs import Needs


def running(salt: Salt, vms: list[str], spec: Spec = None) -> Answer:
    """Changes nothing. Example: ``running '[web1]'``."""
    found = migration_running.running(Host(context(salt, spec).runner), vms)
    domains = {
        name: {
            "needs": it.fit.needs,
            "blockers": it.blockers + it.jobs,
            "jobs": it.jobs,
            "local_disks": it.local_disks,
        }
        for name, it in found.items()
    }
    return {"domains": to_dict(domains)}


def facts(
    salt: Salt,
    spec: Spec = None,
    domains: dict[str, Any] | None = None,
    targets: list[str] | None = None,
) -> Answer:
    """Changes nothing. Example: ``facts``."""
    here = context(salt, spec)
    if targets is None:
        targets = [node.name for node in here.cluster.nodes if here.cluster.moves]
    vms = tuple(vm.name for vm in here.cluster.vms)
    needs = {name: from_dict(Needs, data) for name, data in (domains or {}).items()}
    offer = on_node.offer(here, Question(vms, targets=tuple(targets), needs=needs))
    return {
        "memory": offer.memory,
        "huge_pages": offer.huge_pages,
        "cpus": cpus(offer),
        "vms": {
            name: view(start.fit) | {"xml": start.xml_fault, "runs": name in offer.active}
            for name, start in offer.starts.items()
        },
        "running": {name: view(fit) for name, fit in offer.fits.items()},
        "uuid": offer.uuid,
        "peers": offer.peers,
    }
