"""A drill's temporary changes to Pacemaker: stop all resources, disable fencing, move a VM.

A systemd dead-man timer on every node undoes the first two, even without master, minion and
network. It enables fencing before any resource may start. The constraint of a move expires. The
functions that undo something take a ``Minion``, so that no change of the pillar can stop them.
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
    """Set this node's timer to enable fencing and then start resources in ``seconds``.

    Calling it again resets the timer. The commands are retried every 5 s until they succeed, since
    Pacemaker may be down at that moment.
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
    """Set stonith-enabled to false; raise KvmhaError unless stop-all-resources is set.

    The caller must check on every node that the resources have stopped.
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
    """Stop this node's dead-man timer, which ``arm`` has set."""
    here.runner.run(["systemctl", "stop", f"{UNIT}.timer"], ok=None)


@acts
def move(here: NodeContext, vm: str, node: str) -> None:
    """Move ``vm`` to ``node``, live if possible; the constraint expires after ten minutes."""
    here.runner.run(["crm_resource", "--resource", vm_resource(vm), "--clear"], ok=None)
    here.runner.run(move_command(vm, node))


def move_command(vm: str, node: str) -> list[str]:
    """Return the command that sends ``vm`` to ``node`` for ten minutes."""
    until = f"--lifetime={_LIFETIME}"
    return ["crm_resource", "--resource", vm_resource(vm), "--move", "--node", node, until]


@acts
def cleanup(here: Minion, resources: Sequence[str]) -> None:
    """Clean up the failed actions of ``resources``, so that Pacemaker probes them again."""
    for resource in resources:
        here.runner.run(["crm_resource", "--resource", resource, "--cleanup"], timeout=120)


@acts
def clear(here: Minion, vms: Sequence[str]) -> None:
    """Remove the constraints that moves of ``vms`` have left."""
    for vm in vms:
        here.runner.run(["crm_resource", "--resource", vm_resource(vm), "--clear"], ok=None)
