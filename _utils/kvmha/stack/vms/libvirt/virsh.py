"""The backend of ``client`` that starts ``virsh``, once for each request.

Only output that is made for programs is read (``--raw``, ``--name``, XML), and the list of volumes,
which has no such form.
"""

from __future__ import annotations

from collections.abc import Sequence

from kvmha.core.errors import CommandFailed
from kvmha.core.runner import Runner
from kvmha.core.salt_commands import salt_call

PROGRAM = "virsh"
HINT = f"check that the libvirt daemon is running: {salt_call()} libvirt_domain.status"


class Virsh:
    """Runs ``virsh``, and passes XML on its standard input."""

    def __init__(self, runner: Runner, uri: str) -> None:
        self._runner = runner
        self._uri = uri

    def run(self, *arguments: str, xml: str | None = None, timeout: float = 60.0) -> str:
        """Return the output of a command."""
        argv = command_line(self._uri, arguments)
        try:
            return self._runner.run(argv, stdin=xml, timeout=timeout, hint=HINT).stdout
        except CommandFailed as error:
            if error.returncode in (None, 127):
                raise
            raise failed(self._uri, arguments, last_error(error.output)) from None


def command_line(uri: str, arguments: Sequence[str]) -> list[str]:
    """Return the command line that runs virsh with ``arguments`` on the daemon at ``uri``."""
    return [PROGRAM, "--quiet", "--connect", uri, *arguments]


def last_error(printed: str) -> str:
    """Return libvirt's own line of an error; those before it only name virsh's action."""
    lines = (line.removeprefix("error: ").strip() for line in reversed(printed.splitlines()))
    return next(filter(None, lines), "")


def failed(uri: str, arguments: Sequence[str], message: str) -> CommandFailed:
    """Return the CommandFailed for libvirt's ``message``, with a virsh command to reproduce it."""
    return CommandFailed(command_line(uri, arguments), 1, message, hint=HINT)
