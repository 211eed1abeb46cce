"""Edits a domain's AppArmor profile so that QEMU can write to the backing files of its disks."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from kvmha.core import files
from kvmha.core.runner import Runner

PROFILES = Path("/etc/apparmor.d/libvirt")


@contextmanager
def writing(runner: Runner, uuid: str, paths: Sequence[str]) -> Iterator[None]:
    """Let the domain write to the backing files ``paths`` during the ``with`` block.

    To keep the audit log quiet, libvirt's AppArmor profile has a deny rule for writes to each
    backing file. A deny rule overrides the permission that libvirt adds for a block commit or for
    removing a bitmap. So the deny rules for ``paths`` are removed first.

    During the block, libvirt may rewrite the profile and lose the rules for the domain's macvtap
    devices. Lost rules are restored afterwards. Does nothing if the domain ``uuid`` has no profile.
    """
    rules = PROFILES / f"libvirt-{uuid}.files"
    denials = {f'deny "{Path(path).resolve()}" w,' for path in paths}
    before = _lines(rules)
    if (kept := [line for line in before if line.strip() not in denials]) != before:
        files.write(rules, "".join(kept))
    try:
        yield
    finally:
        after = _lines(rules)
        taps = [line for line in before if line.strip().startswith('"/dev/tap')]
        if after and (lost := [line for line in taps if line not in after]):
            files.write(rules, "".join([*after, *lost]))
            runner.run(["apparmor_parser", "--replace", "--skip-cache", str(rules.with_suffix(""))])


def _lines(path: Path) -> list[str]:
    return (files.read(path) or "").splitlines(keepends=True)
