"""Inspect this host and its view of the cluster, without changing either.

``spec`` is the document below the pillar key ``kvmha``. Default: the minion's own pillar.
"""

from collections.abc import Callable
from typing import Any

from kvmha import __version__
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.core.serialize import to_dict
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.observing.facts.aspects import LOCAL, USUAL, Aspect
from kvmha.observing.readers.on_node import observe
from kvmha.operations.cluster.first_pillar import on_node as first_pillar
from kvmha.operations.status import on_node
from kvmha.operations.steps.layout import highstate_leader
from kvmha.operations.steps.node_plan import report
from kvmha.stack.host import platforms
from kvmha.stack.node_calls import Minion
from kvmha.stack.pillar import load_own

__grains__: dict[str, Any]
__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


@user_errors
def plan(spec: dict[str, Any] | None = None, locking: str = "") -> dict[str, Any]:
    """Return this node's state and the changes a deployment would make here. Changes nothing.

    The result has host facts (host name, clock, disks, addresses, memory, watchdog, KVM,
    platform, kvmha version) and these keys:

    plans
        The plan of each deployment step, or the reason why there is none. Cluster-wide steps are
        planned by one node, where ``is_able`` is true.
    node
        The result of ``kvmha_observe.node``.
    busy
        State runs in progress.
    refused
        Features that the platform lacks, and things that the pillar must not overwrite.
    kept
        Objects that are not in the pillar and are left in place.

    The minion reads its pillar again first. ``locking`` replaces ``libvirt.locking``.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_observe.plan
    """
    minion = Minion(Runner(), __opts__, __pillar__, __grains__, __salt__)
    return report(minion, spec, locking)[1]


@user_errors
def acts_for_cluster(spec: dict[str, Any] | None = None) -> bool:
    """Return whether this node's highstate runs the cluster-wide steps. Changes nothing.

    These steps run on the first node that is neither in standby nor in maintenance. An offline
    node keeps the role, because in a new cluster it may be about to format the disks.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_observe.acts_for_cluster
    """
    cluster = load_own(__pillar__, spec)
    return highstate_leader(cluster) == cluster.name_of_minion(__opts__["id"])


@user_errors
def inventory() -> dict[str, Any]:
    """Return this host's addresses, bridges, disks and watchdogs. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_observe.inventory
    """
    return dict(to_dict(first_pillar.observe(Runner(), _platform())))


@user_errors
def versions() -> dict[str, str]:
    """Return the versions of the operating system, kernel, Salt, Python and cluster packages.

    Changes nothing, and needs no pillar.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_observe.versions
    """
    installed = __salt__["pkg.list_pkgs"]()
    try:
        platform = _platform().name
    except KvmhaError:
        platform = "unsupported"
    return {
        "platform": platform,
        "system": " ".join(str(__grains__.get(key, "")) for key in ("osfullname", "osrelease")),
        "kernel": __grains__.get("kernelrelease", ""),
        "salt": __grains__.get("saltversion", ""),
        "python": ".".join(map(str, __grains__.get("pythonversion", ())[:3])),
        "kvmha": __version__,
        **{name: installed[name] for name in sorted(platforms.PACKAGES & installed.keys())},
    }


@user_errors
def node(  # noqa: PLR0917 - Salt fills arguments by their names
    spec: dict[str, Any] | None = None,
    light: bool = False,
    drift: bool | str = False,
    seconds: float = 0.0,
    thorough: bool = False,
    settle: float = 0.0,
) -> dict[str, Any]:
    """Return this node's view of the cluster and of itself.

    Changes nothing, except that it writes a test block to each mounted filesystem of the pillar
    to check that it responds. Safe at any time.

    light
        Do not access shared disks (boolean), for frequent polling. Default: ``False``.
    drift
        ``True`` compares corosync.conf, /etc/hosts, firewalld, sbd, the running settings of the
        cluster services and, on the DC, the CIB with the pillar. ``all`` adds libvirt's settings
        and, on the DC, every VM's disks and XML. Default: ``False``.
    seconds
        Timeout in seconds for each program and disk. Three programs run in parallel. Default:
        ``deadlines.check``.
    thorough
        Also query each fencing device and read the other nodes' test files (boolean). This can
        take minutes. Default: ``False``.
    settle
        Seconds to wait first while a resource starts, stops or migrates. Default: 0.

    In the result, ``errors`` lists the parts that could not be checked. The DC also reports
    manual changes by operators, such as bans.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_observe.node
        salt '*' kvmha_observe.node light=True
    """
    aspects = set(LOCAL if light else USUAL)
    aspects.update([Aspect.COMPARISON] if drift else [], [Aspect.EXAMINATION] if thorough else [])
    document: Any = spec or ""  # a digest, or the caller's document in its place
    minion = Minion(Runner(), __opts__, __pillar__, __grains__, __salt__, document)
    return observe(
        minion, frozenset(aspects), seconds=seconds, settle=settle, all_drift=drift == "all"
    ).to_dict()


@user_errors
def explain(
    spec: dict[str, Any] | None = None, vm: str = "", always: bool = False
) -> dict[str, Any]:
    """Explain the placement of a VM from the scheduler's scores. Changes nothing.

    ``vm`` (string) is the name of a VM or resource. Only the DC returns an explanation, unless
    ``always=True``. Other nodes return ``{"dc": name}``.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_observe.explain vm=web1 always=True
    """
    return on_node.explained(
        Runner(), vm, "" if always else load_own(__pillar__, spec).name_of_minion(__opts__["id"])
    ).as_data()


def _platform() -> platforms.Platform:
    return platforms.for_grains(__grains__)
