"""Joins a console to this process's stdin and stdout, until the user or a signal ends that."""

from __future__ import annotations

import functools
import os
import select
import signal
import sys
import termios
import threading
import tty
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress

from kvmha.core import printable, signals
from kvmha.core.salt_commands import as_typed
from kvmha.core.wait import pause
from kvmha.operations.vm.console.link import CHUNK, Link, Unavailable

Connect = Callable[[], Link]
_LEAVE, _INTERRUPT = b"\x1d", b"\x03"  # Ctrl-] and Ctrl-C
_PLAIN = b"\x1b[0m\x1b[?25h"  # a guest may leave its colours set, and the cursor hidden
_FIRST_PAUSE, _LONGEST_PAUSE = 1.0, 5.0


def tell(text: str) -> None:
    """Print a notice to stderr."""
    sys.stderr.write(f"kvmha: {printable.line(as_typed(text))}\n")
    sys.stderr.flush()


@contextmanager
def until_left(on_input: Callable[[bytes], bool]) -> Iterator[list[str]]:
    """End the block quietly at a signal, at the end of stdin, or when ``on_input`` returns False.

    A thread reads stdin, so this works during a call to Salt, too. Salt may swallow the exception:
    a loop must also end once the yielded list is not empty.
    """
    main, ending, is_over = threading.get_ident(), threading.Lock(), False

    def read() -> None:
        with suppress(OSError):
            while select.select([0], [], []) and (data := os.read(0, CHUNK)) and on_input(data):
                pass
        with ending:
            if not is_over:
                signal.pthread_kill(main, signal.SIGTERM)

    with signals.once(lambda _: None), signals.noted() as received:
        try:
            threading.Thread(target=read, daemon=True).start()
            yield received
        finally:
            with ending:
                is_over = True


def unless_left(connect: Connect, left: list[str]) -> Link:
    """Connect, but end the block of ``until_left`` if the user has left meanwhile."""
    link = connect()
    if left:
        link.close()
        raise KeyboardInterrupt
    return link


def screen(connect: Connect) -> None:
    """Relay one VNC connection. Raises KvmhaError unless it is ended from this side."""
    is_open = threading.Event()

    def send(data: bytes) -> bool:
        is_open.wait()
        link.send(data)
        return True

    with until_left(send) as left, closing(unless_left(connect, left)) as link:
        is_open.set()
        with suppress(BrokenPipeError):
            link.copy_to(_show)
            raise link.ending()


def serial(connect: Connect) -> None:
    """Be the VM's terminal, wherever it runs. Raises KvmhaError unless the user leaves."""
    link: Link | None = None

    def send(data: bytes) -> bool:
        typed, leave, _ = data.partition(_LEAVE)
        if current := link:
            current.send(typed)
        # Without a connection, input is dropped: the guest may be at another prompt afterwards.
        return not leave and bool(current or _INTERRUPT not in data)

    with _raw(keeps_newlines=True), until_left(send) as left:
        while not left:
            link = _when_available(connect, left)
            with closing(link):
                tell(f"connected to {link.vm} on {link.host}; leave with Ctrl-]")
                with _raw(keeps_newlines=False):
                    try:
                        link.copy_to(_show)
                    finally:
                        with suppress(OSError):
                            _show(_PLAIN + b"\r\n")
                ending, link = link.ending(), None
            if not isinstance(ending, Unavailable):
                raise ending
            tell(f"{ending.message}; reconnecting")


def _when_available(connect: Connect, left: list[str]) -> Link:
    tell_once, seconds = functools.cache(tell), _FIRST_PAUSE
    while not left:
        try:
            return unless_left(connect, left)
        except Unavailable as error:
            if not left:
                tell_once(f"{error.message}; waiting, leave with Ctrl-]")
        pause(0 if left else seconds)
        seconds = min(seconds + 0.25, _LONGEST_PAUSE)
    raise KeyboardInterrupt


@contextmanager
def _raw(*, keeps_newlines: bool) -> Iterator[None]:
    """Pass each key on as it is typed. With ``keeps_newlines``, messages look as usual."""
    before = termios.tcgetattr(0)
    try:
        tty.setraw(0, termios.TCSANOW)
        if keeps_newlines:
            mode = termios.tcgetattr(0)
            mode[tty.OFLAG] = before[tty.OFLAG]
            termios.tcsetattr(0, termios.TCSANOW, mode)
        yield
    finally:
        with suppress(termios.error):  # the terminal has hung up
            termios.tcsetattr(0, termios.TCSANOW, before)


def _show(data: bytes) -> None:
    while data:
        select.select([], [1], [])
        data = data[os.write(1, data) :]
