"""One round: a task, something that gets in its way, and what has to hold afterwards."""

from __future__ import annotations

import shlex
import subprocess
from contextlib import suppress
from random import Random

from tests.chaos.tasks import MEMBERS, VMS, Task
from tests.cluster.story import Story, background
from tests.long.day_two import boots, log, run, starts


def kill_run(story: Story, _chance: Random) -> None:
    story.lab.master.run("pkill -KILL -f '[s]alt-run'", check=False)  # in the lab's PID namespace


def crash_master(story: Story, chance: Random) -> None:
    kill_run(story, chance)
    story.lab.master.kill()


def kill_minion(story: Story, chance: Random) -> None:
    node = story.lab.node(chance.choice(MEMBERS))
    node.run("systemctl kill --signal=KILL salt-minion; systemctl restart salt-minion")


def second_administrator(story: Story, _chance: Random) -> None:
    text = story.lab.master.run("salt-run kvmha.deploy 2>&1", timeout=1800, check=False).stdout
    assert "Traceback" not in text, text


MISHAPS = (kill_run, crash_master, kill_minion, second_administrator)


def play(story: Story, chance: Random, task: Task) -> None:
    """Do ``task``; fail unless the cluster converges, and only what it names was interrupted."""
    hosts, guests = boots(story), {vm: starts(story, vm) for vm in VMS}
    for command in task.commands:
        if task.is_drill or not _disturbed(story, chance, command, task.seconds):
            run(story, command)  # the next run has to finish it
    counts = {vm: story.counts(vm)[-1] for vm in VMS}
    assert "Nothing to change" in run(story, "plan")
    run(story, "status silent=20")
    assert not story.doubles, story.doubles
    assert task.is_drill or boots(story) == hosts, "a host was reset"
    for vm in VMS:  # ``starts`` fails where a guest has lost a write, or found another's
        assert starts(story, vm) == guests[vm] or vm in task.vms, f"{vm} was restarted"
        assert story.counts(vm)[-1] > counts[vm], f"{vm} stands still"


def _disturbed(story: Story, chance: Random, command: str, seconds: int) -> bool:
    """Run ``command`` with a mishap within ``seconds``; tell whether it succeeded all the same."""
    mishap, delay = chance.choice(MISHAPS), chance.uniform(3, seconds)
    print(f"# salt-run kvmha.{command}, with {mishap.__name__} after {delay:.0f} s", flush=True)
    with background(story.start(*shlex.split(f"kvmha.{command}"))) as process:
        with suppress(subprocess.TimeoutExpired):
            process.wait(delay)
        mishap(story, chance)
        status = process.wait(1800)
    print(log(story), flush=True)
    assert "Traceback" not in log(story)
    story.lab.wait_minions()
    return status == 0
