"""Changes of the CIB that would leave a VM without memory."""

from __future__ import annotations

import time
from collections.abc import Collection

from kvmha.core import xml_text
from kvmha.core.errors import KvmhaError, Problem, Refused
from kvmha.core.names import vm_name_of
from kvmha.core.runner import Runner
from kvmha.stack.pacemaker import format_crm_simulate as crm_simulate
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import room
from kvmha.stack.resources.transition import simulation, steering
from kvmha.stack.resources.transition.proposal import Places, Proposal

_STOPPED = "resources//primitive[*/nvpair[@name='target-role'][@value='Stopped']]/@id"


def refuse(base: str, proposal: Proposal, leaving: Collection[str]) -> None:
    """Raise Refused if the VMs need more memory than is left; those ``leaving`` make room.

    Raises KvmhaError if the cluster would begin to count before the hosts in use have capacities.
    """
    before, after = (cib.view(text).find("configuration") for text in (base, proposal.new))
    old, new = room.read(before), room.read(after)
    running = {name for name in new.needs if proposal.before.get(name)}
    hosts = sorted({host for nodes in proposal.before.values() for host in nodes})
    if unknown := ",".join(host for host in hosts if host not in new.capacities):
        if running and not old.needs:
            text = f"placement by memory needs the capacity of {unknown}"
            hint = (
                "a deployment measures it; to preview the moves first, run "
                f"salt -L {unknown} state.apply kvmha.node.memory"
            )
            raise KvmhaError(str(Problem("", text, hint, "CAPACITY_UNKNOWN")))
        return
    if all(need <= old.needs.get(name, 0) for name, need in new.needs.items()):
        return
    wanted = running | set(new.needs).difference(before.xpath("resources//primitive/@id"))
    places = {name: nodes for name, nodes in proposal.after.items() if name not in leaving}
    lines = [
        f"there would be no memory for {vm_name_of(name)}: {reason}"
        for name in sorted(wanted.difference(leaving, after.xpath(_STOPPED)))
        if (reason := new.shortage(name, places, hosts))
    ]
    if lines:
        hint = "lower vms[].memory, set stopped: true for a VM, or first deploy another host"
        raise Refused("\n".join(lines), hint=hint)


def refuse_competing(
    runner: Runner, base: str, proposal: Proposal, leaving: Collection[str] = ()
) -> None:
    """Raise Refused if ``proposal`` needs the memory of a VM that is about to start.

    Another command has just created or started that VM, or is restarting it. Pacemaker does not
    keep its memory meanwhile. The VMs that are ``leaving`` make room.
    """
    root, now = cib.view(proposal.new), time.time()
    memory = room.read(root.find("configuration"))
    wanted = set(memory.needs).difference(leaving, root.find("configuration").xpath(_STOPPED))
    restarting = {name for name in wanted if steering.is_stopped(root, name, now)}
    idle = sorted(name for name in wanted if name in restarting or not proposal.before.get(name))
    hosts = sorted({host for nodes in proposal.before.values() for host in nodes})

    def places_after_restarts(text: str) -> Places:
        lifted = cib.parse(text)
        for name in restarting:
            steering.let_start(lifted, name)
        return crm_simulate.expected(simulation.simulate(runner, xml_text.text_of(lifted)))

    after = places_after_restarts(proposal.new) if restarting else proposal.after
    places = {name: nodes for name, nodes in after.items() if name not in leaving}
    short = {name: reason for name in idle if (reason := memory.shortage(name, places, hosts))}
    due = places_after_restarts(base) if short else {}
    if lines := [
        f"there would be no memory for {vm_name_of(name)}: {reason}"
        for name, reason in short.items()
        if due.get(name) or proposal.after.get(name)
    ]:
        text = "\n".join(["another VM is starting or restarting, and not both fit", *lines])
        raise Refused(text, hint="stop another VM, or lower vms[].memory; then repeat the command")
