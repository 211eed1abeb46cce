"""A node's part in a change of the SBD disks or the fence devices."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from kvmha.core.errors import Refused
from kvmha.core.plan import Plan
from kvmha.model.cluster import ClusterSpec
from kvmha.model.fencing import LOST
from kvmha.stack.fencing import device_test, sbd, setup
from kvmha.stack.fencing.desired_disk_change import SbdSetup
from kvmha.stack.host import host
from kvmha.stack.node_calls import NodeContext, acts, looks
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import settings, watchdog_wait
from kvmha.stack.pacemaker.cib.document import SBD_BRIDGE, DesiredCib, Former
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources.fencing import DISK_PARAMS, SBD_ID
from kvmha.stack.resources.transition.transition import plain, transition
from kvmha.stack.services import cluster_services

_PROPERTIES = "cluster_property_set"


@looks
def observe(here: NodeContext) -> SbdSetup | None:
    """Return this node's SBD setup."""
    config = here.minion.platform.sbd_config
    return setup.observe(here.cluster, config, pacemaker.query(here.runner))


@looks
def try_devices(here: NodeContext) -> dict[str, str]:
    """Test the new and changed fence devices from this node; return each one's error, or "".

    If fence devices are replacing the SBD resource, the unchanged devices are tested too. In that
    case the test runs even while the cluster is down.
    """
    cib = pacemaker.query(here.runner)
    if not here.cluster.fencing.sbd and (own := observe(here)) and own.agent:
        return device_test.try_changed(
            here.runner, here.cluster, cib or host.cib(), _desired(here), replacing_sbd=True
        )
    return device_test.try_changed(here.runner, here.cluster, cib, _desired(here)) if cib else {}


@acts
def prepare_disks(here: NodeContext, disks: Sequence[str]) -> Plan:
    """Write the missing SBD headers, and allocate a slot for each node on ``disks``."""
    _refuse_unknown(here, disks)
    done = sbd.apply_devices(here.runner, here.cluster)
    for disk in disks:
        sbd.allocate(here.runner, disk, [node.name for node in here.cluster.nodes])
    return done


@looks
def require_slots(here: NodeContext, disks: Sequence[str]) -> None:
    """Raise KvmhaError unless this node sees its SBD slot on each of ``disks``."""
    _refuse_unknown(here, disks)
    for disk in disks:
        if here.node not in sbd.read_header(disk)[1]:
            hint = "check that this name is the same shared disk on all nodes"
            raise Refused(f"{disk} does not have the new SBD slots", hint=hint)


@looks
def require_watchers(here: NodeContext) -> None:
    """Raise Refused unless the sbd daemon has enough of the pillar's disks open.

    Pacemaker may have restarted without sbd.
    """
    fencing = here.cluster.fencing
    if fencing.level(sum(map(sbd.is_watched, fencing.disks))) == LOST:
        hint = "check the disks; restart this host within kvmha.maintenance, then deploy again"
        raise Refused(f"sbd does not watch {', '.join(fencing.disks)}", hint=hint)


@acts
def set_bridge(here: NodeContext, disks: Sequence[str]) -> None:
    """Make the SBD fencing resource use ``disks`` while the SBD disks are being replaced.

    These interim disks are the "bridge" of ``desired_disk_change``. Empty ``disks`` restore those
    of the pillar.
    """
    _refuse_unknown(here, disks)
    change = partial(edit_bridge, here.cluster, disks)
    transition(here.runner, plain(here.runner, f"set the disks of {SBD_ID}", change))


def edit_bridge(spec: ClusterSpec, disks: Sequence[str], root: Any) -> None:
    """Set the SBD resource's disks in the CIB ``root``: ``disks``, or else the pillar's."""
    resource = settings.resource(root, SBD_ID)
    agent, listed = resource.get("type"), ";".join(disks) or None
    value = ",".join(disks or spec.fencing.disks) if agent == "fence_sbd" else listed
    settings.put(resource, "instance_attributes", DISK_PARAMS[agent], value)
    settings.put(root.find("configuration/crm_config"), _PROPERTIES, SBD_BRIDGE, listed)


@acts
def remove_resource(here: NodeContext) -> Plan:
    """Replace the SBD resource by the pillar's fencing, in one patch."""
    return resources.apply(here.runner, _final(here))[0]


@acts
def switch_stopped(here: NodeContext) -> Plan:
    """Configure the new SBD disks on a stopped node: in its CIB file, then in sbd's settings."""
    if setup.watched() is not None:
        raise Refused("Pacemaker has started on this node", hint="deploy again")
    if not host.cib():
        return Plan()
    in_cib = resources.apply(here.runner, _final(here), cib_file=host.CIB)[0]
    in_file = sbd.apply_node(here.runner, here.cluster, here.minion.platform.sbd_config)
    return Plan((*in_cib.changes, *in_file.changes))


@acts
def release(here: NodeContext) -> None:
    """Unmask the cluster services, which a later step starts."""
    cluster_services.release(here.runner)


def _desired(here: NodeContext) -> DesiredCib:
    from kvmha.stack.handlers.cluster_cib import of_cluster  # noqa: PLC0415 - ADR 80

    return of_cluster(here.minion.pillar, here.minion.grains, here.cluster, "fencing")


def _final(here: NodeContext) -> DesiredCib:
    """Return the pillar's fencing configuration, with the leftovers of the old setup removed."""
    desired = _desired(here)
    former = [
        *(Former("crm_config", _PROPERTIES, name) for name in (SBD_BRIDGE, *watchdog_wait.NAMES)),
        *(Former(SBD_ID, "instance_attributes", name) for name in DISK_PARAMS.values()),
    ]
    gone = () if here.cluster.fencing.disks else (SBD_ID,)
    return replace(desired, former=(*desired.former, *former), bridged=(), gone=gone)


def _refuse_unknown(here: NodeContext, disks: Sequence[str]) -> None:
    """Raise Refused unless all ``disks`` are SBD disks, so that no caller can name other files."""
    known = {*here.cluster.fencing.disks, *(setup.watched() or ())}
    if unknown := ", ".join(disk for disk in disks if disk not in known):
        raise Refused(f"{unknown} is not an SBD disk of this node", hint="salt-run kvmha.plan")
