"""The nodes' functions of release 6571236; ``salt`` are the globals of their module."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.observing.readers import host as readers_host
from kvmha.stack.host import host, platforms
from kvmha.stack.host.homes import housed
from kvmha.stack.pillar import load_own
from kvmha.stack.storage import marks


def place(salt: Mapping[str, Any], vm: Any, item: Any = None, **given: Any) -> Any:
    """Write the XML of a VM, named with its ``item``, or as one of the ``vms`` of ``spec``.

    The second form has ``spec`` first. It never needed ``confirm``, and interrupts nothing.
    """
    if isinstance(vm, Mapping):
        given["spec"], vm, item = vm, item, None
    if item is None:
        items = [it for it in given.get("spec", {}).get("vms") or () if it.get("name") == vm]
        if not items:
            raise KvmhaError(f"spec has no VM {vm}", hint="add it to vms, or pass it as item=")
        item, given = items[0], {"confirm": vm} | given
    return salt["__salt__"]["kvmha_adopt.write_xml"](vm=vm, item=item, **given)


def preflight(salt: Mapping[str, Any], spec: Any = None) -> dict[str, Any]:
    """Return ``kvmha_observe.plan``, and the ``filesystems`` that the platform has."""
    filesystems = list(platforms.for_grains(salt["__grains__"]).filesystems)
    return {"filesystems": filesystems, **salt["__salt__"]["kvmha_observe.plan"](spec)}


def observe(
    salt: Mapping[str, Any], spec: Any = None, aspects: list[str] | None = None, mark: str = ""
) -> dict[str, Any]:
    """Return ``aspects`` of this node, by default all; one that cannot be seen has an ``error``.

    With ``mark``, the node writes its test files first.
    """
    cluster, functions = housed(load_own(salt["__pillar__"], spec)), salt["__salt__"]
    is_first = cluster.nodes[0].minion_id == salt["__opts__"]["id"]

    def heartbeat(vm: str) -> Any:
        return _seen(lambda: functions["libvirt_domain.heartbeat"](spec, vm)["value"])

    def files() -> dict[str, str]:
        paths = platforms.for_grains(salt["__grains__"]).shared_files
        return {path: host.fingerprint(path) for path in paths}

    looks: dict[str, Callable[[], Any]] = {
        "corosync": functions["corosync.status"],
        "pacemaker": functions["pacemaker.status"],
        "verify": functions["pacemaker.verify"],
        "sbd": lambda: functions["sbd.status"](spec),
        "fencing": lambda: (
            functions["pacemaker.fencing_answers"](spec) if is_first else {"problems": []}
        ),
        "mounts": host.mounts,
        "marks": lambda: marks.read(cluster),
        "domains": functions["libvirt_domain.status"],
        "heartbeats": lambda: {vm.name: heartbeat(vm.name) for vm in cluster.vms},
        "files": files,
        "proof": lambda: marks.read_proofs(cluster),
        "disks": lambda: readers_host.disks(cluster),
    }
    seen = dict(functions["filesystem.write_test_files"](spec, mark)) if mark else {}
    for aspect in looks if aspects is None else aspects:
        unknown = {"error": f"there is no aspect {aspect!r} (hint: {', '.join(looks)})"}
        seen[aspect] = _seen(looks[aspect]) if aspect in looks else unknown
    return seen


def _seen(look: Callable[[], Any]) -> Any:
    try:
        return look()
    except Exception as error:
        return {"error": str(error)}
