"""Networks, pools and volumes of libvirt: what the pillar wants, and what is missing of it."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import field
from ipaddress import ip_interface
from typing import TypeVar

from kvmha.core import consent, values
from kvmha.core.errors import InvalidInput, Problem, Refused
from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Disruption, Plan, differences
from kvmha.core.secrets import fingerprint
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage.iscsi import portal
from kvmha.model.vms.networks import OWN_BRIDGE, Network
from kvmha.model.vms.pools import DIR, ISCSI, LOGICAL, Pool, PoolVolume
from kvmha.stack.vms.domain import desired as domain
from kvmha.stack.vms.libvirt import format_objects

_Named = TypeVar("_Named", Network, Pool, PoolVolume)
UNKNOWN = "libvirt is not responding yet, so its networks and pools are unknown"


@immutable
class DesiredObject:
    """A ``network`` or ``pool`` as it should be: its settings, and the folder that it stands on."""

    kind: str
    name: str
    settings: Mapping[str, str | None]
    folder: str = ""

    @property
    def address(self) -> str:
        """What the addresses of its changes begin with."""
        return f"{self.kind}:{self.name}"


@immutable
class Observed:
    """What there is of a network or pool.

    ``defined`` is the XML with which it starts next, ``live`` that of the one that is active.
    ``users`` are those who would lose it, if it were stopped. Without ``answers`` libvirt could
    not be asked.
    """

    answers: bool = True
    defined: str | None = None
    live: str | None = None
    autostart: bool = False
    folder: bool = False
    users: Sequence[str] = ()


@immutable
class Volume:
    """What there is of a volume: its XML and path, who uses it, and whether its pool is active.

    ``stamp`` is what consent is bound to.
    """

    pool: str = "absent"  # or inactive, active
    xml: str | None = None
    path: str = ""
    users: Sequence[str] = ()
    stamp: consent.Stamp = field(default=consent.unstamped, repr=False, compare=False)


def network(spec: ClusterSpec, name: str) -> DesiredObject:
    """Return the network called ``name``; raise InvalidInput when the spec wants none."""
    item = _named(
        "network", name, [network for network in spec.libvirt.networks if network.present]
    )
    return DesiredObject("network", name, _network_settings(item))


def pool(spec: ClusterSpec, name: str) -> DesiredObject:
    """Return the pool called ``name``; raise InvalidInput when the spec wants none."""
    item = _named("pool", name, [pool for pool in spec.libvirt.pools if pool.present])
    settings: dict[str, str | None] = {"type": item.type, "path": item.target}
    if item.type == LOGICAL:
        settings["group"] = item.group
    if item.type == ISCSI:
        settings["portal"] = "{}:{}".format(*portal(item.portal))
        settings["iqn"] = item.iqn
    return DesiredObject("pool", name, settings, item.target if item.type == DIR else "")


def volume(spec: ClusterSpec, name: str) -> tuple[Pool, PoolVolume]:
    """Return the volume ``pool/volume`` of a pool that is wanted; raise InvalidInput if none."""
    pool_name, _, volume_name = name.partition("/")
    pool = _named("pool", pool_name, [pool for pool in spec.libvirt.pools if pool.present])
    return pool, _named("volume", volume_name, pool.volumes)


def plan(desired: DesiredObject, observed: Observed) -> Plan:
    """Return what makes a network or pool match the pillar, active, and started with libvirt.

    A definition that changes touches nobody. What is active takes it by a stop and a start, and
    that costs ``resource_restart`` where somebody uses it.
    """
    changes, notes = [], [] if observed.answers else [UNKNOWN]
    if observed.defined is None:
        changes.append(Change(Action.CREATE, desired.address, None, described(desired.settings)))
    else:
        changes += differences(
            f"{desired.address}:", format_objects.read(observed.defined), desired.settings
        )
    restart = observed.live is not None and restarts(desired, observed.live)
    if desired.folder and not observed.folder and (observed.live is None or restart):
        changes.append(
            Change(Action.RUN, f"{desired.address}:build", None, f"mkdir {desired.folder}")
        )
    if not observed.autostart:
        changes.append(Change(Action.UPDATE, f"{desired.address}:autostart", "no", "yes"))
    if observed.live is None:
        changes.append(Change(Action.RUN, f"{desired.address}:start", "inactive", "start"))
    elif restart:
        cost = Disruption.RESOURCE_RESTART if observed.users else Disruption.NONE
        action = "restart to apply the new definition"
        changes.append(Change(Action.RUN, f"{desired.address}:restart", "active", action, cost))
        if observed.users:
            who = ", ".join(observed.users)
            notes.append(f"{desired.name} is in use: {who}; move the VMs to another node first")
    return Plan(tuple(changes), _base(observed), tuple(notes))


def restarts(desired: DesiredObject, live: str) -> bool:
    """Tell whether an active network or pool is another than the one that is wanted."""
    return bool(differences(f"{desired.address}:", format_objects.read(live), desired.settings))


def desired_xml(desired: DesiredObject, observed: Observed) -> str:
    """Return the XML to define."""
    if observed.defined is None:
        return format_objects.build(desired.kind, desired.name, desired.settings)
    return format_objects.edited(observed.defined, desired.settings)


def plan_absent(kind: str, name: str, observed: Observed) -> Plan:
    """Return what makes libvirt forget a network or pool; raise Refused while it is used.

    What is in a pool stays where it is.
    """
    if not observed.answers:
        ask = Change(
            Action.RUN, f"{kind}:{name}:look", None, "start libvirt and check whether it exists"
        )
        return Plan((ask,), _base(observed), (UNKNOWN,))
    text = observed.live or observed.defined
    if text is None:
        return Plan((), _base(observed))
    _refuse_used(f"{kind} {name}", observed.users)
    changes = []
    if observed.live is not None:
        changes.append(Change(Action.RUN, f"{kind}:{name}:stop", "active", "stop"))
    if observed.defined is not None:
        changes.append(
            Change(Action.DELETE, f"{kind}:{name}", described(format_objects.read(text)), None)
        )
    return Plan(tuple(changes), _base(observed))


def plan_volume(pool: Pool, volume: PoolVolume, observed: Volume) -> Plan:
    """Return what is missing of a volume; one that exists is kept as it is, with a note."""
    address = f"volume:{pool.name}/{volume.name}"
    if observed.xml is None:
        notes = (
            ()
            if observed.pool == "active"
            else (f"pool {pool.name} is still {observed.pool} on this node",)
        )
        description = f"{volume.format} {values.size(volume.size)}, empty"
        return Plan((Change(Action.CREATE, address, None, description),), _base(observed), notes)
    existing, noted = format_objects.read(observed.xml), []
    size = int(existing["size"])
    most = values.rounded_up(volume.size, 1024)  # as libvirt does for qcow2; LVM rounds up further
    if size < volume.size or (pool.type == DIR and size > most):
        have, want = values.size(size), values.size(volume.size)
        noted.append(f"{observed.path} has {have}, not {want}: existing volumes are not resized")
    if pool.type == DIR and existing["format"] != volume.format:
        noted.append(
            f"{observed.path} is {existing['format']}, not {volume.format}: left unchanged"
        )
    return Plan((), _base(observed), tuple(noted))


def plan_volume_absent(spec: ClusterSpec, pool: Pool, volume: PoolVolume, observed: Volume) -> Plan:
    """Return what it takes for a volume to be gone; raise Refused without consent or while used.

    Consent names its path in ``consent.overwrite``, and is bound to its content. A VM of the
    cluster that names it uses it, whether it runs or not: it may run on another node.
    """
    name = f"{pool.name}/{volume.name}"
    if volume.present:
        raise Refused(
            f"refused: volume {name} is present in the pillar",
            hint="set state: absent for the volume",
        )
    if observed.pool == "inactive":
        hint = f"virsh pool-start {pool.name}"
        raise Refused(f"pool {pool.name} is inactive: cannot check volume {name}", hint=hint)
    if observed.xml is None:
        notes = () if observed.pool == "active" else (f"pool {pool.name} is {observed.pool} here",)
        return Plan((), _base(observed), notes)
    _refuse_used(f"volume {name}", [*observed.users, *_named_by(spec, pool.name, observed.path)])
    size = values.size(int(format_objects.read(observed.xml)["size"]))
    signatures = (consent.Signature(f"a volume of {size}"),)
    consent.refuse(
        [consent.foreign(observed.path, signatures, spec.consent.overwrite, observed.stamp)]
    )
    change = Change(Action.DELETE, f"volume:{name}", size, None, Disruption.DATA_LOSS)
    return Plan((change,), _base(observed))


def volume_xml(pool: Pool, volume: PoolVolume) -> str:
    """Return the XML to create a volume by."""
    settings = {"size": str(volume.size), "format": volume.format, "type": pool.type}
    return format_objects.build_volume(volume.name, settings)


def described(settings: Mapping[str, str | None]) -> str:
    """Return the settings of a network or pool for a person."""
    rest = [f"{key} {value}" for key, value in settings.items() if value and key != "type"]
    return ", ".join([str(settings["type"]), *rest])


def _network_settings(network: Network) -> dict[str, str | None]:
    settings: dict[str, str | None] = {"type": network.type}
    if network.bridge:
        settings["bridge"] = network.bridge
    if network.type in OWN_BRIDGE:
        settings["dev"] = network.dev or None
        settings["address"] = str(ip_interface(network.address)) if network.address else None
        leases = f"{network.dhcp_start} - {network.dhcp_end}"
        settings["dhcp"] = leases if network.dhcp_start else None
    elif network.type == "direct":
        settings |= {"mode": network.mode or "bridge", "dev": network.dev}
    return settings


def _refuse_used(label: str, users: Iterable[str]) -> None:
    listed = sorted(set(users))
    if listed:
        raise Refused(
            f"refused: {label} is in use: {', '.join(listed)}",
            hint="first stop or move whatever uses it, or remove the reference from the pillar",
        )


def _named_by(spec: ClusterSpec, pool: str, path: str) -> list[str]:
    name = path.rpartition("/")[2]
    users = []
    for vm in spec.vms:
        root = domain.build(spec, vm)
        if path in format_objects.mentions(root) or (pool, name) in format_objects.volumes_of(root):
            users.append(f"VM {vm.name} in the pillar")
    return users


def _named(kind: str, name: str, listed: Iterable[_Named]) -> _Named:
    listed = list(listed)
    for item in listed:
        if item.name == name:
            return item
    known = ", ".join(item.name for item in listed) or "none"
    message = f"the pillar defines no {kind} {name!r}"
    raise InvalidInput(kind, [Problem(kind, message, f"known: {known}")])


def _base(observed: Observed | Volume) -> str:
    """Identify what was observed by its settings: the XML of a pool or volume has free room too."""
    rest: tuple[object, ...]
    if isinstance(observed, Volume):
        texts, rest = [observed.xml], (observed.pool, observed.path, observed.users)
    else:
        texts = [observed.defined, observed.live]
        rest = (observed.answers, observed.autostart, observed.folder, observed.users)
    settings = [text and format_objects.read(text) for text in texts]
    return fingerprint((settings, rest))
