"""Sending a patch to the CIB."""

from __future__ import annotations

from collections.abc import Mapping

from kvmha.core import secrets
from kvmha.core.errors import CommandFailed, KvmhaError
from kvmha.core.runner import Runner
from kvmha.pacemaker import election
from kvmha.pacemaker import system_simulation as simulation
from kvmha.pacemaker.cib import document as cib
from kvmha.pacemaker.cib import patch as cib_patch

# Exit codes of cibadmin (crm_exit_t, results.h).
TOO_OLD = 103  # the CIB is no longer the one the patch was made from
_PROTOCOL = 76  # it knows no such feature set
_TIMED_OUT = 124


def must_wait(runner: Runner, base: str, new: str) -> bool:
    """Tell whether the patch from ``base`` to ``new`` could start a VM twice: see ``election``."""
    if not election.follows(base, new):
        return False
    now = runner.run(["cibadmin", "--query"]).stdout  # ``base`` may be seconds old
    try:
        return election.is_unsafe(simulation.simulate(runner, now))
    except KvmhaError:  # nothing is scheduled from a CIB with faults, which the patch may correct
        return False


def send(runner: Runner, base: str, new: str, env: Mapping[str, str] | None) -> bool:
    """Change the CIB from ``base`` to ``new``; return False when it is ``base`` no longer."""
    argv, patch = ["cibadmin", "--patch", "--xml-pipe"], cib_patch.between(base, new)
    try:
        done = runner.run(argv, ok=(0, TOO_OLD), stdin=patch, env=env)
    except CommandFailed as error:
        output = secrets.scrubbed(error.output, cib.parse(new))
        hint = "nothing was changed: patches are atomic"
        if error.returncode in (None, _TIMED_OUT):
            hint = "the atomic patch may still take effect: plan again"
        elif error.returncode == _PROTOCOL:
            hint = "the CIB needs a newer Pacemaker than this node has: use an upgraded node"
        raise CommandFailed(argv, error.returncode, output, hint=hint) from None
    return done.returncode == 0
