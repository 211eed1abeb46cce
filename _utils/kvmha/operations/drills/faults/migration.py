"""A live migration that Pacemaker begins on this node, and that is then aborted."""

from __future__ import annotations

import shlex

from kvmha.core.errors import KvmhaError
from kvmha.operations.drills.faults import processes
from kvmha.operations.drills.faults.fault import Facts, Here, Prepared
from kvmha.operations.drills.faults.healing import Piece
from kvmha.operations.drills.orders import move_command

_VIRSH = "virsh --quiet --connect qemu:///system"  # for the shell scripts
_BEGINS_WITHIN = 120  # seconds
# A small guest migrates in less time than a busy host needs to start virsh. So one virsh is ready
# before the move, and the migration is slowed down. libvirt accepts the abort from the moment at
# which the target starts its QEMU. `version` ends the line of `echo`.
# Arguments: the VM, its speed limit, seconds to wait, and the command that begins the migration.
ABORTING = f"""\
vm=$1 speed=$2 seconds=$3
coproc VIRSH {{ LC_ALL=C exec {_VIRSH} 2>&1; }}
ask() {{
    local line
    answer=
    echo "$*; echo END'ED'; version" >&"${{VIRSH[1]}}"
    while read -r line <&"${{VIRSH[0]}}" || exit; [[ $line != *ENDED* ]]; do answer+=$line; done
}}
trap 'ask migrate-setspeed "$vm" "$speed"' EXIT
ask migrate-setspeed "$vm" 1
"${{@:4}}" >&2 &
while ((SECONDS < seconds)); do
    ask domjobinfo "$vm"
    if [[ $answer == *'Outgoing migration'* ]]; then
        ask domjobabort "$vm"
        [[ $answer == *error:* ]] || aborted=1
    elif [[ $aborted ]]; then
        exit 0
    fi
    sleep 0.05
done
exit 1
"""


def prepare(here: Here, arguments: Facts) -> Prepared:
    """Check that ``vm`` runs here and can migrate, and choose its target."""
    vm = next(each for each in here.spec.vms if each.name == arguments["vm"])
    others = [node.name for node in here.spec.nodes if node.name not in (here.node, *vm.avoid)]
    if not here.spec.migrates(vm) or not others:
        raise KvmhaError(
            f"{vm.name} cannot migrate live from {here.node}",
            hint="choose a VM with migrate: true that may run on another host",
        )
    processes.prepare_guest(here, arguments)
    from kvmha.stack.vms.libvirt.client import Libvirt  # noqa: PLC0415 - ADR 80

    speed = Libvirt(here.runner).run("migrate-getspeed", vm.name).strip()
    # The VM may have left. The move is cleared first: without the pin, it would begin again.
    healing = (
        f"timeout 20 {_VIRSH} migrate-setspeed {shlex.join([vm.name, speed])}\n"
        "systemctl --quiet is-active pacemaker || return 0\n"
        f"crm_resource --resource {shlex.quote(vm.resource)} --clear || return 1\n"
        f"attrd_updater --name {shlex.quote(f'kvmha-keep-{vm.resource}')} --delete\n"
    )
    return Prepared(
        {"vm": vm.name, "target": others[0], "speed": speed},
        (f"begin a live migration of {vm.name} to {others[0]}, and abort it",),
        (Piece(f"the move of {vm.name}", healing),),
    )


def put(here: Here, facts: Facts) -> None:
    """Have Pacemaker move the VM, and abort that; raise KvmhaError if nothing was aborted."""
    vm, target = facts["vm"], facts["target"]
    words = [vm, facts["speed"], str(_BEGINS_WITHIN), *move_command(vm, target)]
    done = here.runner.run(
        ["bash", "-c", ABORTING, "bash", *words], ok=None, timeout=2 * _BEGINS_WITHIN
    )
    if done.returncode:
        raise KvmhaError(
            f"{here.node} found no live migration of {vm} to {target} to abort within "
            f"{_BEGINS_WITHIN} s\n{done.output}".strip(),
            hint=f"find out why with: salt-run kvmha.move_vm {vm} to={target} test=True",
        )
