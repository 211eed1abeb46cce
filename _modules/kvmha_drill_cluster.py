"""Control the cluster during a drill: stop resources, disable fencing, fence a host, move a VM.

``salt-run kvmha.drill`` and ``kvmha.prove_failover`` call these functions. Their changes are
temporary: a systemd timer on every node reverts them, and move constraints expire. Set
``confirm`` to the name of the cluster, or of the node or VM that the function acts on. With
``test=True``, or in test mode, each function only reports what it would do.
"""

from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.corosync import system as corosync
from kvmha.deployment import failover
from kvmha.drills import system
from kvmha.fencing import system_fencer as fencers
from kvmha.health import failover_result
from kvmha.pacemaker import retries
from kvmha.pacemaker import system as pacemaker
from kvmha.pillar import load_own
from kvmha.salt_adapter.loading import virtual
from kvmha.salt_adapter.modules import disruptive, user_errors
from kvmha.storage import system_marks as marks

__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__virtual__ = virtual(globals())


@user_errors
@disruptive("enables fencing and lets resources start in {seconds} s")
def arm(seconds: float) -> dict[str, Any]:
    """Start a timer on this node that enables fencing and lets resources start.

    ``seconds`` (number) is the delay. The timer works without Salt.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_drill_cluster.arm seconds=900 confirm=alpha
    """
    system.arm(Runner(), float(seconds))
    return {"seconds": float(seconds)}


@user_errors
@disruptive("stops all cluster resources, including all VMs")
def stop_all() -> dict[str, Any]:
    """Stop all cluster resources. Interrupts all VMs.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_drill_cluster.stop_all confirm=alpha
    """
    system.stop_all(Runner())
    return {"stopped": True}


@user_errors
@disruptive("disables fencing in the whole cluster")
def disable_fencing() -> dict[str, Any]:
    """Disable fencing in the whole cluster. Refused unless ``stop_all`` was called first.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_drill_cluster.disable_fencing confirm=alpha
    """
    system.disable_fencing(Runner())
    return {"fencing": False}


@user_errors
@disruptive("enables fencing and lets resources start again")
def enable_fencing() -> dict[str, Any]:
    """Enable fencing, then let resources start.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_drill_cluster.enable_fencing confirm=alpha
    """
    system.enable_fencing(Runner())
    return {"fencing": True}


@user_errors
@disruptive("stops the timer that re-enables fencing")
def disarm() -> dict[str, Any]:
    """Stop this node's timer. Call this after fencing is enabled again.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_drill_cluster.disarm confirm=alpha
    """
    system.disarm(Runner())
    return {"armed": False}


@user_errors
@disruptive("moves {vm} to {node}, with downtime unless it can migrate live")
def move(vm: str, node: str) -> dict[str, Any]:
    """Move the VM named ``vm`` to ``node``. The constraint expires after ten minutes.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_drill_cluster.move web1 ha-host2 confirm=alpha
    """
    system.move(Runner(), vm, node)
    return {"vm": vm, "node": node}


@user_errors
@disruptive("clears the move constraints of {vms}: the cluster may move them immediately")
def clear(vms: list[str]) -> dict[str, Any]:
    """Remove the move constraints of ``vms`` (list of VM names).

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_drill_cluster.clear '[web1]' confirm=alpha
    """
    system.clear(Runner(), vms)
    return {"vms": vms}


@user_errors
@disruptive("clears the failures of {resources}, so that the cluster retries them")
def cleanup(resources: list[str]) -> dict[str, Any]:
    """Clear the failed actions of ``resources`` (list of IDs), like ``crm_resource --cleanup``.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_drill_cluster.cleanup '[vm-web1]' confirm=alpha
    """
    system.cleanup(Runner(), resources)
    return {"resources": resources}


@user_errors
@disruptive("cuts the power of {node} and kills everything that runs there", hits="node")
def prove_failover(
    spec: dict[str, Any] | None = None, vm: str = "", node: str = ""
) -> dict[str, Any]:
    """Fence ``node``, the host of ``vm``, from this node and measure the failover.

    This cuts the power of ``node``, so ``confirm`` must repeat its name. Test mode does nothing.

    Returns the VM's new ``host``, the total ``seconds``, and the seconds for ``detection``,
    ``fencing`` and ``start``. Fails if the VM is not back within ``deadlines.failover``.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_drill_cluster.prove_failover vm=web1 node=ha-host2 confirm=ha-host2
    """
    cluster = load_own(__pillar__, spec)
    if node == cluster.name_of_minion(__opts__["id"]):
        raise KvmhaError(f"{node} cannot fence itself", hint="run this on another node")

    def hosts_now() -> list[str]:
        return retries.hosts(pacemaker.status(Runner()), f"vm-{vm}")

    return failover.measure(
        fence=lambda: fencers.fence(Runner(), node),
        is_lost=lambda: node not in corosync.status(Runner())["members"],
        hosts_now=hosts_now,
        node=node,
        timeout=cluster.deadlines.failover / 1000,
    )


@user_errors
@disruptive("replaces the stored failover result of {vm}", hits="vm")
def write_failover_result(
    spec: dict[str, Any] | None = None, vm: str = "", proof: dict[str, Any] | None = None
) -> dict[str, Any]:
    """Store ``proof`` (dict), the result of a failover test of ``vm``, on the VM's filesystem.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_drill_cluster.write_failover_result vm=web1 proof='{...}' confirm=web1
    """
    if not failover_result.readable({vm: proof}):
        fields = ", ".join(failover_result.FailoverResult.__dataclass_fields__)
        raise KvmhaError("proof is not a valid failover result", hint=f"expected keys: {fields}")
    marks.write_proof(load_own(__pillar__, spec), vm, proof or {})
    return {"written": vm}
