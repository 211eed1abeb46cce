"""Reads and writes a VM's UEFI variables and TPM state, to copy them to a backup or another VM."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from kvmha.core import files
from kvmha.stack.vms.domain.desired_firmware import store_path
from kvmha.stack.vms.domain.format import Element

_TPM_STATE = re.compile(r"tpm/tpm(2|1\.2)/tpm[\w.-]*", re.ASCII)  # not swtpm's lock, nor its TMP*


@dataclass(frozen=True, repr=False)
class FirmwareState:
    """The contents of a VM's UEFI variable store and TPM state files.

    ``tpm`` is keyed by each file's path relative to the VM's folder.
    """

    variables: bytes
    tpm: Mapping[str, bytes]

    @classmethod
    def read(cls, folder: Path, store: Path) -> FirmwareState:
        """Read the TPM in ``folder`` and the variables in ``store``; either may be missing."""
        names = sorted(str(path.relative_to(folder)) for path in folder.glob("tpm/*/*"))
        tpm = {name: _content(folder / name) for name in filter(_TPM_STATE.fullmatch, names)}
        return cls(_content(store), {name: data for name, data in tpm.items() if data})

    def write(self, folder: Path, store: Path) -> None:
        """Write the TPM into ``folder``, and the variables to ``store``."""
        if self.variables:
            files.write(store, self.variables, mode=0o600)
        for name, data in self.tpm.items():
            files.make_folder((folder / name).parent, mode=0o711)
            files.write(folder / name, data, mode=0o600)
            files.sync(folder / "tpm")


def default_store(vm: str, root: Element) -> str:
    """Return libvirt's default name for the NVRAM file of the domain ``root``."""
    is_qcow2 = root.xpath("os/*[self::loader or self::nvram][@format='qcow2']")
    return f"{vm}_VARS.{'qcow2' if is_qcow2 else 'fd'}"


def store_of(folder: Path, root: Element) -> Path:
    """Return the path of the NVRAM file of the domain ``root``, whose VM is in ``folder``."""
    return folder / (store_path(root) or default_store(folder.name, root))


def _content(path: Path) -> bytes:
    try:
        with files.reading(path) as stream:
            return stream.read()
    except FileNotFoundError:
        return b""
