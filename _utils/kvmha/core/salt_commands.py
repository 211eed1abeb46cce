"""Salt's commands by their names on this host, for hints.

``_modules/cannot_run_kvmha.py`` knows them without this library.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager

# The Salt that hosts of SUSE Multi-Linux Manager have, told as that server's own states tell it.
_BUNDLE = "/venv-salt-minion/"
_PACKAGE = "/srv/salt/kvmha/code/"  # of kvmha on that server, which holds this file

_rewordings: list[Callable[[str], str]] = []  # for all threads: a process is one typed command


def as_typed(text: str) -> str:
    """Return ``text`` for the screen, with its hints in the form of the command that was typed.

    All hints are written for ``salt-run``, and stay so in data, files and messages.
    """
    return _rewordings[-1](text) if _rewordings else text


@contextmanager
def reworded_by(reword: Callable[[str], str]) -> Iterator[None]:
    """Let ``as_typed`` use ``reword`` during the block."""
    _rewordings.append(reword)
    try:
        yield
    finally:
        _rewordings.remove(reword)


def salt_call() -> str:
    """Return what ``salt-call`` is called here."""
    return "venv-salt-call" if _BUNDLE in sys.executable else "salt-call"


def is_managed_server() -> bool:
    """Tell whether this is a server of SUSE Multi-Linux Manager.

    ``salt-run saltutil.sync_all`` deletes that server's own modules there.
    """
    return _PACKAGE in __file__


def fetch_modules(*, on_master: bool) -> str:
    """Return the command by which Salt finds our modules anew, on a minion or on the master."""
    if not on_master:
        return f"{salt_call()} saltutil.sync_all"
    return "systemctl restart salt-master" if is_managed_server() else "salt-run saltutil.sync_all"
