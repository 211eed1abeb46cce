"""Print the findings of some scenarios, or all that happens in one case."""

from __future__ import annotations

import argparse
import fnmatch
import sys
import tempfile
from pathlib import Path

import lab  # noqa: F401 - puts the library on the path
from tests.support import other_bash
from tests.sweep.cases import Sweep
from tests.sweep.scenarios import SCENARIOS


def main() -> int:
    parser = argparse.ArgumentParser("python -m tests.sweep", description=__doc__)
    parser.add_argument("scenario", help=f"a name or pattern: {', '.join(SCENARIOS)}")
    parser.add_argument("fault", nargs="?", default="*", help="none, virsh:hangs:2, '*:always'")
    parser.add_argument("--commit", default="", help="take the agents from this commit")
    parser.add_argument("--bash", metavar="VERSION", help="use this bash from conda-forge")
    args = parser.parse_args()
    if args.bash:
        other_bash.use(args.bash)
    with tempfile.TemporaryDirectory() as folder:
        sweep = Sweep(Path(folder), args.commit)
        cases = [
            (scenario, fault)
            for scenario in fnmatch.filter(SCENARIOS, args.scenario)
            for fault in sweep.faults(scenario)
            if fnmatch.fnmatch(str(fault), args.fault)
        ]
        if not cases:
            parser.error("no case matches; the fault 'none' shows the calls of a scenario")
        if len(cases) == 1:
            print(*sweep.run(*cases[0]).trace, sep="\n")
        count = 0
        for case in cases:
            for line in sweep.findings(*case):
                count += 1
                print(line, flush=True)
    print(f"{len(cases)} cases, {count} findings")
    return min(count, 1)


sys.exit(main())
