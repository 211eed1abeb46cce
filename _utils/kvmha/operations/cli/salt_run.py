"""Running ``salt-run`` in this process, where its jobs can ask the user."""
# ruff: noqa: PLC0415 - without Salt, the command says so

from __future__ import annotations

import argparse
import gc
import signal
import sys
import termios
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, nullcontext
from importlib import import_module
from importlib.util import find_spec
from typing import Any

from kvmha.core import printable
from kvmha.core.errors import KvmhaError
from kvmha.core.memo import seldom_collected
from kvmha.core.salt_commands import as_typed, fetch_modules
from kvmha.jobs import attendant
from kvmha.jobs.salt_adapter import compilation
from kvmha.operations.cli import completion
from kvmha.operations.cli.arguments import is_on_terminal

_WITHOUT_MASTER = ("kvmha.schema", "kvmha.validate_pillar")  # a check leaves no pillar in a cache


def run(words: Sequence[str], options: argparse.Namespace) -> None:
    """Do what ``salt-run`` does with ``words``; a failure ends the process."""
    with as_salt_run(words, options, "salt.runner"):
        from salt.scripts import salt_run

        salt_run()
    # Each of our runner files imports this. Salt exits with 0 if it finds none of them.
    if "kvmha.jobs.salt_adapter.loading" not in sys.modules:
        raise KvmhaError("Salt has not run kvmha", hint=fetch_modules(on_master=True))


def look(words: Sequence[str], options: argparse.Namespace) -> None:
    """Call a runner function that changes nothing, and end the process.

    It needs no job of its own, for which ``salt-run`` would load every runner and a whole minion.
    """
    with as_salt_run(words, options):
        from salt.loader import runner, utils
        from salt.utils.args import parse_input

        signal.signal(signal.SIGTERM, signal.default_int_handler)  # watch restores its terminal
        opts = configuration()
        with nullcontext() if opts["fun"] in _WITHOUT_MASTER else compilation.ahead(opts):
            runners = runner(opts, utils=utils(opts), context={})
            if opts["fun"] not in runners:
                raise KvmhaError("Salt has not run kvmha", hint=fetch_modules(on_master=True))
            args, kwargs = parse_input(opts["arg"], condition=False, no_parse=opts.get("no_parse"))
            answer = runners[opts["fun"]](*args, **kwargs)
        form = answer if isinstance(answer, dict) else {}
        _end(opts, answer, form.get("retcode", 0), form.get("outputter"))


def run_on_hosts(verb: str, options: argparse.Namespace) -> None:
    """Have the hosts perform a verb that is no runner function, and end the process."""
    with as_salt_run([], options):
        from kvmha.operations.cli.on_master import perform

        opts = configuration()
        answer = perform(opts, verb, options)
        status = answer["retcode"]
        text = "\n".join(answer["problems" if status else "lines"])
        _end(opts, answer if options.out else as_typed(text), status)


def configuration() -> dict[str, Any]:
    """Return the options of ``salt-run``, and become the master's user as it does."""
    from salt.cli.run import SaltRun
    from salt.utils.verify import check_user

    # Salt 3008 has this; without it, its master keeps a socket for each of our connections.
    getattr(import_module("salt.scripts"), "mark_as_cli", lambda: None)()
    parser = SaltRun()
    parser.parse_args()
    opts: dict[str, Any] = parser.config
    if not check_user(opts["user"]):
        raise KvmhaError("this command needs root", hint="run it with sudo")
    return opts


def _end(opts: dict[str, Any], answer: object, status: int, outputter: str | None = None) -> None:
    from salt.output import display_output

    display_output(answer, opts.get("output", outputter), opts)
    sys.exit(status)


@contextmanager
def as_salt_run(words: Sequence[str], options: argparse.Namespace, *modules: str) -> Iterator[None]:
    """Let the block run with the arguments of ``salt-run``, and with this command's user."""
    if not find_spec("salt"):
        hint = "use the command on the Salt master; only kvmha check FILE works without one"
        raise KvmhaError(f"{sys.executable} has no Salt", hint=hint)
    _import_salt("salt.scripts", "salt.cli.run", "salt.client", *modules)
    passed = {"out": options.out, "config-dir": options.config_dir, "log-level": options.log_level}
    # By this name, runner functions know that the call is local: see ``own_path``.
    sys.argv = ["salt-run", *(f"--{key}={it}" for key, it in passed.items() if it), *words]
    confirms = getattr(options, "yes", False)
    user = attendant.Attendant(_answer if is_on_terminal() and not confirms else None, confirms)
    if getattr(options, "json_lines", False):
        user = attendant.current()
    try:
        with attendant.present(user):
            yield
    finally:
        if cluster := user.cluster:
            names = completion.Names(
                tuple(vm.name for vm in cluster.vms),
                tuple(node.name for node in cluster.nodes),
                tuple(node.minion_id for node in cluster.nodes),
            )
            config = completion.config_dir(options.config_dir)
            completion.remember(config, cluster.cluster.name, names)


def _import_salt(*modules: str) -> None:
    """Keep the garbage collector off Salt's code. That saves the time which the parser took."""
    with seldom_collected():
        for name in modules:
            import_module(name)
        gc.freeze()


def _answer(question: str) -> str:
    termios.tcflush(sys.stdin, termios.TCIFLUSH)  # what was typed ahead is no answer
    sys.stderr.write(printable.text(as_typed(question)))
    sys.stderr.flush()
    return sys.stdin.readline()
