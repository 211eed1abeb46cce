"""A drill's orders to Pacemaker: stop everything, fence nobody, move a VM; each ends by itself.

A dead man's timer of systemd undoes the first two on every node, though master, minion and network
are gone: fencing comes back before anything may start. The constraint of a move has an end.
The functions that undo something take a ``Minion``, so that no change of the pillar can stop them.
"""

from __future__ import annotations

from collections.abc import Sequence

from kvmha.core.errors import KvmhaError
from kvmha.core.names import vm_resource
from kvmha.stack.node_calls import Minion, NodeContext, acts

UNIT = "kvmha-drill-fencing"
_STOP, _FENCING = "stop-all-resources", "stonith-enabled"
_LIFETIME = "PT10M"


def _attribute(*arguments: str) -> list[str]:
    return ["crm_attribute", "--type", "crm_config", *arguments]


_FENCING_ON = _attribute("--name", _FENCING, "--update", "true")
_STARTING_ON = _attribute("--name", _STOP, "--delete")


@acts
def arm(here: Minion, seconds: float) -> None:
    """Have this node undo both in ``seconds``; arming again sets the time anew.

    The commands are tried every 5 s until they succeed: Pacemaker may be away just then.
    """
    here.runner.run(["systemctl", "stop", f"{UNIT}.timer"], ok=None)
    undo = f"{' '.join(_FENCING_ON)} && {' '.join(_STARTING_ON)}"
    here.runner.run(
        [
            *("systemd-run", "--quiet", "--collect", f"--unit={UNIT}", f"--on-active={seconds:g}s"),
            *("--timer-property=AccuracySec=1s", "--property=Restart=on-failure"),
            *("--property=RestartSec=5s", "/bin/sh", "-c", undo),
        ],
        hint="a drill without fencing requires systemd timers",
    )


@acts
def stop_all(here: NodeContext) -> None:
    """Have Pacemaker stop every resource of the cluster, and start none."""
    here.runner.run(_attribute("--name", _STOP, "--update", "true"))


@acts
def disable_fencing(here: NodeContext) -> None:
    """Have nobody fenced; refused unless everything was told to stop.

    Whether it has stopped is for the caller to see, on every node.
    """
    query = here.runner.run(_attribute("--name", _STOP, "--query", "--quiet"), ok=None)
    if query.stdout.strip() != "true":
        raise KvmhaError(f"{_STOP} is not set", hint="stop all resources before disabling fencing")
    here.runner.run(_attribute("--name", _FENCING, "--update", "false"))


@acts
def enable_fencing(here: Minion) -> None:
    """Switch fencing on, then let resources start; safe at any time, on any node."""
    here.runner.run(_FENCING_ON)
    here.runner.run(_STARTING_ON)


@acts
def disarm(here: Minion) -> None:
    """Stop this node's timer."""
    here.runner.run(["systemctl", "stop", f"{UNIT}.timer"], ok=None)


@acts
def move(here: NodeContext, vm: str, node: str) -> None:
    """Move ``vm`` to ``node``, live where it can; it may go elsewhere again after ten minutes."""
    here.runner.run(["crm_resource", "--resource", vm_resource(vm), "--clear"], ok=None)
    here.runner.run(move_command(vm, node))


def move_command(vm: str, node: str) -> list[str]:
    """Return the command that sends ``vm`` to ``node`` for ten minutes."""
    until = f"--lifetime={_LIFETIME}"
    return ["crm_resource", "--resource", vm_resource(vm), "--move", "--node", node, until]


@acts
def cleanup(here: Minion, resources: Sequence[str]) -> None:
    """Take the failed actions of ``resources`` out of Pacemaker's memory; it looks anew."""
    for resource in resources:
        here.runner.run(["crm_resource", "--resource", resource, "--cleanup"], timeout=120)


@acts
def clear(here: Minion, vms: Sequence[str]) -> None:
    """Remove the constraints that moves of ``vms`` have left."""
    for vm in vms:
        here.runner.run(["crm_resource", "--resource", vm_resource(vm), "--clear"], ok=None)
