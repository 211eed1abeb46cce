"""Validation rules for the guest health checks in ``vms[].monitor``."""

from __future__ import annotations

from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.core.values import MILLISECOND, duration, rounded_down
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rules import rule
from kvmha.model.vms.monitor import Monitor, place_of


@rule("vms[].monitor")
def monitors_ask_something(spec: ClusterSpec) -> Iterator[Problem]:
    """Require at least one check in each ``monitor``."""
    for place, _, monitor in _monitors(spec):
        if not (monitor.guest_agent or monitor.serial or monitor.tcp or monitor.http):
            hint = "set guest_agent: true, serial, tcp or http"
            yield Problem(place, "has no checks", hint, "MONITOR_EMPTY")


@rule("vms[].heartbeat")
def silence_needs_a_log(spec: ClusterSpec) -> Iterator[Problem]:
    """Require ``heartbeat: serial`` for the serial check, which reads the console log."""
    for place, index, monitor in _monitors(spec):
        if monitor.serial and spec.vms[index].heartbeat != "serial":
            message = f"'{spec.vms[index].name}' does not log its serial console"
            hint = f"set vms[{index}].heartbeat: serial"
            yield Problem(f"{place}.serial", message, hint, "SERIAL_WITHOUT_LOG")


@rule()
def monitors_end_in_time(spec: ClusterSpec) -> Iterator[Problem]:
    """Keep ``monitor.timeout`` within half of ``monitor_timeout``, so the agent ends in time."""
    for place, index, monitor in _monitors(spec):
        limit = spec.vms[index].monitor_timeout
        if monitor.timeout * 2 > limit:
            message = (
                f"{duration(monitor.timeout)} is more than half of monitor_timeout "
                f"({duration(limit)})"
            )
            most = duration(rounded_down(limit // 2, MILLISECOND))
            hint = f"set at most {most}, or increase vms[{index}].monitor_timeout"
            yield Problem(f"{place}.timeout", message, hint, "MONITOR_TOO_LONG")


@rule()
def probes_name_a_place(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a valid host for ``tcp`` and a valid URL for ``http``."""
    for place, _, monitor in _monitors(spec):
        if monitor.tcp and not _is_host(monitor.tcp.host):
            message = "is not a host name or IP address"
            yield Problem(f"{place}.tcp.host", message, "for example 192.168.56.20", "PROBE_HOST")
        if monitor.http and place_of(monitor.http.url) is None:
            message = "is not an http:// or https:// URL"
            hint = "for example http://192.168.56.20/health"
            yield Problem(f"{place}.http.url", message, hint, "PROBE_URL")


def _monitors(spec: ClusterSpec) -> Iterator[tuple[str, int, Monitor]]:
    for index, vm in enumerate(spec.vms):
        if vm.monitor is not None:
            yield f"vms[{index}].monitor", index, vm.monitor


def _is_host(text: str) -> bool:
    return bool(text) and not any(char in text for char in " /@[]")
