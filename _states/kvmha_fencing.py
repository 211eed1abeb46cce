"""Keep fencing working while a deployment changes it."""

from typing import Any

from kvmha.core.converge import checked
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.states import when_due
from kvmha.operations.cluster.fencing_change import on_master as change

__context__: dict[str, Any]
__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__virtual__ = virtual(globals())


@when_due
def devices_tested(name: str) -> dict[str, Any]:
    """Ensure that new and changed fencing devices respond, before they are used.

    Runs on the master. Fences nothing.

    .. code-block:: yaml

        New fencing devices respond:
          kvmha_fencing.devices_tested: []
    """
    failures, notes = Master.of_state(__opts__, __pillar__, __context__).call(change.try_devices)
    return checked(name, missing=lambda: failures, test=__opts__["test"], notes=lambda: notes)


@when_due
def disks_switched(name: str, ending: bool = False) -> dict[str, Any]:
    """Ensure that SBD reaches every node while its disks change. Runs on the master.

    :param bool ending: Release the old disks if all nodes use the new ones. Default: ``False``.

    .. code-block:: yaml

        SBD reaches nodes with old and new disks:
          kvmha_fencing.disks_switched: []
    """
    master = Master.of_state(__opts__, __pillar__, __context__)
    return master.converged(name, change.plan, change.apply, allow="reload", ending=ending)
