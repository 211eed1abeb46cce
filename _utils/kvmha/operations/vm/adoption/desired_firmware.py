"""The UEFI firmware and the emulated TPM of a domain that is adopted."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from kvmha.core import values
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.stack.vms.actions.firmware.desired import HOW_TO
from kvmha.stack.vms.domain import desired_firmware as firmware
from kvmha.stack.vms.domain.format import Element

_WORDS = {"uefi": "UEFI firmware", "tpm": "swtpm"}


def store_moves(spec: ClusterSpec, root: Element) -> bool:
    """Return True if the adoption moves the variable store to the VM's folder, or has done so."""
    folders = (f"{item.mount}/{root.findtext('name')}" for item in spec.storage.filesystems)
    return any(firmware.store_name(root, folder) for folder in folders)


def problems(
    spec: ClusterSpec, root: Element, lacks: Mapping[str, Mapping[str, Sequence[str]]]
) -> list[str]:
    """Return why the firmware or TPM of ``root`` would not be there after a failover."""
    mounts = tuple(f"{filesystem.mount}/" for filesystem in spec.storage.filesystems)
    local = [
        f"TPM state: {path} is not on shared storage (hint: shut the VM down, move it to "
        f"{' or '.join(mounts)}, then update the path with virsh edit)"
        for path in root.xpath(f"{firmware.EMULATED}/source/@path")
        if not path.startswith(mounts)
    ]
    minions = {node.name: node.minion_id for node in spec.nodes}
    return local + [
        f"{_WORDS[feature]} is missing on {node} (hint: salt {minions.get(node, node)} "
        f"pkg.install pkgs='[{', '.join(packages)}]')"
        for feature in firmware.features(root)
        for node, missing in lacks.items()
        if (packages := missing.get(feature))
    ]


def notes(spec: ClusterSpec, vm: Vm, root: Element, *, live: bool) -> list[str]:
    """Return which state moves, and what holds for a VM that is not restarted."""
    folder, lines = spec.folder_of(vm), []
    if store_moves(spec, root):
        copied = (
            f"; until the next VM start they are only copied, every "
            f"{values.duration(vm.monitor_interval)} and at its stop"
        )
        lines.append(f"the UEFI variables move to {folder}{copied if live else ''}")
    if firmware.has_tpm(root):
        bound = f"; the VM cannot migrate live until its next start, see {HOW_TO}"
        lines.append(f"the TPM state moves to {folder}{bound if live else ''}")
    return lines
