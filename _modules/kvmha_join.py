"""Compare a host that is about to join with the VMs of the cluster."""

from collections.abc import Callable
from typing import Any

from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.health import system_joining as joining
from kvmha.host import system_services as services
from kvmha.pillar import load_own
from kvmha.salt_adapter.loading import virtual
from kvmha.salt_adapter.modules import user_errors
from kvmha.vms.libvirt import system_daemons as daemons
from kvmha.vms.libvirt.system_migration_host import Host

__grains__: dict[str, Any]
__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


@user_errors
def facts(
    spec: dict[str, Any] | None = None, vms: dict[str, Any] | None = None, start: bool = False
) -> dict[str, Any]:
    """Return what the VMs need of a host, or with ``vms`` what this host has of it.

    A deployment evaluates the results. Changes nothing, unless ``start`` is set.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param dict vms: The key ``vms`` from a member's result. Default: none.
    :param bool start: Enable and start libvirt's sockets first, except in test mode. Default:
        ``False``.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_join.facts
    """
    cluster, runner = load_own(__pillar__, spec), Runner()
    host = Host(runner)
    if vms is None:
        return joining.of_member(host, cluster)
    if start and not __opts__.get("test"):
        services.started(runner, daemons.sockets(runner, cluster, __grains__))
    is_bare = not start and (not host.uuid() or _lacks_packages(spec))
    return {"host": joining.of_new_host(host, cluster, vms, is_bare=is_bare)}


def _lacks_packages(spec: dict[str, Any] | None) -> bool:
    return bool(Plan.from_dict(__salt__["kvmha.packages_plan"](spec=spec)))
