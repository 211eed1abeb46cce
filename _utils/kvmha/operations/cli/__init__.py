"""The command ``kvmha`` on the master. See ADR 99."""
# ruff: noqa: PLC0415 - the rest is imported where a Ctrl-C is caught

import errno
import io
import os
import sys

_CLOSED_PIPE = 141  # the status of a program that SIGPIPE has ended
_WRITE_ERRORS = (errno.ENOSPC, errno.EDQUOT, errno.EFBIG, errno.EIO)


def main(argv: list[str] | None = None) -> int:
    """Run one command; return 1 if it fails, and 2 for wrong arguments."""
    if not sys.stdout:
        return _cannot_write("it is closed (hint: to discard it, use >/dev/null)")
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")  # the locale may be ASCII
    try:
        try:
            return _perform(sys.argv[1:] if argv is None else argv)
        finally:
            sys.stdout.flush()  # at the exit, Python itself would report a closed pipe
    except KeyboardInterrupt:
        sys.stderr.write("kvmha: interrupted\n")
        return 1
    except BrokenPipeError:
        if not _discard_unread_output():
            raise
        return _CLOSED_PIPE
    except OSError as error:
        if error.filename or error.errno not in _WRITE_ERRORS:
            raise
        os.dup2(os.open(os.devnull, os.O_WRONLY), 1)  # Python would try again at the exit
        return _cannot_write(os.strerror(error.errno))


def _perform(argv: list[str]) -> int:
    from kvmha.core.errors import KvmhaError
    from kvmha.operations.cli import dispatch, roles

    try:
        roles.enter(argv, dispatch.all_verbs)
    except KvmhaError as error:
        sys.stderr.write(f"kvmha: {error}\n")
        return 1
    return dispatch.perform(argv)


def _cannot_write(reason: str) -> int:
    sys.stderr.write(f"kvmha: cannot write the output: {reason}\n")
    return os.EX_IOERR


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
