"""Asking the DC what it has scheduled: crm_mon shows an action only once it has begun."""

from __future__ import annotations

from kvmha.core.runner import Runner
from kvmha.pacemaker import system as pacemaker
from kvmha.pacemaker import system_simulation as simulation
from kvmha.pacemaker.transitions import Transition, of_simulation


def scheduled(runner: Runner, dc: str, seconds: float) -> dict[str, Transition]:
    """Return the transitions of the node ``dc``, by resource; one program while it is idle."""
    state = runner.run(["crmadmin", "--status", dc, "--output-as=xml"], timeout=seconds).stdout
    if 'state="S_IDLE"' in state:
        return {}
    return of_simulation(simulation.simulate(runner, pacemaker.require_cib(runner)))
