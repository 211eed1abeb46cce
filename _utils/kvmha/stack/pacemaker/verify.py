"""The errors that crm_verify(8) finds in a CIB."""

from __future__ import annotations

from collections.abc import Sequence

from kvmha.core import secrets
from kvmha.core.errors import CommandFailed, KvmhaError
from kvmha.core.runner import Runner
from kvmha.stack.pacemaker import format_crm_verify
from kvmha.stack.pacemaker.cib import document as cib

_INVALID = 78  # crm_exit_t, results.h


def check_faults(runner: Runner, new: str, base: str) -> list[str]:
    """Raise KvmhaError when ``new`` has faults that ``base`` has not; return notes of the rest."""
    faults = find_faults(runner, ["--xml-pipe"], new)
    if not faults:
        return []
    old = find_faults(runner, ["--xml-pipe"], base)
    fresh = [fault for fault in faults if fault not in old]
    if fresh:
        lines = "\n".join(f"  {fault}" for fault in fresh)
        raise KvmhaError(
            f"Pacemaker would not accept the changed CIB:\n{lines}",
            hint="nothing was changed; check the values under kvmha:cib in the pillar",
        )
    return [f"the CIB already had this error: {fault}" for fault in faults]


def find_faults(runner: Runner, argv: Sequence[str], stdin: str | None = None) -> list[str]:
    """Return the errors that ``crm_verify`` finds.

    It ends with 78 for warnings too, such as that an unclean node will be fenced: those are
    of the state the cluster is in, not of its configuration.
    """
    try:
        done = runner.run(["crm_verify", "--verbose", *argv], ok=(0, _INVALID), stdin=stdin)
    except CommandFailed as error:
        if format_crm_verify.is_of_later(error.output):
            return []
        raise
    messages = format_crm_verify.errors(done.output)
    if stdin is None:
        return messages
    return [secrets.scrubbed(line, cib.parse(stdin)) for line in messages]
