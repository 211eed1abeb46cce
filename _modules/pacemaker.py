"""Manage Pacemaker: the CIB, the cluster status and fencing.

The CIB is cluster-wide. Any node that runs Pacemaker can change it, and concurrent changes are
safe. The parameter ``spec`` (dict) replaces the contents of the pillar key ``kvmha``; by default
the minion's pillar is used. ``plan`` and ``apply`` also accept an export.
``cib_file`` (str) is a file to use instead of the live CIB, and works only with ``salt-call``.
"""

from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial
from typing import Any

from kvmha.core.allowance import Allowance
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.core.values import milliseconds
from kvmha.jobs.salt_adapter import progress_events
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import disruptive, own_path, user_errors
from kvmha.model import timeouts
from kvmha.model.part import is_part
from kvmha.stack.fencing import fencer
from kvmha.stack.fencing.guard import refuse_unsafe
from kvmha.stack.handlers import desired_cib, waiting_vms
from kvmha.stack.handlers.cluster_cib import of_cluster
from kvmha.stack.host import platforms
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pillar import allowance, load, load_own
from kvmha.stack.pillar.document import PLANNED, own_document, secrets_of
from kvmha.stack.resources import system_apply as resources
from kvmha.stack.resources import system_apply as resources_system
from kvmha.stack.resources import system_removal as removal
from kvmha.stack.resources.agents import system_switch
from kvmha.stack.resources.system_retries import status_and_limits

__grains__: dict[str, Any]
__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


@user_errors
def plan(
    spec: dict[str, Any] | None = None,
    part: str = "vms",
    cib_file: str | None = None,
    losses: bool = True,
    shorten_wait: bool = False,
) -> dict[str, Any]:
    """Return the planned CIB changes and the resulting cluster actions. Changes nothing.

    If Pacemaker is not running, the plan starts from an empty CIB. With ``salt-call``,
    ``cib_file`` (str) replaces the live CIB. ``spec`` (dict) replaces the pillar.

    part (str)
        Last stage to include: ``fencing``, ``locking``, ``filesystems`` or ``vms``. Each
        includes the earlier stages. Default: ``vms``. With ``fencing``, notes explain the
        timeouts.
    losses (bool)
        Report the VMs that could not run after the loss of a node, if ``placement.strategy``
        uses capacity. Runs one simulation per node. Default: ``True``.
    shorten_wait (bool)
        See ``apply``. Default: ``False``.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 pacemaker.plan
    """
    runner, cib_file = Runner(), own_path(__opts__, cib_file)
    document = own_document(__pillar__, spec)
    desired = desired_cib.of_document(__pillar__, __grains__, document, part)
    desired = replace(desired, shorten_wait=True) if shorten_wait else desired
    losses = losses and part == "vms" and _counts(document)
    changes = resources.plan(runner, desired, cib_file, losses=losses)
    if changes and part == "vms" and not cib_file and not is_part(document):
        cluster = load_own(__pillar__, document)
        busy = waiting_vms.new_and_busy(cluster, changes)
        if busy:
            rest = desired_cib.without(__pillar__, __grains__, cluster, busy)
            changes = resources.plan(
                runner, replace(rest, shorten_wait=shorten_wait), losses=losses
            )
    has_timeouts = part == "fencing" and not is_part(document)
    notes = timeouts.cluster_notes(load(document)) if has_timeouts else ()
    return changes.noted(*notes).to_dict()


@user_errors
def unmanaged(spec: dict[str, Any] | None = None) -> list[str]:
    """List the CIB objects that are kept although they are not in the pillar. Changes nothing.

    Returns addresses such as ``cib:primitive/vm-old1``. Constraints that refer only to these
    objects are omitted. With ``unmanaged: keep``, the list is empty.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 pacemaker.unmanaged
    """
    desired = desired_cib.of_document(__pillar__, __grains__, spec, "vms")
    return list(resources_system.unmanaged(Runner(), desired))


@user_errors
def capacity(cib_file: str | None = None) -> dict[str, list[str]]:
    """List, for each online node, the VMs that could not run without it. Changes nothing.

    Runs ``crm_simulate`` on the current state. If all lists are empty, the cluster tolerates the
    loss of any one node. Memory and CPUs count if the cluster places by capacity.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 pacemaker.capacity
    """
    return resources.losses(Runner(), own_path(__opts__, cib_file))


@user_errors
def apply(  # noqa: PLR0917 - Salt fills arguments by their names
    spec: dict[str, Any] | None = None,
    part: str = "vms",
    expect: str | None = None,
    cib_file: str | None = None,
    allow: str | dict[str, str] | None = None,
    settle: str | int = 0,
    shorten_wait: bool = False,
) -> dict[str, Any]:
    """Update the CIB with one atomic patch, keeping unmanaged objects by default.

    Resources may start, stop or move; the plan's notes list these actions. Returns the plan,
    with any remaining differences under ``left``.

    part (str)
        Last stage to include: ``fencing``, ``locking``, ``filesystems`` or ``vms``. Each
        includes the earlier stages. Default: ``vms``.
    expect (str)
        Digest of a reviewed plan. The call fails if the current plan differs.
    allow (str or dict)
        Highest permitted impact: ``none``, ``reload``, ``resource_restart``, ``cluster_stop`` or
        ``data_loss``. Without ``allow``, a disruptive plan requires ``expect``.
    settle (str or int)
        How long to wait for the cluster to finish its actions: seconds, or a duration such as
        ``5min``. Default: 0 (wait only if a VM or an address moves).
    shorten_wait (bool)
        Also lower ``stonith-watchdog-timeout``. Use this only after the cluster has restarted on
        every node with the shorter watchdog timeout; otherwise Pacemaker exits on the other
        nodes. Default: ``False``.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 pacemaker.apply part=fencing
    """
    runner, seconds = Runner(), milliseconds(settle, unit="s") / 1000
    cib_file = own_path(__opts__, cib_file)
    allowed = Allowance.from_pillar("data_loss" if allow is None else allow) | allowance(__pillar__)
    if part == "vms" and not cib_file:
        desired, waiting = desired_cib.startable(__pillar__, __grains__, spec)
        desired = waiting_vms.staying(runner, desired, __pillar__.get(PLANNED, {}).get("moves"))
    else:
        desired, waiting = desired_cib.of_document(__pillar__, __grains__, spec, part), ()
    desired = replace(desired, shorten_wait=shorten_wait)
    switch = None if cib_file else partial(system_switch.apply, runner, desired, _progress)

    def check(todo: Plan) -> None:
        document = own_document(__pillar__, spec)
        if todo and part == "vms" and not cib_file and not is_part(document):
            waiting_vms.spare_busy(load_own(__pillar__, document), todo)
        if todo and PLANNED not in __pillar__ and not cib_file and not is_part(document):
            config = platforms.for_grains(__grains__).sbd_config
            refuse_unsafe(runner, load_own(__pillar__, document), desired, todo, config)

    done, left = resources.apply(
        runner,
        desired,
        expect,
        cib_file,
        allowed,
        switch_agents=switch,
        check=check,
        on_progress=_progress,
    )
    done = done.noted(*(f"{vm} gets no resource: its files are not ready" for vm in waiting))
    if done and seconds:
        pacemaker.settle(runner, seconds, _progress)
    return {**done.to_dict(), "left": left.to_dict()}


@user_errors
def vm_absent_plan(vm: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the plan for removing a VM from the cluster. Changes nothing.

    Fails if the VM has neither a resource nor a directory.

    vm (str)
        Name of a VM that has ``state: absent`` in the pillar.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 pacemaker.vm_absent_plan ap1
    """
    return _removal(spec, vm).plan.to_dict()


@user_errors
def vm_absent_apply(
    vm: str, spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Shut down a VM and remove it from the cluster, keeping its disks and XML.

    Returns the applied plan.

    vm (str)
        Name of a VM that has ``state: absent`` in the pillar.
    expect (str)
        Digest of a reviewed plan. The call fails if the current plan differs.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 pacemaker.vm_absent_apply ap1 expect=2f1c33a07c1b94ee
    """
    todo = _removal(spec, vm)
    todo.plan.refuse_stale(expect)
    return (removal.remove_vms(Runner(), todo, _progress) if todo.plan else todo.plan).to_dict()


@user_errors
def export(cib_file: str | None = None, text: str = "") -> dict[str, Any]:
    """Return the cluster's complete configuration as pillar data. Changes nothing.

    The result plans no changes against the same CIB, and recreates the configuration in an empty
    CIB. Ids that can be derived are omitted. Secrets are replaced with their keys in
    ``kvmha_secrets``. The result sets ``agents: report``, so that a stricter version of an agent
    does not reject it. Unsupported elements are reported as errors. With either parameter, no
    cluster or cluster tools are needed.

    cib_file (str)
        Path of a CIB or a scheduler input (``.bz2``) to export instead. Only with ``salt-call``.
    text (str)
        CIB XML of any release to export instead. Secrets are then recognized only by name.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 pacemaker.export --out=yaml
        salt-call --local pacemaker.export cib_file=/root/cib.xml --out=yaml
    """
    known = {} if text else secrets_of(__pillar__)  # the keys would tell who guesses values
    configuration = resources_system.export(Runner(), known, own_path(__opts__, cib_file), text)
    return {"cib": configuration, "agents": "report"}


@user_errors
def status(cib_file: str | None = None) -> dict[str, Any]:
    """Return the cluster status: dc, quorate, nodes, resources, failures and options.

    ``given_up`` lists the resources that are banned after failures, with the nodes where they
    failed. ``limits`` shows where constraints allow them to run, and whether their failures
    expire. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 pacemaker.status
    """
    return status_and_limits(Runner(), own_path(__opts__, cib_file))


@user_errors
def marks(spec: dict[str, Any] | None = None, cib_file: str | None = None) -> list[dict[str, Any]]:
    """List the operator overrides that are not in the pillar. Changes nothing.

    Examples are stopped or unmanaged resources, standby, bans and maintenance mode. ``apply``
    keeps them unless the pillar sets a different value.

    Each entry has ``address``, ``about`` (resource or node), ``code`` (such as ``STANDBY``),
    ``text``, ``since`` (UTC), ``seconds``, ``origin`` (node), ``client`` (program) and ``how``.
    ``how`` qualifies the time: ``set`` (exact), ``there`` (present at least since then),
    ``stopped`` (the resource's last stop) or ``unknown``. Times come from this node's CIB
    archive.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 pacemaker.marks
    """
    document = own_document(__pillar__, spec)
    runner, cib_file = Runner(), own_path(__opts__, cib_file)
    desired = desired_cib.of_document(__pillar__, __grains__, document, "vms") if document else None
    return resources_system.marks(runner, desired, cib_file)


@user_errors
def verify(cib_file: str | None = None) -> list[str]:
    """List the errors that Pacemaker finds in the CIB. Changes nothing.

    An empty list means that the CIB is valid.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 pacemaker.verify
    """
    return pacemaker.verify(Runner(), own_path(__opts__, cib_file))


@user_errors
@disruptive("cuts the power of {node}: everything running on it is killed", hits="node")
def fence(node: str, timeout: int = 300) -> float:
    """Fence a node with a reboot, and return the seconds until fencing was confirmed.

    Cuts the node's power: its resources are killed and recovered on other nodes. In test mode,
    or with ``test=True``, nothing is fenced.

    node (str)
        Name of the node.
    confirm (str)
        The node's name again. Required.
    timeout (int)
        Fencing timeout in seconds. Default: 300.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 pacemaker.fence ha-host2 confirm=ha-host2
    """
    return fencer.fence(Runner(), node, timeout)


@user_errors
def fencing_answers(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Check whether fencing would work now, without fencing a node. Changes nothing.

    Queries the status of each registered device, and the devices that can fence each node.
    Returns ``ok``, ``devices``, ``nodes`` and ``problems``.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 pacemaker.fencing_answers
    """
    names = [node.name for node in load_own(__pillar__, spec).nodes]
    return fencer.answers(Runner(), names)


def _progress(line: str) -> None:
    progress_events.tell(__salt__, __opts__, line)


def _removal(spec: dict[str, Any] | None, vm: str) -> removal.Removal:
    """A deployment has shown the removal of all absent VMs, so its first step takes them all."""
    cluster = load_own(__pillar__, spec)
    former, others = (
        removal.former(cluster, vm),
        allowance(__pillar__) if PLANNED in __pillar__ else None,
    )
    desired = of_cluster(__pillar__, __grains__, cluster, "vms")
    return removal.plan_vm(Runner(), cluster, former, desired, others)


def _counts(spec: Mapping[str, Any] | None) -> bool:
    """Tell whether the pillar has the cluster count what hosts have."""
    document = own_document(__pillar__, spec)
    return not is_part(document) and load(document).placement.counts
