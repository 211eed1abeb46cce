"""Measures this host's VMs with one ``virsh domstats`` and proc(5), never by querying QEMU.

libvirt asks QEMU's monitor for its statistics of CPU, disks and memory. Even with ``--nowait``,
one QEMU that hangs would block them for all VMs.
"""

from __future__ import annotations

import os
import time
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from kvmha.core import files, records, values
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.stack.vms.actions.usage.readings import Counters, Reading, Readings, VmUsage
from kvmha.stack.vms.libvirt.client import SYSTEM, Domain, Libvirt
from kvmha.stack.vms.libvirt.processes import process_of

RECORD = Path("/run/kvmha/usage.json")
_USER, _SYSTEM, _START = 11, 12, 19  # among the fields of /proc/PID/stat that follow the name
_HERTZ = os.sysconf("SC_CLK_TCK")


def of_host(runner: Runner, uri: str = SYSTEM) -> dict[str, VmUsage]:
    """Return the resource usage of each VM that runs on this host, by name."""
    return measure(Libvirt(runner, uri).domains(traffic=True).values())


def measure(domains: Iterable[Domain]) -> dict[str, VmUsage]:
    """Return the usage of the ``domains`` that run, and keep the readings for the next call."""
    before, after, found = read_record(RECORD), {}, {}
    for domain in domains:
        if domain.active and (process := process_of(domain.name)):
            with suppress(OSError):  # it has ended
                found[domain.name], after[domain.name] = _measure(
                    domain, process, before.get(domain.name)
                )
    if after != before:
        with suppress(KvmhaError, OSError):  # the next period is longer then
            files.write(RECORD, records.text_of(after, indent=None))
    return found


def cpu_time(vm: str) -> int:
    """Return the CPU time of ``vm`` in nanoseconds, or 0 if it does not run here."""
    with suppress(OSError):
        if process := process_of(vm):
            return round(_times(process)[1] * 1e9)
    return 0


def read_record(path: Path) -> dict[str, Readings]:
    """Return the earlier readings by VM."""
    return records.parse_cache(dict[str, Readings], files.read(path), path) or {}


def _measure(domain: Domain, process: Path, earlier: Readings | None) -> tuple[VmUsage, Readings]:
    started, cpu = _times(process)
    seconds = time.clock_gettime(time.CLOCK_BOOTTIME) - started / _HERTZ
    totals = Counters(cpu, *_disk(process), domain.received, domain.sent)
    now = Reading(round(seconds, 2), totals)
    kept = (earlier if earlier and earlier.started == started else Readings(started)).after(now)
    period = round(now.seconds - kept.base.seconds, 2)
    start_time, rates = round(time.time() - seconds), now.rates_since(kept.base)
    return VmUsage(start_time, now.seconds, _memory(process), totals, rates, period), kept


def _times(process: Path) -> tuple[int, float]:
    """Return a process's start in clock ticks, and its CPU seconds, including the guest's."""
    stat = (process / "stat").read_bytes().rpartition(b")")[2].split()
    return int(stat[_START]), (int(stat[_USER]) + int(stat[_SYSTEM])) / _HERTZ


def _disk(process: Path) -> tuple[int | None, int | None]:
    try:
        counts = _table(process / "io")
    except OSError:  # a kernel without I/O accounting
        return None, None
    return int(counts["read_bytes"]), int(counts["write_bytes"])


def _memory(process: Path) -> int:
    status = _table(process / "status")
    return 1024 * sum(int(status.get(key, "0").split()[0]) for key in ("VmRSS", "HugetlbPages"))


def _table(path: Path) -> dict[str, str]:
    return values.pairs(path.read_text(encoding="utf-8", errors="replace"), ":")
