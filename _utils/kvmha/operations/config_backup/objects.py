"""The objects in a configuration backup: texts with names such as ``cib`` or ``domain/web1``."""

from __future__ import annotations

import difflib
import hashlib
import json
import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import Any

from lxml import etree

from kvmha.core import secrets, xml_text
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Change, differences
from kvmha.stack.corosync import diff as corosync_diff
from kvmha.stack.corosync import format_conf as corosync_conf
from kvmha.stack.pacemaker.cib import versions
from kvmha.stack.pacemaker.cib.document import SECRET
from kvmha.stack.vms.domain import format as domain

Objects = Mapping[str, str]

OF_NODE = ("corosync.conf", "authkey", "sbd", "cluster.conf")  # followed by the node's name
OF_VM = ("domain", "disks.json")  # followed by the VM's
# Kinds of object that are saved and compared but never restored, with advice for the user.
BY_HAND = {
    "pillar": "edit the pillar, or the next deployment applies it again",
    "vms": "unpack the backup, and copy the file to the cluster's folder vms on the master",
    "saved-vms": "unpack the backup, and copy the file to the master's folder saved-vms",
    "sbd-header": "a deployment writes the header that the pillar describes",
}
_NOT_SHOWN = ("authkey", "vms", "saved-vms")  # a VM's file may have secrets
_OWNER = re.compile(r"\w[\w.:@+-]*")


def kind_of(name: str) -> str:
    """Return the part of an object's name before the slash: ``domain`` for ``domain/web1``."""
    return name.partition("/")[0]


def may_come_from(node: str, name: str) -> bool:
    """Return True if ``node`` may supply a backup object called ``name``.

    The name must be checked, because it becomes a file path when the backup is unpacked.
    """
    kind, _, owner = name.partition("/")
    if kind in OF_NODE:
        return owner == node
    is_shared = kind in ("lvm", "sbd-header", *OF_VM)
    return name == "cib" or (is_shared and bool(_OWNER.fullmatch(owner)))


def select(objects: Objects, only: str) -> dict[str, str]:
    """Filter a backup's objects by ``only``: one name, one kind, or empty for all."""
    wanted = "cib" if only.removeprefix("cib/") not in ("", only) else only
    selected = {name: text for name, text in objects.items() if wanted in ("", name, kind_of(name))}
    if not selected:
        raise KvmhaError(f"the backup has no {only!r}", hint=f"it has: {', '.join(objects)}")
    return selected


def plain(name: str, text: str) -> str:
    """Return a backup object in its native format: the CIB loses kvmha's password markers."""
    if name != "cib":
        return text
    configuration = xml_text.parse(text, name)
    etree.strip_attributes(configuration, SECRET)
    return xml_text.indented(configuration)


def diff(old: Objects, new: Objects) -> list[Change]:
    """Return the differences between two backups, value by value; secrets are hidden."""
    return [
        change
        for name in sorted({*old, *new})
        for change in of_object(name, old.get(name), new.get(name))
    ]


def of_object(name: str, old: str | None, new: str | None) -> list[Change]:
    """Return the differences between two versions of a backup object; None means absent."""
    if old == new:
        return []
    if old is not None and new is not None and kind_of(name) not in _NOT_SHOWN:
        with suppress(KvmhaError, ValueError):  # one of them is damaged
            return list(_parsed(name, old, new))
    return [Change.between(name, _summary(name, old), _summary(name, new))]


def _summary(name: str, text: str | None) -> str | None:
    if text is None:
        return None
    data = text.encode(errors="surrogateescape")
    is_key = kind_of(name) == "authkey"
    return hashlib.sha256(data).hexdigest()[:8] if is_key else f"{len(data)} bytes"


def _parsed(name: str, old: str, new: str) -> Iterator[Change]:
    kind, _, owner = name.partition("/")
    if kind == "cib":
        yield from versions.diff(xml_text.parse(old, name), xml_text.parse(new, name))
    elif kind == "domain":
        yield from domain.diff(owner, domain.parse(old), domain.parse(new))
    elif kind == "corosync.conf":
        was, now = map(corosync_conf.parse, (old, new))
        for change in corosync_diff.diff(was, now, running=False):
            yield Change.between(change.address.replace(kind, name, 1), change.old, change.new)
    elif kind in ("pillar", "disks.json"):
        before, after = (
            dict(_leaves(secrets.without_secrets(json.loads(text)), "")) for text in (old, new)
        )
        yield from differences(f"{name}:", before, dict.fromkeys(before) | after)
    else:
        yield from _lines(name, old.splitlines(), new.splitlines())


def _leaves(data: Any, path: str) -> Iterator[tuple[str, str | None]]:
    if isinstance(data, dict):
        for key, value in data.items():
            yield from _leaves(value, f"{path}.{key}".lstrip("."))
    elif isinstance(data, list):
        for index, item in enumerate(data):
            label = item.get("name", index) if isinstance(item, dict) else index
            yield from _leaves(item, f"{path}[{label}]")
    else:
        yield path, secrets.shown("", str(data))


def _lines(name: str, old: list[str], new: list[str]) -> Iterator[Change]:
    for verb, begin, end, first, last in difflib.SequenceMatcher(None, old, new).get_opcodes():
        if verb != "equal":
            was, now = (
                "; ".join(map(str.strip, part)) for part in (old[begin:end], new[first:last])
            )
            yield Change.between(f"{name}:line {first + 1}", was or None, now or None)
