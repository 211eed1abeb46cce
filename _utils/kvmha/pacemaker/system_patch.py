"""Sending a patch to the CIB."""

from __future__ import annotations

from collections.abc import Mapping

from kvmha.core import secrets
from kvmha.core.errors import CommandFailed
from kvmha.core.runner import Runner
from kvmha.pacemaker.cib import document as cib
from kvmha.pacemaker.cib import patch as cib_patch

# Exit codes of Pacemaker's tools (crm_exit_t, results.h).
TOO_OLD = 103  # the CIB is no longer the one the patch was made from
_PROTOCOL = 76  # cibadmin knows no such feature set
TIMED_OUT = 124


def send(runner: Runner, base: str, new: str, env: Mapping[str, str] | None) -> bool:
    """Change the CIB from ``base`` to ``new``; return False when it is ``base`` no longer."""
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
