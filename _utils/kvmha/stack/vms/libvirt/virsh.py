"""libvirt by ``virsh``: one program a question. ``client`` has the commands.

Only output that is made for programs is read (``--raw``, ``--name``, XML), and the list of volumes,
which has no such form.
"""

from __future__ import annotations

from kvmha.core.errors import CommandFailed
from kvmha.core.runner import Runner
from kvmha.core.salt_commands import salt_call

HINT = f"check that the libvirt daemon is running: {salt_call()} libvirt_domain.status"


class Virsh:
    """Answers by running ``virsh``; XML goes in by standard input."""

    def __init__(self, runner: Runner, uri: str) -> None:
        self._runner = runner
        self._uri = uri

    @property
    def uri(self) -> str:
        """The daemon that is asked."""
        return self._uri

    def run(self, *arguments: str, xml: str | None = None, timeout: float = 60.0) -> str:
        """Return what virsh prints."""
        argv = ["virsh", "--quiet", "--connect", self._uri, *arguments]
        try:
            return self._runner.run(argv, stdin=xml, timeout=timeout, hint=HINT).stdout
        except CommandFailed as error:
            if error.returncode in (None, 127):
                raise
            raise failed(self._uri, arguments, last_error(error.output)) from None


def last_error(printed: str) -> str:
    """Return libvirt's own line of an error; those before it say what virsh was doing."""
    lines = (line.removeprefix("error: ").strip() for line in reversed(printed.splitlines()))
    return next(filter(None, lines), "")


def failed(uri: str, arguments: tuple[str, ...], message: str) -> CommandFailed:
    """Return the error that both ways raise: the command that shows it, and libvirt's words."""
    return CommandFailed(["virsh", "--quiet", "--connect", uri, *arguments], 1, message, hint=HINT)
