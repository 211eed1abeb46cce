"""The resources that users notice, VMs and addresses, and how long their restart takes."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from kvmha.core.values import milliseconds, whole_seconds
from kvmha.pacemaker.cib.read import amount

_MACHINE, _ADDRESSES = "VirtualDomain", ("IPaddr", "IPaddr2", "IPv6addr")


@dataclass(frozen=True)
class Service:
    """A VM or a virtual IP address, by its ``name`` for people.

    ``stop_timeout`` and ``last_start``, how long that took, are seconds; 0 where unknown.
    """

    name: str
    is_machine: bool = True
    stop_timeout: int = 0
    last_start: int = 0

    def away(self, target: str) -> str:
        """Return a sentence about its outage when it stops, and starts on the node ``target``."""
        parts = [f"start about {self.last_start} s"] if self.last_start else []
        if self.is_machine and self.stop_timeout:
            parts.insert(0, f"shutdown up to {self.stop_timeout} s")
        if self.is_machine and parts:
            parts.append("then the guest boots")
        length = f" ({', '.join(parts)})" if parts else ""
        return f"{self.name} is down until it has started on {target}{length}"


def of_cib(root: Any) -> dict[str, Service]:
    """Return the services of a CIB with its status, by the ids of their resources."""
    templates = {item.get("id"): item.get("type") for item in root.iter("template")}
    starts = {
        operation.getparent().get("id"): whole_seconds(amount(operation.get("exec-time")))
        for operation in root.iterfind("status//lrm_rsc_op[@operation='start'][@rc-code='0']")
    }
    services = {}
    for primitive in root.iterfind("configuration/resources//primitive"):
        resource = primitive.get("id")
        agent = primitive.get("type") or templates.get(primitive.get("template"))
        if agent in (_MACHINE, *_ADDRESSES):
            name = resource.removeprefix("vm-") if agent == _MACHINE else f"address {resource}"
            times = (_stop_timeout(primitive), starts.get(resource, 0))
            services[resource] = Service(name, agent == _MACHINE, *times)
    return services


def _stop_timeout(primitive: Any) -> int:
    for timeout in primitive.xpath("operations/op[@name='stop']/@timeout"):
        with suppress(ValueError):
            return whole_seconds(milliseconds(timeout, unit="s"))
    return 0
