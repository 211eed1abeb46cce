"""Two corrections to the AppArmor profile that libvirt writes for a domain."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from kvmha.core import files
from kvmha.core.runner import Runner

PROFILES = Path("/etc/apparmor.d/libvirt")


@contextmanager
def writing(runner: Runner, uuid: str, paths: Sequence[str]) -> Iterator[None]:
    """Adjust the domain's AppArmor profile so the block may write the backing files ``paths``.

    To keep the audit log quiet, the profile denies writes to each backing file. That overrides the
    permission that libvirt adds for a commit or a bitmap's removal, so those rules are removed.
    libvirt may then rewrite the profile without its rules for the domain's macvtap devices, so
    these are restored afterwards. Does nothing if the domain ``uuid`` has no profile.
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
