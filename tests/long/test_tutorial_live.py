"""The tutorial's commands are typed in order, and print what it shows.

``KVMHA_CASTS=docs/tutorial/casts`` keeps the recordings, which ``scripts/pictures`` draws.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.conftest import ROOT

pytestmark = pytest.mark.lab

PAGE = (ROOT / "docs/tutorial/first-vm.md").read_text(encoding="utf-8")
BLOCK = re.compile(r"```console\n(.*?)```(?:\n\n!\[[^]]*\]\([^)]*cast-(\w+)\.svg\))?", re.DOTALL)


def steps() -> Iterator[tuple[str, list[str], str]]:
    """Yield each command, the output below it, and the name of the cast that follows."""
    for block, cast in BLOCK.findall(PAGE):
        for step in re.split(r"^# ", block, flags=re.MULTILINE)[1:]:
            command, *output = step.splitlines()
            yield command, output, cast


def typed(shell: subprocess.Popen[str], command: str) -> tuple[int, list[tuple[float, str]]]:
    """Return the exit status of ``command``, and its lines with the seconds at which they came."""
    print(f"# {command}", flush=True)
    print(f"{{ {command}\n}} </dev/null 2>&1; echo STATUS=$?", file=shell.stdin, flush=True)
    began, lines = time.monotonic(), []
    for line in shell.stdout:
        if status := re.search(r"STATUS=(\d+)$", line):
            return int(status[1]), lines
        print(line, end="", flush=True)
        lines.append((round(time.monotonic() - began, 2), line.rstrip()))
    raise AssertionError("the shell ended")


def without_numbers(text: str) -> str:
    """Times, counts, column widths and the host of the VM differ from run to run."""
    return " ".join(re.sub(r"\d+", "0", text).split())


def record(path: Path, command: str, lines: list[tuple[float, str]]) -> None:
    header = {"version": 2, "width": 110, "height": 40, "title": command}
    events = [[seconds, "o", f"{line}\r\n"] for seconds, line in [(0, f"# {command}"), *lines]]
    path.parent.mkdir(exist_ok=True)
    path.write_text("".join(f"{json.dumps(item)}\n" for item in [header, *events]))


@pytest.mark.disrupts(hosts=2, vms=["web1"])
def test_the_tutorial_works_as_written(story, tmp_path):
    assert not story.lab.is_up(), "the tutorial needs the default lab for itself"
    folder, wrong, pipe = Path(os.environ.get("KVMHA_CASTS", tmp_path)), [], subprocess.PIPE
    with (
        subprocess.Popen(["bash"], cwd=ROOT, stdin=pipe, stdout=pipe, text=True) as shell,
        story.lab,
    ):
        for command, shown, cast in steps():
            status, lines = typed(shell, command)
            if status != int("# exit status 1" in command):
                wrong.append(f"{command}: exit status {status}")
            output = without_numbers("\n".join(line for _, line in lines))
            parts = (part for line in shown for part in line.split("..."))
            wrong += [f"{command}: {part}" for part in parts if without_numbers(part) not in output]
            if cast:
                record(folder / f"{cast}.cast", command, lines)
    assert not wrong, "\n".join(wrong)
