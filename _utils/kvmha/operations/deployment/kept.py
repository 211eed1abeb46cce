"""What stands in the cluster beside the pillar and stays, for a person: a line for each kind."""

from __future__ import annotations

from collections.abc import Iterable

from kvmha.core import printable
from kvmha.core.address import CONSTRAINT, PRIMITIVE, Address
from kvmha.core.names import is_vm_resource, vm_name_of, vm_resource
from kvmha.stack.pillar import acceptance_vm

_MOST = 8  # names in a line
_RESOURCES = (PRIMITIVE, "cib:group", "cib:clone", "cib:master", "cib:bundle")
_HINTS = {
    "VMs": "to remove one: vms: [{{name: {name}, state: absent}}]",
    "the acceptance test's VM": acceptance_vm.REMOVAL,
    "folders without a VM": "a VM of the same name reuses the disks; to delete them: salt-run"
    " kvmha.delete_disks {last} test=True",
    **dict.fromkeys(
        ("resources", "constraints", "Pacemaker settings", "corosync.conf settings"),
        "add them to the pillar, or set unmanaged: remove to delete everything that is not in it",
    ),
}


def lines(addresses: Iterable[str]) -> list[str]:
    """Return a line for each kind of what is at ``addresses``: its names, and what to do."""
    kinds: dict[str, list[str]] = {kind: [] for kind in _HINTS}
    listed = {Address.parse(address): address.partition(":")[2] for address in addresses}
    for at, path in listed.items():
        if at.name.startswith("up-") and at._replace(name=vm_resource(at.name[3:])) in listed:
            continue  # what shows that a VM is up goes with it
        if at.kind == CONSTRAINT and at.name.startswith(("order-disk-", "colocation-disk-")):
            continue  # goes when the disk has moved
        if at.kind == "folder":
            kinds["folders without a VM"].append(at.name)
        elif at.key or at.kind not in (*_RESOURCES, CONSTRAINT):
            kinds[f"{'Pacemaker' if at.system == 'cib' else 'corosync.conf'} settings"].append(path)
        elif at.name == vm_resource(acceptance_vm.NAME):
            kinds["the acceptance test's VM"].append(acceptance_vm.NAME)
        elif at.kind == PRIMITIVE and is_vm_resource(at.name):
            kinds["VMs"].append(vm_name_of(at.name))
        else:
            kinds["constraints" if at.kind == CONSTRAINT else "resources"].append(at.name)
    return [_line(kind, names) for kind, names in kinds.items() if names]


def _line(kind: str, names: list[str]) -> str:
    hint = _HINTS[kind].format(name=names[0], last=names[0].rpartition("/")[2])
    return f"{kind}: {printable.some(names, _MOST)} (hint: {hint})"
