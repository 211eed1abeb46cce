"""Adopt an existing libvirt VM into the cluster, from an orchestration on the master."""

from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.states import as_command
from kvmha.operations.deployment.vm_entries.adopted import as_state

__context__: dict[str, Any]
__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__virtual__ = virtual(globals())


@as_command
def adopted(
    name: str,
    vm: str = "",
    *,
    spec: dict[str, Any] | None = None,
    node: str = "",
    live: bool = False,
    confirm: str = "",
    allow: str = "resource_restart",
) -> dict[str, Any]:
    """Ensure that the cluster manages an existing libvirt VM, and copy its local disks.

    The VM is shut down first unless ``live`` is set. Without ``spec``, it is also added to the
    pillar and deployed, as by ``salt-run kvmha.adopt_vm``.

    :param str vm: Name of the VM. Default: the state's name.
    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str node: Node that has the VM. Default: detected.
    :param bool live: Adopt the VM while it keeps running. Default: ``False``.
    :param str confirm: The VM's name again, as confirmation.
    :param str allow: Highest permitted impact. Default: ``resource_restart``.

    .. code-block:: yaml

        Adopt web9:
          kvmha_adopt.adopted:
            - vm: web9
            - confirm: web9
    """
    master = Master.of_state(__opts__, __pillar__, __context__)
    options: dict[str, Any] = {"spec": spec, "node": node, "live": live, "confirm": confirm}
    result = as_state(master, vm or name, allow=allow, test=__opts__["test"], **options)
    return result | {"name": name}
