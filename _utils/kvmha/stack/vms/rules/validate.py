"""Validation rules for VMs: their names, filesystems, placement and network interfaces."""

from __future__ import annotations

import re
from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import known, repeated, repeated_in
from kvmha.model.rules import rule
from kvmha.model.vms.networks import BRIDGE

_MAC = re.compile(r"[0-9a-f]{2}(:[0-9a-f]{2}){5}\Z", re.IGNORECASE)
_INTERFACE_NAME = 15


@rule()
def vm_names_differ(spec: ClusterSpec) -> Iterator[Problem]:
    """Require unique VM names: each names a domain, a resource and a directory."""
    hint = (
        "give every VM its own name; if kvmha has written the same VM to "
        "/etc/salt/kvmha/CLUSTER/vms/NAME.yaml, delete that file or your own entry"
    )
    yield from repeated_in("vms", spec.vms, hint=hint, code="VM_NAME_DUPLICATE")


@rule("vms[].name", "vms[].former_names[]")
def former_names_have_one_owner(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse a former name that another VM also uses: they would share identity and backups."""
    owners = {vm.name: vm.name for vm in spec.vms}
    for i, vm in enumerate(spec.vms):
        for j, name in enumerate(vm.former_names):
            if (owner := owners.setdefault(name, vm.name)) != vm.name:
                message = f"{name} is also a name of the VM '{owner}'"
                hint = "keep one entry for a renamed VM, and give a new VM another name"
                yield Problem(f"vms[{i}].former_names[{j}]", message, hint, "VM_NAME_DUPLICATE")


@rule("storage.filesystems[].name", "vms[].filesystem")
def vms_have_a_filesystem(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a cluster filesystem for each VM, so that every node can access its disks."""
    names = [filesystem.name for filesystem in spec.storage.filesystems]
    if spec.vms and not names:
        message = (
            f"is empty, but a filesystem is required for {', '.join(vm.name for vm in spec.vms)}"
        )
        missing = dict.fromkeys(vm.filesystem for vm in spec.vms if vm.filesystem) or ["vmstore"]
        items = ", ".join(
            f"{{name: {name}, device: /dev/disk/by-id/scsi-{name}, mount: /srv/{name}}}"
            for name in missing
        )
        hint = f"add this under storage, with the names of your disks: filesystems: [{items}]"
        yield Problem("storage.filesystems", message, hint, "VM_HOMELESS")
        return
    for index, vm in enumerate(spec.vms):
        if vm.filesystem and vm.filesystem not in names:
            place = f"vms[{index}].filesystem"
            message = f"there is no filesystem '{vm.filesystem}'"
            yield Problem(place, message, known(vm.filesystem, names), "FILESYSTEM_UNKNOWN")


@rule("nodes[].name", "vms[].prefer[]", "vms[].avoid[]")
def placement_names_nodes(spec: ClusterSpec) -> Iterator[Problem]:
    """Require ``prefer`` and ``avoid`` to name nodes of this cluster."""
    names = [node.name for node in spec.nodes]
    for i, vm in enumerate(spec.vms):
        for field, nodes in (("prefer", vm.prefer), ("avoid", vm.avoid)):
            for j, name in enumerate(nodes):
                if name not in names:
                    place = f"vms[{i}].{field}[{j}]"
                    message = f"there is no node '{name}'"
                    yield Problem(place, message, known(name, names), "NODE_UNKNOWN")


@rule()
def placement_is_consistent(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse a node that is in both ``prefer`` and ``avoid``."""
    for i, vm in enumerate(spec.vms):
        for j, name in enumerate(vm.avoid):
            if name in vm.prefer:
                place = f"vms[{i}].avoid[{j}]"
                message = f"'{vm.name}' both prefers and avoids '{name}'"
                yield Problem(
                    place, message, "remove the node from prefer or avoid", "PLACEMENT_CONTRADICTS"
                )


@rule("nodes[].name", "vms[].avoid[]")
def placement_leaves_a_node(spec: ClusterSpec) -> Iterator[Problem]:
    """Require an eligible node for each VM."""
    names = {node.name for node in spec.nodes}
    for index, vm in enumerate(spec.vms):
        if len(names) > 1 and names <= set(vm.avoid):
            message = f"no node is left for '{vm.name}'"
            hint = "shorten avoid; to remove the VM's only node, deploy that change first"
            yield Problem(f"vms[{index}].avoid", message, hint, "PLACEMENT_TOO_NARROW")


@rule("nodes[].name", "vms[].pinned_to", "vms[].prefer[]", "vms[].avoid[]")
def pins_name_an_eligible_node(spec: ClusterSpec) -> Iterator[Problem]:
    """Require ``pinned_to`` to name a node, and ``prefer`` and ``avoid`` to agree with it."""
    names = [node.name for node in spec.nodes]
    for index, vm in enumerate(spec.vms):
        place, host = f"vms[{index}].pinned_to", vm.pinned_to
        if host and host not in names:
            message = f"'{vm.name}' is pinned to '{host}', which is not in nodes"
            hint = f"before you remove its node, deploy another pinned_to; {known(host, names)}"
            yield Problem(place, message, hint, "NODE_UNKNOWN")
        elif host and (host in vm.avoid or set(vm.prefer) - {host}):
            message = f"'{vm.name}' is pinned to '{host}', but avoids it or prefers another node"
            yield Problem(place, message, "remove prefer and avoid", "PLACEMENT_CONTRADICTS")


@rule("nodes[].name", "vms[].name", "vms[].pinned_to", "vms[].avoid[]", "validate.vm")
def validated_vm_can_fail_over(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse a failover test with a VM that has only one node."""
    if host := spec.pins.get(spec.validate.vm):
        message = f"'{spec.validate.vm}' is pinned to '{host}', and cannot fail over"
        hint = "name another VM, or remove the key"
        yield Problem("validate.vm", message, hint, "PLACEMENT_TOO_NARROW")


@rule("vms[].interfaces[].bridge", "libvirt.networks")
def bridge_names_fit(spec: ClusterSpec) -> Iterator[Problem]:
    """Keep bridge names within 15 characters (linux/if.h, IFNAMSIZ)."""
    bridges = [
        (f"vms[{i}].interfaces[{j}].bridge", card.bridge)
        for i, vm in enumerate(spec.vms)
        for j, card in enumerate(vm.interfaces)
    ]
    for i, network in enumerate(spec.libvirt.networks):
        bridges.append((f"libvirt.networks[{i}].bridge", network.bridge))
        bridges.append((f"libvirt.networks[{i}].dev", network.dev))
    for place, name in bridges:
        if len(name) > _INTERFACE_NAME:
            message = f"{name!r} has {len(name)} characters"
            hint = f"Linux allows at most {_INTERFACE_NAME} characters"
            yield Problem(place, message, hint, "BRIDGE_LONG")


@rule("vms[].interfaces[].mac")
def macs_are_unicast(spec: ClusterSpec) -> Iterator[Problem]:
    """Require unique unicast MAC addresses: six bytes, the first of them even."""
    cards = [
        (f"vms[{i}].interfaces[{j}].mac", vm.name, card.mac)
        for i, vm in enumerate(spec.vms)
        for j, card in enumerate(vm.interfaces)
        if card.mac
    ]
    for place, _, mac in cards:
        digits = re.sub(r"[-. ]", "", mac.lower())
        if _MAC.match(meant := ":".join(re.findall("..?", digits))):
            message = "needs colons between its bytes, not dashes, points or spaces"
            yield Problem(place, message, f"write '{meant}'", "BAD_MAC")
        elif not _MAC.match(mac) or int(mac[:2], 16) % 2:
            message = "is not a unicast MAC address"
            yield Problem(place, message, "for example 52:54:00:12:34:56", "BAD_MAC")
    lowered = ((place, owner, mac.lower()) for place, owner, mac in cards)
    yield from repeated(lowered, hint="omit mac to get a generated address", code="MAC_DUPLICATE")


@rule("vms[].interfaces[].vlan", "libvirt.networks")
def vlans_can_be_tagged(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse ``vlan`` where libvirt cannot tag: it needs a host bridge, or a passed-through card.

    Source: "Setting VLAN tag" in https://libvirt.org/formatdomain.html.
    """
    untagged = {
        network.name: network.type
        for network in spec.libvirt.networks
        if network.type != BRIDGE and network.mode != "passthrough"
    }
    for i, vm in enumerate(spec.vms):
        for j, card in enumerate(vm.interfaces):
            place = f"vms[{i}].interfaces[{j}]"
            if card.vlan and card.network in untagged:
                message = f"a network of type {untagged[card.network]} cannot tag frames"
                hint = f"remove vlan, and use a direct network with a dev such as eth0.{card.vlan}"
                yield Problem(f"{place}.vlan", message, hint, "CARD_VLAN")
            if card.openvswitch and card.network:
                message, hint = "does not apply to a network", "set bridge instead of network"
                yield Problem(f"{place}.openvswitch", message, hint, "CARD_VLAN")


@rule("vm_defaults.cpu")
def default_cpu_is_a_model(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse one of libvirt's CPU modes as the default CPU model."""
    if (name := spec.vm_defaults.cpu) in ("host-passthrough", "host-model", "maximum"):
        hint = f"remove it; for a single VM, set domain: {{cpu: {{mode: {name}}}}}"
        yield Problem("vm_defaults.cpu", f"{name} is a mode, not a CPU model", hint, "CPU_MODEL")


@rule("vms", "vms[].name", "validate.vm")
def validation_names_a_vm(spec: ClusterSpec) -> Iterator[Problem]:
    """Require ``validate.vm`` to name one of the VMs."""
    names = [vm.name for vm in spec.vms if vm.present]
    if spec.validate.vm and spec.validate.vm not in names:
        message = f"there is no VM '{spec.validate.vm}'"
        yield Problem("validate.vm", message, known(spec.validate.vm, names), "VM_UNKNOWN")


@rule("vms", "validate.failover")
def failover_needs_a_vm(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a VM if the failover test is enabled."""
    if spec.validate.failover and not any(vm.present and not vm.stopped for vm in spec.vms):
        hint = "add a VM that is not stopped to vms, or remove validate.failover"
        yield Problem(
            "validate.failover", "there is no VM for the failover test", hint, "FAILOVER_WITHOUT_VM"
        )
