"""The counters of a running VM, and the rates between two readings."""

from __future__ import annotations

from dataclasses import astuple, field

from kvmha.core.immutable import immutable
from kvmha.core.values import age, rounded_size

_SHORTEST_PERIOD = 5.0  # seconds


@immutable
class Counters:
    """A VM's CPU time in seconds and its I/O in bytes, as totals or per second. None is unknown."""

    cpu: float | None = 0.0
    disk_read: float | None = 0.0
    disk_written: float | None = 0.0
    network_received: float | None = 0.0
    network_sent: float | None = 0.0


@immutable
class Reading:
    """The counters (``totals``) of a QEMU process, read ``seconds`` after it started."""

    seconds: float = 0.0
    totals: Counters = field(default_factory=Counters)

    def rates_since(self, earlier: Reading) -> Counters:
        """Return the rates per second between the reading ``earlier`` and this one.

        A total that has fallen, as after the removal of a network card, has no rate.
        """
        period = self.seconds - earlier.seconds

        def rate(old: float | None, new: float | None) -> float | None:
            if old is None or new is None or new < old or period <= 0:
                return None
            return round((new - old) / period, 3)

        return Counters(*map(rate, astuple(earlier.totals), astuple(self.totals)))


@immutable
class Readings:
    """The last two readings of one QEMU process. Rates are calculated from the older, ``base``.

    ``started`` is the clock tick of the process's start, which identifies it.
    """

    started: int
    base: Reading = field(default_factory=Reading)
    last: Reading = field(default_factory=Reading)

    def after(self, reading: Reading) -> Readings:
        """Return a new pair that consists of the latest reading so far and ``reading``.

        If too little time lies between the two to calculate a rate, this pair is returned instead.
        """
        if reading.seconds < self.last.seconds + _SHORTEST_PERIOD:
            return self
        return Readings(self.started, self.last, reading)


@immutable
class VmUsage:
    """The resource usage of a VM since it started on this host, or migrated to it.

    ``start_time`` is that moment, in epoch seconds. ``host_memory`` is in bytes. ``rates`` are
    averages over the last ``period`` seconds.
    """

    start_time: int
    seconds_on_host: float
    host_memory: int
    totals: Counters
    rates: Counters
    period: float

    def cells(self) -> tuple[str, ...]:
        """Return time on the host, memory, busy CPUs, disk I/O, network I/O and period as texts."""
        rates = self.rates
        return (
            age(self.seconds_on_host),
            rounded_size(self.host_memory),
            "?" if rates.cpu is None else f"{rates.cpu:.2f}",
            _both_ways(rates.disk_read, rates.disk_written),
            _both_ways(rates.network_received, rates.network_sent),
            age(self.period),
        )


def _both_ways(one: float | None, other: float | None) -> str:
    return "?" if one is None or other is None else f"{rounded_size(round(one + other))}/s"
