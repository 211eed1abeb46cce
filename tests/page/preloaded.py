"""A process that has imported Salt and the simulation, and forks the commands of ``python``.

``python -m tests.page.preloaded HOME`` has its listening socket as standard input.
"""

from __future__ import annotations

import gc
import json
import os
import signal
import socket
import sys
import traceback
from contextlib import suppress
from importlib import import_module
from typing import NoReturn

from tests.page.stand_in import perform

_MODULES = (
    *("salt.scripts", "salt.cli.run", "salt.client", "salt.output", "tests.page.shared_world"),
    *("kvmha.operations.cli.dispatch", "kvmha.operations.cli.hints", "kvmha.jobs.salt_run"),
    *("kvmha.operations.status.overview", "kvmha.operations.deployment.vm_entries.on_master"),
)


def _serve(home: str) -> NoReturn:
    for name in _MODULES:
        import_module(name)
    gc.freeze()
    gc.set_threshold(100_000)
    listener = socket.socket(fileno=os.dup(0))
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    while True:
        with listener.accept()[0] as client:
            if not os.fork():
                listener.close()
                try:
                    _attend(home, client)
                finally:
                    os._exit(0)


def _attend(home: str, client: socket.socket) -> None:
    """Fork the command, and tell the client its process ID and its exit status."""
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    streams = socket.recv_fds(client, 1, 3)[1]
    with client.makefile() as request:
        words, environment, folder = json.loads(request.readline())
    if not (command := os.fork()):
        client.close()
        for number, stream in enumerate(streams):
            os.dup2(stream, number)
            os.close(stream)
        os.environ.clear()
        os.environ.update(environment)
        os.chdir(folder)
        os._exit(_status_of(home, words))
    for stream in streams:
        os.close(stream)
    client.sendall(b"%d\n" % command)
    client.sendall(b"%d\n" % os.waitstatus_to_exitcode(os.waitpid(command, 0)[1]))


def _status_of(home: str, words: list[str]) -> int:
    """Do what Python does with a program, without freeing all modules at its end."""
    sys.stdin, sys.stdout = os.fdopen(0, closefd=False), os.fdopen(1, "w", closefd=False)
    signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        perform(home, words)
    except SystemExit as end:
        if isinstance(end.code, int | None):
            return end.code or 0
        print(end.code, file=sys.stderr)
    except BaseException:  # also a Violation
        traceback.print_exc()
    finally:
        with suppress(OSError):
            sys.stdout.flush()
    return 1


if __name__ == "__main__":
    _serve(sys.argv[1])
