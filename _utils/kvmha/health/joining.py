"""Can a host that is about to join run the VMs of the cluster? Judged from what the nodes say.

The members say what the VMs need, and the new hosts what they have of it: ``system_joining``.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any

from kvmha.core.errors import Problem
from kvmha.core.values import canonical
from kvmha.health import answers, arrival
from kvmha.health.answers import Observations
from kvmha.health.arrival import Facts, View
from kvmha.health.snapshot import Snapshot
from kvmha.pacemaker.objects import Objects
from kvmha.spec.cluster import ClusterSpec
from kvmha.vms.domain.needs import Needs
from kvmha.vms.libvirt.schema_networks import DIRECT, OWN_BRIDGE

# What no package brings, so that a bare host can be judged by it.
OF_BARE_HOST = ("bridges", "interfaces", "addresses", "devices", "usb")
UNFIT = "HOST_CANNOT_JOIN"
_USERS = {"qemu": "QEMU's user", "swtpm": "swtpm's user"}


def members(snapshot: Snapshot) -> list[str]:
    """Return the nodes that can read the files of VMs."""
    return [node.name for node in snapshot.nodes if node.pacemaker and node.quorate]


def domains(of_members: Observations) -> dict[str, Any]:
    """Return what each VM that exists needs; a filesystem may be mounted on one member only."""
    return {name: vm for _, vms in answers.values(of_members, "vms") for name, vm in vms.items()}


def check(spec: ClusterSpec, of_members: Observations, of_new: Observations) -> list[Problem]:
    """Return why one of the new hosts cannot run a VM that may come to it."""
    problems = [*answers.silent(of_new), *answers.broken(of_new)]
    known = {name: dict(answers.values(of_members, name)) for name in ("cpus", "ids")}
    for node, facts in answers.values(of_new, "host"):
        cpus = {name: {"cpus": theirs} for name, theirs in known["cpus"].items()} | {node: facts}
        vms_with: dict[str, list[str]] = {}
        for vm in spec.vms:
            if (view := facts["vms"].get(vm.name)) is None or node in vm.avoid:
                continue
            reasons = [text for _, _, text in arrival.missing(view)]
            reasons += arrival.huge_pages(view, facts, {})
            if not facts["is_bare"] and all(view["hypervisors"].values()) and not view["unknown"]:
                reasons += [*arrival.cpu_at_start(view, node, cpus), *_firmware(view)]
                reasons += _ids(view, facts["ids"], known["ids"]) if vm.migrate else ()
            for reason in reasons:
                vms_with.setdefault(reason, []).append(vm.name)
        problems += [
            Problem(node, f"cannot run {', '.join(names)}: {reason}", code=UNFIT)
            for reason, names in vms_with.items()
        ]
        if vms_with:
            hint = f"correct this, or add {node} to avoid of these VMs; then deploy again"
            problems.append(Problem(node, "it may not join the cluster yet", hint, UNFIT))
    return problems


def asked_of_host(spec: ClusterSpec, vm: str, needs: Needs) -> Needs:
    """Return ``needs`` without what comes with the deployment, the storage or the VM's agent.

    For a network of the pillar, the host needs the bridge or the interface below it.
    """
    objects = Objects(spec)
    placed = objects.resources.get(f"vm-{vm}")
    starts = objects.parameter(placed.resource, "start_resources") if placed else None
    later = ["disks", "folders", "pools"]
    later += arrival.STARTED_BY_AGENT if canonical(starts or "") in ("true", "1") else ()
    things = {kind: [*names] for kind, names in needs.things.items()}
    comes = set()
    for network in (network for network in spec.libvirt.networks if network.present):
        comes.add(("networks", network.name))
        if network.type in OWN_BRIDGE:
            comes.add(("bridges", network.bridge))
        elif network.name in things.get("networks", ()):
            is_direct = network.type == DIRECT
            kind, name = ("interfaces", network.dev) if is_direct else ("bridges", network.bridge)
            things.setdefault(kind, []).append(name)
    mounts = tuple(f"{filesystem.mount}/" for filesystem in spec.storage.filesystems)
    own = {
        kind: tuple(n for n in names if (kind, n) not in comes and not n.startswith(mounts))
        for kind, names in things.items()
        if kind not in later
    }
    return replace(needs, things=own, tpm_state="")


def _firmware(view: View) -> Iterator[str]:
    for name, is_there in view["firmware"].items():
        if not is_there:
            yield f"libvirt finds no firmware for {name} (hint: install OVMF as on the other nodes)"


def _ids(view: View, own: Mapping[str, int], of_members: Mapping[str, Facts]) -> Iterator[str]:
    """Yield the users with another id than on any member: a migration shares their files."""
    for user in ("qemu", "swtpm") if "swtpm" in view["programs"] else ("qemu",):
        theirs = sorted({int(ids[user]) for ids in of_members.values() if user in ids})
        if theirs and user in own and own[user] not in theirs:
            yield (
                f"{_USERS[user]} has the id {own[user]} here and {theirs[0]} on the other nodes, "
                f"which breaks live migration (hint: usermod -u {theirs[0]} $(id -nu {own[user]}), "
                "then give that user its files below /var/lib again)"
            )
