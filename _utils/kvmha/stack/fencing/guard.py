"""Changes of fencing outside a deployment, as in a highstate, where no master takes care."""

from __future__ import annotations

from kvmha.core.errors import Refused
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.fencing.desired_disk_change import refuse_as_found
from kvmha.stack.fencing.device_test import HINT, try_changed
from kvmha.stack.fencing.setup import observe
from kvmha.stack.pacemaker.cib import watchdog_wait
from kvmha.stack.pacemaker.cib.document import DesiredCib, view
from kvmha.stack.pacemaker.live_cib import require_cib


def refuse_other_disks(spec: ClusterSpec, config: str) -> None:
    """Raise Refused if the pillar changes the SBD disks, which no node can do by itself."""
    setup = observe(spec, config)
    if setup and (spec.fencing.sbd or setup.agent) and {*setup.in_force} != {*spec.fencing.disks}:
        refuse_as_found(spec, setup)
        raise Refused(
            "the pillar changes the SBD disks; on one node alone, that would break fencing",
            hint="salt-run kvmha.deploy allow=cluster_stop",
        )


def refuse_unsafe(
    runner: Runner, spec: ClusterSpec, desired: DesiredCib, todo: Plan, config: str
) -> None:
    """Raise Refused if the CIB's changes ``todo`` could break the fencing that it has."""
    names = (change.at.name for change in todo.changes)
    if not any(name.startswith("fencing-") or name in watchdog_wait.NAMES for name in names):
        return
    cib = require_cib(runner)
    if not (view(cib).xpath("//primitive[@class='stonith']") or watchdog_wait.seconds(cib)):
        return
    refuse_other_disks(spec, config)
    errors = try_changed(runner, spec, cib, desired).items()
    if lines := [
        f"cannot use the fencing device {name}: {error}" for name, error in errors if error
    ]:
        hint = f"{HINT}; if only other nodes can reach it: salt-run kvmha.deploy"
        raise Refused("\n".join(lines), hint=hint)
