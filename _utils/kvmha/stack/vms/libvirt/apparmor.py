"""The AppArmor rules that QEMU needs beside those that libvirt writes for each domain."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from kvmha.core import files, marked_block

PROFILES = Path("/etc/apparmor.d/libvirt")
FOR_ALL_DOMAINS = Path("/etc/apparmor.d/local/abstractions/libvirt-qemu")
_ENABLED = Path("/sys/module/apparmor/parameters/enabled")
# libvirt loses a domain's rule for its macvtap device whenever it rewrites the profile, as after a
# backup, and the guest is cut off. Only root can open these devices; QEMU is handed its own.
_TAPS = ["/dev/tap[0-9]* rw,"]


def lacks_tap_rule() -> bool:
    """Return True if this host has AppArmor, and no lasting rule for macvtap devices."""
    is_enabled = (files.read(_ENABLED) or "").strip() == "Y"
    return is_enabled and marked_block.lines_of(files.read(FOR_ALL_DOMAINS) or "") != _TAPS


def add_tap_rule() -> None:
    """Add that rule. A running domain gets it when libvirt rewrites its profile."""
    text = marked_block.replace(files.read(FOR_ALL_DOMAINS) or "", _TAPS)
    files.write(FOR_ALL_DOMAINS, text, mode=0o644)


def allow_writes(uuid: str, paths: Sequence[str]) -> None:
    """Let the domain ``uuid`` get write access to the backing files ``paths``, if it has a profile.

    To keep the audit log quiet, libvirt's AppArmor profile has a deny rule for writes to each
    backing file. A deny rule overrides the permission that libvirt adds for a block commit or for
    removing a bitmap. So the deny rules for ``paths`` are removed first.
    """
    rules = PROFILES / f"libvirt-{uuid}.files"
    denials = {f'deny "{Path(path).resolve()}" w,' for path in paths}
    before = (files.read(rules) or "").splitlines(keepends=True)
    if (kept := [line for line in before if line.strip() not in denials]) != before:
        files.write(rules, "".join(kept))
