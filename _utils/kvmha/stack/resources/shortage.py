"""Changes of the CIB that would leave a VM without memory."""

from __future__ import annotations

from collections.abc import Collection

from kvmha.core.errors import KvmhaError, Problem, Refused
from kvmha.core.names import vm_name_of
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import room
from kvmha.stack.resources.transition.proposal import Proposal

STOPPED = "resources//primitive[*/nvpair[@name='target-role'][@value='Stopped']]/@id"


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
        for name in sorted(wanted.difference(leaving, after.xpath(STOPPED)))
        if (reason := new.shortage(name, places, hosts))
    ]
    if lines:
        hint = "lower vms[].memory, set stopped: true for a VM, or first deploy another host"
        raise Refused("\n".join(lines), hint=hint)
