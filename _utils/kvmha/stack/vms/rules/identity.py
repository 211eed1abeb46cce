"""Warnings about values that libvirt would make up at each start: the agent defines no domain.

kvmha does not fill them in, since the guest may already have others.
"""

from __future__ import annotations

from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.core.printable import counted
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.stack.vms.domain.desired import build, domain_uuid
from kvmha.stack.vms.domain.identity import derived_mac

_CODE = "IDENTITY_UNSTABLE"


def unstable_identities(spec: ClusterSpec) -> Iterator[Problem]:
    """Warn of a ``domain`` without a UUID, or with an interface without a MAC address."""
    cluster = spec.cluster.first_name
    for index, vm in enumerate(spec.vms):
        place = f"vms[{index}].domain"
        if vm.domain and vm.domain.whole and not vm.domain.uuid:
            message = f"is not set, so '{vm.name}' may get another UUID at each start"
            hint = f"set the guest's present one, or else {domain_uuid(cluster, vm.first_name)}"
            yield Problem(f"{place}.uuid", message, hint, _CODE)
        if count := _cards_without_mac(spec, vm):
            message = (
                f"no mac is set for {counted(count, 'interface')}, so '{vm.name}' may get another "
                "address at each start"
            )
            unused = derived_mac(cluster, f"{vm.first_name}/domain", 0)
            hint = f'set mac to the guest\'s present one, or else to one such as "{unused}"'
            yield Problem(f"{place}.devices.interfaces", message, hint, _CODE)


def _cards_without_mac(spec: ClusterSpec, vm: Vm) -> int:
    """Build the XML only if there may be one: an entry can also add to a card of ``interfaces``."""
    devices = vm.domain.devices if vm.domain else None
    if not devices or (all(card.mac for card in devices.interfaces) and not devices.raw):
        return 0
    return len(build(spec, vm).xpath("devices/interface[not(mac/@address)]"))
