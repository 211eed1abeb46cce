"""Describes the outages of user-visible resources: VMs and virtual IP addresses."""

from __future__ import annotations

from contextlib import suppress
from typing import Any

from kvmha.core.immutable import immutable
from kvmha.core.names import vm_name_of
from kvmha.core.values import (
    MILLISECOND,
    boolean,
    parse_duration,
    span,
    whole_seconds,
)
from kvmha.stack.pacemaker.cib.read import amount

_MACHINE, _ADDRESSES = "VirtualDomain", ("IPaddr", "IPaddr2", "IPv6addr")


@immutable
class Service:
    """A VM or a virtual IP address, with its display ``name``.

    ``stop_timeout`` and ``last_start`` (the duration of the last start) are in seconds; 0 if
    unknown. ``is_forced`` means that the VM is powered off without a shutdown.
    """

    name: str
    is_machine: bool = True
    stop_timeout: int = 0
    last_start: int = 0
    is_forced: bool = False

    def away(self, target: str) -> str:
        """Describe the outage when this resource stops and then starts on the node ``target``."""
        parts = [f"start about {self.last_start} s"] if self.last_start else []
        if self.shutdown:
            parts.insert(0, self.shutdown)
        if self.is_machine and parts:
            parts.append("then the guest boots")
        length = f" ({'; '.join(parts)})" if parts else ""
        return f"{self.name} is down until it has started on {target}{length}"

    def stops(self) -> str:
        """Describe the stop of this resource in one sentence."""
        return f"{self.name} stops ({self.shutdown})" if self.shutdown else f"{self.name} stops"

    @property
    def shutdown(self) -> str:
        """A phrase on how the guest is shut down and powered off; empty for an IP address."""
        if not self.is_machine:
            return ""
        if self.is_forced:
            return "its power is cut without a shutdown"
        limit = f"{self.stop_timeout} s" if self.stop_timeout else "the stop timeout"
        return f"shutdown up to {limit}, then its power is cut"


def of_cib(root: Any) -> dict[str, Service]:
    """Return the VMs and virtual IP addresses in the CIB ``root``, by resource id."""
    templates = {item.get("id"): item.get("type") for item in root.iter("template")}
    starts = {
        operation.getparent().get("id"): whole_seconds(
            span(amount(operation.get("exec-time")), MILLISECOND)
        )
        for operation in root.iterfind("status//lrm_rsc_op[@operation='start'][@rc-code='0']")
    }
    services = {}
    for primitive in root.iterfind("configuration/resources//primitive"):
        resource = primitive.get("id")
        agent = primitive.get("type") or templates.get(primitive.get("template"))
        if agent in (_MACHINE, *_ADDRESSES):
            name = vm_name_of(resource) if agent == _MACHINE else f"address {resource}"
            times = (_stop_timeout(primitive), starts.get(resource, 0))
            services[resource] = Service(name, agent == _MACHINE, *times, _is_forced(primitive))
    return services


def _stop_timeout(primitive: Any) -> int:
    """Return the guest's seconds to shut down: ``shutdown_timeout``, or else the stop timeout."""
    operation = primitive.xpath("operations/op[@name='stop']/@timeout")
    for timeout in (*_parameter(primitive, "shutdown_timeout"), *operation):
        with suppress(ValueError):
            return whole_seconds(parse_duration(timeout, unit="s"))
    return 0


def _is_forced(primitive: Any) -> bool:
    with suppress(ValueError):
        return any(map(boolean, _parameter(primitive, "force_stop")))
    return False


def _parameter(primitive: Any, name: str) -> list[str]:
    return list(primitive.xpath("instance_attributes/nvpair[@name=$name]/@value", name=name))
