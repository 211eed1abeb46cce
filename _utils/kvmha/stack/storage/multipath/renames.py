"""Which maps multipathd renames when it reads a new configuration."""

from __future__ import annotations

from collections.abc import Iterable

from kvmha.stack.storage.multipath.format import Conf

_FRIENDLY = "user_friendly_names"


def new_name(wwid: str, name: str, before: Iterable[str], after: Iterable[str]) -> str:
    """Return what the map ``name`` will be called; empty if it keeps its name.

    ``before`` and ``after`` are the texts of multipath's files, in the order that it reads them.
    """
    (old_alias, was_friendly), (alias, is_friendly) = _naming(wwid, before), _naming(wwid, after)
    if alias:
        new = alias
    elif old_alias != name and was_friendly == is_friendly:
        new = name
    elif is_friendly:  # a name from the bindings file stays
        new = "mpathN" if name in (wwid, old_alias) else name
    else:
        new = wwid
    return "" if new == name else new


def _naming(wwid: str, texts: Iterable[str]) -> tuple[str, bool]:
    """Return the alias of a disk, and whether it gets a numbered name without one."""
    confs = [Conf(text) for text in texts]
    layers = (
        *(conf.defaults() for conf in confs),
        *(dict(conf.listed("overrides")) for conf in confs),
        *(conf.disk(wwid) for conf in confs),
    )
    values = {key: value for layer in layers for key, value in layer.items()}
    return values.get("alias", ""), values.get(_FRIENDLY) in ("yes", "1")
