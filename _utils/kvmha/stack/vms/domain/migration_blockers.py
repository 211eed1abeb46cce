"""Finds the devices and settings in a domain XML that prevent live migration on any host.

Sources: qemuMigrationSrcIsAllowed in libvirt's src/qemu/qemu_migration.c, and the callers of
migrate_add_blocker in QEMU.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

Version = tuple[int, ...]

# QEMU unplugs a card that is teamed with a virtio one; a vendor's VFIO driver may migrate.
_PCI = "[not(teaming/@type='transient')][not(driver/@model)]"
_FORMATS = " or ".join(
    f"driver/@type='{name}'" for name in ("qcow", "vmdk", "vdi", "vpc", "vhdx", "parallels")
)
_NEVER = {
    f"devices/hostdev[@type='pci']{_PCI}": "a passed-through PCI device",
    f"devices/interface[@type='hostdev']{_PCI}": "a passed-through network card",
    "devices/tpm/backend[@type='passthrough']": "a passed-through TPM",
    "devices/shmem[not(@role='master')]": "shared memory without the role master",
    "devices/disk/transient": "a transient disk",
    f"devices/disk[source][{_FORMATS}]": "a disk image that is neither raw nor qcow2",
    "devices/video/model/acceleration[@accel3d='yes']": "3D acceleration",
    "devices/memory[@model='sgx-epc']": "SGX memory",
    "launchSecurity": "encrypted memory (launchSecurity)",
    "features/hyperv[@mode='passthrough']": "Hyper-V enlightenments in the mode passthrough",
    "cpu/feature[@name='invtsc'][not(@policy='disable' or @policy='forbid')]"
    "[not(../../clock/timer[@name='tsc']/@frequency)]": "the CPU feature invtsc, but no frequency "
    "for the timer tsc",
}
# Devices that libvirt refuses to migrate before the given version. From then on, QEMU decides.
_SINCE = {
    "devices/hostdev[not(@type='usb')][not(teaming)]": ((8, 6), "a passed-through device"),
    "devices/interface[@type='vdpa']": ((8, 6), "a vDPA card"),
    "devices/filesystem/driver[@type='virtiofs']": ((10, 6), "a virtiofs folder"),
}
_UP_TO_QEMU = (
    "devices/hostdev | devices/filesystem | devices/disk[@type='vhostuser' or target/@bus='nvme']"
    " | devices/interface[@type='hostdev' or @type='vdpa' or @type='vhostuser']"
    " | cpu[@migratable='off'] | *[local-name()='commandline' or local-name()='override']"
)
_SHARED_TPM = {"libvirt": (8, 10), "swtpm": (0, 8)}
TPM_NEEDS = "libvirt 8.10, swtpm 0.8 and one user id for swtpm"


def certain(root: Any) -> list[str]:
    """Describe the domain's devices and settings that no libvirt or QEMU can migrate live."""
    return [text for path, text in _NEVER.items() if root.xpath(path)]


def too_new(root: Any, libvirt: Version) -> Iterator[str]:
    """Describe the domain's devices that need a newer version than ``libvirt`` to migrate live."""
    for path, (since, text) in _SINCE.items():
        if libvirt < since and root.xpath(path):
            yield f"{text}, which needs libvirt {_dotted(since)} to migrate"


def is_up_to_qemu(root: Any) -> bool:
    """Return True if only the running QEMU knows whether a device of the domain can migrate."""
    return bool(root.xpath(_UP_TO_QEMU))


def shared_tpm(**versions: Version) -> str:
    """Return why these versions cannot migrate a TPM with state on shared storage, or "".

    The keywords are ``libvirt`` and ``swtpm``.
    """
    old = [
        f"{name} {_dotted(since)}, not {_dotted(versions[name])}"
        for name, since in _SHARED_TPM.items()
        if versions[name] < since
    ]
    return f"a TPM with its state on shared storage needs {' and '.join(old)}" if old else ""


def version_in(output: str) -> Version:
    """Return the version that a program has printed for ``--version``."""
    number = re.search(r"\d+(\.\d+)+", output)
    return tuple(map(int, number[0].split("."))) if number else (0,)


def _dotted(version: Version) -> str:
    return ".".join(map(str, version))
