"""The records of drills on the master: one JSON file for each, rewritten after every step."""

from __future__ import annotations

from pathlib import Path

from kvmha.core import files, records
from kvmha.core.errors import KvmhaError, of_system
from kvmha.operations.drills.record import DrillRecord


def folder_of(cachedir: str) -> Path:
    """Return the folder of the drill records, below Salt's ``cachedir``."""
    return Path(cachedir) / "kvmha" / "drills"


def write(folder: Path, record: DrillRecord) -> None:
    """Write ``record`` durably and with mode 0600, replacing its earlier version."""
    path = folder / f"{record.id}.json"
    files.write(path, records.text_of(record), mode=0o600)


def known(folder: Path) -> list[str]:
    """Return the ids of all records in ``folder``, the newest last; none without a folder."""
    files = [(path.stat().st_mtime_ns, path.stem) for path in folder.glob("*.json")]
    return [stem for _, stem in sorted(files)]


def read(folder: Path, drill: str = "") -> DrillRecord:
    """Return the record with the ID ``drill``, by default the newest.

    Raises KvmhaError when there is no such record, or it cannot be read.
    """
    ids = known(folder)
    if not ids:
        raise KvmhaError(f"no drill is recorded in {folder}", hint="run salt-run kvmha.drill first")
    if drill and drill not in ids:
        raise KvmhaError(
            f"drill {drill!r} is not recorded in {folder}",
            hint=f"latest records: {', '.join(ids[-9:])}",
        )
    path = folder / f"{drill or ids[-1]}.json"
    try:
        return records.parse(DrillRecord, path.read_text("utf-8", errors="replace"), path)
    except OSError as error:
        raise of_system(error) from None
