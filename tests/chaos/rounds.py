"""One round: a task, something that gets in its way, and what has to hold afterwards."""

from __future__ import annotations

import shlex
import subprocess
from collections.abc import Callable
from contextlib import suppress
from random import Random

from tests.chaos.tasks import MEMBERS, VMS, Task
from tests.cluster.story import Story, background
from tests.long.day_two import boots, log, run, starts

# The host has booted, and Pacemaker, if it runs, has nothing left to do.
_SETTLED = """test -z "$(systemctl list-jobs --no-legend)" && { ! pgrep -x pacemakerd ||
    { crmadmin --dc_lookup --timeout 10s && crm_resource --wait --timeout 30s; }; }"""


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


def power_loss(story: Story, chance: Random) -> None:
    node = chance.choice(MEMBERS)
    print(f"# {node} loses power", flush=True)
    story.lab.kill(node)


MISHAPS = (kill_run, crash_master, kill_minion, second_administrator, power_loss)


def play(story: Story, chance: Random, task: Task) -> None:
    """Do ``task``; fail unless the cluster converges, and only what it names was interrupted."""
    hosts, guests = boots(story), {vm: starts(story, vm) for vm in VMS}
    is_violent = task.is_drill
    for command in task.commands:
        mishap = chance.choice(MISHAPS)
        is_violent |= mishap is power_loss
        if task.is_drill or not _disturbed(story, chance, command, mishap, task.seconds):
            run(story, command)  # the next run has to finish it
    counts = {vm: story.counts(vm)[-1] for vm in VMS}
    assert "Nothing to change" in run(story, "plan")
    run(story, "status silent=20")
    assert not story.doubles, story.doubles
    for node, before, after in zip(story.nodes, hosts, boots(story), strict=True):
        assert before == after or is_violent or node.name in task.hosts, f"{node.name} was reset"
    for vm in VMS:  # ``starts`` fails where a guest has lost a write, or found another's
        assert starts(story, vm) == guests[vm] or is_violent or vm in task.vms, (
            f"{vm} was restarted"
        )
        assert story.counts(vm)[-1] > counts[vm], f"{vm} stands still"


def _disturbed(
    story: Story,
    chance: Random,
    command: str,
    mishap: Callable[[Story, Random], None],
    seconds: int,
) -> bool:
    """Run ``command`` with a mishap within ``seconds``; tell whether it succeeded all the same."""
    delay = chance.uniform(3, seconds)
    print(f"# salt-run kvmha.{command}, with {mishap.__name__} after {delay:.0f} s", flush=True)
    with background(story.start(*shlex.split(f"kvmha.{command}"))) as process:
        with suppress(subprocess.TimeoutExpired):
            process.wait(delay)
        mishap(story, chance)
        status = process.wait(1800)
    print(log(story), flush=True)
    assert "Traceback" not in log(story)
    if mishap is power_loss:
        story.until(lambda: all(story.succeeds(node, _SETTLED) for node in MEMBERS), timeout=600)
    story.lab.wait_minions()
    return status == 0
