"""Builds the desired CIB of a ClusterSpec, in stages.

The stages ("parts") are cumulative, since each depends on the one before: ``fencing``, ``locking``,
``filesystems``, ``vms``. ``kvmha.stack.resources.shorthands`` defines their contents.
"""

from __future__ import annotations

import functools
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

from kvmha.core.errors import InvalidInput, KvmhaError, Problem
from kvmha.core.plan import Change
from kvmha.model.cib import Cib
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.host.link_faults import CLONE
from kvmha.stack.pacemaker.cib.address import address
from kvmha.stack.pacemaker.cib.document import UPLINK, DesiredCib, Former
from kvmha.stack.pacemaker.cib.ids import repeated, with_ids
from kvmha.stack.pacemaker.cib.types import Exact, Types
from kvmha.stack.pacemaker.desired_xml import encode
from kvmha.stack.resources import fencing, placement, retry, tiers, vms
from kvmha.stack.resources.overlay import flatten, merge
from kvmha.stack.resources.shorthands import PARTS, former, owners, shorthand


def build(
    spec: ClusterSpec,
    fencing_agent: str,
    part: str = "vms",
    secrets: Mapping[str, str] | None = None,
    types: Types | None = None,
    *,
    sctp: bool = True,
) -> DesiredCib:
    """Return the desired CIB for the stage ``part`` and all stages before it.

    ``fencing_agent`` is the platform's ``stonith`` type for SBD. ``secrets`` has the values of the
    secrets that the spec refers to. ``sctp`` is True if DLM can use SCTP. Raises KvmhaError for an
    unknown ``part``.
    """
    if part not in PARTS:
        raise KvmhaError(f"part: {part!r} is not a part of the CIB", hint=", ".join(PARTS))
    whole = part == PARTS[-1]
    own = shorthand(spec, fencing_agent, PARTS[: PARTS.index(part) + 1], sctp=sctp)
    explicit = with_ids(spec.cib, {node.name: str(node.id) for node in spec.nodes})
    desired = of_words(
        merge(own, explicit, whole=whole),
        former=(*_former_fencing(spec), *(_former_params(spec) if whole else ())),
        families=_families(spec) if whole else (),
        unmanaged=spec.unmanaged if whole else "keep",
        secrets=secrets,
        types=types,
    )
    if whole:
        by_memory = placement.by_memory(spec, own.constraints)
        outdated = (*desired.former, *placement.former(spec, by_memory))
        desired = replace(desired, by_memory=by_memory, former=outdated)
    has_watch = desired.tree.find(f"resources/*[@id='{CLONE}']") is not None
    return replace(
        desired,
        gone=(CLONE,) if whole and not has_watch else (),
        own_fence_agent="" if "fencing" in spec.as_found else fencing.RESERVATION_AGENT,
        owners=owners(spec),
        aside=former(spec),
        initial=initial(spec),
        bridged=tuple((fencing.SBD_ID, name) for name in fencing.DISK_PARAMS.values()),
        defaults=vms.defaults(spec),
        leavers=retry.leavers(spec) if whole else {},
    )


def by_part(
    spec: ClusterSpec, changes: Iterable[Change], parts: Sequence[str] = PARTS
) -> dict[str, tuple[Change, ...]]:
    """Group ``changes`` by the stage that makes them.

    A change belongs to the first stage in ``parts`` that defines the changed CIB object. If no
    stage defines that object, the change belongs to the last stage.
    """
    shares: dict[str, list[Change]] = {part: [] for part in parts}
    objects = functools.cache(lambda part: set(map(_object, _addresses(spec, part))))
    for change in changes:
        wanted = (part for part in parts[:-1] if _object(change.address) in objects(part))
        shares[next(wanted, parts[-1])].append(change)
    return {part: tuple(share) for part, share in shares.items()}


def _addresses(spec: ClusterSpec, part: str) -> Iterator[str]:
    tree = build(spec, "", part).tree
    return (address(element) for element in tree.iter() if element.get("id") or element.get("name"))


def _object(of_value: str) -> str:
    """Shorten the address ``of_value`` to that of its resource, constraint or property."""
    return "/".join(of_value.split("/")[:2])


def without(resources: Iterable[str]) -> DesiredCib:
    """Return a desired CIB that removes ``resources`` and changes nothing else."""
    return DesiredCib(encode(Cib(), "configuration"), gone=tuple(resources))


def of_words(
    cib: Cib,
    *,
    former: tuple[Former, ...] = (),
    families: tuple[str, ...] = (),
    unmanaged: str = "report",
    secrets: Mapping[str, str] | None = None,
    types: Types | None = None,
) -> DesiredCib:
    """Convert the model ``cib`` to a desired CIB, without adding kvmha's generated objects.

    Raises InvalidInput if an id occurs twice.
    """
    tree = encode(cib, "configuration", secrets)
    if again := repeated(tree):
        hint = "give each object its own id, or remove the duplicate"
        problems = [
            Problem(address(element), "occurs twice", hint, "CIB_ID_TWICE") for element in again
        ]
        raise InvalidInput("the CIB in the pillar", problems)
    hidden = frozenset((secrets or {}).values())
    return DesiredCib(tree, former, families, unmanaged, types or Exact(), secrets=hidden)


def initial(spec: ClusterSpec) -> tuple[tuple[str, str], ...]:
    """Return the (resource, parameter) pairs that are set only when the resource is created.

    That is DLM's protocol, unless the pillar sets it: a change would stop all shared storage.
    """
    own_params = {
        name
        for resource in flatten(spec.cib.resources)
        for nvset in resource.params
        for name in nvset.values
        if resource.id == "dlm"
    }
    return () if "args" in own_params else (("dlm", "args"),)


def _former_fencing(spec: ClusterSpec) -> Iterator[Former]:
    """Yield the obsolete fencing settings, which kvmha sets for another node count or SBD mode."""
    if "fencing" not in spec.as_found:
        yield from fencing.former(spec)


def _former_params(spec: ClusterSpec) -> Iterator[Former]:
    """Yield the VM resource parameters to remove because their features are disabled.

    Only the last stage (``vms``) may remove them. Doing so in an earlier stage would restart the
    VMs.
    """
    for vm in spec.vms:
        param = functools.partial(Former, vm.resource, "instance_attributes")
        if vm.monitor is None and spec.filesystem_of(vm) is not None:
            yield from (param(name, value) for name, value in vms.monitor_params(spec, vm).items())
        is_set = vm.monitor and vm.monitor.reboot_timeout is not None
        if not is_set and "reboot_timeout" not in vm.params:
            yield param("reboot_timeout")
        if not spec.has_migration_settings(vm):
            yield from (param("migration_transport", value) for value in vms.TRANSPORTS)
        elif "libvirt" not in spec.as_found:  # only the pillar's user gets the keys
            yield param("migration_user")
            yield param("migration_speed")


def _families(spec: ClusterSpec) -> tuple[str, ...]:
    keys = ("prefer", "avoid", "pinned")
    wishes = (f"location-{vm.resource}-{key}-" for vm in spec.vms for key in keys)
    bases = [f"lockspace-{vm.resource}" for vm in spec.vms if spec.libvirt.locking != "auto"]
    bases += [f"device-{filesystem.resource}" for filesystem in spec.storage.filesystems]
    after = (f"{kind}-{base}" for base in bases for kind in ("order", "colocation"))
    return (*wishes, *after, *vms.FAMILIES, *placement.FAMILIES, *tiers.FAMILIES, UPLINK)
