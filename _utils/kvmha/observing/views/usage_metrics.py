"""The metrics of the VMs that run on this node. They count from a VM's arrival here."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping

from kvmha.observing.views.format_prometheus import Metric, Sample
from kvmha.stack.vms.actions.usage.readings import VmUsage


def usage_metrics(usage: Mapping[str, VmUsage]) -> Iterator[Metric]:
    """Yield the metrics of ``usage``, which is by VM."""

    def metric(name: str, text: str, read: Callable[[VmUsage], float | None]) -> Metric:
        found = ((vm, read(it)) for vm, it in sorted(usage.items()))
        samples = (Sample(value, {"vm": vm}) for vm, value in found if value is not None)
        return Metric(name, text, tuple(samples))

    yield metric(
        "kvmha_vm_process_start_time_seconds",
        "Time at which the VM started on this node, or migrated to it.",
        lambda it: it.start_time,
    )
    yield metric(
        "kvmha_vm_resident_memory_bytes",
        "Memory that the VM takes on this node.",
        lambda it: it.host_memory,
    )
    yield metric("kvmha_vm_cpu_seconds_total", "CPU time of the VM.", lambda it: it.totals.cpu)
    yield metric(
        "kvmha_vm_disk_read_bytes_total",
        "Bytes that the VM has read from storage.",
        lambda it: it.totals.disk_read,
    )
    yield metric(
        "kvmha_vm_disk_written_bytes_total",
        "Bytes that the VM has written to storage.",
        lambda it: it.totals.disk_written,
    )
    yield metric(
        "kvmha_vm_network_receive_bytes_total",
        "Bytes that the VM has received.",
        lambda it: it.totals.network_received,
    )
    yield metric(
        "kvmha_vm_network_transmit_bytes_total",
        "Bytes that the VM has sent.",
        lambda it: it.totals.network_sent,
    )
