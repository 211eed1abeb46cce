"""Stands in for Salt's Python in the launcher: ``python.py HOME -c CODE ARGUMENT...``.

The imports of the simulation take seconds, so a command is forked from ``preloaded``, with the
streams, environment and signals of this process. Those that import little begin here.
"""

import json
import os
import signal
import socket
import sys


def _hand_over(home: str, words: list[str]) -> int:
    with socket.socket(socket.AF_UNIX) as server:
        server.connect(f"{home}/preloaded")
        socket.send_fds(server, [b"."], [0, 1, 2])
        server.sendall(json.dumps([words, dict(os.environ), os.getcwd()]).encode() + b"\n")  # noqa: PTH109
        answers = server.makefile()
        command = int(answers.readline())
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, lambda number, _: os.kill(command, number))
        status = int(answers.readline())
        return 128 - status if status < 0 else status


if __name__ == "__main__":
    _, home, _, *words = sys.argv
    verb, *arguments = words[2:] or [""]
    if verb in ("console", "setup-access") or (verb == "overview" and "--json-lines" in arguments):
        source = __file__.removesuffix("/tests/page/python.py")
        sys.path[:1] = [f"{source}/_utils", source]
        sys.executable = f"{home}/bin/python3"  # setup-access records its folder
        from tests.page.stand_in import perform

        perform(home, words)
    else:
        sys.exit(_hand_over(home, words))
