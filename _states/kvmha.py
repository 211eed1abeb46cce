"""States of a node as such, and the steps and gates of the orchestration on the master."""

from collections.abc import Callable
from typing import Any

from kvmha.core.converge import checked
from kvmha.master import system_authkey as authkey
from kvmha.master import system_failover as failover
from kvmha.master import system_health as health
from kvmha.master import system_migration as migration
from kvmha.master import system_plan as plan
from kvmha.master import system_preflight as preflight
from kvmha.master import system_restart as restart
from kvmha.master.system_salt import Master
from kvmha.master.system_states import run_states
from kvmha.salt_adapter.modules import loadable
from kvmha.salt_adapter.states import converged, user_errors

__version__ = "0.1.0"
__virtualname__ = "kvmha"


def __virtual__():
    return loadable(__virtualname__, __version__)


def packages_installed(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that all packages of the cluster are installed; none starts a service by that.

    .. code-block:: yaml

        The cluster's packages are installed:
          kvmha.packages_installed: []
    """
    return _converged(name, "kvmha.packages", spec, allow)


def names_managed(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that ``/etc/hosts`` knows every node by its address on link 0.

    .. code-block:: yaml

        The hosts file lists all nodes:
          kvmha.names_managed: []
    """
    return _converged(name, "kvmha.names", spec, allow)


def time_managed(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that chrony follows ``time.servers``; without servers, it is left alone.

    .. code-block:: yaml

        Time servers are configured:
          kvmha.time_managed: []
    """
    return _converged(name, "kvmha.time", spec, allow)


def firewall_managed(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that firewalld, where it runs, lets through what the nodes say to each other.

    .. code-block:: yaml

        The firewall allows cluster traffic:
          kvmha.firewall_managed: []
    """
    return _converged(name, "kvmha.firewall", spec, allow)


def services_running(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that the cluster and libvirt run on this node and start with it.

    .. code-block:: yaml

        The cluster runs on this node:
          kvmha.services_running: []
    """
    return _converged(name, "kvmha.services", spec, allow)


@user_errors
def stage(name: str, text: str = "") -> dict[str, Any]:
    """Say that the stage ``name`` of an orchestration begins; changes nothing. On the master.

    ``text`` is what it does, for whoever watches.

    .. code-block:: yaml

        "Stage: packages":
          kvmha.stage:
            - name: packages
            - text: installing missing packages on 3 nodes
    """
    _say(f"{name}: {text}" if text else name)
    return {"name": name, "changes": {}, "result": True, "comment": text}


@user_errors
def states_applied(
    name: str,
    minions: list[str] | None = None,
    sls: str = "",
    pillar: dict[str, Any] | None = None,
) -> dict[str, Any]:
    """Run the states of ``sls`` on ``minions``, for a step of the orchestration. On the master.

    As ``salt.state``, but no other minion can answer in their place. Without ``minions`` one node
    does it for the cluster: the first one that may run resources.

    .. code-block:: yaml

        Packages are on all nodes:
          kvmha.states_applied:
            - minions: [ha-host1, ha-host2]
            - sls: kvmha.node.packages
    """
    return {"name": name} | _master().call(run_states, minions=minions, sls=sls, pillar=pillar)


def spec_valid(name: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Ensure that the pillar describes a cluster; name all mistakes at once. On the master.

    .. code-block:: yaml

        The pillar describes a cluster:
          kvmha.spec_valid: []
    """
    return checked(
        name, missing=lambda: _master().call(preflight.pillar_problems, spec=spec), test=False
    )


def disks_present(name: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Wait until all disks of the pillar are on this node: udev and multipath take a moment.

    .. code-block:: yaml

        The disks are there:
          kvmha.disks_present: []
    """
    return checked(
        name,
        missing=lambda: __salt__["kvmha.disks_missing"](spec),
        test=__opts__["test"],
        timeout=30,
        comment=lambda: "All disks are present.",
    )


def members_present(
    name: str, spec: dict[str, Any] | None = None, timeout: float = 0
) -> dict[str, Any]:
    """Wait until all nodes have joined a new cluster; one that is in use may lack some.

    Before that nothing can be fenced, formatted or started. ``timeout`` is in seconds.

    .. code-block:: yaml

        All nodes have joined the new cluster:
          kvmha.members_present:
            - timeout: 1800
    """
    return checked(
        name,
        missing=lambda: __salt__["kvmha.members_missing"](spec),
        test=__opts__["test"],
        timeout=timeout,
        interval=5,
        comment=lambda: "No nodes to wait for.",
    )


@user_errors
def planned(name: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Ensure that a deployment may do all that it has to; plan it as a whole. On the master.

    Fails, with everything at once, where hosts are not ready or something needs permission. Its
    changes are what is to be done; there are none where the cluster is as the pillar says, and
    well. Changes nothing itself, but has the nodes fetch our modules.

    .. code-block:: yaml

        Everything is planned and permitted:
          kvmha.planned: []
    """
    return {"name": name} | _master().call(plan.as_state, spec=spec)


@user_errors
def authkey_made(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that corosync has a key, in pillar or in a file on the master. On the master.

    .. code-block:: yaml

        corosync has a key:
          kvmha.authkey_made: []
    """
    return _master().converged(name, authkey.plan, authkey.apply, spec=spec, allow=allow)


@user_errors
def migration_keys_known(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that the master has the public ssh keys of all nodes, to hand on. On the master.

    .. code-block:: yaml

        The nodes' public keys are known:
          kvmha.migration_keys_known: []
    """
    return _master().converged(name, migration.plan, migration.apply, spec=spec, allow=allow)


def migration_possible(name: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Ensure that each VM that moves live could come to each node; show both. On the master.

    Looks once. A node that would break a VM fails this with the reason, so that nothing is
    tried. In test mode what is missing is no failure.

    .. code-block:: yaml

        Virtual machines can migrate to every node:
          kvmha.migration_possible: []
    """
    table: list[str] = []

    def problems() -> list[str]:
        matrix = _master().call(migration.matrix, spec=spec)
        table[:] = matrix["table"]
        _say("  hosts that VMs with migrate: true can migrate to")
        for line in table:
            _say(f"    {line}")
        return [*table, *matrix["problems"]] if matrix["problems"] else []

    return checked(name, missing=problems, test=__opts__["test"], comment=lambda: "\n".join(table))


@user_errors
def gate(name: str, gate: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Wait until the gate ``gate`` is open; fail with what keeps it closed. On the master.

    It fails at once where Pacemaker has given up what the gate waits for. In test mode it looks
    once, and a closed gate is no failure.

    .. code-block:: yaml

        All nodes are members:
          kvmha.gate:
            - gate: quorate
    """
    return _wait_for_gate(name, gate, spec)


@user_errors
def restarted(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that each node's cluster services run with the pillar's settings. On the master.

    Restarts them one node after the other, where the run or the pillar allows *cluster_stop*; VMs
    move away first. Without that permission the comment names the nodes and the command.

    .. code-block:: yaml

        Every node runs with its settings:
          kvmha.restarted: []
    """
    return _master().converged(name, restart.plan, restart.apply, spec=spec, allow=allow)


@user_errors
def validated(name: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Ensure that the cluster does all it promises; fail with what it does not. On the master.

    Writes a small file on every shared filesystem, except in test mode, where what the nodes
    see is judged without that.

    .. code-block:: yaml

        The cluster is validated:
          kvmha.validated: []
    """
    master = _master()
    return _wait_for_gate(
        name,
        "validated",
        spec,
        writing=not __opts__["test"],
        comment=lambda: master.call(health.places_text, spec=spec),
    )


@user_errors
def failover_proven(
    name: str, spec: dict[str, Any] | None = None, allow: str = "resource_restart"
) -> dict[str, Any]:
    """Ensure that a VM was seen to survive the loss of its host. On the master.

    Fences the host of a cluster that this run has made of new hosts, no other; tells of an old
    proof, and how to ask for a new one. The proof is kept beside the VM.

    .. code-block:: yaml

        A virtual machine survives the loss of its host:
          kvmha.failover_proven: []
    """
    return _master().converged(
        name, failover.plan, failover.apply, spec=spec, deploying=True, allow=allow
    )


def _converged(name: str, noun: str, spec: dict[str, Any] | None, allow: str) -> dict[str, Any]:
    return converged(__salt__, __opts__, name, f"{noun}_plan", spec, allow=allow)


def _wait_for_gate(
    name: str,
    gate: str,
    spec: dict[str, Any] | None,
    *,
    writing: bool = False,
    comment: Callable[[], str] = str,
) -> dict[str, Any]:
    """Wait until nothing keeps ``gate`` closed; ``writing`` is as in ``health.check_gate``."""
    master, verdict = _master(), {}
    facts = master.call(health.gate_facts, name=gate, spec=spec)

    def missing() -> list[str]:
        verdict.update(master.call(health.check_gate, name=gate, spec=spec, writing=writing))
        return _say_first(verdict["problems"])

    _say(f"  waiting for {facts['waits_for']} (up to {facts['timeout']:.0f} s)")
    return checked(
        name,
        missing=missing,
        test=__opts__["test"],
        timeout=facts["timeout"],
        is_final=lambda: verdict["is_final"],
        notes=lambda: master.call(health.notes, name=gate, spec=spec),
        comment=comment,
    )


def _say_first(reasons: list[str]) -> list[str]:
    """Say the first reason, unless it is the one said before."""
    more = f" (and {len(reasons) - 1} more)" if len(reasons) > 1 else ""
    text = f"    {reasons[0]}{more}" if reasons else ""
    if text and text != __context__.get("kvmha_told"):
        _say(text)
    __context__["kvmha_told"] = text
    return reasons


def _say(text: str) -> None:
    # Set by the state compiler while an orchestration runs.
    jid = globals().get("__orchestration_jid__") or ""
    _master().progress(text, str(jid))


def _master() -> Master:
    return Master(__opts__, __pillar__, __context__)
