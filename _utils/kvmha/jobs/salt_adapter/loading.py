"""Whether Salt may load one of our modules."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import lxml.etree  # noqa: F401 - all modules import this file: without lxml none is loaded

import kvmha

Loadable = bool | tuple[bool, str]


def virtual(salt: Mapping[str, Any], *, master_only: bool = False) -> Callable[[], Loadable]:
    """Return ``__virtual__`` for the Salt module whose globals are ``salt``.

    The module loads only with the version of the library that came with it. A process keeps the
    library that it imported first, and a copy that pip installed takes precedence over Salt's.
    ``cannot_run_kvmha`` then says what to do, in the place of the module's functions.
    """

    def is_loadable() -> Loadable:
        if master_only and salt["__opts__"].get("__role") != "master":
            return False, "it runs only on the master"
        folder = Path(salt["__file__"]).parent  # _modules where it is installed, modules if synced
        utils = "_utils" if folder.name.startswith("_") else "utils"
        library = folder.with_name(utils) / "kvmha/__init__.py"
        if library.exists() and f'"{kvmha.__version__}"'.encode() not in library.read_bytes():
            return False, f"Salt has loaded kvmha {kvmha.__version__}, and {library} is another"
        return True

    return is_loadable
