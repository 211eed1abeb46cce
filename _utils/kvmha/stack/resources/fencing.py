"""Builds the CIB's fence devices, fencing levels and fencing properties from the pillar."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta

from kvmha.core.values import ZERO, whole_seconds
from kvmha.model import timeouts
from kvmha.model.cib import FencingLevel
from kvmha.model.cib.parts import NvSet
from kvmha.model.cib.resources import Resource
from kvmha.model.cluster import ClusterSpec
from kvmha.model.fencing import RESERVATION, SBD, FencingDevice
from kvmha.stack.pacemaker.cib.document import Former
from kvmha.stack.resources import fencing_order
from kvmha.stack.resources.parts import op, values

SBD_ID = f"fencing-{SBD}"
RESERVATION_ID, RESERVATION_AGENT = f"fencing-{RESERVATION}", "fence_kvmha"
# Each SBD agent's parameter for its disks. Without it, external/sbd reads the node's sbd settings.
DISK_PARAMS = {"fence_sbd": "devices", "external/sbd": "sbd_device"}

# These settings prevent a fence race between two nodes, and are removed with three or more
# (SUSE's `crm cluster health sbd` enforces the first three).
DELAY_MAX = {"pcmk_delay_max": "30s"}
PRIORITY_DELAY = {"priority-fencing-delay": "60s"}
PRIORITY = {"priority": "1"}
DELAY_BASE = {"pcmk_delay_base": "15s"}
# After ten failed fencings, Pacemaker tries again only at an event or after this time.
RECHECK = "2min"

# The actions "monitor" and "status" of both SBD agents fail when one disk of three does; "list"
# fails only when the disks hang. Disks that return errors are reported by kvmha's own status.
# Unless the host check is named, the fencer changes to "status" when a first list fails.
_BY_LIST = {"pcmk_monitor_action": "list", "pcmk_host_check": "dynamic-list"}
# The SBD resource is not restarted where the disks have just failed: a start that hangs delays the
# next transition, which may be the fencing of that node.
_RECOVERY = {"migration-threshold": "1", "failure-timeout": "60s"}


def properties(spec: ClusterSpec) -> dict[str, str]:
    """Return the cluster properties for fencing and quorum."""
    derived = timeouts.derive(spec)
    delay, alone = derived.priority_delay, derived.watchdog_fencing
    return {
        "stonith-enabled": "true",
        "stonith-timeout": _seconds(derived.stonith_timeout),
        # Without quorum DLM blocks, so nothing on it can be stopped: only freeze is possible.
        "no-quorum-policy": "freeze" if spec.storage.uses_dlm else "stop",
        **({"priority-fencing-delay": _seconds(delay)} if delay else {}),
        **({"stonith-watchdog-timeout": _seconds(alone)} if alone else {}),
    }


def rsc_defaults(spec: ClusterSpec) -> dict[str, str]:
    """Return the defaults of all resources."""
    weighed = timeouts.derive(spec).priority_delay > ZERO
    # Above the largest preference, so that a VM stays where it is when a node comes back.
    return {"resource-stickiness": "200", **(PRIORITY if weighed else {})}


def devices(spec: ClusterSpec, agent: str) -> list[Resource]:
    """Return the fencing devices; ``agent`` is the platform's ``stonith`` type for SBD."""
    disks = [_sbd_device(spec, agent)] if spec.fencing.disks else []
    fast = [_reservation_device(spec)] if spec.fencing.fast_failover else []
    return [*disks, *fast, *(_device(spec, device) for device in spec.fencing.devices)]


def for_dead_hosts(spec: ClusterSpec) -> set[str]:
    """Return the resources that fence only a dead host, and so replace no other device."""
    return {RESERVATION_ID} if spec.fencing.fast_failover else set()


def _reservation_device(spec: ClusterSpec) -> Resource:
    """Return the resource that fences a dead host by SCSI reservations. See ADR 111."""
    params = {
        "pcmk_host_list": " ".join(node.name for node in spec.nodes),
        "pcmk_host_check": "static-list",
        # The agent refuses a host that is not dead. SBD must then follow at once.
        "pcmk_reboot_retries": "1",
        "pcmk_off_retries": "1",
    }
    return Resource(
        id=RESERVATION_ID,
        agent=f"stonith:{RESERVATION_AGENT}",
        params=values(params),
        ops=(op("start", "60s"), op("monitor", "60s", interval="120s")),
    )


def _sbd_device(spec: ClusterSpec, agent: str) -> Resource:
    """Return the SBD fence resource, configured to survive the loss of its disks.

    The resource needs no clone. Every node can fence with it, wherever it runs and even while it
    has failed on all nodes (``cib_device_update`` in Pacemaker's fencer).
    """
    disks = {"devices": ",".join(spec.fencing.disks)} if agent == "fence_sbd" else {}
    # Pacemaker lets each device make its list before it tries the first level.
    unasked = {"pcmk_host_check": "none"} if spec.fencing.fast_failover else {}
    return Resource(
        id=SBD_ID,
        agent=f"stonith:{agent}",
        params=values({**disks, **_sbd_delay(spec), **_BY_LIST, **unasked}),
        meta=values(_RECOVERY),
        ops=(
            op("start", "60s"),
            op("monitor", "60s", interval="120s"),
            # A stop waits behind a monitor that hangs, and its own timeout would fence the node.
            op("stop", "120s"),
        ),
    )


def _sbd_delay(spec: ClusterSpec) -> dict[str, str]:
    """Return the delay that keeps two nodes from fencing each other with SBD."""
    delay, name = timeouts.derive(spec).delay_max, timeouts.sbd_delay_parameter(spec)
    if not delay:
        return {}
    if name in DELAY_MAX:
        return {name: _seconds(delay)}
    first, second = (node.name for node in spec.nodes)
    # Pacemaker takes the first entry that its target begins with, so host1 also matches host10.
    exception = f"{second}:0s;" if second.lower().startswith(first.lower()) else ""
    return {name: f"{exception}{first}:{_seconds(delay)}"}


def _device(spec: ClusterSpec, device: FencingDevice) -> Resource:
    ports = ";".join(f"{node}:{port}" for node, port in device.ports.items())
    known = {"pcmk_host_map": ports} if ports else {"pcmk_host_list": " ".join(device.nodes)}
    params = {**device.params, **known, "pcmk_host_check": "static-list"}
    params |= delays_of(spec, device)
    return Resource(
        id=resource_id(device.name),
        agent=f"stonith:{device.agent}",
        params=(NvSet(values=params, secrets=device.secrets),),
        meta=values({"provides": "unfencing"} if device.agent in fencing_order.UNFENCING else {}),
        ops=(
            op("start", "60s"),
            op("monitor", "60s", interval="120s"),
        ),
    )


def delays_of(spec: ClusterSpec, device: FencingDevice) -> dict[str, str]:
    """Return the fencing delay parameters of ``device``, configured or default.

    The defaults apply to two-node clusters. A device for the first node alone gets a fixed delay,
    so that this node wins a fence race. A device for both nodes gets a random delay.
    """
    names = [node.name for node in spec.nodes]
    base = DELAY_BASE if timeouts.are_two(spec) and device.targets == (names[0],) else {}
    random = DELAY_MAX if timeouts.are_two(spec) and set(device.targets) == set(names) else {}
    if device.delay is not None:
        base = {"pcmk_delay_base": _seconds(device.delay)} if device.delay else {}
    if device.delay_max is not None:
        random = {"pcmk_delay_max": _seconds(device.delay_max)} if device.delay_max else {}
    return {**base, **random}


def levels(spec: ClusterSpec) -> tuple[FencingLevel, ...]:
    """Return the fencing topology: one entry for each level and target node."""
    return tuple(
        FencingLevel(
            target=node,
            index=str(level.level),
            devices=tuple(_device_id(spec, name) for name in level.devices),
        )
        for level in fencing_order.levels(spec)
        for node in level.nodes or [node.name for node in spec.nodes]
    )


def _device_id(spec: ClusterSpec, name: str) -> str:
    """Return the device's id in the topology; diskless SBD is Pacemaker's built-in ``watchdog``."""
    return "watchdog" if name == SBD and spec.fencing.diskless else resource_id(name)


def former(spec: ClusterSpec) -> Iterator[Former]:
    """Yield each obsolete fencing setting, so that it can be removed from the CIB.

    The two-node delays are obsolete unless there are two nodes and no qdevice. A fast failover has
    other delays, which come and go with its resource.

    Without diskless SBD, ``stonith-watchdog-timeout`` is obsolete too. Its value is given as None,
    which matches any value, because Pacemaker exits if it is set and SBD does not run.
    """
    if not timeouts.are_two(spec):
        for owner, tag, params in (
            ("crm_config", "cluster_property_set", PRIORITY_DELAY),
            ("rsc_defaults", "meta_attributes", PRIORITY),
            (SBD_ID, "instance_attributes", DELAY_MAX),
            *(
                (resource_id(device.name), "instance_attributes", {**DELAY_MAX, **DELAY_BASE})
                for device in spec.fencing.devices
            ),
        ):
            yield from (Former(owner, tag, name, value) for name, value in params.items())
    if spec.fencing.fast_failover:
        yield Former("crm_config", "cluster_property_set", "priority-fencing-delay")
        yield Former("rsc_defaults", "meta_attributes", "priority", PRIORITY["priority"])
        yield Former(SBD_ID, "instance_attributes", "pcmk_delay_max")
    yield Former(SBD_ID, "instance_attributes", "pcmk_delay_base", beside=RESERVATION_AGENT)
    if not spec.fencing.diskless:
        yield Former("crm_config", "cluster_property_set", "stonith-watchdog-timeout")


def resource_id(name: str) -> str:
    """Return the id of the resource behind the device called ``name``."""
    return f"fencing-{name}"


def _seconds(time: timedelta) -> str:
    return f"{whole_seconds(time)}s"
