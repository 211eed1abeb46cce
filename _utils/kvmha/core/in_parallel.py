"""Several looks at once, none of which can hold up the others."""

from __future__ import annotations

import queue
import threading
import time
from collections.abc import Callable, Mapping
from typing import Any

from kvmha.core import read_only
from kvmha.core.errors import CommandFailed, KvmhaError

Tasks = Mapping[str, Callable[[], Any]]


def at_once(
    tasks: Tasks, seconds: float, if_late: str = ""
) -> tuple[dict[str, Any], dict[str, str]]:
    """Call all ``tasks`` in threads of their own; return their results, and why others have none.

    What has not ended after ``seconds`` is left behind: a read of a disk that is gone waits in
    the kernel and cannot be broken off, and its thread ends when the kernel lets go of it. So
    the threads are daemons: the process ends without them. ``if_late`` is appended to the reason of
    such a task, and of one whose program has timed out.
    """
    done: queue.SimpleQueue[tuple[str, bool, Any]] = queue.SimpleQueue()

    @read_only.during(read_only.current())
    def call(name: str, task: Callable[[], Any]) -> None:
        try:
            done.put((name, True, task()))
        except KvmhaError as error:
            is_late = isinstance(error, CommandFailed) and error.returncode is None
            done.put((name, False, f"{error}{if_late if is_late else ''}"))
        except Exception as error:
            # One thing that cannot be seen must not hide the rest.
            done.put((name, False, f"{type(error).__name__}: {error}"))

    for name, task in tasks.items():
        threading.Thread(target=call, args=(name, task), daemon=True).start()
    results: dict[str, Any] = {}
    errors: dict[str, str] = {}
    end = time.monotonic() + seconds
    while len(results) + len(errors) < len(tasks):
        try:
            name, well, result = done.get(timeout=max(end - time.monotonic(), 0.001))
        except queue.Empty:
            break
        (results if well else errors)[name] = result
    late = [name for name in tasks if name not in results and name not in errors]
    return results, errors | dict.fromkeys(late, f"no response within {seconds:g} s{if_late}")
