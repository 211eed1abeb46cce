"""What runs in a process of its own: ``python -m benchmarks.inside VERB DOCUMENT [RUNS]``.

``apply`` brings the node's CIB to the document once; ``plan`` only computes, RUNS times for
each phase; ``existing`` plans the export of a CIB in a file, Pacemaker's programs included. All
print JSON: seconds, and this process's memory at its peak, in MiB.
"""

from __future__ import annotations

import json
import resource
import statistics
import sys
import time
from pathlib import Path
from typing import Any

started = time.monotonic()

from kvmha.core import files  # noqa: E402
from kvmha.core.runner import Result, Runner  # noqa: E402
from kvmha.stack.pacemaker import desired_xml  # noqa: E402
from kvmha.stack.pacemaker.agents import Catalogue  # noqa: E402
from kvmha.stack.pacemaker.cib import document as cib  # noqa: E402
from kvmha.stack.pacemaker.cib import merge as cib_merge  # noqa: E402
from kvmha.stack.pillar import load_part  # noqa: E402
from kvmha.stack.resources import apply as resources  # noqa: E402
from kvmha.stack.resources import desired as resources_desired  # noqa: E402 - the seconds of importing are measured
from kvmha.stack.resources.agent_types import ParameterChecker  # noqa: E402

IMPORTING = time.monotonic() - started


class Timed(Runner):
    """Sums the seconds of its programs."""

    def __init__(self) -> None:
        super().__init__()
        self.seconds = 0.0

    def run(self, argv: Any, **options: Any) -> Result:
        """Run it as any Runner does."""
        done = super().run(argv, **options)
        self.seconds += done.seconds
        return done


def apply(document: dict[str, Any]) -> dict[str, Any]:
    """Bring the node's CIB to ``document``."""
    runner = Timed()
    began = time.monotonic()
    changed, _ = resources.apply(runner, desired_cib(document, runner))
    seconds = time.monotonic() - began
    return {
        "seconds": seconds,
        "own": seconds - runner.seconds,
        "children": runner.started,
        "changes": len(changed.changes),
        "importing": IMPORTING,
    }


def plan(document: dict[str, Any], runs: int) -> dict[str, Any]:
    """Plan ``document`` against an empty CIB, against itself, and with one value changed.

    The seconds are of the CPU: planning waits for nothing, and other work on the machine
    should not look like growth.
    """
    runner = Runner()
    full, _, _ = cib_merge.edit(cib.EMPTY, desired_cib(document, runner))
    drifted = full.replace('value="wanted"', 'value="drifted"', 1)
    seconds = {}
    for phase, text in (("first", cib.EMPTY), ("no-op", full), ("drift", drifted)):
        times = []
        for _ in range(runs):
            began = time.process_time()
            desired = desired_cib(document, runner)
            new, changes, _ = cib_merge.edit(text, desired)
            if changes:
                desired.types.check(cib.parse(new), changes)
            times.append(time.process_time() - began)
        seconds[phase] = statistics.median(times)
    return {"seconds": seconds, "importing": IMPORTING}


def existing(path: Path, runs: int) -> dict[str, Any]:
    """Plan the export of the CIB in a file against that, and against it with one value changed."""
    text = path.read_text(encoding="utf-8")
    document = {"cib": desired_xml.export(cib.parse(text)), "agents": "report"}
    drifted = path.with_suffix(".drifted.xml")
    files.write(drifted, text.replace('value="wanted"', 'value="drifted"', 1))
    seconds = {}
    for phase, changes, file in (("no-op", 0, path), ("drift", 1, drifted)):
        times = []
        for _ in range(runs):
            began = time.monotonic()
            runner = Runner()
            plan = resources.plan(runner, desired_cib(document, runner), str(file))
            times.append(time.monotonic() - began)
            assert len(plan.changes) == changes, plan.text()
        seconds[phase] = statistics.median(times)
    return {"seconds": seconds, "importing": IMPORTING}


def desired_cib(document: dict[str, Any], runner: Runner) -> cib.DesiredCib:
    """Return the desired CIB of the document, as the handler of the CIB builds it."""
    part = load_part(document)
    types = ParameterChecker(Catalogue(runner), refuse=part.agents == "refuse")
    return resources_desired.of_words(part.cib, unmanaged=part.unmanaged, types=types)


def main() -> None:
    """Do it and print what it cost."""
    verb, path, *rest = sys.argv[1:]
    if verb == "existing":
        costs = existing(Path(path), int(rest[0]))
    else:
        document = json.loads(Path(path).read_text(encoding="utf-8"))
        costs = apply(document) if verb == "apply" else plan(document, int(rest[0]))
    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024
    print(json.dumps({**costs, "peak_mib": peak}))


if __name__ == "__main__":
    main()
