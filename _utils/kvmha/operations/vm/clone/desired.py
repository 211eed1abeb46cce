"""The domain and the pillar entry of a clone: the source's hardware, and a new identity."""

from __future__ import annotations

import copy
import hashlib
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from kvmha.core import printable
from kvmha.core.errors import InvalidInput, Refused, texts
from kvmha.core.immutable import immutable
from kvmha.core.secrets import REFERENCE
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.stack.pillar import load
from kvmha.stack.vm_backup import desired_domain
from kvmha.stack.vm_backup.format_records import SavedDisk
from kvmha.stack.vms.domain.desired import complete, find
from kvmha.stack.vms.domain.desired_disks import seed_drives, seed_texts
from kvmha.stack.vms.domain.desired_firmware import has_tpm
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.domain.pillar_entry import with_vm

# Keys of the source's entry that neither name it, nor let the clone delay or displace another VM.
_INHERITED = (
    "avoid", "pinned_to", "backup", "freeze", "migrate", "watchdog", "start_timeout",
    "stop_timeout", "migrate_to_timeout", "migrate_from_timeout", "monitor_interval",
    "monitor_timeout",
)  # fmt: skip
# Keys that nobody misses: they are the source's own past and state, or part of the domain.
_UNMISSED = ("former_names", "state", "stopped", "install", "os", "domain", "heartbeat")
_ADDRESSED_CHECKS = ("tcp", "http")
_SERIALS = "devices/disk/serial | devices/disk/wwn"


@immutable
class Clone:
    """A new ``vm`` with the domain ``root``; ``cluster`` is the pillar with its ``entry``."""

    cluster: ClusterSpec
    vm: Vm
    root: Element
    entry: Mapping[str, Any]
    notes: tuple[str, ...]


def design(
    cluster: ClusterSpec,
    document: Mapping[str, Any],
    source: Vm,
    *,
    original: Element,
    disks: Sequence[SavedDisk],
    folder: str,
) -> Clone:
    """Return the clone in ``folder`` of the domain ``original``; Refused if it would be invalid."""
    saved, name = copy.deepcopy(original), folder.rpartition("/")[2]
    for drive in [*seed_drives(saved, cluster, source), *saved.xpath("devices/disk[not(source)]")]:
        drive.getparent().remove(drive)
    root, left_out = desired_domain.hardware(saved, name, disks)
    desired_domain.identify(cluster, root, saved, is_clone=True)
    _renew_serials(root)
    desired_domain.place(root, saved, folder, disks)
    written = next(it for it in document["vms"] if str(it["name"]) == source.name)
    entry = desired_domain.entry(cluster, root, saved, disks, is_clone=True)
    entry |= printable.data(_inherited(source, written))  # YAML cannot write Salt's own mappings
    try:
        vm = find(load(with_vm(document, entry)[0]), name)
    except InvalidInput as error:
        reasons = "; ".join(texts(error.problems))
        raise Refused(f"the pillar entry of {name} would be invalid: {reasons}") from None
    cluster = replace(cluster, vms=(*cluster.vms, vm))
    notes = _notes(source, root, [*left_out, *_dropped(written, entry)])
    return Clone(cluster, vm, complete(cluster, vm, root, {}), entry, tuple(notes))


def _renew_serials(root: Element) -> None:
    """A WWN has 16 digits, of which the first is its format."""
    for element in root.xpath(_SERIALS):
        digest = hashlib.sha256(f"{root.findtext('uuid')}/{element.text}".encode()).hexdigest()
        element.text = f"5{digest[:15]}"


def _inherited(source: Vm, written: Mapping[str, Any]) -> dict[str, Any]:
    settings = {key: written[key] for key in _INHERITED if key in written}
    if source.monitor and (source.monitor.guest_agent or source.monitor.serial):
        checks = written["monitor"].items()
        settings["monitor"] = {key: it for key, it in checks if key not in _ADDRESSED_CHECKS}
    if seed_texts(source):  # the entry is printed and recorded, and inline text may have passwords
        is_reference = source.seed.user_data.startswith((REFERENCE, "salt://"))
        settings["seed"] = {"user_data": source.seed.user_data if is_reference else "#cloud-config"}
    return settings


def _dropped(written: Mapping[str, Any], entry: Mapping[str, Any]) -> Iterator[str]:
    for key, value in written.items():
        if value and key in ("monitor", "seed"):
            kept = entry.get(key, {})
            yield from (f"{key}.{part}" for part in value if kept.get(part) != value[part])
        elif value and key not in (*entry, *_UNMISSED):
            yield key


def _notes(source: Vm, root: Element, left_out: Sequence[str]) -> Iterator[str]:
    name, same = root.findtext("name"), ["passwords", "machine ID or Windows SID"]
    if left_out:
        yield f"not taken from {source.name}: {', '.join(left_out)}"
    if root.xpath(_SERIALS):
        yield f"the disks of {name} get new serial numbers, and so new names in /dev/disk/by-id"
    if seed_texts(source):
        yield f"cloud-init sets up {name} as a new instance"
    else:
        same += ["host name", "SSH host keys"]
    if has_tpm(root):
        same.append("TPM keys")
    yield (
        f"the guest keeps the {', '.join(same)} and any static addresses of {source.name}: "
        "see docs/how-to/clone-vm.md"
    )
