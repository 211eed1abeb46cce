"""A VM's pillar entry, from the arguments of ``create_vm`` and ``set_vm``."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import field
from itertools import count, zip_longest
from typing import Any

import yaml

from kvmha.core import printable, secrets
from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.plan import Change
from kvmha.core.serialize import to_dict
from kvmha.stack.pillar.format_yaml import as_yaml

Entry = Mapping[str, Any]

_IMAGES = "salt://images/"
_KEY_TYPES = ("ssh-", "ecdsa-", "sk-")
_HAVE_COMMANDS = {
    "name": "rename a VM as in docs/how-to/vms.md#rename-a-vm",
    "state": "delete a VM with salt-run kvmha.delete_vm",
}


@immutable
class Options:
    """The settings that a command asks for. Empty ones leave the entry as it is.

    ``disks`` are sizes, and ``bridges`` those of the interfaces, both from the first one on.
    ``ssh_keys`` is the text of an ``authorized_keys`` file. ``settings`` has any keys of ``vms[]``.
    """

    memory: str | int = ""
    vcpus: int | None = None
    disks: Sequence[str] = ()
    bridges: Sequence[str] = ()
    tags: Sequence[str] | None = None
    image: str = ""
    ssh_keys: str = ""
    settings: Mapping[str, Any] = field(default_factory=dict)


def changed(entry: Entry, options: Options, defaults: Entry) -> dict[str, Any]:
    """Return ``entry`` with ``options``; ``defaults`` is the pillar key ``vm_defaults``.

    Applying the same options again changes nothing, so a killed command can be repeated.
    """
    own: dict[str, Any] = {}
    if options.memory != "":
        own["memory"] = options.memory
    if options.vcpus is not None:
        own |= {"vcpus": options.vcpus, "cores": None}
    if options.disks or options.image:
        own["disks"] = _disks(_items(entry, defaults, "disks"), options)
    if options.bridges:
        own["interfaces"] = _interfaces(_items(entry, defaults, "interfaces"), options.bridges)
    if options.tags is not None:
        own["tags"] = list(options.tags) or None
    if options.ssh_keys:
        own["seed"] = {"user_data": _cloud_config(options.ssh_keys)}
    settings = to_dict(options.settings)  # without Salt's classes
    _refuse_conflicts(own, settings)
    return _merged(_merged(entry, own), settings)


def _items(entry: Entry, defaults: Entry, key: str) -> list[dict[str, Any]]:
    """Return the disks or interfaces that the VM has, without a form's blank ones."""
    listed = defaults.get(key) if entry.get(key) in ("", None) else entry[key]
    places = ("file", "volume", "device", "bridge", "network")
    return [dict(it) for it in listed or () if it and any(map(it.get, places))]


def _disks(disks: Sequence[Entry], options: Options) -> list[dict[str, Any]]:
    taken = {str(disk.get("file", "")).partition(".")[0] for disk in disks}
    names = (f"disk{number}.qcow2" for number in count() if f"disk{number}" not in taken)
    listed = [
        dict(disk or {"file": next(names)}) | ({"size": size} if size else {})
        for disk, size in zip_longest(disks, options.disks)
    ]
    if options.image and not listed:
        raise KvmhaError("the disk for the image has no size", hint="add one, as in disk=40GiB")
    if options.image:
        is_whole = "://" in options.image or options.image.startswith("/")
        listed[0].pop("checksum", None)  # that of another image
        listed[0]["source"] = options.image if is_whole else _IMAGES + options.image
    return listed


def is_download(image: str) -> bool:
    """Return True if the argument ``image`` cannot be a path on the nodes."""
    is_name = "://" not in image and not image.startswith("/")
    return is_name or image.startswith(("salt://", "http://", "https://"))


def _interfaces(cards: Sequence[Entry], bridges: Sequence[str]) -> list[dict[str, Any]]:
    return [
        _merged(card or {}, {"bridge": bridge, "network": None} if bridge else {})
        for card, bridge in zip_longest(cards, bridges)
    ]


def _cloud_config(text: str) -> str:
    """Return cloud-init's user data that lets the keys in ``text`` log in as the default user."""
    keys = [it for it in map(str.strip, text.splitlines()) if it and not it.startswith("#")]
    if not keys or not all(map(is_public_key, keys)):
        hint = "name a public key's file, such as ~/.ssh/id_ed25519.pub"
        raise KvmhaError("ssh_key is not a public SSH key", hint=hint)
    return "#cloud-config\n" + yaml.safe_dump({"ssh_authorized_keys": keys}, width=math.inf)


def is_public_key(text: str) -> bool:
    """Return True if ``text`` begins like a public SSH key."""
    return text.startswith(_KEY_TYPES) and any(it.startswith("AAAA") for it in text.split()[1:2])


def _refuse_conflicts(own: Entry, settings: Entry) -> None:
    for key in (key for key in _HAVE_COMMANDS if key in settings):
        raise KvmhaError(f"settings cannot have the key {key}", hint=_HAVE_COMMANDS[key])
    for key in (key for key in own if key in settings):
        is_apart = isinstance(settings[key], Mapping) and isinstance(own[key], Mapping)
        if not (is_apart and own[key].keys().isdisjoint(settings[key])):
            hint = "use either that argument, or settings"
            raise KvmhaError(f"{key} is set both by settings and by another argument", hint=hint)


def _merged(entry: Entry, changes: Entry) -> dict[str, Any]:
    """Merge mappings key by key, and replace anything else; None removes a key."""
    result = dict(entry)
    for key, value in changes.items():
        if value is None:
            result.pop(key, None)
        elif isinstance(value, Mapping):
            old = result.get(key)
            result[key] = _merged(old if isinstance(old, Mapping) else {}, value)
        else:
            result[key] = value
    return result


def changes(vm: str, old: Entry, new: Entry) -> Iterator[Change]:
    """Yield a change for each key in which two entries of ``vm`` differ, without any secret."""
    for key in (key for key in {**old, **new} if old.get(key) != new.get(key)):
        before, after = (_text(key, entry) for entry in (old, new))
        after = f"{after} (changed)" if before == after else after
        yield Change.between(f"pillar:vms[{vm}].{key}", before, after)


def _text(key: str, entry: Entry) -> str | None:
    if key not in entry:
        return None
    value = secrets.without_secrets(entry[key], key)
    if value != entry[key] and not value:
        return secrets.HIDDEN
    if isinstance(value, dict | list):
        value = yaml.safe_dump(value, default_flow_style=True, sort_keys=False, width=math.inf)
    return printable.line(str(value).strip())


def lines(old: Entry, new: Entry) -> Iterator[str]:
    """Yield the lines of YAML that a person changes to turn the entry ``old`` into ``new``."""
    for key in (key for key in {**old, **new} if old.get(key) != new.get(key)):
        if key not in new:
            yield f"# remove {key}"
            continue
        value = secrets.without_secrets(new[key], key)
        yield from map(printable.line, as_yaml({key: value}).splitlines())
        if value != new[key]:
            yield f"# {key} also has texts that may be secret, and are not shown"
