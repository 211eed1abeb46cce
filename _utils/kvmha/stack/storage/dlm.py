"""DLM asks Pacemaker whether a lost node was fenced, by a library that must be there by its name.

``dlm_stonith`` loads ``libstonithd.so.N`` with the N of the Pacemaker it was built with. Debian 13
has Pacemaker 3 (56) and a ``dlm_stonith`` built with Pacemaker 2 (26): it fails with "kick_helper
error -79", no lost node ever counts as fenced, and shared filesystems stand still on all others.
The two functions that it calls are the same in both (crm/stonith-ng.h of Pacemaker 2.1 and 3.0).
"""

from __future__ import annotations

import re
from pathlib import Path

from kvmha.core import files
from kvmha.core.plan import Action, Change, Plan

PROGRAM = "usr/sbin/dlm_stonith"
COMPATIBLE = {"libstonithd.so.26": "libstonithd.so.56"}  # name it was built with: what does as well


def plan(root: Path = Path("/")) -> Plan:
    """Return the link that ``dlm_stonith`` needs to find Pacemaker's library. Changes nothing.

    None where it finds it, is not installed, or the library is of a version that is not known to
    do. ``root`` is the folder of the system.
    """
    program = root / PROGRAM
    if not program.exists():
        return Plan()
    with files.reading(program) as stream:
        names = set(re.findall(rb"libstonithd\.so\.\d+", stream.read()))
    changes = [change for name in sorted(names) for change in _links(root, name.decode())]
    return Plan(tuple(changes))


def apply(todo: Plan, root: Path = Path("/")) -> None:
    """Make the links of ``plan``. Nothing has to restart: the program runs anew for each node."""
    for change in todo.changes:
        path = files.below(root, change.address.removeprefix("link:"))
        files.link(COMPATIBLE[path.name], path)


def _links(root: Path, name: str) -> list[Change]:
    folders = [root / "usr/lib", root / "usr/lib64", *(root / "usr/lib").glob("*-linux-gnu")]
    if any((folder / name).exists() for folder in folders):
        return []
    other = COMPATIBLE.get(name, "")
    return [
        Change(Action.CREATE, f"link:/{(folder / name).relative_to(root)}", None, other)
        for folder in folders
        if other and (folder / other).exists()
    ]
