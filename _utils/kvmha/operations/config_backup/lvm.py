"""Backing up a volume group's LVM metadata, and restoring removed logical volumes from it."""

from __future__ import annotations

import re
import tempfile

from kvmha.core import files
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.runner import Runner
from kvmha.stack.storage.lvm import format_conf as lvm_conf

# Lines that record when and where vgcfgbackup ran; those about volumes are indented.
_OF_THE_RUN = re.compile(r"^(# Generated|description|creation_).*\n", re.MULTILINE)
_INCIDENTAL = ("/seqno", "/device")  # a counter of writes, and the kernel's name on one node


def read(runner: Runner, group: str) -> str | None:
    """Return the metadata of ``group`` as vgcfgbackup(8) writes it; None if that fails."""
    with tempfile.TemporaryDirectory(prefix="kvmha-") as folder:
        path = f"{folder}/metadata"
        runner.attempt(["vgcfgbackup", "--readonly", "--file", path, group], timeout=30)
        text = files.read(path)
    return text and _OF_THE_RUN.sub("", text)


def plan(runner: Runner, group: str, saved: str) -> Plan:
    """Plan to recreate the removed logical volumes from the ``saved`` metadata.

    If the metadata differs in any other way, the plan has only a note.
    """
    current, old = _settings(read(runner, group) or ""), _settings(saved)
    lost = sorted(_volumes(old) - _volumes(current))
    kept = {path: value for path, value in old.items() if _volume(path) not in lost}
    if kept != current:
        why = "the volume group cannot be read, or has changes that older metadata would destroy"
        hint = "see docs/how-to/config-backup.md#lvm-metadata"
        return Plan(notes=(f"lvm/{group} differs, and is not restored: {why}; {hint}",))
    text = "on its former extents; its data is intact unless they were reused or discarded"
    changes = tuple(Change(Action.CREATE, f"lvm:{group}/{name}", None, text) for name in lost)
    unlocked = "run no LVM command on any node meanwhile: vgcfgrestore takes no cluster-wide lock"
    return Plan(changes, notes=(unlocked,) if lost else ())


def apply(runner: Runner, group: str, saved: str) -> None:
    """Restore removed volumes with vgcfgrestore. Active ones keep their extents and stay up."""
    if not plan(runner, group, saved):
        return
    with tempfile.TemporaryDirectory(prefix="kvmha-") as folder:
        files.write(f"{folder}/metadata", saved)
        runner.run(["vgcfgrestore", "--yes", "--file", f"{folder}/metadata", group])


def _settings(text: str) -> dict[str, str]:
    settings = lvm_conf.parse(text)
    return {path: value for path, value in settings.items() if not path.endswith(_INCIDENTAL)}


def _volumes(settings: dict[str, str]) -> set[str]:
    return set(map(_volume, settings)) - {""}


def _volume(path: str) -> str:
    return path.partition("/logical_volumes/")[2].partition("/")[0]
