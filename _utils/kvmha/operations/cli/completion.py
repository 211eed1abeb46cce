"""Completion by argcomplete. Compiling a pillar takes too long, so commands leave the names."""
# ruff: noqa: PLC0415 - completing a verb or an option must not wait for imports: ADR 80

from __future__ import annotations

import os
from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from importlib import import_module
from pathlib import Path
from types import ModuleType

from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.operations.cli.arguments import FILE, HOST, MINION, VM, Parser

_FILE = "names.json"


@immutable
class Names:
    """The names in a cluster's pillar."""

    vms: tuple[str, ...] = ()
    hosts: tuple[str, ...] = ()
    minions: tuple[str, ...] = ()


def config_dir(given: str | None = None) -> Path:
    """Return the folder of the master's configuration."""
    return Path(given or os.environ.get("SALT_CONFIG_DIR") or "/etc/salt")


def remember(config: Path, cluster: str, names: Names) -> None:
    """Keep ``names`` if the master has a folder for ``cluster``. No command fails for this."""
    from kvmha.core import files, records

    path, text = config / "kvmha" / cluster / _FILE, records.text_of(names)
    with suppress(KvmhaError, OSError):
        if path.parent.is_dir() and files.read(path) != text:
            files.write(path, text, mode=0o600)


def script(shell: str) -> str:
    """Return the code that makes ``shell`` complete the command."""
    return str(_library().shellcode(["kvmha"], shell=shell, use_defaults=False))


def complete(parser: Parser, of_verbs: Sequence[Parser]) -> None:
    """Answer the shell, and end the process."""
    for action in (action for it in of_verbs for action in it.actions):
        if action.nargs == "?":  # or the names for the next position would be offered, too
            action.nargs = None
        if action.metavar != FILE and not action.choices:
            action.completer = partial(_names, action.metavar)  # type: ignore[attr-defined]
    _library().autocomplete(parser, always_complete_options=False)


def _names(placeholder: object, prefix: str, **_: object) -> list[str]:
    from kvmha.core import files, records

    earlier = prefix[: prefix.rfind(",") + 1]
    found: list[str] = []
    for path in config_dir().glob(f"kvmha/*/{_FILE}"):
        with suppress(KvmhaError, OSError):
            names = records.parse_cache(Names, files.read(path), path) or Names()
            kinds = {VM: names.vms, HOST: names.hosts, MINION: names.minions}
            found += kinds.get(str(placeholder), ())
    return [earlier + name for name in found if name not in earlier.split(",")]


def _library() -> ModuleType:
    try:
        return import_module("argcomplete")
    except ImportError:
        hint = "salt-pip install argcomplete, or install the distribution's package of it"
        raise KvmhaError("completion needs argcomplete in Salt's Python", hint=hint) from None
