"""A deployment that is killed at each of its steps, and each time continued by the next run."""

from __future__ import annotations

import re
import subprocess

import pytest

from tests.cluster.story import Story, background
from tests.long.test_watchdog_live import change, waits

pytestmark = pytest.mark.lab

STEP = re.compile(r"^\[ *[\d.]+ s\] +(\S.*)$", re.M)
RUNS = 60


def kill_at_each_step(story: Story, *words: str) -> list[str]:
    """Deploy; kill the run, and all that it does on the nodes, whenever it is at something new.

    Return the steps, in their order, once a run came to its end.
    """
    steps: list[str] = []
    for _ in range(RUNS):
        with background(story.start("kvmha.deploy", *words)) as run:
            step = new_step(story, run, steps)
            if not step:
                return steps
            steps.append(step)
            story.lab.master.run("pkill -KILL -f '[s]alt-run'", check=False)
        for node in story.nodes:
            node.run("systemctl kill -s KILL salt-minion; systemctl restart salt-minion")
        story.lab.wait_minions()
    raise AssertionError(f"no end after {RUNS} runs: {steps}")


def new_step(story: Story, run: subprocess.Popen[bytes], known: list[str]) -> str:
    """Wait until ``run`` is at a step that is not in ``known``; empty when it has succeeded."""
    log = story.lab.paths.root / "background.log"
    new: list[str] = []

    def is_there() -> bool:
        steps = (re.sub(r"\d+", "N", line) for line in STEP.findall(log.read_text()))
        new[:] = [step for step in steps if step not in known]
        return bool(new) or run.poll() is not None

    story.until(is_there)
    if run.poll() is None:
        return new[0]
    assert run.returncode == 0, log.read_text()
    return ""


@pytest.mark.disrupts(hosts=1)
def test_first_deployment_is_continued_wherever_it_was_killed(story: Story) -> None:
    steps = kill_at_each_step(story)
    assert len(steps) > 10, steps
    assert story.host_of("web1")
    assert story.deploy()["changes"] == 0


def test_no_node_is_lost_between_two_values_that_must_agree(story: Story) -> None:
    """The watchdog's timeout, and how long Pacemaker waits for it: a wrong order resets nodes."""
    change(story, "20s")
    steps = kill_at_each_step(story, "allow=cluster_stop")
    assert any("restart" in step for step in steps), steps
    assert waits(story) == "40s"
    assert story.deploy()["changes"] == 0
    change(story, "15s")
    story.deploy("allow=cluster_stop")
