"""Serves a VM's screen on a port of 127.0.0.1, to one user and root."""

from __future__ import annotations

import os
import pwd
import socket
import sys
import threading
from contextlib import closing, suppress
from pathlib import Path

from kvmha.core.errors import KvmhaError
from kvmha.operations.vm.console.link import CHUNK, Link, Unavailable
from kvmha.operations.vm.console.session import Connect, tell, until_left

_LOOPBACK = "127.0.0.1"
_ESTABLISHED = "01"  # a socket that its owner has closed is listed as root's


def serve(connect: Connect, port: int, user: pwd.struct_passwd) -> None:
    """Give each viewer of ``user`` a connection of its own, until the command is ended."""
    viewers: dict[threading.Thread, Link] = {}
    try:
        with _listen(port) as server, until_left(lambda _: True) as left:
            _announce(port, user.pw_name)
            while not left:
                viewer, (address, number) = server.accept()
                if link := _admit(connect, _owner((address, number), port), user):
                    thread = threading.Thread(target=_relay, args=(viewer, link), daemon=True)
                    viewers = {it: viewers[it] for it in viewers if it.is_alive()} | {thread: link}
                    thread.start()
                else:
                    viewer.close()
    finally:
        for link in viewers.values():
            link.hang_up()
        for thread in filter(threading.Thread.is_alive, viewers):
            thread.join(10)


def _listen(port: int) -> socket.socket:
    try:
        return socket.create_server((_LOOPBACK, port))
    except OSError as error:
        text = f"cannot listen on {_LOOPBACK}:{port}: {os.strerror(error.errno or 0)}"
        raise KvmhaError(text, hint="choose another port") from None


def _announce(port: int, user: str) -> None:
    sys.stdout.write(
        f"The screen is on {_LOOPBACK}:{port}, for {user}. End with Ctrl-C. On your computer, run\n"
        f"  ssh -N -L {port}:{_LOOPBACK}:{port} {user}@{socket.gethostname()}\n"
        f"and connect a VNC viewer to localhost:{port}.\n"
    )
    sys.stdout.flush()


def _admit(connect: Connect, owner: int | None, user: pwd.struct_passwd) -> Link | None:
    if owner not in (0, user.pw_uid):
        tell(f"refused a connection of {'an unknown user' if owner is None else f'uid {owner}'}")
        return None
    try:
        link = connect()
    except Unavailable as error:
        tell(f"{error.message}; connect the viewer again later")
        return None
    tell(f"a viewer is connected to {link.vm} on {link.host}")
    return link


def _owner(peer: tuple[str, int], port: int) -> int | None:
    """Return the uid of the socket that is connected from ``peer`` to our ``port``: see proc(5)."""
    for table, prefix in (("tcp", ""), ("tcp6", "::ffff:")):
        ends = [_as_listed(prefix + peer[0], peer[1]), _as_listed(prefix + _LOOPBACK, port)]
        with suppress(FileNotFoundError):
            for row in map(str.split, Path("/proc/net", table).read_text().splitlines()):
                if row[1:4] == [*ends, _ESTABLISHED]:
                    return int(row[7])
    return None


def _as_listed(address: str, port: int) -> str:
    packed = socket.inet_pton(socket.AF_INET6 if ":" in address else socket.AF_INET, address)
    return "".join(f"{word:08X}" for word in memoryview(packed).cast("I")) + f":{port:04X}"


def _relay(viewer: socket.socket, link: Link) -> None:
    def send() -> None:
        with suppress(OSError):
            while data := viewer.recv(CHUNK):
                link.send(data)
        link.hang_up()

    sender = threading.Thread(target=send, daemon=True)
    with viewer, closing(link):
        viewer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        sender.start()
        with suppress(OSError):
            link.copy_to(viewer.sendall)
            if not link.is_hung_up:
                tell(link.ending().message)
        link.hang_up()
        with suppress(OSError):
            viewer.shutdown(socket.SHUT_RDWR)
        sender.join()
