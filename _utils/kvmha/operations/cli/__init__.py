"""The command ``kvmha`` on the master. See ADR 99."""
# ruff: noqa: PLC0415 - the rest is imported where a Ctrl-C is caught

import io
import os
import sys

_CLOSED_PIPE = 141  # the status of a program that SIGPIPE has ended


def main(argv: list[str] | None = None) -> int:
    """Run one command; return 1 if it fails, and 2 for wrong arguments."""
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")  # the locale may be ASCII
    try:
        try:
            from kvmha.operations.cli.dispatch import perform

            return perform(sys.argv[1:] if argv is None else argv)
        finally:
            if sys.stdout:
                sys.stdout.flush()  # at the exit, Python itself would report a closed pipe
    except KeyboardInterrupt:
        sys.stderr.write("kvmha: interrupted\n")
        return 1
    except BrokenPipeError:
        if not _discard_unread_output():
            raise
        return _CLOSED_PIPE


def _discard_unread_output() -> bool:
    """Send stdout and stderr to /dev/null if their reader has left; return False if none has."""
    import select

    outputs = select.poll()
    for descriptor in (1, 2):
        outputs.register(descriptor, select.POLLERR)
    closed = outputs.poll(0)
    for descriptor, _ in closed:
        os.dup2(os.open(os.devnull, os.O_WRONLY), descriptor)
    return bool(closed)
