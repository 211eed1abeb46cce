"""What Pacemaker is doing with a resource, or has scheduled and not yet begun."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from kvmha.core.immutable import immutable
from kvmha.core.values import age, utc
from kvmha.stack.pacemaker import format_crm_mon, format_crm_simulate

SCHEDULED = {
    "start": "about to start",
    "stop": "about to stop",
    "restart": "about to restart",
    "recover": "about to restart",
    "move": "about to move",
    "migrate": "about to migrate",
}


@immutable
class Transition:
    """``state`` is ``stopping``, ``starting``, ``migrating``, or such as ``about to restart``.

    One that has begun has a ``node``, and ``since`` in epoch seconds if that is known.
    """

    state: str
    node: str = ""
    since: float = 0.0

    @property
    def is_stop(self) -> bool:
        """Tell whether the resource is stopping, or about to."""
        return self.state in ("stopping", SCHEDULED["stop"])

    def text(self, name: str) -> str:
        """Return ``web1 is stopping on ha-host1 since ...``, the same for as long as it lasts."""
        where = f" on {self.node}" if self.node and self.state != "migrating" else ""
        since = f" since {utc(self.since)}" if self.since else ""
        return f"{name} is {self.state}{where}{since}"

    def brief(self, now: float) -> str:
        """Return ``stopping for 42 s``."""
        return f"{self.state} for {age(now - self.since)}" if self.since else self.state


def of_status(status: Mapping[str, Any]) -> dict[str, Transition]:
    """Return the transitions that have begun, by resource, from ``crm_mon.parse``."""
    return {name: Transition(**fields) for name, fields in status["transitions"].items()}


def of_simulation(root: Any) -> dict[str, Transition]:
    """Return the transitions that are scheduled or have begun, by resource, from a simulation."""
    return scheduled(root) | begun(root)


def scheduled(simulation: Any) -> dict[str, Transition]:
    """Return what the scheduler wants in ``simulation``, by resource; some may have begun."""
    return {
        action.resource: Transition(SCHEDULED[action.verb])
        for action in format_crm_simulate.actions(simulation)
        if action.verb in SCHEDULED and not action.of_node
    }


def begun(simulation: Any) -> dict[str, Transition]:
    """Return the transitions that had begun when ``simulation`` was made, by resource."""
    return of_status({"transitions": format_crm_mon.transitions(simulation.find("cluster_status"))})
