"""``kvmha console`` on a terminal or with ``--vnc``: the console itself, not a description."""
# ruff: noqa: PLC0415 - without Salt, the command says so

from __future__ import annotations

import argparse
import os
import pwd
import sys
from collections.abc import Callable, Mapping
from functools import partial
from typing import TYPE_CHECKING, Any, TypeVar

from kvmha.core import printable
from kvmha.core.errors import KvmhaError
from kvmha.core.salt_commands import as_typed
from kvmha.jobs import role_verbs
from kvmha.jobs.salt_adapter import notices
from kvmha.operations.cli.arguments import WrongUsage, is_on_terminal

if TYPE_CHECKING:
    from kvmha.jobs.salt_adapter.master import Master

R = TypeVar("R")
_STDIO = "-"
_PORTS = range(1024, 65536)  # the command runs as root, for any user with a role


def is_wanted(given: Mapping[str, str], options: argparse.Namespace) -> bool:
    """Return True if the command opens a console; raise WrongUsage for a wrong ``--vnc``."""
    wants_data = options.out or given.get("screenshot") or options.json_lines
    if (port := options.vnc) is None:
        return not wants_data and is_on_terminal() and sys.stdout.isatty()
    if wants_data:
        raise WrongUsage("--vnc excludes --json and --screenshot", hint="kvmha console --help")
    if port != _STDIO and not (port.isdecimal() and len(port) < 6 and int(port) in _PORTS):
        text = f"--vnc takes a port from {_PORTS[0]} to {_PORTS[-1]} or -, not {port!r}"
        raise WrongUsage(text, hint="for example: --vnc 5901")
    if port == _STDIO and sys.stdout.isatty():
        raise WrongUsage("--vnc - is for programs", hint="give a port: --vnc 5901")
    return True


def run(given: Mapping[str, str], options: argparse.Namespace) -> int:
    """Open the console, and return the exit status: 75 if another attempt may succeed."""
    from kvmha.operations.cli.salt_run import as_salt_run, configuration

    if options.vnc is None:  # finding the VM and logging in take some seconds
        sys.stderr.write(f"kvmha: connecting to {printable.line(given['name'])}\n")
    user = _caller()  # before this process becomes the master's user
    with as_salt_run([], options), notices.collected(are_printed=True):  # each warning once
        from kvmha.operations.vm.console import opening, session, vnc_port
        from kvmha.operations.vm.console.link import Unavailable
        from kvmha.operations.vm.console.on_node_access import SCREEN, SERIAL

        opts, kind = configuration(), SCREEN if options.vnc else SERIAL
        call = partial(with_master, opts, given, kind)
        connect = partial(call, opening.connect)
        try:
            if kind == SERIAL:
                session.serial(connect)
            elif options.vnc == _STDIO:
                session.screen(connect)
            else:
                call(opening.check)
                vnc_port.serve(connect, int(options.vnc), user)
        except KvmhaError as error:
            sys.stderr.write(f"kvmha: {as_typed(str(error))}\n")
            return os.EX_TEMPFAIL if isinstance(error, Unavailable) else 1
    return 0


def with_master(
    opts: Mapping[str, Any],
    given: Mapping[str, str],
    kind: str,
    function: Callable[[Master, str, str], R],
) -> R:
    """Call ``function`` with the current pillar, which may change while a console is open."""
    from kvmha.jobs.salt_run import answer_of
    from kvmha.operations.vm.console.link import Unavailable

    def attempt(master: Master) -> dict[str, Any]:
        try:
            return {"result": function(master, given["name"], kind)}
        except Unavailable as error:  # ``answer_of`` would keep only its text
            return {"unavailable": error}

    answer = answer_of(opts, attempt, None, given.get("minion", ""))
    if "result" not in answer:
        raise answer.get("unavailable") or KvmhaError("\n".join(answer["problems"]))
    result: R = answer["result"]
    return result


def _caller() -> pwd.struct_passwd:
    """Return the user who has typed the command, also through sudo."""
    name = role_verbs.caller() or os.environ.get("SUDO_USER")
    try:
        return pwd.getpwnam(name) if name and not os.getuid() else pwd.getpwuid(os.getuid())
    except KeyError:
        raise KvmhaError(f"the user {name or os.getuid()} is unknown") from None
