"""The messages on this node's own disk that wait for delivery."""

from __future__ import annotations

import logging
import secrets
import time
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from pathlib import Path

from kvmha.core import files, printable, read_only, records
from kvmha.core.errors import KvmhaError, shown_urls
from kvmha.stack.history.entry import Entry
from kvmha.stack.history.recording import harmless
from kvmha.stack.history.store import Store
from kvmha.stack.notifications.desired import SETTINGS, Settings
from kvmha.stack.notifications.format_message import Delay, Message

log = logging.getLogger(__name__)

ROOT = Path("/")
FOLDER = "/var/lib/kvmha/notifications"
OUTBOX = f"{FOLDER}/outbox"
_SPARE = "/run/kvmha/notifications"  # takes the place of FOLDER while that cannot be written
_LONGEST = 1000  # characters of a sentence


def post(kind: str, sentence: str, *, root: Path = ROOT, resolves: str = "") -> None:
    """Record ``sentence``, and have the watcher send it to all recipients.

    Returns at once, and only logs its errors: the caller is dealing with a failure of its own.
    """
    try:
        if settings := read_settings(root):
            announce(settings, kind, sentence, root, resolves=resolves)
            record(settings, [(kind, sentence, ())], root)
    except (KvmhaError, OSError) as error:
        log.error("cannot post a notification: %s", error)


def announce(
    settings: Settings, kind: str, sentence: str, root: Path, *, resolves: str = ""
) -> None:
    """Put ``sentence`` into the outbox for each recipient."""
    for to in settings.notifications.recipients:
        store(replace(compose(settings, kind, sentence, to), resolves=resolves), root)


def record(settings: Settings, news: Iterable[tuple[str, str, Sequence[str]]], root: Path) -> None:
    """Add events to the history, each with its kind, its sentence and its VMs."""
    composed = ((compose(settings, kind, sentence), tuple(vms)) for kind, sentence, vms in news)
    if entries := [
        Entry(it.id, it.time, it.node, it.kind, it.sentence, vms) for it, vms in composed
    ]:
        harmless(lambda: Store.of_host(root).add(*entries))


def compose(settings: Settings, kind: str, sentence: str, to: str = "") -> Message:
    """Return a new message, with ``sentence`` as one line. IDs sort by time."""
    now = time.time()
    text = printable.short(printable.line(shown_urls(sentence)), _LONGEST)
    name = f"{now:.6f}-{secrets.token_hex(4)}"
    return Message(name, now, settings.cluster, settings.node, printable.line(kind), text, to)


def store(message: Message, root: Path) -> None:
    """Write ``message`` so that it survives a power cut; to memory if the disk is full."""
    usual, spare = (place / f"{message.id}.json" for place in _places(root, OUTBOX))
    try:
        files.write(usual, records.text_of(message), mode=0o600)
    except OSError:
        files.write(spare, records.text_of(message), mode=0o600)


def remove(message: Message, root: Path) -> None:
    """Take ``message`` out of the outbox."""
    for place in _places(root, OUTBOX):
        if (path := place / f"{message.id}.json").exists():
            files.remove(path)


def discard(root: Path, folder: str) -> None:
    """Delete all messages in ``folder``."""
    for place in _places(root, folder):
        files.remove_folder(place)


def messages(root: Path, folder: str = OUTBOX) -> Iterator[Message]:
    """Yield the messages in ``folder``, oldest first. A damaged one is logged and set aside."""
    for path in _paths(root, folder):
        try:
            if message := records.parse(Message, files.read(path), path, is_secret=True):
                yield message
        except KvmhaError as error:
            log.error("%s", error.message)
            if not read_only.current():
                files.rename(path, path.with_suffix(".unreadable"))


def delays(root: Path = ROOT) -> dict[str, Delay]:
    """Return the recipients for whom a message waits."""
    newest_first = reversed(list(messages(root)))
    return {it.to: Delay(int(time.time() - it.time), it.error) for it in newest_first}


def waiting(root: Path) -> set[str]:
    """Return the IDs in the outbox, without reading a message."""
    return {path.stem for path in _paths(root, OUTBOX)}


def read_settings(root: Path) -> Settings | None:
    """Return the deployed settings, or None; raise KvmhaError if they are damaged."""
    path, hint = files.below(root, SETTINGS), "on the master: salt-run kvmha.deploy"
    return records.parse(Settings, files.read(path), path, hint=hint, is_secret=True)


def _places(root: Path, folder: str) -> tuple[Path, Path]:
    return files.below(root, folder), files.below(root, folder.replace(FOLDER, _SPARE))


def _paths(root: Path, folder: str) -> list[Path]:
    usual, spare = _places(root, folder)
    paths = {path.name: path for place in (spare, usual) for path in place.glob("*.json")}
    return [paths[name] for name in sorted(paths)]
