"""Adapters of ``kvmha_join``."""

from __future__ import annotations

from typing import Any

from kvmha.compat.adapters import Answer, Salt, Spec, context
from kvmha.compat.offers import cpus, view
from kvmha.core.serialize import from_dict, to_dict
from kvmha.operations.vm.migration import joining
from kvmha.stack.migration import on_node
from kvmha.stack.migration.offers import Fit, Question, Start
from kvmha.stack.vms.domain.needs import Needs


def facts(
    salt: Salt, spec: Spec = None, vms: dict[str, Any] | None = None, start: bool = False
) -> Answer:
    """Changes nothing, unless ``start`` is set. Example: ``facts``."""
    here = context(salt, spec)
    if vms is None:
        names = tuple(vm.name for vm in here.cluster.vms)
        offer = on_node.offer(here, Question(names, probes_storage=True))
        vms = {
            name: {"needs": it.fit.needs, "firmware": it.firmware}
            for name, it in offer.starts.items()
            if not it.xml_fault
        }
        return {"vms": to_dict(vms), "cpus": cpus(offer), "ids": offer.user_ids}
    if start and not salt["__opts__"].get("test"):
        on_node.start_libvirt(here)
    starts = {
        name: Start(Fit(from_dict(Needs, vm["needs"]), {}), firmware=tuple(vm["firmware"]))
        for name, vm in vms.items()
    }
    needs = joining.asked_of_host(here.cluster, starts)
    offer = on_node.offer(here, Question(needs=needs, may_be_bare=not start))
    host = {"is_bare": offer.is_bare, "huge_pages": offer.huge_pages, "ids": offer.user_ids}
    views = {name: view(fit) for name, fit in offer.fits.items()}
    return {"host": host | {"vms": views, "cpus": cpus(offer)}}
