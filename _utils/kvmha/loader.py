"""Where Salt finds our modules when this library was installed by pip (entry point salt.loader)."""

from __future__ import annotations

from pathlib import Path

_HERE = Path(__file__).parent


def dirs() -> dict[str, list[str]]:
    """Return kind -> folders: those installed beside us or, in a checkout, its own."""
    installed = _HERE / "_salt"
    root = installed if installed.is_dir() else _HERE.parent.parent
    kinds = ("modules", "states", "runners", "pillar", "executors")
    folders = {kind: root / f"_{kind}" for kind in kinds}
    return {kind: [str(path)] for kind, path in folders.items() if path.is_dir()}
