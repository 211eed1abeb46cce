"""Pacemaker's archive of the CIB: since when something is there, and who put it there.

On every node the CIB manager keeps the versions before the one in use, a hundred at most, as
``cib-N.raw``; ``cib.last`` is the next N, and after 99 comes 0 (``cib_file.c``: CIB_SERIES,
CIB_SERIES_MAX). The root element of each says when this node wrote it, and by which program
on which node it was changed. A node that was away has the versions of that time as one, from
when it came back: there a mark may be older than told. No program is started here.
"""

from __future__ import annotations

import re
import time
from collections.abc import Iterable, Iterator
from contextlib import suppress
from itertools import dropwhile, pairwise, takewhile
from pathlib import Path
from typing import Any

from kvmha.core import xml_text
from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.values import timestamp, utc
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import marks as cib_marks
from kvmha.stack.pacemaker.cib import versions
from kvmha.stack.pacemaker.cib.marks import Mark, Since

FOLDER = Path("/var/lib/pacemaker/cib")
_ROOT = re.compile(rb"<cib\b[^>]*>")
# The CIB manager writes what came in one burst as one version, so that some are not kept.
_BURST = 60.0
_MOST = 100  # files that are read


@immutable
class _Version:
    """One version of the CIB: its text, and what its root element says of it."""

    data: bytes
    root: dict[str, str]

    @classmethod
    def from_file(cls, data: bytes) -> _Version:
        """Read the root's start tag alone; raise ValueError when there is none."""
        match = _ROOT.search(data)
        if not match:
            raise ValueError("not a CIB")
        return cls(data, _attributes(match[0]))

    @property
    def written(self) -> float | None:
        return timestamp(self.root.get("cib-last-written"))

    @property
    def number(self) -> tuple[int, int]:
        """What the CIB manager compares versions of the configuration by."""
        admin, epoch = (self.root.get(name, "") for name in ("admin_epoch", "epoch"))
        return int(admin or 0), int(epoch or 0)

    def follows(self, older: _Version) -> bool:
        """Tell whether no other version can have been between the two."""
        admin, epoch = older.number
        return self.number == (admin, epoch + 1)

    def has(self, mark: Mark) -> bool:
        """Tell whether the mark is in this version: looks for its start tag, parses no more."""
        named = b'id="' + mark.id.encode() + b'"'
        begin = b"<" + mark.tag.encode() + b" "
        at = self.data.find(named)
        while at >= 0:
            tag = self.data[self.data.rfind(b"<", 0, at) : self.data.find(b">", at) + 1]
            attributes = _attributes(tag) if tag.startswith(begin) else {}
            if attributes.get("id") == mark.id and mark.is_in(attributes):
                return True
            at = self.data.find(named, at + 1)
        return False


def ages(root: Any, text: str, marks: Iterable[Mark], folder: Path) -> dict[Mark, Since]:
    """Return since when each of ``marks`` is in the CIB that ``text`` (parsed: ``root``) is.

    Where the archive cannot be read, the status in the CIB tells when a resource stopped.
    """
    since: dict[Mark, Since] = {}
    base = _Version.from_file(text.encode())
    last = {mark: base for mark in marks if mark.lasting}
    try:
        # What was written after ``text`` was asked for, by us perhaps, tells nothing of it.
        for older in dropwhile(lambda version: version.number > base.number, _versions(folder)):
            for mark, newer in list(last.items()):
                if older.has(mark):
                    last[mark] = older
                else:
                    since[mark] = _since(newer, older)
                    del last[mark]
            if not last:
                break
    except (OSError, ValueError):
        last = {}
    for mark, version in last.items():
        written = version.written
        since[mark] = Since() if written is None else Since("there", written)
    return {mark: since.get(mark) or _since_stop(root, mark) for mark in marks}


def authors(addresses: Iterable[str], folder: Path = FOLDER) -> dict[str, tuple[float, str]]:
    """Return when and by whom each of ``addresses`` was last changed, if the archive has that."""
    left, known = set(addresses), {}
    with suppress(OSError, ValueError, KvmhaError):
        for newer, older in takewhile(lambda _: left, pairwise(_versions(folder))):
            was, now = (cib.parse(side.data).find("configuration") for side in (older, newer))
            changed = [change.address for change in versions.diff(was, now)]
            for address in [name for name in left if any(_overlap(name, to) for to in changed)]:
                left.remove(address)
                known[address] = (newer.written or 0.0, _author(newer, older))
    return known


def _overlap(first: str, second: str) -> bool:
    """Tell whether two addresses are the same, or one is a part of the other."""
    short, long = sorted((first, second), key=len)
    return f"{long}/".startswith((f"{short}/", f"{short}@"))


def _author(newer: _Version, older: _Version) -> str:
    user, client, node = (
        newer.root.get(f"update-{key}", "?") for key in ("user", "client", "origin")
    )
    doubt = "" if newer.follows(older) else ", or whoever wrote just before"
    program = "" if client == user else f" with {client}"  # Pacemaker 3.0 can record the user twice
    return f"{user}{program} on {node}{doubt}"


def _since(newer: _Version, older: _Version) -> Since:
    """Return what the first version with a mark, and the one before it, tell of it."""
    time_new, time_old = newer.written, older.written
    if time_new is None:
        return Since()
    if newer.follows(older):
        author = (newer.root.get("update-origin", ""), newer.root.get("update-client", ""))
        return Since("set", time_new, *author)
    close = time_old is not None and time_new - time_old < _BURST
    return Since("set" if close else "there", time_new)


def _since_stop(root: Any, mark: Mark) -> Since:
    moment = cib_marks.stopped(root, mark)
    return Since() if moment is None else Since("stopped", moment)


def _versions(folder: Path) -> Iterator[_Version]:
    """Yield the versions on this node's disk, newest first; one that is broken ends them.

    Raises OSError or ValueError when there is no archive that can be read.
    """
    following = int((folder / "cib.last").read_text(encoding="ascii"))
    numbers = [int(path.stem[4:]) for path in folder.glob("cib-*.raw") if path.stem[4:].isdigit()]
    order = sorted(numbers, key=lambda number: (number < following, number), reverse=True)
    for name in ("cib.xml", *(f"cib-{number}.raw" for number in order[:_MOST])):
        try:
            version = _Version.from_file((folder / name).read_bytes())
        except (OSError, ValueError):
            return
        yield version


def _attributes(tag: bytes) -> dict[str, str]:
    """Return the attributes of a start tag; none when it is no XML."""
    try:
        element = xml_text.parse(tag.rstrip(b"/>") + b"/>", "the CIB")
    except KvmhaError:
        return {}
    return {str(name): str(value) for name, value in element.items()}


# --- telling -----------------------------------------------------------------------------------


def notes(
    base: str,
    new: str,
    desired: Any,
    *,
    live: bool,
    folder: Path | None = None,
    now: float | None = None,
) -> list[str]:
    """Return a line about each mark in ``base``: since when, and whether ``new`` has it still.

    ``desired`` is the configuration that the pillar says. With ``live`` False the CIB is
    somebody's file, and nothing here tells its ages.
    """
    moment = time.time() if now is None else now
    marks = _dated_marks(base, desired, live, folder, moment)
    remaining = {*cib_marks.marks(cib.parse(new), None, moment)} if marks else set()
    fates = {True: "left as it is", False: "this plan undoes it"}
    return [cib_marks.text(mark, since, moment, fates[mark in remaining]) for mark, since in marks]


def marks_as_data(
    base: str,
    desired: Any,
    *,
    live: bool,
    folder: Path | None = None,
    now: float | None = None,
) -> list[dict[str, Any]]:
    """Return the marks in ``base`` as data: that of ``pacemaker.marks``.

    ``since`` is in UTC, ISO 8601, None when nobody knows; ``how`` is that of ``Since``.
    """
    moment = time.time() if now is None else now
    marks = _dated_marks(base, desired, live, folder, moment)
    return [_mark_as_data(mark, since, moment) for mark, since in marks]


def _dated_marks(
    base: str, desired: Any, live: bool, folder: Path | None, now: float
) -> list[tuple[Mark, Since | None]]:
    root = cib.parse(base)
    marks = cib_marks.marks(root, desired, now)
    since = ages(root, base, marks, folder or FOLDER) if live and marks else {}
    return [(mark, since.get(mark)) for mark in marks]


def _mark_as_data(mark: Mark, since: Since | None, now: float) -> dict[str, Any]:
    known = since or Since()
    is_known = known.how != "unknown"
    return {
        "address": mark.address,
        "about": mark.about,
        "code": mark.code,
        "text": cib_marks.text(mark, since, now, ""),
        "since": utc(known.time, "%Y-%m-%dT%H:%M:%S+00:00") if is_known else None,
        "how": known.how,
        "seconds": max(round(now - known.time), 0) if is_known else None,
        "origin": known.origin,
        "client": known.client,
    }
