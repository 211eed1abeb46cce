"""What Salt logs of states and pillar, where a runner tells it better in words of its own."""

from __future__ import annotations

import logging
import sys
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from typing import Any

from kvmha.core import printable


def hide_unclosed() -> None:
    """Keep from the screen of any Salt program the warnings of Salt 3008 about open objects.

    Salt itself leaves some open, in salt-run, ``state.orchestrate`` and ``salt.state``, and no user
    can close them. It warns whenever Python collects one. The log has the warning, unless it is
    closed by then: for that case the null handler keeps Python from printing it.
    """
    _screen_shows_only(lambda record: not str(record.msg).startswith("unclosed "))
    logging.getLogger("salt").addHandler(logging.NullHandler())


def keep_quiet(opts: Mapping[str, Any]) -> None:
    """Keep from the screen what failed, unless ``opts`` are quiet: then nothing else tells.

    The log keeps them, without the whole returns of nodes.
    """
    logging.getLogger("salt.state").addFilter(_is_readable)
    if not opts.get("quiet"):
        _screen_shows_only(_is_news)


@contextmanager
def without_excerpts() -> Iterator[None]:
    """Log errors of rendering without the surrounding lines, which may contain passwords."""

    def shorten(record: logging.LogRecord) -> bool:
        text, cause = record.getMessage(), str(record.exc_info[1]) if record.exc_info else ""
        record.msg = (text if cause in text else f"{text}: {cause}").partition("\n---")[0].rstrip()
        record.args, record.exc_info, record.exc_text = (), None, None
        return True

    handlers = list(logging.root.handlers)
    for handler in handlers:
        handler.addFilter(shorten)
    try:
        yield
    finally:
        for handler in handlers:
            handler.removeFilter(shorten)


def _screen_shows_only(is_shown: Callable[[logging.LogRecord], bool]) -> None:
    for handler in logging.root.handlers:
        # Not sys.stderr: a live display of progress puts a stream of its own there.
        if getattr(handler, "stream", None) is sys.__stderr__:
            handler.addFilter(is_shown)


def _is_readable(record: logging.LogRecord) -> bool:
    """Make a line of states harmless; tell whether it is more than whole returns of nodes."""
    record.msg, record.args = printable.text(record.getMessage()), ()
    return not record.msg.startswith("{'out': 'highstate'")


def _is_news(record: logging.LogRecord) -> bool:
    """Tell whether a line is about neither a failed state nor a pillar file."""
    repeated = ("salt.state", "format_log", "ERROR"), ("salt.pillar", record.funcName, "CRITICAL")
    return (record.name, record.funcName, record.levelname) not in repeated
