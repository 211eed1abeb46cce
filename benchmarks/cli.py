"""The command ``kvmha`` beside ``salt-run``, with a real master on the loopback."""

from __future__ import annotations

import argparse
import tempfile
import time
from pathlib import Path
from statistics import median

import yaml

from benchmarks.figures import table
from tests.salt.live import ROOT
from tests.salt.own_master import Site

KVMHA = ROOT / "_bin/kvmha"
GOAL = 0.3  # seconds, for help and completion
_TAB = f"_ARGCOMPLETE=1 COMP_POINT=${{#line}} COMP_LINE=$line {KVMHA} 8>&1"
_QUICK = {
    "--help": f"{KVMHA} --help",
    "move-vm --help": f"{KVMHA} move-vm --help",
    "sto<Tab>": f"line='kvmha sto'; {_TAB} | grep -q stop-vm",
    "stop-vm w<Tab>": f"line='kvmha stop-vm w'; {_TAB} | grep -q web1",
}
_VERBS = ("schema", "backups", "drills")  # short ones, where the command's own time shows most


def _medians(site: Site, runs: int, *lines: str) -> list[float]:
    """Run ``lines`` in turns. The first round fills the caches, and does not count."""
    seconds: dict[str, list[float]] = {line: [] for line in lines}
    for line in lines * (runs + 1):
        began = time.monotonic()
        site.on_master(f"unset PYTHONDONTWRITEBYTECODE; {line}")
        seconds[line].append(time.monotonic() - began)
    return [median(each[1:]) for each in seconds.values()]


def measure(site: Site, runs: int) -> str:
    """Return the table of the times."""
    rows = []
    for verb in _VERBS:
        ours, salts = _medians(site, runs, f"{KVMHA} {verb}", f"salt-run kvmha.{verb}")
        rows.append((verb, "salt-run", ours, salts))
    for title, line in _QUICK.items():
        rows.append((title, "the goal", *_medians(site, runs, line), GOAL))
    cells = [(a, b, f"{ours:.2f}", f"{its:.2f}", f"{ours / its:.2f}") for a, b, ours, its in rows]
    return table(("kvmha", "Beside", "Seconds", "Its seconds", "Ratio"), cells)


def main() -> None:
    """Start the master, measure, and print."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--runs", type=int, default=7)
    runs = parser.parse_args().runs
    with tempfile.TemporaryDirectory(prefix="k", dir="/tmp") as folder:  # short, for sockets
        site = Site(Path(folder))
        site.describe(yaml.safe_load((ROOT / "pillar/examples/lab.sls").read_text())["kvmha"])
        try:
            site.start_master()
            site.on_master("mkdir -p /etc/salt/kvmha/alpha")
            print(measure(site, runs))
        finally:
            site.master.stop()


if __name__ == "__main__":
    main()
