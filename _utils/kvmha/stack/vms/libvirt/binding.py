"""The backend of ``client`` that uses libvirt's Python binding.

The binding is a C extension, built for one Python: it is imported at first use, and may be missing.
A call to a hung daemon cannot be interrupted, so each call runs in its own thread and is abandoned
after a minute, as a program would be.
"""

from __future__ import annotations

import importlib
import threading
from collections.abc import Callable
from typing import Any, TypeVar

from kvmha.core.errors import CommandFailed
from kvmha.stack.vms.libvirt.virsh import HINT, command_line, failed

TIMEOUT = 60.0
T = TypeVar("T")


class Binding:
    """Calls libvirt through its Python binding, over one connection that the first call opens."""

    def __init__(self, uri: str) -> None:
        self._uri = uri
        self._connection: Any = None

    @staticmethod
    def is_here() -> bool:
        """Return True if this Python can import libvirt's binding."""
        try:
            importlib.import_module("libvirt")
        except ImportError:  # absent, or built for another Python
            return False
        return True

    def call(self, command: tuple[str, ...], do: Callable[[Any], T]) -> T:
        """Return ``do(connection)``. Errors show ``command``, the equivalent in virsh."""
        library = importlib.import_module("libvirt")
        # Its own handler prints every error to standard error.
        library.registerErrorHandler(lambda *_: None, None)
        answer: dict[str, Any] = {}

        def work() -> None:
            try:
                if self._connection is None or not self._connection.isAlive():
                    self._connection = library.open(self._uri)
                answer["is"] = do(self._connection)
            except Exception as error:
                answer["error"] = error

        thread = threading.Thread(target=work, name=f"libvirt {command[0]}", daemon=True)
        thread.start()
        thread.join(TIMEOUT)
        if thread.is_alive():
            argv = command_line(self._uri, command)
            raise CommandFailed(argv, None, f"stopped after {TIMEOUT:g} s", hint=HINT)
        error = answer.get("error")
        if isinstance(error, library.libvirtError):
            message = error.get_error_message() or str(error)
            if error.get_error_code() == library.VIR_ERR_NO_DOMAIN:
                message = f"failed to get domain '{command[1]}'"  # the wording differs by driver
            raise failed(self._uri, command, message) from None
        if error is not None:
            raise error
        result: T = answer["is"]
        return result
