"""The service's end of the conversation with the fence agent, ``agents/fence_kvmha``."""

from __future__ import annotations

import logging
import os
import time
from collections.abc import Callable, Collection
from contextlib import suppress
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.stack.agents.state import RUN

log = logging.getLogger(__name__)

FENCING_SECONDS = 10  # after which a fencing no longer counts; the agent waits as long
_DEAD, _REQUESTS = Path(RUN, "dead-hosts"), Path(RUN, "fence-requests")

Fence = Callable[[str, str, float], None]  # action, host, deadline; raises KvmhaError


def announce_dead(hosts: Collection[str]) -> None:
    """For any other host, the agent fails without a question."""
    files.write(_DEAD, "".join(f"{name}\n" for name in sorted(hosts)))


def serve(fence: Fence) -> None:
    """Answer the agent for ever. A request has its action, the host, and the agent's process ID."""
    files.remove(_REQUESTS)
    os.mkfifo(_REQUESTS, 0o600)
    with os.fdopen(os.open(_REQUESTS, os.O_RDWR), encoding="utf-8") as requests:
        for line in requests:
            action, host, agent = line.split()
            with suppress(OSError):  # the agent has given up
                answer = os.open(f"{RUN}/fence-answer.{int(agent)}", os.O_WRONLY | os.O_NONBLOCK)
                with os.fdopen(answer, "w", encoding="utf-8") as stream:
                    stream.write(f"{_outcome(fence, action, host)}\n")


def _outcome(fence: Fence, action: str, host: str) -> str:
    began = time.monotonic()
    try:
        fence(action, host, began + FENCING_SECONDS)
    except KvmhaError as error:
        log.warning("leaving %s to SBD: %s", host, error.message)
        return error.message
    log.info("the array has shut %s out, in %.2f s", host, time.monotonic() - began)
    return "fenced"
