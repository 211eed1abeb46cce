"""The journal, node attributes and marker files of this host's agents, for the support report."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from kvmha.core import files, printable
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.core.secrets import without_values
from kvmha.stack.agents.state import JOURNAL_TAG, RUN
from kvmha.stack.agents.state_table import ENTRIES
from kvmha.stack.node_calls import NodeContext, looks
from kvmha.stack.pillar.document import secrets_of
from kvmha.stack.services import network_wait

_PLACEHOLDER = re.compile(r"[A-Z]{2,}")
_LINES, _BYTES, _SECONDS = 200, 2000, 10
_TAGS = (JOURNAL_TAG, network_wait.NAME)


@looks
def report(here: NodeContext) -> list[str]:
    """Return the lines of this host's part of the report."""
    if here.minion.pillar.get("_errors"):  # it may lack the secrets that must be masked
        return ["not collected, because Salt cannot render this host's pillar"]
    journal = ["journalctl", "--quiet", "--output=short-iso", "--no-hostname", f"--lines={_LINES}"]
    parts = {
        "attributes": _attributes(here.runner, here.node),
        f"files in {RUN}": _markers(Path(RUN)),
        "journal": _output(here.runner, [*journal, *(f"--identifier={it}" for it in _TAGS)]),
    }
    lines = [f"uptime: {time.clock_gettime(time.CLOCK_BOOTTIME):.0f} s"]
    for title, part in parts.items():
        lines.append(f"{title}:")
        try:
            lines.extend(f"  {printable.line(line)}" for line in part)
        except KvmhaError as error:
            lines.append(f"  unknown: {printable.line(str(error))}")
    hidden = frozenset(secrets_of(here.minion.pillar).values())
    return [without_values(line, hidden) for line in lines]


def _output(runner: Runner, argv: list[str]) -> Iterator[str]:
    yield from runner.run(argv, timeout=_SECONDS).stdout.splitlines()


def _attributes(runner: Runner, node: str) -> Iterator[str]:
    """Pacemaker cannot list private attributes: those with a fixed name are asked for."""
    xpath = f"//node_state[@uname='{node}']/transient_attributes/*/nvpair"
    text = runner.run(
        ["cibadmin", "--query", "--xpath", xpath], ok=(0, 105), timeout=_SECONDS
    ).stdout
    for entry in ENTRIES:
        if entry.kind == "private" and not _PLACEHOLDER.search(entry.name):
            argv = ["attrd_updater", "--query", f"--name={entry.name}", f"--node={node}"]
            text += runner.run(argv, ok=None, timeout=_SECONDS).stdout
    for name, value in re.findall(r'\bname="([^"]+)".* value="(.+)"', text):
        yield f"{name}: {value}"


def _markers(folder: Path) -> Iterator[str]:
    """Only the files of the table: a copy of the CIB has passwords."""
    patterns = (_PLACEHOLDER.sub("*", entry.name) for entry in ENTRIES if entry.kind == "file")
    for path in sorted({path for pattern in patterns for path in folder.glob(pattern)}):
        with suppress(OSError), files.reading(path) as stream:  # it may just have been removed
            text = stream.read(_BYTES).decode(errors="replace").rstrip()
            yield f"{path.relative_to(folder)}: {' | '.join(text.splitlines())}"
