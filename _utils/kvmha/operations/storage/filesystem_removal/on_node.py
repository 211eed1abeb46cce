"""A node's part in the removal of a filesystem: who uses it here, and the change of the CIB."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from kvmha.core import files, xml_text
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.model.cluster import xml_path
from kvmha.operations.storage.filesystem_removal import uses
from kvmha.stack.host import host
from kvmha.stack.host.processes import handles, link, name, processes
from kvmha.stack.node_calls import NodeContext, acts, looks
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib.document import parse
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources.desired import without
from kvmha.stack.resources.removal import stop
from kvmha.stack.storage.answers import FOLDER
from kvmha.stack.vms.libvirt import format_conf
from kvmha.stack.vms.libvirt.desired import LOCKD_CONF, QEMU_CONF, RUNNING, uses_virtlockd


@looks
def mounts(here: NodeContext, primitives: list[str]) -> dict[str, str]:
    """Map resource ID to mount point, for the ``primitives`` that are kvmha's filesystems."""
    path = "configuration/resources//primitive[@provider='kvmha'][@type='Filesystem']"
    directory = "string(instance_attributes/nvpair[@name='directory']/@value)"
    return {
        item.getparent().get("id") or item.get("id"): str(item.xpath(directory))
        for item in parse(pacemaker.require_cib(here.runner)).xpath(path)
        if item.get("id") in primitives
        if item.getparent().get("id") in (None, f"{item.get('id')}-clone")
    }


@looks
def users_in_cluster(here: NodeContext, resource: str, mount: str) -> list[str]:
    """Return the resources, pillar keys and domain XML files that refer to the filesystem."""
    found = [
        *uses.in_cib(parse(pacemaker.require_cib(here.runner)), resource, mount),
        *uses.in_pillar(here.minion.document, mount),
    ]
    definitions = (Path(xml_path(here.cluster, vm)) for vm in here.cluster.vms)
    return found or [f"VM {it.stem} ({path})" for it in definitions for path in _paths(it, mount)]


@looks
def users_on_host(here: NodeContext, mount: str) -> list[str]:
    """Return the VMs, processes and kernel objects on this host that use ``mount``.

    An unmount would kill or break them, and a failed unmount gets the host fenced.
    """
    found = [*_of_libvirt(mount), *kernel_users(mount), *_programs(mount)]
    return [f"{user} on {here.node}" for user in found]


@looks
def plan(here: NodeContext, resource: str) -> Plan:
    """Plan the removal of the filesystem's ``resource`` from the CIB."""
    return resources.plan(here.runner, without([resource]))


@acts
def remove(here: NodeContext, resource: str) -> None:
    """Unmount the filesystem on all nodes by stopping ``resource``; then delete the resource.

    The stop comes first, so that the resource's own stop timeout applies to the unmount.
    """
    stop(here.runner, resource)
    for item in pacemaker.status(here.runner)["resources"]:
        if item["id"] == resource.removesuffix("-clone") and item["nodes"]:
            raise KvmhaError(f"{item['id']} did not stop", hint="salt-run kvmha.status")
    resources.apply(here.runner, without([resource]), allow="reload")


def _paths(definition: Path, mount: str) -> list[str]:
    text = files.read(definition) or ""
    return uses.in_domain(xml_text.parse(text, str(definition)), mount)[:1] if mount in text else []


def _of_libvirt(mount: str) -> Iterator[str]:
    folder = format_conf.parse(files.read(LOCKD_CONF) or "").get("file_lockspace_dir")
    if uses.is_below(mount, str(folder)) and uses_virtlockd(files.read(QEMU_CONF) or ""):
        yield "the disk leases"
    yield from running_users(mount).values()


@looks
def on_cluster_mounts(here: NodeContext) -> list[str]:
    """Return the VMs that run here with a file on a filesystem of the cluster."""
    return sorted({vm for it in here.cluster.storage.filesystems for vm in running_users(it.mount)})


def running_users(mount: str) -> dict[str, str]:
    """Return name -> description of the VMs that run here with a file in ``mount``."""
    return {
        status.stem: f"the running VM {status.stem} ({path})"
        for status in sorted(Path(RUNNING).glob("*.xml"))
        for path in _paths(status, mount)
    }


def kernel_users(mount: str) -> Iterator[str]:
    """Yield the mounts, loop devices, swap files and exports that would make an unmount fail."""
    table = host.mounts()
    for point, entry in table.items():
        if point != mount and (uses.is_below(mount, point) or entry == table.get(mount)):
            yield f"the mount {point}"
    loops = Path("/sys/block").glob("loop*/loop/backing_file")
    for listing in (*loops, Path("/proc/swaps"), Path("/var/lib/nfs/etab")):
        if any(uses.is_below(mount, word) for word in (files.read(listing) or "").split()):
            yield f"an entry in {listing}"


def _programs(mount: str) -> Iterator[str]:
    """Yield the processes with a file open in ``mount``, except for kvmha's storage probes."""
    for process in processes():
        links = [process / "cwd", process / "root", *handles(process)]
        with suppress(OSError):  # it has ended
            links += (process / "map_files").iterdir()
        paths = (path for path in map(link, links) if uses.is_below(mount, path))
        if any(not uses.is_below(f"{mount}/{FOLDER}", path) for path in paths):
            yield f"{name(process)} (pid {process.name})"
