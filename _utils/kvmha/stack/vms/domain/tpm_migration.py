"""Whether a VM with a TPM migrates by default: decided at its creation, and kept.

It needs a recent libvirt and swtpm on all hosts, which the pillar cannot show. The swtpm of an
existing VM may have been started without that ability, whatever is installed now.
"""

from __future__ import annotations

from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.stack.vms.domain import migration_default
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.domain.hardware import Offers, recorded

HOW_TO = "docs/how-to/domains.md#migrate-a-tpm-live"
_MIGRATES = "migrates"


def choose(spec: ClusterSpec, vm: Vm, offers: Offers | None) -> str:
    """Return ``Hardware.tpm`` for the new ``vm``."""
    return _MIGRATES if vm.name in spec.tpm_vms and offers and not _obstacle(offers) else ""


def is_chosen(root: Element) -> bool:
    """Return True if the domain ``root`` was created on hosts that can migrate its TPM."""
    hardware = recorded(root)
    return hardware is not None and hardware.tpm == _MIGRATES


def advice(spec: ClusterSpec, vm: Vm, root: Element, offers: Offers) -> list[str]:
    """Return a note if the new domain ``root`` has a TPM, and will restart when it moves."""
    if root.find("devices/tpm") is None or is_chosen(root) or spec.only_host(vm):
        return []
    reason = _obstacle(offers) if vm.name in spec.tpm_vms else migration_default.obstacle(spec, vm)
    return [f"{vm.name} restarts when it moves: {reason}; see {HOW_TO}"] if reason else []


def _obstacle(offers: Offers) -> str:
    known = {node: offer.swtpm for node, offer in offers.items() if offer and offer.swtpm}
    for node, swtpm in known.items():
        if swtpm.obstacle:
            return f"on {node}, {swtpm.obstacle}"
    if not offers or len(known) < len(offers):
        unknown = ", ".join(node for node in offers if node not in known)
        return f"the swtpm of {unknown or 'its hosts'} is unknown"
    # libvirt gives the state to swtpm's user at a start, but not in a migration.
    if len({swtpm.user_id for swtpm in known.values()}) > 1:
        ids = ", ".join(f"{swtpm.user_id} on {node}" for node, swtpm in known.items())
        return f"swtpm has different user ids ({ids})"
    return ""
