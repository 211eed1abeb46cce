"""kvmha's errors and findings, each with its location, its reason and a hint for the next step."""

from __future__ import annotations

import errno
import posixpath
import re
import shlex
import struct
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import Any

from kvmha.core import printable
from kvmha.core.immutable import immutable

_URL = re.compile(r"\b\w+://\S+")
# The login in a URL. A password may contain a slash: if the text after the first colon is not a
# port, match up to the last @.
_LOGIN = re.compile(r"(?<=://)([^/\s]*@|[^/:\[\s]*:(?!\d*(/|$))\S*@)")
_QUERY = re.compile(r"\?.+")  # signed links have their key there
_UNEXPECTED = (
    LookupError,
    ValueError,
    ArithmeticError,
    TypeError,
    AttributeError,
    RecursionError,
    struct.error,
)


def shown_urls(text: str) -> str:
    """Return ``text`` without the user, password and query of each URL in it."""
    return _URL.sub(lambda url: _QUERY.sub("?...", _LOGIN.sub("", url[0])), text)


@immutable
class Problem:
    """An error or warning about an input or a cluster.

    ``place`` is a pillar key (``nodes[2].id``) or the affected node, ``message`` has the expected
    and the actual value, ``hint`` the next step. The texts are only for people: programs use
    ``place`` and ``code``, a stable name (``NODE_ID_DUPLICATE``). ``resource`` is the Pacemaker
    resource of a VM or IP address, if the problem affects nothing else.
    """

    place: str
    message: str
    hint: str = ""
    code: str = ""
    resource: str = ""

    def text(self) -> str:
        """Format the problem as ``place: message (hint: ...)``, without its code."""
        place = f"{self.place}: " if self.place else ""
        hint = f" (hint: {self.hint})" if self.hint else ""
        return f"{place}{self.message}{hint}"

    def __str__(self) -> str:
        code = f" [{self.code}]" if self.code else ""
        return printable.line(shown_urls(f"{self.text()}{code}"))


def texts(problems: Iterable[Problem]) -> list[str]:
    """Format each of ``problems`` for display, without its code."""
    return [problem.text() for problem in problems]


class KvmhaError(Exception):
    """Base of every error a user can cause or meet; its text is meant for that user."""

    def __init__(self, message: str, *, hint: str = "") -> None:
        message = printable.text(shown_urls(message))
        super().__init__(message)
        self.message = message
        self.hint = printable.text(shown_urls(hint))

    def __str__(self) -> str:
        return f"{self.message} (hint: {self.hint})" if self.hint else self.message


def of_system(error: OSError) -> KvmhaError:
    """Convert an OSError to a KvmhaError that names the path and a diagnostic command."""
    if isinstance(error, KvmhaError):
        return error
    path = str(error.filename or "")
    folder = shlex.quote(posixpath.dirname(path) or "/")
    hints = {
        errno.ENOSPC: f"free some space; see: df -h {folder}; df -i {folder}",
        errno.EROFS: f"check for disk errors: findmnt -T {folder}; dmesg",
        errno.EIO: "see: dmesg",
        errno.EACCES: f"see: namei -l {shlex.quote(path)}",
        errno.EPERM: f"check for the immutable attribute: lsattr -a {folder}",
    }
    text = ": ".join(filter(None, [path, error.strerror or str(error)]))
    return KvmhaError(text, hint=hints.get(error.errno or 0, ""))


class InvalidInput(KvmhaError):
    """An input is invalid; ``problems`` lists all its errors."""

    def __init__(self, source: str, problems: Iterable[Problem]) -> None:
        self.problems = tuple(problems)
        lines = "\n".join(f"  {problem}" for problem in self.problems)
        count = len(self.problems)
        super().__init__(f"{source} has {printable.counted(count, 'error')}:\n{lines}")


class CommandFailed(KvmhaError):
    """A program exited with an unexpected code, or timed out (``returncode`` is None)."""

    def __init__(
        self, argv: Sequence[str], returncode: int | None, output: str, *, hint: str = ""
    ) -> None:
        self.argv = tuple(argv)
        self.returncode = returncode
        self.output = output.strip()
        ended = "timed out" if returncode is None else f"exited with {returncode}"
        details = f": {self.output}" if self.output else ""
        super().__init__(f"{' '.join(self.argv)!r} {ended}{details}", hint=hint)


class Refused(KvmhaError):
    """A change was refused, for example because it needs the user's consent."""


class UnsafePath(KvmhaError, OSError):
    """A file was not used, because another user could have planted it or redirected its path."""

    def __init__(self, path: object, why: str) -> None:
        hint = "replace it with a regular file or directory owned by root"
        super().__init__(f"{path} {why}: not touched", hint=hint)
        self.strerror = f"it {why}"  # shown after a path, like the system's own errors


class StalePlan(KvmhaError):
    """The system changed between plan and apply."""


class TimedOut(KvmhaError):
    """A wait reached its deadline; the message names the unmet condition."""


def refuse_options(given: Mapping[str, Any]) -> None:
    """Raise KvmhaError for an argument with a leading hyphen, which looks like an option."""
    for key, value in given.items():
        # Salt's own; a time, such as -90s; and free text, which no program gets as an argument
        if key.startswith("__") or key in ("seconds", "description"):
            continue
        for text in value if isinstance(value, list | tuple) else (value,):
            if isinstance(text, str) and text.startswith("-"):
                hint = "names begin with a letter or a number, paths with /"
                raise KvmhaError(
                    f"{text!r} begins with a hyphen, and could be read as an option", hint=hint
                )


@contextmanager
def output_of(program: str) -> Iterator[None]:
    """Decorate a parser of ``program``'s output so that malformed output raises KvmhaError."""
    try:
        yield
    except _UNEXPECTED as error:
        raise KvmhaError(
            f"cannot read the output of {program}: {type(error).__name__}: {str(error)[:200]}",
            hint=f"check that {program} works on this host",
        ) from error
