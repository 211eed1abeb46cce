"""Secrets that stand in the pillar's document itself, which more minions read than the nodes."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from kvmha.core.errors import Problem, shown_urls
from kvmha.core.secrets import FREE_TEXTS, REFERENCE, is_secret, sets_secret
from kvmha.core.serialize import to_dict
from kvmha.model.cluster import ClusterSpec

# Keys of the vocabulary whose values are names below ``kvmha_secrets``.
_NAMES = frozenset(("secret", "secrets", "mutual_secret"))
_ELSEWHERE = (REFERENCE, "salt://")
_PASSWORD = re.compile(
    r"(?<![a-z_])(?!lock_passw)\w*(passw(or)?d|rootpw|secret|token)\w*[\"']?\s*[:= ]\s*[^\s\[{]",
    re.IGNORECASE,
)
_HINT = (
    "use secret:NAME here, and put the value under the pillar key kvmha_secrets, which only the "
    "nodes receive"
)


_PARTS = ("fencing", "storage", "libvirt", "vms", "cib")


def warnings(spec: ClusterSpec) -> Iterator[Problem]:
    """Warn of passwords outside of ``kvmha_secrets``."""
    yield from find_in({part: to_dict(getattr(spec, part)) for part in _PARTS})


def find_in(document: Mapping[str, Any], names: frozenset[str] = frozenset()) -> Iterator[Problem]:
    """Yield a problem for each password that stands in the plain data of a pillar's document.

    ``names`` are parameters whose values are secrets, too, whatever they are called.
    """
    for part in _PARTS:
        yield from _search(document.get(part), part, names)


def names_of(data: Any) -> frozenset[str]:
    """Return the parameters whose values plain data of a pillar takes from ``kvmha_secrets``."""
    if isinstance(data, Mapping):
        named = data.get("secrets")
        own = {str(name) for name in named} if isinstance(named, Mapping) else set()
        own |= {str(key) for key, value in data.items() if str(value).startswith(REFERENCE)}
        if "name" in data and ("secret" in data or "value" in own):
            own = (own - {"value"}) | {str(data["name"])}
        return frozenset(own).union(*map(names_of, data.values()))
    return frozenset().union(*map(names_of, data)) if isinstance(data, list) else frozenset()


def _search(data: Any, place: str, names: frozenset[str]) -> Iterator[Problem]:
    if isinstance(data, Mapping):
        pair = is_secret(str(data.get("name", ""))) or str(data.get("name", "")) in names
        for key, value in data.items():
            if key not in _NAMES:
                name = str(data["name"]) if pair and key == "value" else str(key)
                yield from _check_value(name, value, f"{place}.{key}", names)
    elif isinstance(data, list):
        for index, item in enumerate(data):
            yield from _search(item, f"{place}[{index}]", names)


def _check_value(name: str, value: Any, place: str, names: frozenset[str]) -> Iterator[Problem]:
    if isinstance(value, Mapping | list):
        yield from _search(value, place, names)
        return
    text = "" if value is None or isinstance(value, bool) else str(value)
    in_guest = place.endswith(".os.cmdline")  # and on each of its later starts: no secret there
    if not text or (text.startswith(_ELSEWHERE) and not in_guest):
        return
    if name in FREE_TEXTS:
        if _PASSWORD.search(text):
            hint = "remove it: every user in the guest can read /proc/cmdline"
            yield _problem(place, "this text contains a password", hint if in_guest else _HINT)
    elif is_secret(name) or name in names:
        yield _problem(place, "this is a plain-text password", _HINT)
    elif text != shown_urls(text):
        hint = "copy the file to the Salt master and use salt://, or serve it without a password"
        yield _problem(place, "this URL contains credentials", hint)
    elif sets_secret(text):
        hint = "store it as a libvirt secret: virsh secret-define" if ".domain." in place else _HINT
        yield _problem(place, "this value contains a password", hint)


def _problem(place: str, message: str, hint: str) -> Problem:
    return Problem(place, message, hint, "SECRET_INLINE")
