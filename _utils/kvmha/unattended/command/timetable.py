"""How the time for a power-off is divided."""

from __future__ import annotations

from kvmha.core.immutable import immutable

SHORTEST, LONGEST = 60, 24 * 3600  # seconds
_RESERVE = 120  # the most seconds for storage, cluster services and operating system


@immutable
class Timetable:
    """The latest moment for each step.

    ``stop_pacemaker`` is well before ``power_off``: when a host that could not unmount disappears,
    no fencer is left to switch it on again.
    """

    ignore_tiers: float
    cut_guests: float
    kill_guests: float
    stop_pacemaker: float
    power_off: float
    force: float

    @classmethod
    def of(cls, began: float, deadline: float) -> Timetable:
        """Return the timetable between these two moments."""
        reserve = min((deadline - began) / 2, _RESERVE)
        cut = deadline - reserve
        return cls(
            ignore_tiers=(began + cut) / 2,
            cut_guests=cut,
            kill_guests=cut + reserve / 12,
            stop_pacemaker=deadline - reserve / 2,
            power_off=deadline - reserve / 4,
            force=deadline - 5,
        )
