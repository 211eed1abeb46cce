"""Runs ``qemu-img`` and ``qemu-nbd`` in a sandbox that has only the files that the caller names.

An image header may name any other file, and may change after it was checked: the program still
cannot open that file. No other code may start these two programs, which
tests/checkout/test_image_programs.py enforces.
"""

from __future__ import annotations

import json
import math
import os
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from typing import Any, BinaryIO

from kvmha.core import files
from kvmha.core.errors import CommandFailed, KvmhaError, of_system
from kvmha.core.runner import Runner
from kvmha.core.values import MIB
from kvmha.stack.vms.files.guard import sandbox
from kvmha.stack.vms.files.tasks.tasks import STALL_SECONDS

# An image, in the options of QEMU's block layer. A filename may be a descriptor of ours.
Options = Mapping[str, Any]
# The sandbox gets the file of a Path, and the files in Options. A str gives access to no file.
Argument = str | Path | Options
OnOutput = Callable[[str], None]

_MEMORY = 4096 * MIB  # a header can ask for any table
# Else glibc takes fresh pages from the kernel for each request: mallopt(3).
_REUSING_MEMORY = ("env", f"MALLOC_MMAP_THRESHOLD_={4 * MIB}", f"MALLOC_TRIM_THRESHOLD_={32 * MIB}")
_DESCRIPTOR = re.compile(r"/dev/fd/(\d+)")


def image(path: str | Path, format: str) -> dict[str, Any]:
    """Return QEMU's block options for the file or device ``path``, without a backing file."""
    driver = "host_device" if Path(path).is_block_device() else "file"
    return {"driver": format, "file": {"driver": driver, "filename": path}}


def opened(path: str | Path) -> BinaryIO:
    """Open a file or block device to read it; raise UnsafePath for another user's link."""
    return files.trusted(path) if Path(path).is_block_device() else files.reading(path)


def run(runner: Runner, *arguments: Argument) -> str:
    """Run a brief command of ``qemu-img``, and return its output."""
    with _handed_over(["qemu-img", *arguments]) as (argv, descriptors):
        return runner.run(argv, descriptors=descriptors, prepare=partial(sandbox.enter, ())).stdout


def info(runner: Runner, options: Options) -> dict[str, Any]:
    """Return the parsed ``qemu-img info`` of an image's top file. Safe while a VM uses it."""
    top = {key: it for key, it in options.items() if key != "backing"}  # info refuses the others
    return dict(json.loads(run(runner, "info", "-U", "--output=json", top)))


def bitmaps(runner: Runner, options: Options) -> dict[str, list[str]]:
    """Return the dirty bitmaps in the top file of an image, each with its flags."""
    listed = info(runner, options).get("format-specific", {}).get("data", {}).get("bitmaps", ())
    return {bitmap["name"]: bitmap["flags"] for bitmap in listed}


def follow(
    runner: Runner,
    arguments: Sequence[Argument],
    on_output: OnOutput,
    *,
    descriptors: Sequence[int] = (),
    hint: str = "",
) -> None:
    """Run a long ``qemu-img`` command in the sandbox, and pass its output to ``on_output``.

    The program inherits ``descriptors`` as well as the files in ``arguments``. See
    ``Runner.follow``.
    """
    with _handed_over(["qemu-img", *arguments]) as (argv, own):
        runner.follow(
            argv,
            on_output,
            timeout=STALL_SECONDS,
            memory=_MEMORY,
            descriptors=(*own, *descriptors),
            prepare=partial(sandbox.enter, ()),
            hint=hint,
        )


def serve(runner: Runner, arguments: Sequence[Argument], on_output: OnOutput, folder: Path) -> None:
    """Run ``qemu-nbd``, whose socket is below ``folder``, until it ends or ``on_output`` raises."""
    with _handed_over([*_REUSING_MEMORY, "qemu-nbd", *arguments]) as (argv, descriptors):
        prepare = partial(sandbox.enter, [folder])
        runner.follow(argv, on_output, timeout=math.inf, descriptors=descriptors, prepare=prepare)


@contextmanager
def _handed_over(arguments: Sequence[Argument]) -> Iterator[tuple[list[str], list[int]]]:
    """Open the files in ``arguments``; yield an argv with ``/dev/fd/N``, and the descriptors.

    In a CommandFailed from the block, the descriptors are replaced with the file names again.
    """
    with ExitStack() as stack:
        handover = _Handover(stack)
        try:
            argv = [handover.word(argument) for argument in arguments]
        except KvmhaError:
            raise
        except OSError as error:
            raise of_system(error) from None
        try:
            yield argv, list(handover.names)
        except CommandFailed as error:
            *argv, output = map(handover.with_names, (*error.argv, error.output))
            raise CommandFailed(argv, error.returncode, output, hint=error.hint) from None


class _Handover:
    """Opens files to pass to one program as descriptors, and keeps them until ``stack`` closes.

    ``names`` maps each descriptor to the name of its file.
    """

    def __init__(self, stack: ExitStack) -> None:
        self._stack = stack
        self.names: dict[int, str] = {}

    def word(self, argument: Argument) -> str:
        """Return ``argument`` as command-line text, with ``/dev/fd/N`` for each file."""
        if isinstance(argument, Mapping):
            return f"json:{json.dumps(self._node(argument))}"
        return self._file(argument) if isinstance(argument, Path) else argument

    def with_names(self, text: str) -> str:
        """Return ``text`` with the name of each file in the place of its descriptor."""
        return _DESCRIPTOR.sub(lambda match: self.names.get(int(match[1]), match[0]), text)

    def _node(self, options: Options) -> Options:
        node: dict[str, Any] = {
            key: self._node(it) if isinstance(it, Mapping) else it for key, it in options.items()
        }
        if node.get("driver") == "qcow2":
            node.setdefault("backing", None)
        if "filename" in node:
            node["filename"] = self._file(node["filename"])
        if node.get("type") == "unix":
            socket = os.open(node["path"], os.O_RDONLY | os.O_PATH | os.O_NOFOLLOW)
            self._stack.callback(os.close, socket)
            node["path"] = self._add(socket, node["path"])
        return node

    def _file(self, path: str | Path) -> str:
        if match := _DESCRIPTOR.fullmatch(str(path)):
            return self._add(int(match[1]), path)
        return self._add(self._stack.enter_context(opened(path)).fileno(), path)

    def _add(self, descriptor: int, name: str | Path) -> str:
        self.names[descriptor] = str(name)
        return f"/dev/fd/{descriptor}"
