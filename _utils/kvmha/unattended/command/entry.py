"""The entry of /usr/local/sbin/kvmha, which hides the master's command if a host has both.

A line that is valid on any host stays here, because it must work without Salt.
"""

from __future__ import annotations

import io
import os
import runpy
import sys
from collections.abc import Sequence
from contextlib import redirect_stderr, redirect_stdout, suppress
from pathlib import Path

from kvmha.stack.host.desired_runtime import COMMAND, COMMAND_MODULE, OWN_PART
from kvmha.unattended.command.verbs import host_parser

_OF_MASTER = (Path("/usr/local/bin/kvmha"), Path("/usr/bin/kvmha"))


def master_command(argv: Sequence[str], places: Sequence[Path] = _OF_MASTER) -> Path | None:
    """Return the master's command, if it is in one of ``places`` and ``argv`` is not for a host."""
    with suppress(SystemExit), redirect_stdout(io.StringIO()), redirect_stderr(io.StringIO()):
        host_parser(OWN_PART).parse_args(argv)
        return None
    own = Path(COMMAND).resolve()
    return next((it for it in places if os.access(it, os.X_OK) and it.resolve() != own), None)


if __name__ == "__main__":
    if program := master_command(sys.argv[1:]):
        os.execv(program, [str(program), *sys.argv[1:]])
    runpy.run_module(COMMAND_MODULE, run_name="__main__", alter_sys=True)
