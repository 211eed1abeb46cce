"""Inject faults on this node, with a dead-man timer that heals them.

``spec`` is the document below the pillar key ``kvmha``. Default: the minion's own pillar. See
docs/how-to/drills.md#inject-a-single-fault.
"""

from typing import Any

from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import disruptive, is_test, refuse_unconfirmed, user_errors
from kvmha.operations.drills.faults import faults
from kvmha.stack.pillar import load_own

__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__virtual__ = virtual(globals())


@user_errors
@disruptive("arms the timer that heals the faults of {drill} on this node")
def arm(drill: str, seconds: float) -> dict[str, Any]:
    """Start the timer that heals this node's faults without Salt.

    ``drill`` (string) names the drill, and ``seconds`` (10 to 86400) is the delay. Arming again
    resets the timer. Refused while another drill is in progress on this node.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_fault.arm drill=friday seconds=600 confirm=alpha
    """
    return faults.arm(Runner(), str(drill), float(seconds))


@user_errors
def inject(
    drill: str,
    fault: str,
    confirm: str = "",
    test: bool | None = None,
    spec: dict[str, Any] | None = None,
    **arguments: Any,
) -> dict[str, Any]:
    """Inject ``fault`` on this node. Interrupts the services and VMs that run here.

    The timer of ``drill`` must be armed, and ``confirm`` must be the cluster's name.
    ``test=True`` only reports what would happen.

    Faults and their arguments: ``cut`` (peers, links), ``isolate``, ``link_down`` (links),
    ``sbd_disk_loss`` (devices), ``san_loss``, ``san_hang``, ``vm_disk_loss`` (vm), ``kill``
    (daemon), ``freeze`` (seconds), ``power_off``, ``crash`` (how), ``fill`` (filesystem, headroom),
    ``clock_jump`` (seconds), ``restart`` (unit), ``kill_guest`` (vm), ``abort_migration`` (vm).

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_fault.inject friday cut peers=ha-host3 confirm=alpha
        salt ha-host1 kvmha_fault.inject friday crash how=panic test=True
    """
    cluster = load_own(__pillar__, spec)
    options = {key: value for key, value in arguments.items() if not key.startswith("__")}
    preview = is_test(__opts__, test)
    node = cluster.name_of_minion(__opts__["id"])
    if not preview:
        act = f"injects the fault {fault} on {node}"
        refuse_unconfirmed(confirm, cluster.cluster.name, act)
    return faults.inject(
        Runner(), cluster, node, drill=str(drill), fault=fault, arguments=options, test=preview
    )


@user_errors
def heal(drill: str = "", test: bool | None = None) -> dict[str, Any]:
    """Heal the faults of ``drill`` (default: any drill) on this node and stop the timer.

    Safe at any time and repeatable, so it needs no ``confirm``. With ``test=True``, or in test
    mode, it only lists the faults.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_fault.heal
    """
    if is_test(__opts__, test):
        state = faults.status(Runner())
        names = [fault["fault"] for fault in state["faults"]]
        return {"drill": state["drill"], "faults": names, "said": "test mode: nothing was healed"}
    return faults.heal(Runner(), str(drill))


@user_errors
def status() -> dict[str, Any]:
    """Return the active faults on this node, and when the timer will heal them.

    Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_fault.status
    """
    return faults.status(Runner())
