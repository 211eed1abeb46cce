"""``salt-run kvmha.init``: inspect bare hosts, ask, and write their first pillar."""

from __future__ import annotations

import os
import re
import secrets
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from kvmha.core import files, printable
from kvmha.core.errors import KvmhaError
from kvmha.jobs.nodes import Nodes
from kvmha.jobs.salt_adapter import members, pki
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.modules import own_path
from kvmha.operations.cluster.first_pillar import desired, inventory, questions
from kvmha.operations.cluster.first_pillar.dialogue import Dialogue, Question
from kvmha.operations.cluster.first_pillar.on_node import inspect_host


def create(master: Master, arguments: Mapping[str, str], *, test: bool = False) -> dict[str, Any]:
    """Return the file ``written`` and the ``next`` steps; with ``test``, the ``pillar``."""
    roots = [Path(root) for root in master.opts["pillar_roots"].get("base") or ["/srv/pillar"]]
    default = own_path(master.opts, str(roots[0] / "kvmha.sls"))
    dialogue = Dialogue(arguments, show, _prompt if sys.stdin and sys.stdin.isatty() else None)
    clusters = members.read(master.config_folder)
    keys = (pki.folder(master.opts) / "minions").glob("[!.]*")
    minions = questions.ask_minions(dialogue, [printable.line(key.name) for key in keys], clusters)
    name = questions.ask_name(dialogue, clusters)
    question = Question("path", "Which file is the pillar written to?", default)
    path = None if test else dialogue.ask(question, lambda answer: _new_file(answer, roots))
    draft = questions.ask_cluster(dialogue, name, _inspect(master, minions))
    pillar, notes = desired.render(draft), list(questions.notes(draft))
    if path is None:
        return {"pillar": pillar, "notes": notes}
    root, relative = _place(path, roots)
    try:
        _write_new(path, pillar)
    except OSError:  # salt-run runs as the master's user, even if root starts it
        notes.append(f"The master's user, {master.opts['user']}, cannot write to {path.parent}.")
        path = Path(master.opts["cachedir"], f"kvmha-{name}-{secrets.token_hex(4)}.sls")
        _write_new(path, pillar)
    top = next(filter(os.path.lexists, (str(folder / "top.sls") for folder in roots)), "")
    place = desired.Destination(str(path), str(root), str(relative), top)
    own_id = "" if master.pillar.get("kvmha") else master.opts["id"]
    return {
        "written": str(path),
        "notes": notes,
        "next": desired.next_steps(minions, own_id, place),
    }


def show(text: str) -> None:
    """Write ``text`` to standard error, which leaves standard output to the result."""
    sys.stderr.write(f"{printable.text(text)}\n")


def _prompt(text: str) -> str:
    # Unbuffered: Salt's handler of Ctrl-C prints, which fails in the middle of a flush.
    os.write(2, printable.line(text).encode())
    line: str = sys.stdin.readline()
    if not line.endswith("\n"):
        show("")
        raise KvmhaError("Cancelled.")
    return line


def _inspect(master: Master, minions: list[str]) -> inventory.Hosts:
    show(f"\nInspecting {', '.join(minions)} ...")
    master.sync_minions(minions)
    hosts = Nodes.by_id(master, minions).ask_each(minions, inspect_host)
    for minion, host in hosts.items():
        inventory.check(minion, host)
        show(f"  {minion}: {printable.short(host.platform)}")
    return hosts


def _place(path: Path, roots: Sequence[Path]) -> tuple[Path, Path]:
    """Return the pillar root for ``path``, and its place below it; one outside is to be copied."""
    inside = ((root, path.relative_to(root)) for root in roots if path.is_relative_to(root))
    return next(inside, (roots[0], Path(path.name)))


def _new_file(answer: str, roots: Sequence[Path]) -> Path:
    """Return the path in ``answer`` if it neither replaces nor hides a file of the pillar."""
    path = Path(os.path.normpath(roots[0] / answer))
    _, relative = _place(path, roots)
    if not re.fullmatch(r"[\w/-]+\.sls", str(relative), re.ASCII) or path.name == "top.sls":
        raise KvmhaError(
            "expected NAME.sls, where NAME has letters, digits, - and _, and is not top"
        )
    if path.name == "kvmha_secrets.sls":
        raise KvmhaError(f"{path.name} is for passwords", hint="choose another file name")
    name = str(relative).removesuffix(".sls").removesuffix("/init")
    forms = (f"{name}.sls", f"{name}/init.sls")
    for other in (path, *(root / form for root in roots for form in forms)):
        if os.path.lexists(other):
            raise KvmhaError(f"{other} already exists", hint="choose another file name")
    return path


def _write_new(path: Path, text: str) -> None:
    """Create ``path`` atomically; KvmhaError if it appeared during the questions."""
    draft = path.with_name(f".{path.name}.{secrets.token_hex(4)}")
    try:
        files.write(draft, text)
        files.rename(draft, path, replace=False)
    except FileExistsError:
        raise KvmhaError(f"{path} already exists", hint="choose another file name") from None
    finally:
        files.remove(draft)
