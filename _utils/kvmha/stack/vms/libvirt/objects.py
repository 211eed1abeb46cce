"""Networks, pools and volumes of this host's libvirt: looked at, and made as a plan says."""

from __future__ import annotations

import stat
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import partial
from pathlib import Path
from typing import Any

from kvmha.core.errors import CommandFailed
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms.pools import Pool, PoolVolume
from kvmha.stack.disks import blockdev, openers
from kvmha.stack.host import services
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.libvirt import daemons, desired_objects, format_objects
from kvmha.stack.vms.libvirt.client import Libvirt
from kvmha.stack.vms.libvirt.desired_objects import DesiredObject, Observed

Wake = Callable[[], None]


def connect(spec: ClusterSpec, grains: Mapping[str, Any]) -> tuple[Libvirt, Wake]:
    """Return libvirt of this host, and what has systemd listen for its daemons."""
    runner = Runner()
    return Libvirt(runner), lambda: services.started(runner, daemons.sockets(runner, spec, grains))


def answers(libvirt: Libvirt, kind: str) -> bool:
    """Tell whether the daemon for objects of ``kind`` can be asked."""
    try:
        libvirt.standing(kind)
    except CommandFailed:
        return False
    return True


def plan(libvirt: Libvirt, desired: DesiredObject) -> Plan:
    """Return what makes a network or pool match the pillar."""
    return desired_objects.plan(desired, observe(libvirt, desired))


def observe(libvirt: Libvirt, desired: DesiredObject) -> Observed:
    """Return what there is of ``desired``; its users only where a restart would cost them."""
    folder = bool(desired.folder) and Path(desired.folder).is_dir()
    if not answers(libvirt, desired.kind):
        return Observed(answers=False, folder=folder)
    return _observe(libvirt, desired.kind, desired.name, desired, folder=folder)


def apply(libvirt: Libvirt, desired: DesiredObject, expect: str | None, wake: Wake) -> Plan:
    """Do what ``plan`` says, if it still is the one with digest ``expect``; return it.

    ``wake`` has systemd listen for the daemon; it is called where libvirt does not answer.
    """
    kind, name = desired.kind, desired.name

    def observe_and_plan() -> tuple[Observed, Plan]:
        observed = observe(libvirt, desired)
        return observed, desired_objects.plan(desired, observed)

    observed, todo = _awake(libvirt, kind, observe_and_plan, expect, wake)
    if not todo:
        return todo
    # Also where only autostart is missing: one that is active without a definition gets one.
    libvirt.define(desired_objects.desired_xml(desired, observed), kind)
    verbs = {change.address.removeprefix(f"{desired.address}:") for change in todo.changes}
    if "restart" in verbs:
        libvirt.destroy(name, kind)
    if "build" in verbs:
        libvirt.build_pool(name)
    if "autostart" in verbs:
        libvirt.set_autostart(name, True, kind)
    if verbs & {"start", "restart"}:
        libvirt.start(name, kind)
    return todo


def plan_absent(libvirt: Libvirt, kind: str, name: str) -> Plan:
    """Return what makes libvirt forget a network or pool; raise Refused while it is used."""
    return desired_objects.plan_absent(kind, name, _observe_former(libvirt, kind, name))


def apply_absent(libvirt: Libvirt, kind: str, name: str, expect: str | None, wake: Wake) -> Plan:
    """Do what ``plan_absent`` says; return it. ``wake`` is as of ``apply``."""

    def observe_and_plan() -> tuple[Observed, Plan]:
        observed = _observe_former(libvirt, kind, name)
        return observed, desired_objects.plan_absent(kind, name, observed)

    _, todo = _awake(libvirt, kind, observe_and_plan, expect, wake)
    for change in todo.changes:
        if change.address.endswith(":stop"):
            libvirt.destroy(name, kind)
        else:
            libvirt.undefine(name, kind)
    return todo


def observe_volume(libvirt: Libvirt, pool: Pool, volume: PoolVolume) -> desired_objects.Volume:
    """Return what there is of a volume, and who uses it."""
    if not answers(libvirt, "pool"):
        return desired_objects.Volume()
    standing = libvirt.standing("pool").get(pool.name)
    if standing is None or not standing.active:
        return desired_objects.Volume("absent" if standing is None else "inactive")
    path = libvirt.volumes(pool.name).get(volume.name)
    if path is None:
        return desired_objects.Volume("active")
    users = tuple(_users_of_pool(libvirt, pool.name, [path]))
    xml = libvirt.volume_xml(pool.name, volume.name)
    return desired_objects.Volume("active", xml, path, users, partial(blockdev.stamp, path))


def plan_volume(libvirt: Libvirt, pool: Pool, volume: PoolVolume) -> Plan:
    """Return what is missing of a volume."""
    return desired_objects.plan_volume(pool, volume, observe_volume(libvirt, pool, volume))


def apply_volume(libvirt: Libvirt, pool: Pool, volume: PoolVolume, expect: str | None) -> Plan:
    """Make a volume that is missing; libvirt never writes over one that exists."""
    todo = plan_volume(libvirt, pool, volume)
    return todo.carry_out(
        expect, lambda: libvirt.create_volume(pool.name, desired_objects.volume_xml(pool, volume))
    )


def plan_volume_absent(libvirt: Libvirt, spec: ClusterSpec, pool: Pool, volume: PoolVolume) -> Plan:
    """Return what it takes for a volume to be gone; raise Refused without consent or if used."""
    observed = observe_volume(libvirt, pool, volume)
    return desired_objects.plan_volume_absent(spec, pool, volume, observed)


def apply_volume_absent(
    libvirt: Libvirt, spec: ClusterSpec, pool: Pool, volume: PoolVolume, expect: str | None
) -> Plan:
    """Do what ``plan_volume_absent`` says; return it."""
    todo = plan_volume_absent(libvirt, spec, pool, volume)
    return todo.carry_out(expect, lambda: libvirt.delete_volume(pool.name, volume.name))


def _awake(
    libvirt: Libvirt,
    kind: str,
    observe_and_plan: Callable[[], tuple[Observed, Plan]],
    expect: str | None,
    wake: Wake,
) -> tuple[Observed, Plan]:
    """Return what there is, and the plan: once more where libvirt had to be woken for that.

    It may then have what was not known, but no change that costs more than what was shown.
    """
    observed, todo = observe_and_plan()
    todo.refuse_stale(expect)
    if observed.answers or not todo:
        return observed, todo
    wake()
    libvirt.standing(kind)  # or its error
    observed, known = observe_and_plan()
    known.refuse_above(todo.disruption)
    return observed, known


def _observe_former(libvirt: Libvirt, kind: str, name: str) -> Observed:
    return _observe(libvirt, kind, name) if answers(libvirt, kind) else Observed(answers=False)


def _observe(
    libvirt: Libvirt,
    kind: str,
    name: str,
    desired: DesiredObject | None = None,
    *,
    folder: bool = False,
) -> Observed:
    standing = libvirt.standing(kind).get(name)
    if standing is None:
        return Observed(folder=folder)
    live = libvirt.xml(name, kind) if standing.active else None
    users: tuple[str, ...] = ()
    if live and (desired is None or desired_objects.restarts(desired, live)):
        find_users = _users_of_network if kind == "network" else _users_of_pool
        users = tuple(find_users(libvirt, name))
    defined = libvirt.xml(name, kind, inactive=True)
    return Observed(True, defined, live, standing.autostart, folder, users)


def _running(libvirt: Libvirt) -> Iterator[tuple[str, domain.Element]]:
    active = [name for name, state in libvirt.domains().items() if state.active]
    for name, text in libvirt.xmls(active).items():
        yield name, domain.parse(text, where=f"the domain {name}")


def _users_of_network(libvirt: Libvirt, name: str) -> Iterator[str]:
    for who, root in _running(libvirt):
        if name in format_objects.networks_of(root):
            yield who


def _users_of_pool(
    libvirt: Libvirt, name: str, paths: Iterable[str] | None = None
) -> Iterator[str]:
    """Yield the running domains, and for disks all else, that use volumes of a pool.

    ``paths`` are those of the volumes that count; unsaid: all.
    """
    chosen = libvirt.volumes(name) if paths is None else {Path(p).name: p for p in paths}
    real = {str(Path(path).resolve()) for path in chosen.values()}
    for who, root in _running(libvirt):
        named = {volume for pool, volume in format_objects.volumes_of(root) if pool == name}
        opened = {
            str(Path(p).resolve()) for p in format_objects.mentions(root) if p.startswith("/")
        }
        if named & set(chosen) or opened & real:
            yield who
    for path in chosen.values():
        yield from _users_of_disk(path)


def _users_of_disk(path: str) -> Iterator[str]:
    if Path(path).exists() and stat.S_ISBLK(Path(path).stat().st_mode):
        for usage in (blockdev.in_use(path), openers.opener(path)):
            if usage:
                yield f"{path} is {usage}"
