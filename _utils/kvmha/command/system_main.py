"""The arguments and the output of /usr/local/sbin/kvmha."""

from __future__ import annotations

import argparse
import logging
import os
import socket
import sys
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from kvmha.command import system_cluster, system_poweroff, system_vms
from kvmha.command.timetable import LONGEST, SHORTEST
from kvmha.core import printable
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.core.values import milliseconds
from kvmha.notifications import system_outbox as outbox
from kvmha.pacemaker.system_poweroff import OWN_PART, accepted


def _seconds(text: str) -> int:
    with suppress(ValueError, OverflowError):
        if SHORTEST <= (seconds := milliseconds(text) // 1000) <= LONGEST:
            return seconds
    raise argparse.ArgumentTypeError(
        f"{text!r} is not a time from 1min to 24h, such as 5min or 90s"
    )


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser("kvmha", description="Operate the cluster without Salt.")
    add = parser.add_subparsers(dest="command", required=True, metavar="COMMAND").add_parser
    add("vms", help="list the VMs")
    add("start-vm", help="start a VM").add_argument("vm", metavar="VM")
    start = add("start", help="start a stopped cluster; run it on all hosts together")
    start.add_argument("--yes", action="store_true", required=True, help="absent hosts are fenced")
    alone = add("continue-without", help="fence a host that has not returned, and start the VMs")
    alone.add_argument("hosts", metavar="HOST", nargs="+")
    text = "skip the fencing; if HOST is not off, this destroys data"
    alone.add_argument("--is-off", action="store_true", help=text)
    off = add("poweroff", help="shut down all VMs, the storage and all hosts")
    off.add_argument("--within", metavar="TIME", type=_seconds, required=True, help="such as 5min")
    choice = off.add_mutually_exclusive_group(required=True)
    choice.add_argument("--test", action="store_true", help="only show what would happen")
    choice.add_argument("--yes", action="store_true", help="do it; it cannot be cancelled")
    add(OWN_PART)
    return parser


def _node(root: Path) -> str:
    """Damaged settings must not prevent a power-off."""
    with suppress(KvmhaError, OSError):
        if settings := outbox.read_settings(root):
            return settings.node
    return socket.gethostname().partition(".")[0]


def _tell(line: str) -> None:
    sys.stdout.write(f"{printable.text(line)}\n")
    sys.stdout.flush()


def _perform(given: argparse.Namespace, runner: Runner, root: Path) -> list[str]:
    node = _node(root)
    lines: list[str] = []
    match given.command:
        case "vms":
            lines = system_vms.listing(runner, node)
        case "start-vm":
            lines = system_vms.start(runner, node, given.vm, _tell)
        case "start":
            lines = system_cluster.start(runner, node, _tell)
        case "continue-without":
            hosts, is_off = given.hosts, given.is_off
            lines = system_cluster.continue_without(runner, node, hosts, _tell, is_off=is_off)
        case "poweroff" if given.yes:
            lines = system_poweroff.begin(runner, root, node, given.within)
        case "poweroff":
            lines = system_poweroff.preview(runner, node, given.within)
        case _ if request := accepted(root):
            system_poweroff.Shutdown(runner, root, node, request).run()
    return lines


def main(argv: Sequence[str], runner: Runner, root: Path) -> int:
    """Run one command; return 1 if it fails. Wrong arguments exit with 2."""
    given = _parser().parse_args(argv)
    try:
        if os.geteuid() != root.stat().st_uid:
            raise KvmhaError("this command needs root", hint="run it with sudo")
        for line in _perform(given, runner, root):
            _tell(line)
    except (KvmhaError, OSError) as error:
        sys.stderr.write(f"kvmha: {error}\n")
        return 1
    return 0


if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO, format="%(message)s")
    sys.exit(main(sys.argv[1:], Runner(), outbox.ROOT))
