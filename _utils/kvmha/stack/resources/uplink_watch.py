"""The clone ``uplink-watch``, and the rules that draw VMs to the hosts that have their uplinks.

See docs/adr/0068-vms-follow-the-uplink.md.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace

from kvmha.core import typed_values
from kvmha.core.names import VM_PREFIX, is_vm_resource, vm_name_of
from kvmha.core.values import whole_seconds
from kvmha.model.cib import Constraint
from kvmha.model.cib.parts import Condition, Rule
from kvmha.model.cib.resources import Resource
from kvmha.model.cluster import ClusterSpec
from kvmha.model.schema.xml_fields import scalar_text
from kvmha.model.vms import Vm
from kvmha.model.vms.networks import BRIDGE, DIRECT
from kvmha.stack.agents.state import HAS_UPLINK
from kvmha.stack.host.link_faults import WATCH
from kvmha.stack.pacemaker.cib.document import UPLINK
from kvmha.stack.resources.agents.uplink_watch import AGENT
from kvmha.stack.resources.parts import clone, op, values

# Above stickiness, ``prefer`` and the wishes of placement; below the target of a job, and the pin
# of a failed migration. It is a bonus, because Pacemaker takes any negative sum for a ban.
# It counts only during a loss: even a bonus on all hosts changes how Pacemaker places VMs.
# For a wish to stay apart, Pacemaker rounds a thousandth of the other VM's scores. Just below a
# half, the stickiness still shows in that, and a VM that moves does not push the other one aside.
BONUS = 10_490
_INFINITY = 1_000_000
_NAME = re.compile(r"(network:)?[A-Za-z0-9_.-]+")


def networks(spec: ClusterSpec, vm: Vm) -> tuple[str, ...]:
    """Return the host devices of ``vm``, and ``network:NAME`` for those only the hosts know."""
    sources: list[Mapping[str, object]] = [
        {"network": card.network, "bridge": card.bridge} for card in vm.interfaces
    ]
    if vm.domain and vm.domain.devices:
        cards = (card for card in vm.domain.devices.interfaces if card.link != "down")
        sources += [card.source for card in cards if card.type in (None, "network", BRIDGE, DIRECT)]
    return tuple(sorted(filter(_NAME.fullmatch, {_device(spec, source) for source in sources})))


def _device(spec: ClusterSpec, source: Mapping[str, object]) -> str:
    if name := source.get("network"):
        network = next((each for each in spec.libvirt.networks if each.name == name), None)
        if network is None:
            return f"network:{name}"
        device = {BRIDGE: network.bridge, DIRECT: network.dev}.get(network.type)
        source = {"dev": device, "mode": network.mode}
    if source.get("mode") == "passthrough":  # such a device may be down until a VM takes it
        return ""
    return str(source.get("bridge") or source.get("dev") or "")


def _group(names: tuple[str, ...]) -> str:
    """Return a name for all networks of a VM that can be part of an id."""
    if len(names) == 1 and ":" not in names[0]:
        return names[0]
    digest = hashlib.sha256(" ".join(names).encode()).hexdigest()[:6]
    return "-".join((*(name.rpartition(":")[2] for name in names[:3]), digest))


def _needs(spec: ClusterSpec) -> dict[str, tuple[str, ...]]:
    """Return the networks by resource. In an opt-in cluster, a bonus would open every host."""
    for nvset in spec.cib.properties:
        given = {**nvset.values, **{pair.name or "": pair.value or "" for pair in nvset.pairs}}
        if typed_values.same("boolean", scalar_text(given.get("symmetric-cluster", True)), "false"):
            return {}
    return {vm.resource: names for vm in spec.vms if (names := networks(spec, vm))}


def resources(spec: ClusterSpec) -> list[Resource]:
    """Return the clone that reads the links, if any VM can have an uplink."""
    groups = sorted(set(_needs(spec).values()))
    if not groups:
        return []
    params = {
        "networks": " ".join(f"{_group(names)}={';'.join(names)}" for names in groups),
        "timeout": str(whole_seconds(spec.libvirt.uplink_timeout)),
    }
    ops = (op("start", "120s"), op("stop", "120s"), op("monitor", "120s", interval="5s"))
    return [clone(Resource(id=WATCH, agent=AGENT, params=values(params), ops=ops))]


def constraints(spec: ClusterSpec, others: Iterable[Constraint]) -> list[Constraint]:
    """Return one rule for all VMs with the same networks; ``others`` may keep VMs apart."""
    if not spec.libvirt.uplink_timeout:
        return []
    apart = list(_apart(others))
    fixed = _without_spare_host(spec, apart)
    groups = {vm: _group(names) for vm, names in _needs(spec).items() if vm not in fixed}
    rules = []
    for group in sorted(set(groups.values())):
        names = "|".join(sorted(vm_name_of(vm) for vm in groups if groups[vm] == group))
        pattern = f"^{VM_PREFIX}({names.replace('.', '[.]')})$"
        rules.append(replace(_bonus(group, group, BONUS), rsc_pattern=pattern))
    # Pacemaker subtracts a share of a VM's scores from those of the VM that it avoids. That one
    # would be drawn to the host without the link, so it gets the share back.
    for identity, vm, avoided, weight in apart:
        if vm in groups and (weight == _INFINITY or avoided not in groups):
            share = -(-BONUS * weight // _INFINITY)
            rules.append(replace(_bonus(identity, groups[vm], share), rsc=avoided))
    return rules


def _apart(constraints: Iterable[Constraint]) -> Iterator[tuple[str, str, str, int]]:
    """Yield the id, the two VMs and the weight of each negative colocation."""
    for each in {each.id: each for each in constraints}.values():
        vm, avoided = each.rsc or "", each.with_rsc or ""
        weight = re.fullmatch(r"-(?:INFINITY|([0-9]+))", each.score or "")
        if weight and is_vm_resource(vm) and is_vm_resource(avoided):
            yield each.id, vm, avoided, min(int(weight[1] or _INFINITY), _INFINITY)


def _without_spare_host(spec: ClusterSpec, apart: Iterable[tuple[str, str, str, int]]) -> set[str]:
    """Return the VMs that are strictly apart from as many as there are other hosts."""
    rivals: dict[str, set[str]] = {}
    for _, vm, avoided, weight in apart:
        if weight == _INFINITY:
            rivals.setdefault(vm, set()).add(avoided)
            rivals.setdefault(avoided, set()).add(vm)
    return {vm for vm, others in rivals.items() if len(others) >= len(spec.nodes) - 1}


def _bonus(name: str, group: str, score: int) -> Constraint:
    linked = Condition(attribute=f"{HAS_UPLINK}{group}", operation="defined")
    rule = Rule(score=str(score), conditions=(linked,))
    return Constraint(kind="location", id=f"{UPLINK}{name}", rules=(rule,))
