"""The one reader and writer of the JSON that kvmha stores: docs/reference/stored-formats.md.

A record is a dataclass, and is written with its ``version``: 1, unless the class has another. A
list, or a mapping by names, has no room for that key. What has no version is version 1.
"""

from __future__ import annotations

import dataclasses
import json
import logging
import shlex
from typing import Any, TypeVar, overload

from kvmha.core import printable, serialize
from kvmha.core.errors import KvmhaError

log = logging.getLogger(__name__)

Record = TypeVar("Record")
_LONGEST = 200  # characters of a cause


class NewerFormat(KvmhaError):
    """What a later release has stored at ``place``."""

    def __init__(self, place: object, version: int) -> None:
        super().__init__(
            f"{place} was written by a newer kvmha, in version {version} of its format",
            hint="install that kvmha on the master, then: salt-run kvmha.deploy",
        )


def version_of(kind: object) -> int:
    """Return the version in which ``kind`` is written, and the newest that can be read."""
    return int(getattr(kind, "version", 1))


def text_of(record: object, *, sort_keys: bool = False, indent: int | None = 1) -> str:
    """Return the content of the file for ``record``."""
    data = serialize.to_dict(record)
    if dataclasses.is_dataclass(record):
        data["version"] = version_of(record)
    return json.dumps(data, indent=indent, sort_keys=sort_keys) + "\n"


def removal(path: object) -> str:
    """Return the command that removes the file ``path``, for a hint."""
    return f"rm {shlex.quote(str(path))}"


@overload
def parse(
    kind: type[Record], text: str, path: object, *, hint: str = "", is_secret: bool = False
) -> Record: ...
@overload
def parse(
    kind: type[Record], text: str | None, path: object, *, hint: str = "", is_secret: bool = False
) -> Record | None: ...
def parse(
    kind: type[Record], text: str | None, path: object, *, hint: str = "", is_secret: bool = False
) -> Record | None:
    """Return the record in ``text``, the content of ``path``; None if there is no such file.

    Raises NewerFormat, and KvmhaError for a damaged or empty file. ``hint`` is the next step then,
    by default its removal. The error quotes nothing of a file that ``is_secret``.
    """
    if text is None:
        return None
    try:
        record: Record = serialize.load(kind, _content(kind, text, path))
    except (AttributeError, RecursionError, TypeError, ValueError) as error:
        cause = "" if is_secret else f": {_cause(error)}"
        raise KvmhaError(f"{path} is damaged{cause}", hint=hint or removal(path)) from None
    return record


def parse_cache(kind: type[Record], text: str | None, path: object) -> Record | None:
    """Like ``parse``, for a file that is made anew: its error is logged, and None returned."""
    try:
        return parse(kind, text, path)
    except KvmhaError as error:
        log.warning("%s; continuing without it", error.message)
        return None


def _content(kind: type, text: str, path: object) -> Any:
    """Return the data without its version. In a mapping by names, only an integer is one."""
    if not text.strip():
        raise ValueError("it is empty")
    data = json.loads(text)
    if isinstance(data, dict) and type(data.get("version")) is int:
        if (version := data.pop("version")) > version_of(kind):
            raise NewerFormat(path, version)
        if version < 1:
            raise ValueError(f"there is no version {version}")
    if dataclasses.is_dataclass(kind):
        if "version" in data.keys():  # noqa: SIM118 - only a mapping will do
            raise ValueError("its version is not an integer")
        if data.keys().isdisjoint(kind.__dataclass_fields__):
            raise ValueError("it has none of the expected keys")
    return data


def _cause(error: Exception) -> str:
    if isinstance(error, AttributeError):
        return "expected a JSON object"
    return printable.short(str(error), _LONGEST)
