"""The subcommands of ``kvmha`` on a host. This file imports little, so that ``--help`` is fast."""

from __future__ import annotations

import argparse
from collections.abc import Callable
from contextlib import suppress

from kvmha import __version__
from kvmha.core.immutable import immutable
from kvmha.core.values import SECOND, parse_duration
from kvmha.unattended.command.timetable import LONGEST, SHORTEST


@immutable
class HostVerb:
    """A subcommand: its line in the help, and the function that declares its arguments."""

    summary: str
    declare: Callable[[argparse.ArgumentParser], None] = lambda _parser: None


def _seconds(text: str) -> int:
    with suppress(ValueError):
        if SHORTEST <= (seconds := parse_duration(text) // SECOND) <= LONGEST:
            return seconds
    raise argparse.ArgumentTypeError(
        f"{text!r} is not a time from 1min to 24h, such as 5min or 90s"
    )


def _one_vm(text: str) -> str:
    if set(text) & set(",:=*?["):
        raise argparse.ArgumentTypeError(f"{text!r} is not the name of one VM")
    return text


def _test_or_yes(parser: argparse.ArgumentParser, yes: str) -> None:
    choice = parser.add_mutually_exclusive_group(required=True)
    choice.add_argument("--test", action="store_true", help="only show what would happen")
    choice.add_argument("--yes", action="store_true", help=yes)


def _history(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("vm", metavar="VM", nargs="?", type=_one_vm, default="")
    parser.add_argument("--since", metavar="TIME", default="7d", help="such as 12h or 2026-12-24")
    parser.add_argument("--until", metavar="TIME", default="")


def _start_vm(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("vm", metavar="VM", type=_one_vm)


def _stop_vm(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("vm", metavar="VM", type=_one_vm)
    _test_or_yes(parser, "do it")


def _start(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--yes", action="store_true", required=True, help="absent hosts are fenced")


def _continue_without(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("hosts", metavar="HOST", nargs="+")
    text = "skip the fencing; if HOST is not off, this destroys data"
    parser.add_argument("--is-off", action="store_true", help=text)
    parser.add_argument("--yes", action="store_true", help="do not ask; only the master would")


def _poweroff(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--within", metavar="TIME", type=_seconds, required=True, help="such as 5min"
    )
    _test_or_yes(parser, "do it; it cannot be cancelled")


HOST_VERBS = {
    "vms": HostVerb("list the VMs"),
    "history": HostVerb("list failures, moves, backups and commands", _history),
    "start-vm": HostVerb("start a VM", _start_vm),
    "stop-vm": HostVerb("shut down a VM, and keep it stopped", _stop_vm),
    "start": HostVerb("start a stopped cluster; run it on all hosts together", _start),
    "continue-without": HostVerb(
        "fence a host that has not returned, and start the VMs", _continue_without
    ),
    "poweroff": HostVerb("shut down all VMs, the storage and all hosts", _poweroff),
}


def host_parser(*hidden: str) -> argparse.ArgumentParser:
    """Return the parser of a host's command; its help leaves out the ``hidden`` verbs."""
    parser = argparse.ArgumentParser("kvmha", description="Operate the cluster without Salt.")
    parser.add_argument("--version", action="version", version=f"kvmha {__version__}")
    add = parser.add_subparsers(dest="command", required=True, metavar="COMMAND").add_parser
    for name, verb in HOST_VERBS.items():
        verb.declare(add(name, help=verb.summary))
    for name in hidden:
        add(name)
    return parser
