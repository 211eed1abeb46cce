"""Records on disk: a dataclass with a ``version``, as JSON."""

from __future__ import annotations

import json
from typing import Protocol, TypeVar

from kvmha.core import serialize
from kvmha.core.errors import KvmhaError


class Versioned(Protocol):
    """A dataclass whose default ``version`` is the newest that this release can read."""

    @property
    def version(self) -> int:
        """The version of the format."""


Record = TypeVar("Record", bound=Versioned)


def text_of(record: Versioned) -> str:
    """Return the content of the file for ``record``."""
    return json.dumps(serialize.to_dict(record), indent=1) + "\n"


def parse(
    kind: type[Record], text: str, path: object, *, hint: str = "", is_secret: bool = False
) -> Record:
    """Return the record in the file ``path``; raise KvmhaError if it is newer or damaged.

    ``hint`` is the next step for a damaged one. The error quotes nothing of one that ``is_secret``.
    """
    try:
        data = json.loads(text)
        if data["version"] > kind.version:
            raise KvmhaError(f"{path} was written by a newer kvmha", hint="update kvmha")
        return serialize.from_dict(kind, data)
    except (AttributeError, LookupError, TypeError, ValueError) as error:
        cause = "" if is_secret else f": {error}"
        raise KvmhaError(f"{path} is damaged{cause}", hint=hint) from None
