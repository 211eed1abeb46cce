"""Changes of the CIB that would take the memory of another command's VM. See ADR 114."""

from __future__ import annotations

import time
from collections.abc import Collection

from kvmha.core import xml_text
from kvmha.core.errors import Refused
from kvmha.core.names import vm_name_of
from kvmha.core.runner import Runner
from kvmha.stack.pacemaker import format_crm_simulate as crm_simulate
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import room
from kvmha.stack.resources.shortage import STOPPED
from kvmha.stack.resources.transition import simulation, steering
from kvmha.stack.resources.transition.proposal import Places, Proposal


def refuse(runner: Runner, base: str, proposal: Proposal, leaving: Collection[str] = ()) -> None:
    """Raise Refused if ``proposal`` needs the memory of a VM that is about to start.

    Another command has just created or started that VM, or is restarting it. Pacemaker does not
    keep its memory meanwhile. The VMs that are ``leaving`` make room.
    """
    root, now = cib.view(proposal.new), time.time()
    memory = room.read(root.find("configuration"))
    wanted = set(memory.needs).difference(leaving, root.find("configuration").xpath(STOPPED))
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
