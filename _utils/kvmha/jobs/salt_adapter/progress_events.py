"""Sends the nodes' progress messages over Salt's event bus, and receives them on the master."""

from __future__ import annotations

import contextlib
import logging
import threading
from collections.abc import Callable, Container, Iterator, Mapping
from typing import Any

from kvmha.core import printable
from kvmha.jobs.salt_adapter import signatures

TAG = "kvmha/progress"

log = logging.getLogger(__name__)

_LONGEST = 200  # characters of a line


def tell(salt: Mapping[str, Any], opts: Mapping[str, Any], line: str) -> None:
    """Write a progress line to the minion's log and, if it has a master, to the event bus.

    ``salt`` is the minion's ``__salt__``, ``opts`` its ``__opts__``.
    """
    log.info("%s", line)
    if "event.send" in salt and opts.get("file_client") == "remote":
        signature = signatures.signer(opts)(TAG, line)
        salt["event.send"](TAG, {"message": line, "signature": signature})


@contextlib.contextmanager
def heard(
    opts: Mapping[str, Any],
    nodes: Callable[[Mapping[str, Any]], Container[str]],
    on_message: Callable[[str], None],
) -> Iterator[None]:
    """Pass the nodes' progress messages to ``on_message``, in a thread, while the block runs.

    ``opts`` holds the master's options. ``nodes(opts)`` returns the IDs of the minions to listen
    to. Only messages with a valid signature are passed on, because any other minion could send a
    message in a node's name. Errors of the event bus are ignored, since nothing depends on the
    messages.
    """
    from salt.utils.event import get_master_event  # noqa: PLC0415 - absent where there is no Salt

    over = threading.Event()

    def listen() -> None:
        with (
            contextlib.suppress(Exception),
            get_master_event(opts, opts["sock_dir"], listen=True) as bus,
        ):
            is_signed = signatures.checker(opts)
            while not over.is_set():
                event = bus.get_event(wait=0.5, tag=TAG)
                if event and event.get("id") in nodes(opts) and is_own(event, is_signed):
                    on_message(format_event(event))

    listener = threading.Thread(target=listen, daemon=True)
    listener.start()
    try:
        yield
    finally:
        over.set()
        listener.join(timeout=5)


def is_own(event: Mapping[str, Any], is_signed: Callable[..., bool]) -> bool:
    """Return True if ``event`` is signed by the minion that it claims to come from."""
    data = event.get("data")
    if not isinstance(data, Mapping):
        return False
    return is_signed(event["id"], data.get("signature"), TAG, data.get("message"))


def format_event(event: Mapping[str, Any]) -> str:
    """Return a progress event as one short, printable line; its content is untrusted."""
    return printable.line(f"{event['id']}: {event['data']['message']}")[:_LONGEST]
