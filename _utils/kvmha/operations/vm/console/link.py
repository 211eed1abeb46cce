"""The master's ssh connection to one console, with a key that is made for it. See ADR 116."""

from __future__ import annotations

import re
import socket
import tempfile
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from kvmha.core import files, printable
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.operations.vm.console import relay
from kvmha.operations.vm.console.on_node_access import Access
from kvmha.stack.vms.libvirt import format_openssh

CHUNK = 65536
_ALIAS = "kvmha-host"
_INSTALL = "install the OpenSSH client on the master"
_OPTIONS = (
    *("BatchMode=yes", "PreferredAuthentications=publickey"),
    *("IdentitiesOnly=yes", "IdentityAgent=none"),
    *("StrictHostKeyChecking=yes", f"HostKeyAlias={_ALIAS}", "GlobalKnownHostsFile=/dev/null"),
    *("CheckHostIP=no", "UpdateHostKeys=no", "LogLevel=ERROR"),
    *("ConnectTimeout=20", "ServerAliveInterval=5", "ServerAliveCountMax=2"),
)
_SSH_FAILED = 255
_OPENING_SECONDS = 90  # libvirt waits 30 s for a busy VM, and may do so twice


class Unavailable(KvmhaError):
    """The console cannot be reached now, but a later attempt may succeed."""


class Key:
    """A new key pair in ``folder``; ``public`` is its public half."""

    def __init__(self, folder: str) -> None:
        self.path = Path(folder, "key")
        options = ["-t", "ed25519", "-N", "", "-C", "", "-f", str(self.path)]
        Runner().run(["ssh-keygen", "-q", *options], hint=_INSTALL)
        self.public = format_openssh.public_key(files.read(f"{self.path}.pub") or "")


@contextmanager
def new_key() -> Iterator[Key]:
    """Yield a key that is deleted at the end of the block."""
    with tempfile.TemporaryDirectory(prefix="kvmha-console-") as folder:
        yield Key(folder)


def ssh_words(key: Key, access: Access) -> list[str]:
    """Return ssh and its arguments, up to the remote command. A node's answer is not trusted."""
    address = access.address
    if not (re.fullmatch(r"[0-9a-fA-F.:]+", address) and re.fullmatch(r"\w[\w.-]*", access.user)):
        raise KvmhaError(printable.line(f"invalid response: {access.user}@{access.address}"))
    known = key.path.with_name("known_hosts")
    host_keys = map(format_openssh.public_key, access.host_keys)
    files.write(known, "".join(f"{format_openssh.known_host([_ALIAS], it)}\n" for it in host_keys))
    options = [f"-o{option}" for option in (*_OPTIONS, f'UserKnownHostsFile="{known}"')]
    return [
        "ssh",
        "-F",
        "/dev/null",
        "-T",
        *options,
        "-i",
        str(key.path),
        f"-l{access.user}",
        address,
    ]


class Link:
    """An open console of ``vm`` on ``host``. One thread may ``send`` while another receives."""

    def __init__(self, vm: str, host: str, key: Key, access: Access) -> None:
        """Log in, and delete the private key. Raises Unavailable if the VM has left meanwhile."""
        self.vm, self.host, self.is_hung_up = vm, host, False
        self._login = f"{access.user}@{access.address}"
        self._sending, self._received = threading.Lock(), b""
        argv = [*ssh_words(key, access), "false"]  # sshd runs the relay instead
        self._socket, theirs = socket.socketpair()
        with theirs:
            self._ssh = Runner().start(argv, theirs.fileno(), hint=_INSTALL)
        try:
            self._socket.settimeout(_OPENING_SECONDS)
            if not self._skip_to(relay.LOGGED_IN):
                raise self._login_error()
            files.remove(key.path)
            if not self._skip_to(relay.OPENED):
                raise self.ending()
            self._socket.settimeout(None)
        except BaseException:
            self.close()
            raise

    def send(self, data: bytes) -> None:
        """Send ``data`` to the console, unless that has ended."""
        with self._sending, suppress(OSError):
            self._socket.sendall(data)

    def copy_to(self, write: Callable[[bytes], object]) -> None:
        """Pass the console's output to ``write`` until the connection ends."""
        while data := self._received or self._receive():
            self._received = b""
            write(data)

    def ending(self) -> KvmhaError:
        """Return why the connection has ended; Unavailable if another one may succeed."""
        done = self._ssh.end(5)
        reason, place = _last_line(done.stderr), f"{self.vm} on {self.host}"
        if done.returncode == relay.TAKEN:
            return KvmhaError(f"another connection has taken over the console of {self.vm}")
        if done.returncode == relay.GONE:
            text = f"{place}: {reason}" if reason else f"{self.vm} has stopped or left {self.host}"
            return Unavailable(text)
        if done.returncode == _SSH_FAILED or done.returncode < 0:
            return Unavailable(f"the connection to {self.host} is lost")
        return KvmhaError(
            f"cannot open the console of {place}: {reason or f'exit status {done.returncode}'}",
            hint=f"check that virsh works for {self._login}",
        )

    def hang_up(self) -> None:
        """End the connection; this may be called from any thread."""
        self.is_hung_up = True
        with suppress(OSError):
            self._socket.shutdown(socket.SHUT_RDWR)

    def close(self) -> None:
        """End the connection and ssh, which gets a moment to deliver the last input."""
        self.hang_up()
        self._ssh.end(1)
        with self._sending:
            self._socket.close()

    def _receive(self) -> bytes:
        with suppress(OSError):
            return self._socket.recv(CHUNK)
        return b""

    def _skip_to(self, mark: bytes) -> bool:
        while mark not in self._received:
            if not (data := self._receive()):
                return False
            self._received = self._received[-len(mark) :] + data
        self._received = self._received.partition(mark)[2]
        return True

    def _login_error(self) -> KvmhaError:
        reason = _last_line(self._ssh.end(5).stderr) or "the console's program has not started"
        return KvmhaError(
            f"cannot log in to {self.host} as {self._login}: {reason}",
            hint="the master must reach port 22 there, and sshd must accept this user's "
            f"~/.ssh/authorized_keys; on {self.host}, see: journalctl -t sshd -t sshd-session",
        )


def _last_line(text: str) -> str:
    return printable.short(printable.line(text.strip().rpartition("\n")[2]), 300)
