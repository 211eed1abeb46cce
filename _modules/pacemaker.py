"""Manage Pacemaker: the CIB, the cluster status and fencing.

The CIB is cluster-wide. Any node that runs Pacemaker can change it, and concurrent changes are
safe. The parameter ``spec`` (dict) replaces the contents of the pillar key ``kvmha``; by default
the minion's pillar is used. ``plan`` and ``apply`` also accept an export.
``cib_file`` (str) is a file to use instead of the live CIB, and works only with ``salt-call``.
"""

from functools import partial
from typing import Any

from kvmha.core.runner import Runner
from kvmha.core.values import parse_duration
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import disruptive, own_path, user_errors
from kvmha.jobs.salt_adapter.step_context import step_context
from kvmha.stack import handlers
from kvmha.stack.fencing import fencer
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pillar import load_own
from kvmha.stack.pillar.document import secrets_of
from kvmha.stack.resources import apply as resources_apply
from kvmha.stack.resources.fencing import for_dead_hosts
from kvmha.stack.resources.retry_status import status_and_limits

__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__virtual__ = virtual(globals())
_here = partial(step_context, globals())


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
    path = own_path(__opts__, cib_file)
    cib = handlers.cib.Cib(
        _here(spec), part, cib_file=path, losses=losses, shorten_wait=shorten_wait
    )
    return cib.plan().to_dict()


@user_errors
def unmanaged(spec: dict[str, Any] | None = None) -> list[str]:
    """List the CIB objects that are kept although they are not in the pillar. Changes nothing.

    Returns addresses such as ``cib:primitive/vm-old1``. Constraints that refer only to these
    objects are omitted. With ``unmanaged: keep``, the list is empty.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 pacemaker.unmanaged
    """
    return handlers.cib.unmanaged(_here(spec))


@user_errors
def capacity(cib_file: str | None = None) -> dict[str, list[str]]:
    """List, for each online node, the VMs that could not run without it. Changes nothing.

    Runs ``crm_simulate`` on the current state. If all lists are empty, the cluster tolerates the
    loss of any one node. Memory and CPUs count if the cluster places by capacity.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 pacemaker.capacity
    """
    return resources_apply.losses(Runner(), own_path(__opts__, cib_file))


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
    seconds, path = parse_duration(settle, unit="s").total_seconds(), own_path(__opts__, cib_file)
    cib = handlers.cib.Cib(_here(spec), part, cib_file=path, shorten_wait=shorten_wait)
    done, left = cib.commit(expect, "data_loss" if allow is None else allow, seconds)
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
    return handlers.cib.AbsentVm(_here(spec), vm).plan().to_dict()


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
    return handlers.cib.AbsentVm(_here(spec), vm).apply(expect).to_dict()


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
    known = {} if text else secrets_of(__pillar__)  # the keys would confirm a guessed value
    configuration = resources_apply.export(Runner(), known, own_path(__opts__, cib_file), text)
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
    return handlers.cib.marks(_here(spec), own_path(__opts__, cib_file))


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
    cluster = load_own(__pillar__, spec)
    return fencer.answers(Runner(), [node.name for node in cluster.nodes], for_dead_hosts(cluster))
