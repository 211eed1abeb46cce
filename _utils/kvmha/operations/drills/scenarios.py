"""The built-in drill scenarios, each with its purpose, requirements and steps."""

from __future__ import annotations

from collections.abc import Callable

from kvmha.core.values import MINUTE
from kvmha.model import timeouts
from kvmha.model.cluster import ClusterSpec
from kvmha.model.drills import (
    ABORT_MIGRATION,
    ARRAY_HANG,
    ARRAY_RETURN,
    NETWORK_LOSS,
    Drill,
    DrillStep,
)
from kvmha.operations.drills import fast_failover

_BASELINE = DrillStep(name="baseline")
_HEAL = DrillStep(name="heal", heal=True)


def _single_fault(name: str, proves: str, step: DrillStep, *, needs: tuple[str, ...] = ()) -> Drill:
    """Return a drill of three steps: a baseline check, the fault ``step``, and healing."""
    return Drill(name=name, proves=proves, steps=(_BASELINE, step, _HEAL), needs=needs)


def _kill(daemon: str, proves: str, *, needs: tuple[str, ...] = ()) -> Drill:
    step = DrillStep(
        name=f"kill {daemon}", fault="kill", node="host-of:1", arguments={"daemon": daemon}
    )
    return _single_fault(f"kill_{daemon}", proves, step, needs=("vm", *needs))


_CUTS = (
    DrillStep(name="cut 1 from 3", fault="cut", node="1", peers=("3",)),
    DrillStep(name="cut 1 from 2 also", fault="cut", node="1", peers=("2",)),
    DrillStep(name="cut 2 from 3 also", fault="cut", node="2", peers=("3",)),
)

SHIPPED: tuple[Drill, ...] = (
    Drill(
        name="partition3",
        proves="At most one partition has quorum, whichever links fail among three nodes.",
        steps=(_BASELINE, *_CUTS, _HEAL),
        fencing="off",
        nodes=3,
    ),
    Drill(
        name="partition3_fencing",
        proves="A node that is cut off is fenced, reboots and rejoins automatically.",
        steps=(_BASELINE, *_CUTS, _HEAL),
        nodes=3,
    ),
    _single_fault(
        "isolate",
        "An isolated host is fenced, and its VMs restart elsewhere.",
        DrillStep(name="isolate a host", fault="isolate", node="host-of:1"),
        needs=("vm",),
    ),
    _single_fault(
        "lose_link",
        "Losing one of two links affects neither membership nor VMs.",
        DrillStep(name="lose link 0", fault="link_down", node="1", links=(0,)),
        needs=("links",),
    ),
    _single_fault(
        "lose_network",
        "An outage of the whole network resets no host; without SBD disks, none twice.",
        DrillStep(name="lose the network", fault=NETWORK_LOSS),
        needs=("vm",),
    ),
    _single_fault(
        "lose_sbd_disk",
        "A host that loses its SBD disks stays up while the cluster has quorum.",
        DrillStep(name="lose SBD's disks", fault="sbd_disk_loss", node="not dc"),
        needs=("sbd",),
    ),
    _single_fault(
        "lose_san",
        "The VMs of a host whose storage fails restart elsewhere in time.",
        DrillStep(name="lose the SAN", fault="san_loss", node="host-of:1"),
        needs=("san", "vm"),
    ),
    _single_fault(
        "hang_san",
        "The VMs of a host whose storage hangs restart elsewhere in time.",
        DrillStep(name="let the SAN hang", fault="san_hang", node="host-of:1"),
        needs=("san", "vm"),
    ),
    _single_fault(
        "lose_array",
        "When storage hangs on all hosts, no host is fenced, and the guests go on afterwards.",
        DrillStep(name="let the array hang", fault=ARRAY_HANG),
        needs=("san", "vm"),
    ),
    Drill(
        name="uneven_array",
        proves="When storage returns to one host before the others, no host is fenced.",
        steps=(
            _BASELINE,
            DrillStep(name="let the array hang", fault=ARRAY_HANG, wait=MINUTE),
            DrillStep(name="return it to one host", fault=ARRAY_RETURN, node="1"),
            _HEAL,
        ),
        needs=("san", "vm"),
    ),
    _single_fault(
        "lose_vm_disk",
        "A VM whose LUN or volume group fails on its host restarts elsewhere in time.",
        DrillStep(name="lose a VM's disk", fault="vm_disk_loss", node="host-of:block",
             arguments={"vm": "block"}),
        needs=("block",),
    ),
    _kill("corosync", "A host whose corosync dies is fenced, and its VMs restart elsewhere."),
    _kill("pacemakerd", "Pacemaker restarts, or its host is fenced; no VM runs twice."),
    _kill("sbd", "SBD restarts immediately, or the watchdog resets the host.",
          needs=("sbd",)),
    _kill("libvirtd", "VMs survive a crash of the libvirt daemon."),
    _kill("dlm_controld", "A host that lost its lock manager is fenced: no lock is held twice.",
          needs=("dlm",)),
    _single_fault(
        "freeze",
        "A frozen host is fenced before its VMs start elsewhere.",
        DrillStep(name="freeze a host", fault="freeze", node="host-of:1",
             arguments={"seconds": 600}),
        needs=("vm",),
    ),
    _single_fault(
        "power_off",
        "The VMs of a host that loses power restart elsewhere.",
        DrillStep(name="power a host off", fault="power_off", node="host-of:1"),
        needs=("vm",),
    ),
    _single_fault(
        "fast_failover",
        "With fencing.fast_failover, a dead host's first VM starts elsewhere within ten seconds.",
        DrillStep(name="crash a host", fault="crash", node="host-of:1", fast_failover=True),
        needs=("vm",),
    ),
    _single_fault(
        "crash_dc",
        "The cluster elects a new DC when the current one crashes.",
        DrillStep(name="crash the DC", fault="crash", node="dc"),
    ),
    _single_fault(
        "fill_filesystem",
        "A full filesystem affects neither membership nor VMs.",
        DrillStep(name="fill the filesystem", fault="fill", node="host-of:1"),
        needs=("vm",),
    ),
    _single_fault(
        "clock_jump",
        "A clock jump of one hour affects neither membership nor VMs.",
        DrillStep(name="set a clock back an hour", fault="clock_jump", node="not dc",
             arguments={"seconds": -3600}),
    ),
    _single_fault(
        "restart_libvirtd",
        "Restarting libvirtd, as an update does, does not affect VMs.",
        DrillStep(name="restart libvirtd", fault="restart", node="host-of:1"),
        needs=("vm",),
    ),
    _single_fault(
        "kill_guest",
        "A VM whose process dies is restarted.",
        DrillStep(name="kill a guest", fault="kill_guest", node="host-of:1", arguments={"vm": "1"}),
        needs=("vm",),
    ),
    Drill(
        name="lose_master",
        proves="Faults are healed even if the Salt master fails during a drill.",
        steps=(
            _BASELINE,
            # Not from one peer alone: while corosync forms its membership again and again,
            # Pacemaker may stop answering SBD, which then resets the node.
            DrillStep(name="cut 1 from 2 and 3", fault="cut", node="1", peers=("2", "3")),
            DrillStep(name="the master is gone", leave=True),
        ),
        fencing="off",
        nodes=3,
    ),
    Drill(
        name="migration_storm",
        proves="A VM that migrates repeatedly never restarts, runs twice or loses output.",
        steps=(
            _BASELINE,
            *(
                DrillStep(name=f"move {number}", fault="migrate", node="not host-of:migrating",
                     arguments={"vm": "migrating"})
                for number in (1, 2, 3)
            ),
            _HEAL,
        ),
        needs=("vm", "migration"),
    ),
    _single_fault(
        "abort_migration",
        "A VM whose live migration fails keeps running, and is protected again within a minute.",
        DrillStep(name="abort a migration", fault=ABORT_MIGRATION, node="host-of:migrating",
             arguments={"vm": "migrating"}),
        needs=("vm", "migration"),
    ),
)  # fmt: skip


def all_of(spec: ClusterSpec) -> dict[str, Drill]:
    """Return name -> drill for the built-in drills and the pillar's, which override them."""
    return {drill.name: drill for drill in (*SHIPPED, *spec.drills)}


def lacking(spec: ClusterSpec, drill: Drill) -> list[str]:
    """Return the requirements of ``drill`` that the cluster does not meet, as messages."""
    problems = []
    if len(spec.nodes) < drill.nodes:
        problems.append(f"requires {drill.nodes} nodes, but the cluster has {len(spec.nodes)}")
    faults = {step.fault for step in drill.steps}
    if faults & {"sbd_disk_loss", ARRAY_HANG} and timeouts.disk_loss_resets(spec):
        problems.append(
            f"would reset {'all hosts' if ARRAY_HANG in faults else 'the host'}: "
            "fencing.sbd.watchdog_timeout is shorter than the qdevice's sync_timeout"
        )
    if ARRAY_HANG in faults and spec.storage.ocfs2_stack == "o2cb":
        problems.append(
            "would reset all hosts: storage.ocfs2.stack is o2cb, whose heartbeat needs the disks"
        )
    is_o2cb = spec.storage.ocfs2_stack == "o2cb"
    if NETWORK_LOSS in faults and (spec.fencing.diskless or is_o2cb):
        problems.append("may reset all hosts: diskless SBD and o2cb need the network")
    problems += fast_failover.lacking(spec, drill)
    return [*problems, *(_NEEDS[need][1] for need in drill.needs if not _NEEDS[need][0](spec))]


_NEEDS: dict[str, tuple[Callable[[ClusterSpec], bool], str]] = {
    "links": (
        lambda spec: min(len(node.links) for node in spec.nodes) > 1,
        "requires two links, but nodes[].links has one",
    ),
    "sbd": (lambda spec: bool(spec.fencing.disks), "requires SBD disks, but fencing.sbd has none"),
    "san": (
        lambda spec: bool(spec.storage.filesystems or spec.storage.volume_groups),
        "requires shared storage, but the pillar defines none",
    ),
    "dlm": (lambda spec: spec.storage.uses_dlm, "requires DLM, but no storage uses it"),
    "vm": (lambda spec: bool(spec.vms), "requires a VM, but vms is empty"),
    "migration": (
        lambda spec: bool(spec.migrating_vms),
        "requires live migration, but no VM sets migrate",
    ),
    "block": (
        lambda spec: any(disk.is_block for vm in spec.vms for disk in vm.disks),
        "requires a VM with a LUN or logical volume, but all disks are files",
    ),
}
