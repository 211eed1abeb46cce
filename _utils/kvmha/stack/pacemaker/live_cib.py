"""Reads and writes the CIB. Only the module ``transition`` writes to a running cluster."""

from __future__ import annotations

import bz2
from collections.abc import Collection, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from kvmha.core import files, limits, secrets, xml_text
from kvmha.core.errors import CommandFailed, KvmhaError, TimedOut
from kvmha.core.memo import cached_query
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.stack.agents.state import KEEP
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import history, masking
from kvmha.stack.pacemaker.cib import patch as cib_patch

NOT_RUNNING_HERE = "Pacemaker does not run on this node"
_START_HINT = "start it: salt NODE state.apply kvmha.node.running, or systemctl start pacemaker"

# Exit codes of Pacemaker's tools (crm_exit_t, results.h).
NOT_CONNECTED = (102, 107, 127)  # 107: ENOTCONN from Pacemaker 1.1; 127: not installed
TOO_OLD = 103  # the CIB is no longer the one the patch was made from
_PROTOCOL = 76  # cibadmin knows no such feature set
TIMED_OUT = 124


def query(runner: Runner, cib_file: str | None = None) -> str | None:
    """Return the CIB's text, or None when Pacemaker does not run here.

    ``cib_file`` is read directly, without a command; it may be compressed (``.bz2``), as the
    scheduler's inputs are.
    """
    if cib_file is not None:
        return _read(Path(cib_file))
    try:
        return masking.of_cib(_live(runner))
    except CommandFailed as error:
        if error.returncode in NOT_CONNECTED:
            return None
        raise


@cached_query
def _live(runner: Runner) -> str:
    return runner.run(["cibadmin", "--query"]).stdout


def _read(path: Path) -> str:
    try:
        with path.open("rb") as file:
            stream = bz2.BZ2File(file) if file.peek().startswith(b"BZh") else file
            data = files.content(stream, path, limits.CIB)
    except (OSError, EOFError, ValueError) as error:
        raise KvmhaError(f"{path} cannot be read: {error}", hint="specify a CIB file") from None
    return xml_text.text_of(cib.parse(data, str(path))) + "\n"


def require_cib(runner: Runner, cib_file: str | None = None) -> str:
    """Return the CIB's text; raise KvmhaError when Pacemaker does not run here."""
    text = query(runner, cib_file)
    if text is None:
        raise KvmhaError(NOT_RUNNING_HERE, hint=f"{_START_HINT}; or specify a file: cib_file=PATH")
    return text


def send(runner: Runner, base: str, new: str, env: Mapping[str, str] | None = None) -> bool:
    """Patch the CIB from ``base`` to ``new``; return False if it has changed since ``base``."""
    argv, patch = ["cibadmin", "--patch", "--xml-pipe"], cib_patch.between(base, new)
    try:
        done = runner.run(argv, ok=(0, TOO_OLD), stdin=patch, env=env)
    except CommandFailed as error:
        output = secrets.scrubbed(error.output, cib.parse(new))
        hint = "nothing was changed: patches are atomic"
        if error.returncode in (None, TIMED_OUT):
            hint = "the atomic patch may still take effect: plan again"
        elif error.returncode == _PROTOCOL:
            hint = "the CIB needs a newer Pacemaker than this node has: use an upgraded node"
        raise CommandFailed(argv, error.returncode, output, hint=hint) from None
    return done.returncode == 0


def unpin(runner: Runner, root: Any, resources: Collection[str]) -> None:
    """Delete the node attributes that pin ``resources`` after a failed migration, and wait."""
    pins = {key: value for key, value in history.pins(root).items() if key[0] in resources}

    def left() -> str:
        same = pins.items() & history.pins(cib.parse(require_cib(runner))).items()
        return "; ".join(f"{name} is still pinned to {node}" for (name, node), _ in same)

    for resource, node in pins:
        runner.run(["attrd_updater", f"--name={KEEP}{resource}", f"--node={node}", "--delete"])
    if pins:
        eventually(left, timeout=60, interval=0.2)


def clear_failures(runner: Runner, resource: str) -> None:
    """Run ``crm_resource --cleanup`` for ``resource``, and wait until its fail count is gone.

    While the fail count remains, it looks as if Pacemaker had given up on starting the resource.
    The wait ends silently after 10 seconds.
    """

    def counted() -> str:
        root = cib.parse(require_cib(runner))
        return "the fail count" if history.fail_counts(root, resource) else ""

    runner.run(["crm_resource", "--cleanup", f"--resource={resource}"], timeout=120)
    with suppress(TimedOut):  # it has failed again
        eventually(counted, timeout=10, interval=0.2)
