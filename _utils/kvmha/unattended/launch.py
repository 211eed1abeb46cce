"""The entry of the library's copy on a node; the launcher in ``desired_runtime`` runs it."""

from __future__ import annotations

import importlib
import os
import runpy
import sys
import threading
from contextlib import suppress
from pathlib import Path

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.core.wait import pause

_SECONDS = 5.0


def main() -> None:
    """Run a module as ``python -m`` does. ``--check`` only imports modules.

    ``--serve`` is for a service that systemd restarts: it ends when its Python has been replaced.
    """
    sys.path += os.environ["KVMHA_PACKAGES"].split(":")
    del sys.argv[0]
    option = sys.argv.pop(0) if sys.argv[0] in ("--check", "--serve") else ""
    if option == "--check":
        for module in sys.argv:
            importlib.import_module(module)
        return
    if option == "--serve":
        threading.Thread(target=_end_with_python, daemon=True).start()
    runpy.run_module(sys.argv[0], run_name="__main__", alter_sys=True)


def _end_with_python() -> None:
    """A deleted Python runs on, but fails at its next import, such as for the first mail.

    That is still better than no service, so the process ends only once another Python works.
    """
    while True:
        pause(_SECONDS)
        with suppress(KvmhaError, OSError):
            if not Path(os.__file__).exists():
                Runner().run(["/bin/sh", os.environ["KVMHA_LAUNCHER"], "--check"])
                sys.stderr.write(f"{sys.executable} was replaced: restarting\n")
                os._exit(0)
