"""Plans how a host moves a VM's UEFI variables and TPM state into the VM's shared folder."""

from __future__ import annotations

import uuid

from kvmha.core import values
from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Disruption, Plan, restart_command
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.stack.vms.domain import desired as domain
from kvmha.stack.vms.domain import desired_firmware
from kvmha.stack.vms.domain.desired_firmware import STORES, TPMS
from kvmha.stack.vms.domain.desired_hardware import WINDOWS
from kvmha.stack.vms.domain.format import Element

HOW_TO = "docs/how-to/domains.md"


@immutable
class Wanted:
    """The UEFI and TPM state that belongs in a VM's folder.

    ``store`` is the file name of its NVRAM, and ``tpm`` the UUID by which libvirt finds its TPM;
    each is empty if there is none. ``elsewhere`` lists state paths that other hosts cannot reach.
    """

    store: str = ""
    tpm: str = ""
    elsewhere: tuple[str, ...] = ()


@immutable
class Observed:
    """The UEFI and TPM state of a VM that was found on one host.

    ``store`` (NVRAM) and ``tpm`` are True if the host has local state that the VM's folder lacks.
    ``store_runs`` and ``tpm_runs`` are True if the running VM uses it. ``swtpm_ids`` are the user
    ids of the owner of the TPM state in the folder, and of swtpm on this host.
    """

    store: bool = False
    store_runs: bool = False
    tpm: bool = False
    tpm_runs: bool = False
    linked: bool = False
    apparmor: bool = False
    swtpm_ids: tuple[int, ...] = ()


def may_have(spec: ClusterSpec, vm: Vm, stored: str = "") -> bool:
    """Return False if neither the pillar nor the XML ``stored`` can give ``vm`` UEFI or a TPM."""
    is_named = any(word in stored for word in ("firmware", "loader", "nvram", "tpm", WINDOWS))
    return bool(is_named or vm.domain or WINDOWS in (vm.os, spec.vm_defaults.os))


def features(spec: ClusterSpec) -> list[str]:
    """Return the optional package groups (``uefi``, ``tpm``) that the VMs need."""
    roots = (domain.complete(spec, vm, None, None) for vm in spec.vms if may_have(spec, vm))
    return [name for root in roots for name in desired_firmware.features(root)]


def wanted(spec: ClusterSpec, vm: Vm, root: Element) -> Wanted:
    """Return where the final domain XML ``root`` keeps its UEFI variables and TPM state."""
    store = desired_firmware.store_name(root, spec.folder_of(vm))
    chosen = [] if store else [desired_firmware.store_path(root)]
    chosen += root.xpath(f"{desired_firmware.EMULATED}/source/@path")
    mounts = tuple(f"{filesystem.mount}/" for filesystem in spec.storage.filesystems)
    return Wanted(
        store,
        str(uuid.UUID(root.findtext("uuid").strip())) if desired_firmware.has_tpm(root) else "",
        tuple(str(path) for path in chosen if path and not path.startswith(mounts)),
    )


def plan(spec: ClusterSpec, vm: Vm, state: Wanted, here: Observed) -> Plan:
    """Plan to move this host's UEFI and TPM state into the folder of ``vm``.

    The plan's impact describes the restrictions until the VM's next start, such as that it cannot
    migrate live.
    """
    folder, address = spec.folder_of(vm), f"domain:{vm.name}"
    changes, impact = [], []
    notes = [
        f"{path} is not on a cluster filesystem, and does not follow {vm.name}: see {HOW_TO}"
        for path in state.elsewhere
    ]
    if here.store:
        changes.append(Change(Action.UPDATE, f"{address}:uefi", f"{STORES}/{state.store}", folder))
    if here.store and here.store_runs:
        impact.append(
            f"until its next start, the UEFI variables of {vm.name} are only copied: if its host "
            f"fails, it loses those of the last {values.duration(vm.monitor_interval)}"
        )
    if here.tpm:
        cost = Disruption.RELOAD if here.tpm_runs else Disruption.NONE
        changes.append(Change(Action.UPDATE, f"{address}:tpm", f"{TPMS}/{state.tpm}", folder, cost))
    elif state.tpm and not here.linked:
        link = f"link to {folder}/tpm" + (", with a rule for AppArmor" if here.apparmor else "")
        changes.append(Change(Action.CREATE, f"{address}:tpm", None, link))
    if here.tpm and here.tpm_runs:
        impact.append(f"the TPM of {vm.name} pauses briefly, and then writes to the VM's folder")
        if spec.migrates(vm):
            impact.append(
                f"{vm.name} cannot migrate live until its next start: {restart_command(vm.name)}"
            )
    if (here.store and not here.store_runs) or (here.tpm and not here.tpm_runs):
        notes.append(
            f"state that {vm.name} does not use now is kept in {folder}/found; its next start "
            "takes the newest, unless the folder has such state already"
        )
    if spec.migrates(vm) and len(set(here.swtpm_ids)) > 1:
        notes.append(
            f"{vm.name} can start here, but not migrate to here: its TPM belongs to user id "
            f"{here.swtpm_ids[0]}, and swtpm runs as {here.swtpm_ids[1]}: "
            f"see {HOW_TO}#migrate-a-tpm-live"
        )
    return Plan(tuple(changes), notes=tuple(notes), impact=tuple(impact))
