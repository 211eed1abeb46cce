"""Letting paused and sleeping VMs go on, on their host."""

from __future__ import annotations

from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.wait import pause
from kvmha.observing.readers.incidents import RECORDS
from kvmha.stack.node_calls import NodeContext, acts, looks
from kvmha.stack.vms.actions import moves
from kvmha.stack.vms.actions.snapshots.guest import Guest
from kvmha.stack.vms.files import catalogues, stalls

_IO_ERROR = "paused (I/O error)"
_RESUMABLE = (_IO_ERROR, *(f"paused ({it})" for it in ("user", "watchdog", "unknown", "api error")))
_RETRY_SECONDS = 2.0  # for QEMU to repeat the failed writes


@looks
def plan_resume(here: NodeContext, vm: str) -> Plan:
    """Return the resumption of ``vm``; raise Refused if a job or libvirt needs it paused."""
    return _plan(here, vm, _verb(here, vm))


@acts
def resume(here: NodeContext, vm: str) -> Plan:
    """Let ``vm`` go on; raise KvmhaError if its storage pauses it again."""
    with stalls.no_new_hold(vm):
        if verb := _verb(here, vm):
            stalls.end(vm)
            _virsh(here, verb, vm)
    pause(_RETRY_SECONDS)
    if _virsh(here, "domstate", vm, "--reason") == _IO_ERROR:
        raise KvmhaError(
            f"{vm} has paused again on {here.node}: its storage is full or gives errors",
            hint="it resumes by itself when it can write; see salt-run kvmha.status",
        )
    return _plan(here, vm, verb).noted(f"{vm} runs on {here.node}")


def _plan(here: NodeContext, vm: str, verb: str) -> Plan:
    return Plan((Change(Action.RUN, f"vm:{vm}", None, f"resume on {here.node}"),) if verb else ())


def _verb(here: NodeContext, vm: str) -> str:
    """Return virsh's command that lets ``vm`` go on; nothing if it runs."""
    state = _virsh(here, "domstate", vm, "--reason")
    if state.startswith("running"):
        return ""
    if moves.begun(here.cluster, here.vm(vm)):
        hint = "if the move was interrupted, run salt-run kvmha.deploy"
        raise Refused(f"{vm} is paused, and a move of its disk has not finished", hint=hint)
    if begun := catalogues.read(here.cluster, here.vm(vm)).begun:
        text = f"{vm} is paused, and a command for its snapshots has not finished"
        raise Refused(text, hint=begun.command_line(vm))
    if state.startswith("pmsuspended"):
        return "dompmwakeup"
    if state not in _RESUMABLE or (RECORDS / f"vms/{vm}.migrating").exists():
        text = f"{vm} is {state} on {here.node}, and libvirt or Pacemaker is still at work on it"
        raise Refused(text, hint=f"salt-run kvmha.explain {vm}")
    return "resume"


def _virsh(here: NodeContext, verb: str, vm: str, *options: str) -> str:
    return Guest(here.runner, here.uri, vm).run(verb, vm, *options).strip()
