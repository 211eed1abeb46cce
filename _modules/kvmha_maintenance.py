"""A node's part in planned work: ``salt-run kvmha.restart_vm`` and its kin call these functions.

Every function takes ``spec``, the document below the pillar key ``kvmha``; without it the
minion's own pillar is used.
"""

import time
from typing import Any

from kvmha.core.errors import Refused
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.maintenance import system_vm_restart as vm_restart
from kvmha.pillar import load_own
from kvmha.salt_adapter.modules import loadable, user_errors

__version__ = "0.1.0"
__virtualname__ = "kvmha_maintenance"


def __virtual__():
    return loadable(__virtualname__, __version__)


@user_errors
def restart_vm_plan(vm: str, to: str = "", spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return what a restart of ``vm`` interrupts; ``to`` is the node to start on. Changes nothing.

    It is an error when the pillar has changes for the VM that are not deployed: the restart would
    not bring them.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_maintenance.restart_vm_plan web1
    """
    return _restart(vm, to, spec).to_dict()


@user_errors
def restart_vm_apply(
    vm: str, to: str = "", spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Have Pacemaker shut ``vm`` down and start it again; ``expect`` is the digest of the plan.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_maintenance.restart_vm_apply web1 expect=0123456789abcdef
    """
    cluster, plan = load_own(__pillar__, spec), _restart(vm, to, spec)
    plan.refuse_stale(expect)
    limit = vm_restart.longest(cluster, plan) or cluster.deadlines.resources / 1000
    began = time.monotonic()
    host = vm_restart.apply(Runner(), vm, plan, limit)
    return plan.noted(f"{vm} runs on {host} after {time.monotonic() - began:.0f} s").to_dict()


def _restart(vm: str, to: str, spec: dict[str, Any] | None) -> Plan:
    plan = vm_restart.plan(Runner(), vm, to)
    if plan.disruption and __salt__["libvirt_domain.plan"](vm=vm, spec=spec)["changes"]:
        text = f"the pillar has changes for {vm} that are not deployed: a restart would miss them"
        raise Refused(text, hint="salt-run kvmha.deploy")
    return plan
