"""The simulated cluster behind the real command ``kvmha``, shared by processes through a file.

``perform`` replaces ``salt_run.run`` and ``salt_run.look``: the stand-in calls the runner function
without Salt's loader, and gives it a simulated ``World`` and pillar. All else is real.
"""
# ruff: noqa: PLC0415 - a reader of the shared overview must not wait for Salt

from __future__ import annotations

import argparse
import fcntl
import os
import sys
from collections.abc import Sequence
from functools import partial
from pathlib import Path

# Files in the master's folder. Each command has a shared lock on the first, and adds a line to the
# second.
ALIVE, CALLS = "alive", "calls"


def perform(folder: str, words: list[str]) -> None:
    """Run the launcher's code, the first of ``words``, with the cluster in ``folder``."""
    from kvmha.operations.cli import salt_run

    home = Path(folder)
    fcntl.flock(os.open(home / ALIVE, os.O_RDONLY), fcntl.LOCK_SH)
    salt_run.run = partial(_call, home, is_changing=True)
    salt_run.look = partial(_call, home, is_changing=False)
    sys.argv = ["-c", *words[1:]]
    exec(words[0], {})


def _call(
    home: Path, words: Sequence[str], options: argparse.Namespace, *, is_changing: bool
) -> None:
    from kvmha.operations.cli import dispatch, salt_run

    with salt_run.as_salt_run(words, options, "tests.page.shared_world"):
        from salt.utils.args import parse_input

        from kvmha.jobs.salt_adapter.master import Master
        from tests.page.shared_world import SharedWorld
        from tests.simulated.real_modules import salt_module

        opts = salt_run.configuration()
        opts.update(id="master", grains={})
        name = opts["fun"].removeprefix("kvmha.")
        with (home / CALLS).open("a") as calls:
            print(name, *map(repr, opts["arg"]), file=calls)
        runner = salt_module(f"_runners/{dispatch.all_verbs()[name.replace('_', '-')].stem}")
        vars(runner).update(__opts__=opts, __context__={})
        Master.load = SharedWorld.of(home, is_changing=is_changing).master
        args, kwargs = parse_input(opts["arg"], condition=False, no_parse=opts.get("no_parse"))
        answer = getattr(runner, name)(*args, **kwargs)
        form = answer if isinstance(answer, dict) else {}
        salt_run._end(opts, answer, form.get("retcode", 0), form.get("outputter"))
