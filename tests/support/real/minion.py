"""A minion without a master: a program that calls functions of Salt's modules.

It reads lines of JSON: Salt's options first, then for each call its function and arguments. It
writes a line for each answer, ``return`` or ``error``.
"""

from __future__ import annotations

import contextlib
import json
import sys

import salt.loader


def main() -> None:
    modules = salt.loader.minion_mods(json.loads(sys.stdin.readline()), context={})
    answers = sys.stdout
    for line in sys.stdin:
        function, arguments = json.loads(line)
        with contextlib.redirect_stdout(sys.stderr):
            try:
                answer = {"return": modules[function](**arguments)}
            except Exception as error:
                answer = {"error": str(error)}
        print(json.dumps(answer), file=answers, flush=True)


if __name__ == "__main__":
    main()
