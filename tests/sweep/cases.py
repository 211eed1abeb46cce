"""Records the good run of a scenario, derives its faults from that, and runs them."""

from __future__ import annotations

import itertools
import json
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

import yaml

from kvmha.stack.pillar import load
from lab.model import CHECKOUT
from tests.support.real.simulated import Simulated
from tests.sweep.host import Host
from tests.sweep.machine import ALL_PROGRAMS, BOOTED, WRITE, Fault
from tests.sweep.namespaces import isolated
from tests.sweep.scenarios import GUEST_CHECK, IN_PAIRS, SCENARIOS

_HERE = Path(__file__).parent
_SETTINGS = yaml.safe_load((_HERE / "settings.yaml").read_text())
_PRINT_FILES = f"""
import json, pathlib, sys, tempfile
try:
    from kvmha.stack.host import desired_boot
    from kvmha.stack.pillar import load
    from kvmha.stack.resources import agent_install as system
    from kvmha.stack.vms.domain import desired_monitor
except ModuleNotFoundError:  # release 1.1
    from kvmha.host import desired_boot
    from kvmha.pillar import load
    from kvmha.resources.agents import system
    from kvmha.vms import desired_monitor

with tempfile.TemporaryDirectory() as name:
    system.install(folder := pathlib.Path(name))
    files = {{str(system.FOLDER / it.name): it.read_text() for it in folder.iterdir()}}
if hasattr(system, "FENCE_AGENT"):  # since release 1.3
    files["/usr/local/sbin/fence_kvmha"] = system.scripts.script("fence_kvmha")
spec = load(json.load(sys.stdin))
files["{GUEST_CHECK}"] = desired_monitor.script(spec, spec.vms[0])
json.dump(files | {{desired_boot.PROGRAM: desired_boot.SCRIPT}}, sys.stdout)
"""


class Run(NamedTuple):
    findings: list[str]
    hit: str
    trace: list[str]
    counts: dict[str, int]
    can_refuse: set[str]
    said: set[str]
    actions: set[tuple[str, str]]


class Sweep:
    """Tests the agents of this checkout, or of a commit. ``folder`` takes files."""

    def __init__(self, folder: Path, commit: str = "") -> None:
        self._folder, self._good = folder, {}
        compiler = ["gcc", "-shared", "-fPIC", f"-DBOOTED={BOOTED}", "-o", folder / "shim.so"]
        subprocess.check_call([*compiler, _HERE / "shim.c"])
        library = folder / "library.zip" if commit else CHECKOUT / "_utils"
        if commit:
            subprocess.check_call(
                ["git", "archive", "-o", library, f"{commit}:_utils"], cwd=CHECKOUT
            )
        pillar = _SETTINGS["pillar"]
        checked = pillar | {"vms": [pillar["vms"][0] | {"monitor": {"guest_agent": True}}]}
        argv, env = [sys.executable, "-c", _PRINT_FILES], {"PYTHONPATH": library}
        printed = subprocess.check_output(argv, env=env, input=json.dumps(checked), text=True)
        self.files: dict[str, str] = json.loads(printed)
        cluster = Simulated(load(pillar), folder)
        cluster.happens()
        varying = r' (cib-last-written|last-rc-change|last-run|execution-date)="[^"]*"'
        self._cib = re.sub(varying, "", cluster.text)

    def good_run(self, scenario: str) -> Run:
        if scenario not in self._good:
            self._good[scenario] = self.run(scenario, Fault())
        return self._good[scenario]

    def faults(self, scenario: str) -> Iterator[Fault]:
        good = self.good_run(scenario)
        yield Fault()
        yield Fault((ALL_PROGRAMS,), "fails")
        for name, count in sorted(good.counts.items()):
            yield Fault((name,), "fails")
            if name == "timeout":  # see README.md
                continue
            yield Fault((name,), "hangs")
            failure = "fails"
            if name in good.can_refuse:
                yield Fault((name,), "refuses")
                failure = "fails" if name == WRITE else "refuses"
            for number, way in itertools.product(range(1, count + 1), (failure, "hangs")):
                yield Fault((name,), way, number)
        if scenario in IN_PAIRS:
            yield from (Fault(it, "fails") for it in itertools.combinations(sorted(good.counts), 2))

    def run(self, scenario: str, fault: Fault) -> Run:
        usual = self.good_run(scenario).said if fault.way else set()

        def play() -> Run:
            host = Host(self.files, self._cib, fault, usual)
            SCENARIOS[scenario](host)
            machine = host.machine
            host.expect(machine.hit or not fault.number, "the recorded call was not repeated")
            return Run(
                host.findings, machine.hit, machine.trace, machine.counts,
                {WRITE, *machine.refusals}, host.said, host.actions,
            )  # fmt: skip

        return isolated(play, self._folder)

    def findings(self, scenario: str, fault: Fault) -> list[str]:
        """Return a line for each finding that is not accepted. It begins with the case."""
        run = self.run(scenario, fault) if fault.way else self.good_run(scenario)
        lines = (f"{scenario} {fault} | {it} | {run.hit[:120]}" for it in run.findings)
        return [
            line for line in lines if not any(re.match(it, line) for it in _SETTINGS["accepted"])
        ]
