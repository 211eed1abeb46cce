"""One scenario of the simulated cluster, in the lab: the same calls change the nodes."""

from __future__ import annotations

from pathlib import Path

import msgpack
import pytest
import yaml

from tests.long.day_two import run
from tests.simulated import call_log

pytestmark = pytest.mark.lab

SCENARIO = Path(__file__).parents[1] / "simulated/scenarios/maintenance"
HISTORY = "jobs.on_node.receive"  # sent by the runner's record of a command, which is not simulated


def changing_calls(salt: Path) -> dict[str, str]:
    """Return a line for each call in the master's job cache that may change a node, by job id."""
    loads = (path.read_bytes() for path in salt.glob("cache/jobs/*/*/.load.p"))
    jobs = (msgpack.unpackb(load, strict_map_key=False) for load in loads)
    calls = {
        job["jid"]: call_log.line(job["tgt"], job["fun"], job["arg"][-1])
        for job in jobs
        if job.get("tgt_type") == "list" and call_log.is_changing(job["fun"])
    }
    return {jid: line for jid, line in calls.items() if HISTORY not in line}


@pytest.mark.disrupts(vms=["web1"])
def test_a_maintenance_makes_the_calls_that_the_simulation_logs(story) -> None:
    steps = yaml.safe_load((SCENARIO / "scenario.yaml").read_text())["steps"]
    log = []
    for step in steps:
        earlier = changing_calls(story.lab.paths.salt)
        run(story, step["run"])
        calls = changing_calls(story.lab.paths.salt)
        log += [f"$ {step['run']}", *(calls[jid] for jid in sorted(calls.keys() - earlier))]
    # Where the VMs run at the beginning depends on timing, so their moves are not compared.
    simulated = (SCENARIO / "all_in_service.txt").read_text().splitlines()
    assert log == [line for line in simulated if line.startswith(("$ ", call_log.PREFIX))]
