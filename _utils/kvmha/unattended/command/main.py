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

from kvmha.core import printable
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.stack.host.desired_runtime import OWN_PART
from kvmha.stack.notifications import outbox
from kvmha.unattended.command import cluster, history, poweroff, vms
from kvmha.unattended.command.verbs import host_parser
from kvmha.unattended.poweroff_request import accepted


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
            lines = vms.listing(runner, node)
        case "history":
            lines = history.listing(root, given.vm, given.since, given.until)
        case "start-vm":
            lines = vms.start(runner, node, given.vm, _tell)
        case "stop-vm":
            lines = vms.stop(runner, node, given.vm, _tell, test=given.test)
        case "start":
            lines = cluster.start(runner, node, _tell)
        case "continue-without":
            hosts, is_off = given.hosts, given.is_off
            lines = cluster.continue_without(runner, node, hosts, _tell, is_off=is_off)
        case "poweroff" if given.yes:
            lines = poweroff.begin(runner, root, node, given.within)
        case "poweroff":
            lines = poweroff.preview(runner, node, given.within)
        case _ if request := accepted(root):
            poweroff.Shutdown(runner, root, node, request).run()
    return lines


def main(argv: Sequence[str], runner: Runner, root: Path) -> int:
    """Run one command; return 1 if it fails. Wrong arguments exit with 2."""
    given = host_parser(OWN_PART).parse_args(argv)
    try:
        if os.geteuid() != root.stat().st_uid:
            raise KvmhaError("this command needs root", hint="run it with sudo")
        with history.recorded(argv, given, root):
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
