"""Offers from the flat form, in which cases are written and real answers were recorded."""

from __future__ import annotations

from typing import Any

from kvmha.core.serialize import from_dict
from kvmha.stack.migration.offers import Fit, HostCpu, Offer, Running, Start, Tpm
from kvmha.stack.vms.domain.needs import Cpu, Needs
from kvmha.stack.vms.libvirt.desired_migration import TlsTrust


def offer_of(facts: dict[str, Any]) -> Offer:
    """Read a node's flat ``facts``, which include the ``domains`` that run on it."""
    views = facts["vms"]
    return Offer(
        facts["memory"],
        facts.get("huge_pages", {}),
        starts={name: Start(_fit(view), view["xml"]) for name, view in views.items()},
        running={
            name: Running(_fit(views[name]), tuple(it["blockers"]), (), tuple(it["local_disks"]))
            for name, it in facts["domains"].items()
        },
        peers=facts["peers"],
        cpus={kind: from_dict(HostCpu, cpu) for kind, cpu in facts["cpus"].items()},
        active=tuple(name for name, view in views.items() if view["runs"]),
        uuid=facts["uuid"],
        tls=from_dict(TlsTrust, facts["tls"]) if "tls" in facts else None,
    )


def _fit(view: dict[str, Any]) -> Fit:
    found = {key: it for key, it in view.items() if isinstance(it, dict) and key != "huge_pages"}
    needs = Needs(
        view["virttype"],
        things={kind: tuple(names) for kind, names in found.items()},
        cpu=Cpu(view["cpu_mode"], view["cpu_model"], is_lenient=view.get("cpu_is_lenient", False)),
        memory=view["memory"],
        huge_pages=view["huge_pages"],
    )
    tpm = Tpm(view.get("swtpm_id"), view.get("shares_tpm", False), view["tpm"])
    return Fit(needs, found, tuple(view.get("cpu_features", ())), tpm)
