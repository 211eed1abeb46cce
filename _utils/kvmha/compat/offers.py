"""The parts of an ``Offer`` with their released keys."""

from __future__ import annotations

from typing import Any

from kvmha.core.serialize import to_dict
from kvmha.core.unknown import Unknown
from kvmha.stack.migration.offers import Fit, Offer


def view(fit: Fit) -> dict[str, Any]:
    """Return the needs of a domain, and for each kind of thing: name -> exists."""
    needs, cpu, tpm = fit.needs, fit.needs.cpu, fit.tpm
    return {
        **{kind: {} for kind in needs.things},
        **to_dict(fit.found),
        **({"swtpm_id": tpm.user_id, "shares_tpm": tpm.is_shared} if tpm else {}),
        "virttype": needs.virttype,
        "cpu_mode": cpu.mode,
        "cpu_model": cpu.model,
        "cpu_requires": list(cpu.requires),
        "cpu_is_lenient": cpu.is_lenient,
        "cpu_features": list(fit.cpu_features),
        "memory": needs.memory,
        "huge_pages": dict(needs.huge_pages),
        "tpm": tpm.obstacle if tpm else "",
        "unknown": "" if fit.unknown is None else fit.unknown.reason,
    }


def cpus(offer: Offer) -> dict[str, Any]:
    """Return the CPU, or an ``error``, of each hypervisor."""
    return {
        kind: {"error": cpu.reason} if isinstance(cpu, Unknown) else to_dict(cpu)
        for kind, cpu in offer.cpus.items()
    }
