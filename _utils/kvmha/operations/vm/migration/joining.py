"""Can a host that is about to join run the VMs of the cluster?"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace

from kvmha.core.errors import Problem
from kvmha.core.names import vm_resource
from kvmha.core.values import canonical
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms.networks import DIRECT, OWN_BRIDGE
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.stack.migration import shortages
from kvmha.stack.migration.offers import Fit, Offer, Offers, Start, known
from kvmha.stack.resources.rules.objects import Objects
from kvmha.stack.vms.domain.needs import Needs

UNFIT = "HOST_CANNOT_JOIN"
_USERS = {"qemu": "QEMU's user", "swtpm": "swtpm's user"}


def members(snapshot: Snapshot) -> list[str]:
    """Return the nodes that can read the files of VMs."""
    return [node.name for node in snapshot.nodes if node.runs_pacemaker and node.is_quorate]


def needs(spec: ClusterSpec, of_members: Collection[Offer]) -> dict[str, Needs]:
    """Return the needs of each VM that exists; a filesystem may be mounted on one member only."""
    starts = {
        name: start
        for offer in of_members
        for name, start in offer.starts.items()
        if not start.xml_fault  # a damaged file is reported by the plan of its VM
    }
    return asked_of_host(spec, starts)


def check(spec: ClusterSpec, of_members: Collection[Offer], of_new: Offers) -> list[Problem]:
    """Return why one of the new hosts cannot run a VM that may come to it."""
    problems = shortages.unanswered(of_new)
    restarting = {name for offer in of_members for name in offer.restarting}
    for node, offer in known(of_new).items():
        vms_with: dict[str, list[str]] = {}
        for vm in spec.vms:
            if (fit := offer.fits.get(vm.name)) is None or node in vm.avoid:
                continue
            reasons = [text for _, _, text in shortages.missing(fit)]
            reasons += shortages.huge_pages(fit.needs, offer, {})
            if fit.has("hypervisors", fit.needs.virttype) and fit.unknown is None:
                reasons += shortages.cpu_at_start(fit, offer, of_members)
                if vm.migrate and vm.name not in restarting:
                    reasons += _ids(fit, offer.user_ids, of_members)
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


def asked_of_host(spec: ClusterSpec, starts: Mapping[str, Start]) -> dict[str, Needs]:
    """Return the needs of VMs, except those that the deployment, the storage or the agent meets.

    For a network of the pillar, the host needs the bridge or the interface below it.
    """
    objects = Objects(spec)
    return {vm: _own_needs(spec, objects, vm, start) for vm, start in starts.items()}


def _own_needs(spec: ClusterSpec, objects: Objects, vm: str, start: Start) -> Needs:
    placed = objects.resources.get(vm_resource(vm))
    starts = objects.parameter(placed.resource, "start_resources") if placed else None
    later = ["disks", "folders", "pools"]
    later += shortages.STARTED_BY_AGENT if canonical(starts or "") in ("true", "1") else ()
    things = {kind: [*names] for kind, names in start.fit.needs.things.items()}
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
    return replace(start.fit.needs, things=own | {"firmware": start.firmware}, tpm_state="")


def _ids(fit: Fit, own: Mapping[str, int], of_members: Collection[Offer]) -> Iterator[str]:
    """Yield the users with another id than on any member: a migration shares their files."""
    for user in ("qemu", "swtpm") if "swtpm" in fit.found.get("programs", ()) else ("qemu",):
        theirs = sorted({offer.user_ids[user] for offer in of_members if user in offer.user_ids})
        if theirs and user in own and own[user] not in theirs:
            yield (
                f"{_USERS[user]} has the id {own[user]} here and {theirs[0]} on the other nodes, "
                f"which breaks live migration (hint: usermod -u {theirs[0]} $(id -nu {own[user]}), "
                "then give that user its files below /var/lib again)"
            )
