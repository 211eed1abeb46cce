"""Check new hosts against the VMs during a deployment."""

from typing import Any

from kvmha.core.converge import checked
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.states import when_due
from kvmha.operations.vm.migration import joining_hosts

__context__: dict[str, Any]
__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__virtual__ = virtual(globals())


@when_due
def possible(name: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Ensure that the new hosts in this deployment's plan can run the VMs. Runs on the master.

    Covers the hosts that had no libvirt during the plan, and starts it there.

    .. code-block:: yaml

        New hosts can run the virtual machines:
          kvmha_join.possible: []
    """

    def problems() -> list[str]:
        return Master.of_state(__opts__, __pillar__, __context__).call(
            joining_hosts.check, spec=spec
        )

    return checked(name, missing=problems, test=__opts__["test"])
