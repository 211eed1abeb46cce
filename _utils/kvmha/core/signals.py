"""Signals that end a run, turned into an exception, once: what heals must not be ended too."""

from __future__ import annotations

import signal
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from types import FrameType
from typing import Any

_ENDING = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


@contextmanager
def once(on_message: Callable[[str], None]) -> Iterator[None]:
    """Raise KeyboardInterrupt at the first signal that asks to end; tell of any later one.

    Only the main thread gets signals: in any other this does nothing.
    """
    if threading.current_thread() is not threading.main_thread():
        yield
        return
    ending = False

    def end(number: int, _frame: FrameType | None) -> None:
        nonlocal ending
        name = signal.Signals(number).name
        if ending:
            on_message(f"{name}: healing is in progress; the command exits afterwards")
            return
        ending = True
        raise KeyboardInterrupt(name)

    before: dict[signal.Signals, Any] = {signum: signal.signal(signum, end) for signum in _ENDING}
    try:
        yield
    finally:
        for signum, handler in before.items():
            signal.signal(signum, handler)


@contextmanager
def noted() -> Iterator[list[str]]:
    """Yield a list that receives the names of the signals that ask to end during the block.

    The process's own handlers still run, and what they raise ends only the block. On its way
    through Salt's event loop that exception can become another, so only the list is reliable.
    """
    received: list[str] = []
    is_main = threading.current_thread() is threading.main_thread()
    handlers: dict[int, Any] = {signum: signal.getsignal(signum) for signum in _ENDING if is_main}
    before = {signum: handler for signum, handler in handlers.items() if callable(handler)}

    def note(number: int, frame: FrameType | None) -> None:
        received.append(signal.Signals(number).name)
        before[number](number, frame)

    for signum in before:
        signal.signal(signum, note)
    try:
        yield received
    except BaseException:
        if not received:
            raise
    finally:
        for signum, handler in before.items():
            signal.signal(signum, handler)
