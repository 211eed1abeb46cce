"""Reads VM settings, manual overrides and scheduled actions from Pacemaker on this node."""

from __future__ import annotations

import time
from functools import partial
from typing import Any

from kvmha.core.in_parallel import at_once
from kvmha.core.names import vm_resource
from kvmha.core.runner import Runner
from kvmha.core.unknown import Unknown
from kvmha.model.cluster import monitor_path
from kvmha.observing.facts.aspects import Configuration, Crm, Overrides, Schedule
from kvmha.observing.readers.look import IF_LATE, Look
from kvmha.stack.host import host
from kvmha.stack.host.memory import counted
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import marks as cib_marks
from kvmha.stack.pacemaker.cib.history import suspended_checks
from kvmha.stack.pacemaker.cib.marks import STOPPED
from kvmha.stack.pacemaker.live_cib import query, require_cib
from kvmha.stack.pacemaker.transitions import Transition, of_simulation
from kvmha.stack.resources.room import ordinary_memory
from kvmha.stack.resources.transition import simulation


def configuration(look: Look) -> Configuration:
    """Return which VMs have an active guest health check, and how much memory is there for VMs.

    This reads the host's copy of the CIB rather than relying on the pillar, which may have changes
    that are not deployed.
    """
    scripts = {vm.name: monitor_path(look.spec, vm) for vm in look.spec.vms if vm.monitor}
    text = host.cib() if scripts else ""
    monitored = tuple(name for name, script in scripts.items() if f'"{script}"' in text)
    if monitored and (live := query(look.runner)):
        suspended = suspended_checks(cib.parse(live), time.time())
        monitored = tuple(name for name in monitored if vm_resource(name) not in suspended)
    return Configuration(monitored, counted(), ordinary_memory())


def schedule(look: Look, crm: Crm | Unknown) -> Schedule | Unknown:
    """Return the actions that Pacemaker has scheduled; empty unless this node is the DC.

    The actions come from a simulation of the scheduler, because crm_mon shows an action only once
    it has begun. If crmadmin reports that the DC is idle, no further program is run.
    """
    if isinstance(crm, Unknown):
        return crm
    if crm.dc != look.here.node:
        return Schedule()
    ask = partial(_scheduled, look.runner, crm.dc, look.seconds)
    results, errors = at_once({"": ask}, 3 * look.seconds, IF_LATE)  # up to three programs
    return Unknown(errors[""]) if errors else Schedule(results[""])


def _scheduled(runner: Runner, dc: str, seconds: float) -> dict[str, Transition]:
    state = runner.run(["crmadmin", "--status", dc, "--output-as=xml"], timeout=seconds).stdout
    if 'state="S_IDLE"' in state:
        return {}
    return of_simulation(simulation.simulate(runner, require_cib(runner)))


def overrides(look: Look, crm: Crm | Unknown) -> Overrides | Unknown:
    """Return the operators' manual overrides in the CIB, and the VMs that the pillar keeps stopped.

    The result is empty unless this node is the DC. A setting that looks like an override may come
    from the pillar, so the desired CIB is built for comparison. That work is skipped if the CIB has
    no such settings.
    """
    if isinstance(crm, Unknown):
        return crm
    if crm.dc != look.here.node:
        return Overrides()
    has_any = cib_marks.marks(cib.parse(require_cib(look.runner)))
    by_operators = _marks(look) if has_any else ()
    by_pillar = (
        {"code": STOPPED, "about": vm.resource, "text": f"the pillar keeps {vm.name} stopped"}
        for vm in look.spec.vms
        if vm.stopped and crm.resources.get(vm.resource) == ()
    )
    return Overrides((*by_operators, *by_pillar))


def _marks(look: Look) -> list[dict[str, Any]]:
    from kvmha.stack import handlers  # noqa: PLC0415 - ADR 80

    return handlers.cib.marks(handlers.StepContext.of(look.here.minion))
