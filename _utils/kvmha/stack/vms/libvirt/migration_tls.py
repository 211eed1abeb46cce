"""This node's certificate for migrations, and those that it trusts. See ADR 110.

QEMU reads the files at each migration, so running VMs and libvirt need no restart.
"""

from __future__ import annotations

import grp
import os
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

from kvmha.core import files
from kvmha.core.plan import Action, Change
from kvmha.model.vms.migration import QEMU_GROUPS
from kvmha.stack.vms.libvirt import format_x509

_HEADER = "# Written by kvmha for live migration.\n"
_SOURCE = "kvmha-migration.pem"  # replaced in one step; QEMU's files are derived from it
_TRUSTED = "ca-cert.pem"
_KEYS, _CERTIFICATES = ("server-key.pem", "client-key.pem"), ("server-cert.pem", "client-cert.pem")
_QEMU_FILES = (*_KEYS, *_CERTIFICATES, _TRUSTED)


class Certificates:
    """The directory from which QEMU takes them, given the settings of ``qemu.conf``."""

    def __init__(self, qemu_conf: Mapping[str, object], root: Path) -> None:
        # virQEMUDriverConfigSetDefaults in libvirt's qemu_conf.c
        special = "/etc/pki/libvirt-migrate"
        self.name = str(
            qemu_conf.get("migrate_tls_x509_cert_dir")
            or (special if files.below(root, special).exists() else "")
            or qemu_conf.get("default_tls_x509_cert_dir")
            or "/etc/pki/qemu"
        )
        self._folder = files.below(root, self.name)
        self._group = str(qemu_conf.get("group", ""))

    def are_foreign(self) -> bool:
        """Return True if the directory has a file that kvmha must not replace."""
        paths = [self._folder / name for name in _QEMU_FILES]
        return any(
            path.is_symlink() or not (files.read(path) or _HEADER).startswith(_HEADER)
            for path in paths
        )

    def authority(self) -> str:
        """Return the certificate by which others trust this node; nothing while QEMU has none."""
        return format_x509.body(self._source()[2]) if self._is_intact() else ""

    def trusted(self) -> dict[str, str]:
        """Return the authorities that QEMU accepts, by node."""
        return format_x509.parse_bundle(self._read(_TRUSTED))

    def changes(self, node: str, peers: Mapping[str, str]) -> list[Change]:
        """Return the changes that give ``node`` a certificate, and make it trust ``peers``."""
        changes = []
        if not self._source():
            new = f"a new key pair in {self.name}, which does not expire"
            changes.append(Change(Action.CREATE, "tls:certificate", None, new))
        elif not self._is_intact():
            changes.append(Change(Action.RUN, "tls:certificate", None, f"repair {self.name}"))
        old = {name: line for name, line in self.trusted().items() if name != node}
        if old != peers:
            changes.append(Change.between("tls:trusted", _describe(old), _describe(peers)))
        return changes

    def write(self, node: str, peers: Mapping[str, str]) -> None:
        """Carry out ``changes``."""
        if not self._source():
            files.write(self._folder / _SOURCE, format_x509.issue(), mode=0o600)
        key, certificate, authority = self._source()
        # Before version 10.2, QEMU looks for its own authority only among the first 16.
        trusted = format_x509.bundle({node: format_x509.body(authority), **peers})
        texts = {**dict.fromkeys(_KEYS, key), **dict.fromkeys(_CERTIFICATES, certificate)}
        for name, text in {**texts, _TRUSTED: trusted}.items():
            with files.replacing(self._folder / name, mode=0o640) as stream:
                os.fchown(stream.fileno(), -1, self._gid())
                stream.write(f"{_HEADER}{text}".encode())

    def removal(self) -> list[Change]:
        """Return the change that ``remove`` makes, if any."""
        if not (self._folder / _SOURCE).exists():
            return []
        return [Change(Action.DELETE, "tls:certificate", f"a key pair in {self.name}", None)]

    def remove(self) -> None:
        """Remove kvmha's files. The directory stays: libvirt may not start without it."""
        for name in filter(self._read, _QEMU_FILES):
            files.remove(self._folder / name)
        files.remove(self._folder / _SOURCE)

    def _source(self) -> list[str]:
        blocks = format_x509.blocks(files.read(self._folder / _SOURCE) or "")
        return blocks if len(blocks) == 3 else []

    def _read(self, name: str) -> str:
        """Return the content of one of QEMU's files, if kvmha has written it."""
        path = self._folder / name
        text = "" if path.is_symlink() else files.read(path) or ""
        return text.removeprefix(_HEADER) if text.startswith(_HEADER) else ""

    def _is_intact(self) -> bool:
        if not (source := self._source()):
            return False
        key, certificate, authority = source
        return (
            all(self._read(name) == key for name in _KEYS)
            and all(self._read(name) == certificate for name in _CERTIFICATES)
            and next(iter(self.trusted().values()), "") == format_x509.body(authority)
            and all(map(self._is_for_qemu, _QEMU_FILES))
        )

    def _is_for_qemu(self, name: str) -> bool:
        status = (self._folder / name).stat()
        return (status.st_gid, status.st_mode & 0o777) == (self._gid(), 0o640)

    def _gid(self) -> int:
        """Return the group as which QEMU runs."""
        if (number := self._group.removeprefix("+")).isdecimal():
            return int(number)
        for name in (self._group, *QEMU_GROUPS):
            with suppress(KeyError):
                return grp.getgrnam(name).gr_gid
        return os.getegid()


def _describe(by_node: Mapping[str, str]) -> str | None:
    shown = (f"{node} {format_x509.fingerprint(line)}" for node, line in by_node.items())
    return ", ".join(shown) or None
