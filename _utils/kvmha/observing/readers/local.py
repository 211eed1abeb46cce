"""The other readers that touch no shared disk, for frequent polling."""

from __future__ import annotations

from functools import partial

from kvmha.observing.facts.aspects import Link, Network, Qemu, Storage, Watchdog
from kvmha.observing.readers.basic import node_names
from kvmha.observing.readers.look import Look
from kvmha.stack.corosync import format_tools as corosync_tools
from kvmha.stack.corosync import network_marks
from kvmha.stack.fencing import sbd
from kvmha.stack.fencing import watchdog as fencing_watchdog
from kvmha.stack.host import uplinks
from kvmha.stack.storage import answers, lockspaces
from kvmha.stack.storage import health as storage_health
from kvmha.stack.vms.libvirt.processes import guest_processes


def qemu(_look: Look) -> Qemu:
    """Find the guests' processes."""
    found = guest_processes()
    return Qemu(tuple(sorted(vm for vm, _ in found)), dict(found))


def network(look: Look) -> Network:
    """Ask corosync for its links, and read the report on the uplinks."""
    done = look.runner.run(["corosync-cfgtool", "-s"], ok=None, timeout=look.seconds)
    links = corosync_tools.links(done.stdout, node_names(look.spec))
    return Network(tuple(Link(*it) for it in links), uplinks.reported().get(look.here.node, ()))


def watchdog(look: Look) -> Watchdog:
    """Ask systemd for sbd, and the kernel for its watchdog."""
    if not look.spec.fencing.sbd:
        return Watchdog()
    return Watchdog(sbd.runs(look.runner), fencing_watchdog.nowayout())


def storage(look: Look) -> Storage:
    """Read DLM's state, the report of storage-watch, and the locks of earlier test reads."""
    check = partial(answers.require, seconds=look.seconds, light=True)
    state, reason = network_marks.fast_failover()
    return Storage(
        lockspaces.lockspaces(),
        lockspaces.locks_over(),
        storage_health.unreachable(),
        look.parts({it.mount: partial(check, it) for it in look.spec.storage.filesystems})[1],
        fast_failover_ready=state == network_marks.READY,
        fast_failover_preparing=state == network_marks.PREPARING,
        fast_failover_reason=reason,
    )
