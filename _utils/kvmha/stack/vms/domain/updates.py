"""The devices that a running domain keeps while their other end changes: drives and cards.

libvirt refuses an update that differs in anything else, so each begins with the running device.
Source: qemuDomainChangeDiskLive and qemuDomainChangeNet in libvirt's src/qemu/.
"""

from __future__ import annotations

import copy
from collections.abc import Callable, Iterator
from typing import NamedTuple

from lxml import etree

from kvmha.core.xml_text import select
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.desired_cdrom import drive_of, medium_in
from kvmha.stack.vms.domain.desired_disks import SEED
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.domain.merge import merge, owned

PARTS = ("source", "vlan", "virtualport")  # that an update replaces
_DRIVE = "self::disk[@device='cdrom'][@type='file']"
_CARD = "self::interface[@type='bridge' or @type='network'][mac]"
_EMPTY = "no CD"


class Update(NamedTuple):
    """The device ``name`` is ``running``, and becomes ``wanted``.

    If ``old`` and ``new`` are equal, there is nothing to do, and no reason for a restart.
    """

    name: str
    running: Element
    wanted: Element
    old: str
    new: str


def media(running: Element, desired: Element, exists: Callable[[str], bool]) -> Iterator[Update]:
    """Yield the CD drives. An optional image is inserted only once it ``exists``."""
    for name, have, want in _pairs(running, desired, _DRIVE):
        old, new = medium_in(have), medium_in(want)
        is_ours = have is drive_of(running) or f"{name}.source@file" in owned(running)
        if any(path.endswith(f"/{SEED}") for path in (old, new)) or not (new or is_ours):
            continue
        drive = _with_parts(have, want, "source", "backingStore")
        drive.find("target").attrib.pop("tray", None)
        for driver in drive.iterfind("driver"):  # libvirt forgets the format of an empty drive
            driver.set("type", select(want, "string(driver/@type)") or "raw")
        if new not in ("", old) and select(want, "source[@startupPolicy='optional']"):
            new = new if exists(new) else old
        yield Update(name, have, drive, old or _EMPTY, new or _EMPTY)


def cards(running: Element, desired: Element) -> Iterator[Update]:
    """Yield the cards that get another bridge, network or VLAN."""
    for name, have, want in _pairs(running, desired, _CARD):
        old, new = _connection(have), _connection(want)
        # A running card also shows the VLAN of its network, which a merge keeps.
        if old == new or old == _connection(domain.devices_by_name(merge(running, desired))[name]):
            continue
        kinds = {select(card, "string(virtualport/@type)") for card in (have, want)}
        port = ["virtualport"] if len(kinds) > 1 else []  # else it must keep its ID
        card = _with_parts(have, want, "source", "vlan", *port)
        card.set("type", want.get("type"))
        yield Update(name, have, card, old, new)


def _pairs(running: Element, desired: Element, kind: str) -> Iterator[tuple[str, Element, Element]]:
    present = domain.devices_by_name(running)
    for name, want in domain.devices_by_name(desired).items():
        if name in present and select(want, kind) and select(present[name], kind):
            yield name, present[name], want


def _with_parts(have: Element, want: Element, *tags: str) -> Element:
    device = copy.deepcopy(have)
    etree.strip_elements(device, *tags)
    device.extend(map(copy.deepcopy, want.iterchildren(*tags)))
    return device


def _connection(card: Element) -> str:
    kind = "network" if select(card, "source/@network") else "bridge"
    source = " ".join(select(card, f"source/@{kind}") + select(card, "source/@portgroup"))
    tags = " ".join(select(card, "vlan/tag/@id"))
    return f"{kind} {source} with VLAN {tags}" if tags else f"{kind} {source}"
