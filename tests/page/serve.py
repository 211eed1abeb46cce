"""Serve the page over the simulated cluster, until Ctrl-C: ``python -m tests.page.serve``."""

from __future__ import annotations

import argparse
import shlex
import signal
import sys
from contextlib import suppress

from lab import LabError, cockpit
from tests.page.simulation import serving


def main() -> None:
    parser = argparse.ArgumentParser("python -m tests.page.serve", description=__doc__)
    parser.add_argument("--vms", type=int, default=3, help="number of VMs")
    parser.add_argument("--port", type=int, default=0, help="on 127.0.0.1; default: a free one")
    args = parser.parse_args()
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    cockpit.build_page()
    with suppress(KeyboardInterrupt), serving(max(args.vms, 0), args.port) as simulation:
        server = simulation.server
        print(server.login.text())
        print(f"The command: {shlex.join(server.words('admin'))} kvmha vms", flush=True)
        signal.pause()


if __name__ == "__main__":
    try:
        main()
    except LabError as error:
        sys.exit(f"error: {error}")
