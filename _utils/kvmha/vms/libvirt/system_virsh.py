"""libvirt by ``virsh``: one program a question. See ``client`` for what each means.

Only output that is made for programs is read (``--raw``, ``--name``, XML), and the list of volumes,
which has no such form.
"""

from __future__ import annotations

from kvmha.core.errors import CommandFailed
from kvmha.core.runner import Runner
from kvmha.core.salt_commands import salt_call
from kvmha.vms.libvirt import format_virsh

HINT = f"check that the libvirt daemon is running: {salt_call()} libvirt_domain.status"
# Of each kind: what its commands begin with.
PREFIX = {"domain": "", "network": "net-", "pool": "pool-"}
_MARK = "==next=="


class Virsh:
    """Answers by running ``virsh``; XML goes in by standard input."""

    def __init__(self, runner: Runner, uri: str) -> None:
        self._runner = runner
        self._uri = uri

    def stats(self) -> dict[str, dict[str, int]]:
        """Return domain -> state and processor time."""
        return format_virsh.domstats(self._run("domstats", "--state", "--cpu-total", "--raw"))

    def names(self, kind: str) -> tuple[list[str], list[str], list[str]]:
        """Return the names of all, of those active, of those with autostart; one program."""
        verb = f"{PREFIX[kind]}list"
        commands = (f"{verb} --all --name", f"{verb} --name", f"{verb} --all --name --autostart")
        output = self._run(f"; echo {_MARK}; ".join(commands))
        there, active, autostart = (part.split() for part in output.split(_MARK))
        return there, active, autostart

    def xml(self, kind: str, name: str, inactive: bool) -> str:
        """Return XML."""
        more = ["--inactive"] if inactive else []
        return self._run(f"{PREFIX[kind]}dumpxml", name, *more)

    def volumes(self, pool: str) -> dict[str, str]:
        """Return name -> path."""
        self._run("pool-refresh", pool)
        return format_virsh.volumes(self._run("vol-list", pool))

    def volume_xml(self, pool: str, name: str) -> str:
        """Return XML."""
        return self._run("vol-dumpxml", "--pool", pool, name)

    def define(self, kind: str, xml: str) -> None:
        """Define."""
        self._run(f"{PREFIX[kind]}define", "/dev/stdin", xml=xml)

    def undefine(self, kind: str, name: str) -> None:
        """Undefine."""
        self._run(f"{PREFIX[kind]}undefine", name)

    def set_autostart(self, kind: str, name: str, on: bool) -> None:
        """Switch autostart."""
        self._run(f"{PREFIX[kind]}autostart", *([] if on else ["--disable"]), name)

    def build_pool(self, name: str) -> None:
        """Build."""
        self._run("pool-build", name)

    def create_volume(self, pool: str, xml: str) -> None:
        """Create."""
        self._run("vol-create", pool, "/dev/stdin", xml=xml)

    def delete_volume(self, pool: str, name: str) -> None:
        """Delete."""
        self._run("vol-delete", "--pool", pool, name)

    def create(self, xml: str) -> None:
        """Create."""
        self._run("create", "/dev/stdin", xml=xml)

    def start(self, kind: str, name: str) -> None:
        """Start."""
        self._run(f"{PREFIX[kind]}start", name)

    def destroy(self, kind: str, name: str) -> None:
        """Destroy."""
        self._run(f"{PREFIX[kind]}destroy", name)

    def shutdown(self, name: str) -> None:
        """Ask."""
        self._run("shutdown", name)

    def set_memory(self, name: str, kibibytes: int) -> None:
        """Set."""
        self._run("setmem", name, str(kibibytes), "--live")

    def set_vcpus(self, name: str, count: int) -> None:
        """Set."""
        self._run("setvcpus", name, str(count), "--live")

    def attach(self, name: str, xml: str) -> None:
        """Attach."""
        self._run("attach-device", name, "/dev/stdin", "--live", xml=xml)

    def detach(self, name: str, xml: str) -> None:
        """Detach."""
        self._run("detach-device", name, "/dev/stdin", "--live", xml=xml)

    def set_metadata(self, name: str, namespace: str, xml: str) -> None:
        """Set."""
        options = ("--uri", namespace, "--key", "kvmha", "--set", xml, "--live")
        self._run("metadata", name, *options)

    def _run(self, *arguments: str, xml: str | None = None) -> str:
        argv = ["virsh", "--quiet", "--connect", self._uri, *arguments]
        try:
            return self._runner.run(argv, stdin=xml, hint=HINT).stdout
        except CommandFailed as error:
            if error.returncode in (None, 127):
                raise
            # The last of its lines is libvirt's own; those before say what virsh was at.
            lines = [line.removeprefix("error: ") for line in error.output.splitlines()]
            message = next((line for line in reversed(lines) if line.strip()), error.output)
            raise failed(self._uri, arguments, message) from None


def failed(uri: str, arguments: tuple[str, ...], message: str) -> CommandFailed:
    """Return the error that both ways raise: the command that shows it, and libvirt's words."""
    return CommandFailed(["virsh", "--quiet", "--connect", uri, *arguments], 1, message, hint=HINT)
