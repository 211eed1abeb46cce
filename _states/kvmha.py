"""Configure the basics of a node, and run the orchestration's steps on the master.

``spec`` (dict) replaces the contents of the pillar key ``kvmha``. Default: the minion's pillar.
``allow`` (str) is the highest disruption level that a state may cause.
"""

from collections.abc import Callable
from typing import Any

from kvmha.core.converge import checked
from kvmha.jobs import health
from kvmha.jobs.gates import wait_for_gate
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.states import (
    begins_deployment,
    converged,
    end_record,
    user_errors,
    when_due,
)
from kvmha.operations.cluster.key import on_master as cluster_key
from kvmha.operations.deployment import completion, copies, planner
from kvmha.operations.deployment import failover_test as failover
from kvmha.operations.host.rolling_restart import on_master as restart
from kvmha.operations.steps import surveying
from kvmha.operations.steps.state_runs import run_states
from kvmha.operations.vm.migration import on_master as migration

__context__: dict[str, Any]
__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


def packages_installed(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that the cluster's packages are installed, without starting their services.

    .. code-block:: yaml

        The cluster's packages are installed:
          kvmha.packages_installed: []
    """
    return converged(
        __salt__, __opts__, name, "kvmha.packages_plan", "kvmha.packages_apply", spec, allow=allow
    )


def names_managed(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that ``/etc/hosts`` lists every node with its address on link 0.

    .. code-block:: yaml

        The hosts file lists all nodes:
          kvmha.names_managed: []
    """
    return converged(
        __salt__, __opts__, name, "kvmha.names_plan", "kvmha.names_apply", spec, allow=allow
    )


def time_managed(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that chrony uses ``time.servers``. Does nothing if the list is empty.

    .. code-block:: yaml

        Time servers are configured:
          kvmha.time_managed: []
    """
    return converged(
        __salt__, __opts__, name, "kvmha.time_plan", "kvmha.time_apply", spec, allow=allow
    )


def firewall_managed(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that firewalld, if it is running, allows cluster traffic between the nodes.

    .. code-block:: yaml

        The firewall allows cluster traffic:
          kvmha.firewall_managed: []
    """
    return converged(
        __salt__, __opts__, name, "kvmha.firewall_plan", "kvmha.firewall_apply", spec, allow=allow
    )


def services_running(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that the cluster services and libvirt are running and enabled on this node.

    .. code-block:: yaml

        The cluster runs on this node:
          kvmha.services_running: []
    """
    return converged(
        __salt__, __opts__, name, "kvmha.services_plan", "kvmha.services_apply", spec, allow=allow
    )


@when_due
def stage(name: str, text: str = "") -> dict[str, Any]:
    """Announce the orchestration stage ``name``. Runs on the master.

    ``text`` (str) describes the stage in the progress output.

    .. code-block:: yaml

        "Stage: packages":
          kvmha.stage:
            - name: packages
            - text: installing missing packages on 3 nodes
    """
    _say(f"{name}: {text}" if text else name)
    return {"name": name, "changes": {}, "result": True, "comment": text}


@when_due
def states_applied(
    name: str,
    minions: list[str] | None = None,
    sls: str = "",
    pillar: dict[str, Any] | None = None,
) -> dict[str, Any]:
    """Apply ``sls`` to ``minions`` as an orchestration step. Runs on the master.

    Works like ``salt.state``, but verifies which minion responded. Without ``minions``, the
    leader applies the states for the whole cluster. After ``planned``, only due steps run.

    .. code-block:: yaml

        Packages are on all nodes:
          kvmha.states_applied:
            - minions: [ha-host1, ha-host2]
            - sls: kvmha.node.packages
    """
    return {"name": name} | _master().call(run_states, minions=minions, sls=sls, pillar=pillar)


def spec_valid(name: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Ensure that the pillar is valid, and report all errors at once. Runs on the master.

    .. code-block:: yaml

        The pillar describes a cluster:
          kvmha.spec_valid: []
    """
    return checked(
        name, missing=lambda: _master().call(surveying.pillar_problems, spec=spec), test=False
    )


def disks_present(name: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Wait until udev and multipath provide all disks in the pillar on this node.

    While one is missing, the iSCSI sessions are scanned for new LUNs.

    .. code-block:: yaml

        The disks are there:
          kvmha.disks_present: []
    """
    return checked(
        name,
        missing=lambda: __salt__["kvmha.disks_missing"](spec, scan=not __opts__["test"]),
        test=__opts__["test"],
        timeout=30,
        comment=lambda: "All disks are present.",
    )


def members_present(
    name: str, spec: dict[str, Any] | None = None, timeout: float = 0
) -> dict[str, Any]:
    """Wait until all nodes have joined a new cluster. A cluster in use may lack nodes.

    Nothing can be fenced, formatted or started before that. ``timeout`` is in seconds.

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


@begins_deployment
def planned(name: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the whole deployment, and ensure that it is permitted. Runs on the master.

    Fails with all reasons if hosts are not ready or a change needs permission. Reports the
    planned changes; there are none if the cluster is healthy and matches the pillar. Changes
    nothing itself, but syncs kvmha's modules to the nodes.

    .. code-block:: yaml

        Everything is planned and permitted:
          kvmha.planned: []
    """
    return {"name": name} | _master().call(planner.as_state, spec=spec)


@when_due
def authkey_made(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that a corosync key exists in the pillar or in a file. Runs on the master.

    .. code-block:: yaml

        corosync has a key:
          kvmha.authkey_made: []
    """
    return _master().converged(name, cluster_key.plan, cluster_key.apply, spec=spec, allow=allow)


@when_due
def migration_keys_known(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Collect the public SSH keys of all nodes for distribution. Runs on the master.

    .. code-block:: yaml

        The nodes' public keys are known:
          kvmha.migration_keys_known: []
    """
    return _master().converged(name, migration.plan, migration.apply, spec=spec, allow=allow)


@when_due
def migration_possible(
    name: str, spec: dict[str, Any] | None = None, strict: bool = True
) -> dict[str, Any]:
    """Ensure that every node can receive each VM. Runs on the master.

    Checks once and shows the matrix, without migrating. Fails with the reason if a node would
    break a VM; without ``strict`` (bool), and in test mode, that is only reported.

    .. code-block:: yaml

        Virtual machines can migrate to every node:
          kvmha.migration_possible: []
    """
    matrix: dict[str, list[str]] = {}

    def problems() -> list[str]:
        matrix.update(_master().call(migration.matrix, spec=spec))
        _say("  hosts that VMs can move to")
        for line in matrix["table"]:
            _say(f"    {line}")
        return [*matrix["table"], *matrix["problems"]] if strict and matrix["problems"] else []

    return checked(
        name,
        missing=problems,
        test=__opts__["test"],
        comment=lambda: "\n".join(matrix["table"]),
        notes=lambda: matrix["problems"],
    )


def moves_possible(
    name: str, spec: dict[str, Any] | None = None, strict: bool = True
) -> dict[str, Any]:
    """Ensure that the planned live migrations can succeed; unless ``strict``, skip the others.

    .. code-block:: yaml

        The planned migrations can succeed:
          kvmha.moves_possible: []
    """
    check = migration.check_deployment if strict else migration.hold_failing
    return checked(name, missing=lambda: _master().call(check, spec=spec), test=False)


@when_due
def gate(name: str, gate: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Wait until the health check ``gate`` passes, or report why not. Runs on the master.

    Fails immediately if Pacemaker has given up on an awaited resource. In test mode it checks
    once, and an unmet condition is not a failure.

    .. code-block:: yaml

        All nodes are members:
          kvmha.gate:
            - gate: quorate
    """
    return wait_for_gate(_master(), _say, name, gate, spec)


@when_due
def restarted(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that the running cluster services use the pillar's settings. Runs on the master.

    If *cluster_stop* is allowed, restarts the services one node at a time, after moving the VMs
    away. Otherwise the comment lists the nodes and the command to run.

    .. code-block:: yaml

        Every node runs with its settings:
          kvmha.restarted: []
    """
    return _master().converged(name, restart.plan, restart.apply, spec=spec, allow=allow)


@user_errors
def completed(name: str) -> dict[str, Any]:
    """Ensure that a new plan of the nodes is empty, and list what is left. Runs on the master.

    .. code-block:: yaml

        Nothing is left to do:
          kvmha.completed: []
    """
    failures, notes = _master().call(completion.left)
    return checked(name, missing=lambda: failures, test=__opts__["test"], notes=lambda: notes)


@when_due
def validated(
    name: str, spec: dict[str, Any] | None = None, thorough: bool = True
) -> dict[str, Any]:
    """Validate the deployed cluster, and report each failed check. Runs on the master.

    If ``thorough`` (bool), it also compares the nodes' files, queries the fencing devices and,
    except in test mode, writes a small test file to every shared filesystem.

    .. code-block:: yaml

        The cluster is validated:
          kvmha.validated: []
    """
    master = _master()
    return wait_for_gate(
        master,
        _say,
        name,
        "validated" if thorough else "guests",
        spec,
        writing=not __opts__["test"],
        comment=lambda: master.call(health.places_text, spec=spec),
    )


@when_due
def failover_proven(
    name: str, spec: dict[str, Any] | None = None, allow: str = "resource_restart"
) -> dict[str, Any]:
    """Ensure that a VM has passed a failover test. Runs on the master.

    Fences a host only if this run built the cluster from new hosts. Reports an outdated result,
    with the command that repeats the test. The result is stored with the VM.

    .. code-block:: yaml

        A virtual machine survives the loss of its host:
          kvmha.failover_proven: []
    """
    return _master().converged(name, failover.plan, failover.apply, spec=spec, allow=allow)


@user_errors
def disks_copied(name: str) -> dict[str, Any]:
    """Move and convert the disks that ``completed`` has found. Runs on the master.

    Also runs unattended installations. Other jobs can run meanwhile.

    .. code-block:: yaml

        Disks are copied:
          kvmha.disks_copied: []
    """
    return {"name": name} | _master().call(copies.as_state)


def recorded(name: str) -> dict[str, Any]:
    """Write the outcome of the deployment to the history. Runs on the master.

    .. code-block:: yaml

        The outcome is recorded:
          kvmha.recorded:
            - order: last
    """
    return end_record(name, globals().get("__running__", {}))


def _say(text: str) -> None:
    # Set by the state compiler while an orchestration runs.
    jid = globals().get("__orchestration_jid__") or ""
    _master().progress(text, str(jid))


def _master() -> Master:
    return Master.of_state(__opts__, __pillar__, __context__)
