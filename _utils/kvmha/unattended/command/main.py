"""Performing the verbs of /usr/local/sbin/kvmha, which ``verbs`` declares."""

from __future__ import annotations

import argparse
import logging
import os
import socket
import sys
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from kvmha.command import system_cluster, system_history, system_poweroff, system_vms
from kvmha.command.verbs import host_parser
from kvmha.core import printable
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.notifications import system_outbox as outbox
from kvmha.pacemaker.poweroff_verb import OWN_PART
from kvmha.pacemaker.system_poweroff import accepted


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
        case "history":
            lines = system_history.listing(root, given.vm, given.since, given.until)
        case "start-vm":
            lines = system_vms.start(runner, node, given.vm, _tell)
        case "stop-vm":
            lines = system_vms.stop(runner, node, given.vm, _tell, test=given.test)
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
    given = host_parser(OWN_PART).parse_args(argv)
    try:
        if os.geteuid() != root.stat().st_uid:
            raise KvmhaError("this command needs root", hint="run it with sudo")
        with system_history.recorded(argv, given, root):
            lines = _perform(given, runner, root)
        for line in lines:
            _tell(line)
    except (KvmhaError, OSError) as error:
        sys.stderr.write(f"kvmha: {error}\n")
        return 1
    return 0


if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO, format="%(message)s")
    sys.exit(main(sys.argv[1:], Runner(), outbox.ROOT))
