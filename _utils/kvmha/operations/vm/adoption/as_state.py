"""The adoption of a VM as the result of a state, which ``kvmha.adopt_vm`` returns too."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import Any

from kvmha.core.allowance import AllowanceLike
from kvmha.core.converge import committed
from kvmha.core.plan import Plan
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.node_pillar import DOCUMENT
from kvmha.operations.vm.adoption.on_master import apply


def as_state(
    master: Master,
    vm: str,
    *,
    allow: AllowanceLike,
    test: bool,
    spec: dict[str, Any] | None = None,
    **options: Any,
) -> dict[str, Any]:
    """Run the job, with ``spec`` in the place of the pillar."""
    document = master.document(spec)  # a pillar that Salt cannot read is an error, not a result
    if spec:
        master = replace(master, pillar={**master.pillar, DOCUMENT: document})
    job = partial(master.call, apply, vm=vm, allow=allow, **options)

    def adopt() -> dict[str, Any]:
        return job() | {"left": Plan().to_dict()}  # the job has waited for its result

    return committed(vm, plan=partial(job, test=True), apply=adopt, test=test, allow=allow)
