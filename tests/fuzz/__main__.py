"""``python -m tests.fuzz``: break inputs, and report what ends in anything but a KvmhaError."""

from __future__ import annotations

import argparse
import logging
import resource
import sys
import warnings
from contextlib import suppress
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[2] / "_utils"))

from tests.fuzz import cibs, pillars
from tests.fuzz.campaign import Campaign
from tests.fuzz.report import run
from tests.fuzz.targets import TARGETS

ATTEMPTS = {"pillars": pillars.attempt, "cibs": cibs.attempt, "plans": cibs.attempt_plan}
_MEMORY = 1 << 30  # bytes; a parser that wants more is a finding


def main() -> int:
    """Run one kind of input; return 1 when anything went wrong."""
    parser = argparse.ArgumentParser(prog="python -m tests.fuzz", description=__doc__)
    commands = parser.add_subparsers(dest="what", required=True)
    for name in ATTEMPTS:
        command = commands.add_parser(name)
        command.add_argument("--count", type=int, default=1000)
        command.add_argument("--seed", type=int, default=0, help="of the first input")
    command = commands.add_parser("parsers")
    command.add_argument("--minutes", type=float, default=1, help="of CPU time")
    command.add_argument("--seed", type=int, default=0)
    command.add_argument("--only", nargs="+", choices=TARGETS, default=TARGETS, metavar="PARSER")
    command.add_argument("--findings", type=Path, default=Path("build/fuzz"), metavar="DIRECTORY")
    chosen = parser.parse_args()
    if chosen.what == "parsers":
        return fuzz_parsers(chosen)
    report = run(ATTEMPTS[chosen.what], range(chosen.seed, chosen.seed + chosen.count))
    print(report.text())
    return 1 if report.bugs else 0


def fuzz_parsers(chosen: argparse.Namespace) -> int:
    """Run until the time is used or Ctrl-C is pressed, and print the summary."""
    resource.setrlimit(resource.RLIMIT_AS, (_MEMORY, _MEMORY))
    logging.disable()
    warnings.simplefilter("ignore")
    campaign = Campaign(chosen.findings)
    with suppress(KeyboardInterrupt):
        campaign.run([TARGETS[name] for name in chosen.only], chosen.seed, chosen.minutes * 60)
    print(campaign.text())
    return 1 if campaign.findings else 0


sys.exit(main())
