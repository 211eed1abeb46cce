"""Random words in the place of the CIB's secrets, for who has a document of his own looked at.

A plan shows no secrets, and must not compare them with his words either. Rules can compare a node's
attribute with a resource's password (``value-source="param"``), agents want values that differ or
are numbers, a pair can be named by its id alone: each such answer would tell about the password.
"""

from __future__ import annotations

import hashlib
import secrets
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any

from kvmha.core import xml_text
from kvmha.core.secrets import is_secret, sets_secret
from kvmha.stack.pacemaker.cib import document

_KEY = secrets.token_bytes(32)
# The parameters that the pillar takes from ``kvmha_secrets``; None while nothing is masked.
_NAMES: ContextVar[frozenset[str] | None] = ContextVar("masked", default=None)


@contextmanager
def masking(names: frozenset[str] | None) -> Iterator[None]:
    """Mask for as long as a block; parameters called ``names`` are secrets, too. None: do not."""
    before = _NAMES.set(names)
    try:
        yield
    finally:
        _NAMES.reset(before)


def values(named: Mapping[str, str]) -> dict[str, str]:
    """Return the secrets ``named``, masked as those of the CIB are: equal ones stay equal."""
    return dict(named) if _NAMES.get() is None else {key: _mask(named[key]) for key in named}


def of_cib(text: str) -> str:
    """Return the CIB in ``text`` with its secrets masked.

    With them goes the digest of the parameters that a resource was started with, by which a guess
    could be tried as well: see ``caused``.
    """
    names = _NAMES.get()
    if names is None:
        return text
    root, masked = document.parse(text), set()
    for pair in root.iterfind("configuration//instance_attributes/nvpair"):
        name, value = pair.get("name", ""), pair.get("value")
        if value and (is_secret(name) or name in names or sets_secret(value)):
            pair.set("value", _mask(value))
            masked |= _ids(pair)
    having = {
        primitive.get("id")
        for primitive in root.iterfind("configuration//primitive")
        if masked & {*_ids(primitive), *primitive.xpath("@template | .//@id-ref")}
    }
    for operation in root.iterfind("status//lrm_resource/lrm_rsc_op"):
        if operation.getparent().get("id", "").partition(":")[0] in having:
            for name in [name for name in operation.attrib if name.endswith("digest")]:
                del operation.attrib[name]
    return xml_text.text_of(root) + "\n"


def is_on() -> bool:
    """Return True while secrets are masked."""
    return _NAMES.get() is not None


def _ids(element: Any) -> set[str]:
    """Return the ids of ``element`` and of all that it is in."""
    return set(element.xpath("ancestor-or-self::*/@id"))


def _mask(value: str) -> str:
    return hashlib.blake2b(value.encode(), key=_KEY, digest_size=12).hexdigest()
