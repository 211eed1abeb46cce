"""The domain XML settings that keep a VM's UEFI variables and TPM state in its folder."""

from __future__ import annotations

import re
import uuid

from lxml import etree

from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.stack.vms.domain.format import Element, add

# Where libvirt keeps them on each host.
STORES = "/var/lib/libvirt/qemu/nvram"
TPMS = "/var/lib/libvirt/swtpm"
EMULATED = "devices/tpm/backend[@type='emulator']"


def in_folder(root: Element, spec: ClusterSpec, vm: Vm) -> Element:
    """Edit the domain XML ``root`` to keep UEFI and TPM state in the VM's folder; return it.

    A path that the user has chosen is kept. A domain without such state is not changed.
    """
    folder, system = spec.folder_of(vm), root.find("os")
    if store := store_name(root, folder):
        _set_store(system, f"{folder}/{store}")
    elif not is_uefi(root) and store_path(root).startswith(f"{folder}/{vm.name}_VARS."):
        for left in system.xpath("nvram | loader[not(text())]"):  # libvirt would refuse them
            system.remove(left)
    for backend in root.iterfind(EMULATED):
        backend.set("persistent_state", "yes")
        if root.find("uuid") is None:  # libvirt finds the TPM by it
            identity = etree.Element("uuid")
            name = f"urn:kvmha:{spec.cluster.first_name}/{vm.first_name}"
            identity.text = str(uuid.uuid5(uuid.NAMESPACE_URL, name))
            root.find("name").addnext(identity)
    return root


def is_uefi(root: Element) -> bool:
    """Return True if the domain boots with UEFI firmware."""
    return bool(root.xpath("os[@firmware='efi'] | os/loader[@type='pflash'][text()]"))


def store_path(root: Element) -> str:
    """Return the file that the domain names for its UEFI variables, or nothing."""
    return str(root.xpath("string(os/nvram/source/@file)") or root.findtext("os/nvram", "")).strip()


def store_name(root: Element, folder: str) -> str:
    """Return the name of the NVRAM file that kvmha keeps in ``folder``, or an empty string.

    Only a file with libvirt's default name counts. Any other may be shared with other domains, and
    is left alone.
    """
    has_none = "os/loader[@stateless='yes' or @readonly='no'] | os/nvram[@type!='file']"
    if not is_uefi(root) or root.xpath(has_none):
        return ""
    name, path = root.findtext("name"), store_path(root)
    if not path:
        is_qcow2 = root.xpath("os/*[self::loader or self::nvram][@format='qcow2']")
        return f"{name}_VARS.{'qcow2' if is_qcow2 else 'fd'}"
    place, _, file = path.rpartition("/")
    is_own = re.fullmatch(rf"{re.escape(name)}_VARS\.[a-z0-9.]+", file)
    return file if is_own and place in (STORES, folder) else ""


def has_tpm(root: Element) -> bool:
    """Return True if the domain has an emulated TPM with its state at libvirt's default path."""
    return bool(root.xpath(f"{EMULATED}[not(source)]"))


def features(root: Element) -> list[str]:
    """Return the optional package groups (``uefi``, ``tpm``) that the domain needs."""
    needed = {"uefi": is_uefi(root), "tpm": root.find(EMULATED) is not None}
    return [name for name, is_needed in needed.items() if is_needed]


def _set_store(system: Element, path: str) -> None:
    if system.find("loader") is None:
        # libvirt 8.0 reads <nvram> only beside a <loader>. This one restricts no firmware.
        add(system, "loader", stateless="no")
    nvram = system.find("nvram")
    if nvram is None:
        add(system, "nvram", path)
    elif nvram.find("source") is None:
        nvram.text = path
    else:
        nvram.find("source").set("file", path)
