"""What gets in the way of a running job. Each function returns the losses that it excuses."""

from __future__ import annotations

from random import Random

from tests.chaos.tasks import MEMBERS, VMS, Losses, Task, vms_on
from tests.cluster.story import Story

# The host has booted, and Pacemaker, if it runs, has nothing left to do.
_SETTLED = """test -z "$(systemctl list-jobs --no-legend)" && { ! pgrep -x pacemakerd ||
    { crmadmin --dc_lookup --timeout 10s && crm_resource --wait --timeout 30s; }; }"""


def kill_run(story: Story, _chance: Random, _task: Task) -> Losses:
    story.lab.master.run("pkill -KILL -f '[s]alt-run'", check=False)  # in the lab's PID namespace
    return Losses()


def crash_master(story: Story, chance: Random, task: Task) -> Losses:
    kill_run(story, chance, task)
    story.lab.master.kill()
    return Losses()


def kill_minion(story: Story, chance: Random, _task: Task) -> Losses:
    """Kill a minion with all its jobs; on a host that is rebooting, there is nothing to kill."""
    node = story.lab.node(chance.choice(MEMBERS))
    print(f"# the minion of {node.name} is killed", flush=True)
    node.run("systemctl kill --signal=KILL salt-minion; systemctl restart salt-minion", check=False)
    return Losses()


def second_administrator(story: Story, _chance: Random, _task: Task) -> Losses:
    text = story.lab.master.run("salt-run kvmha.deploy 2>&1", check=False).stdout
    print(f"# the second administrator read:\n{text}", flush=True)
    assert "Traceback" not in text, text
    return Losses()


def power_loss(story: Story, chance: Random, task: Task) -> Losses:
    """Cut a host's power. That excuses the host, its VMs, and VMs that may be migrating to it.

    While another host is away, the last one loses quorum: then only the guests' data must survive.
    """
    victim = chance.choice(MEMBERS)
    others = [node for node in MEMBERS if node != victim]
    is_alone = sum(story.succeeds(node, "pgrep -x corosync") for node in others) == 1
    vms = VMS if is_alone or task.migrates else vms_on(story, victim)
    story.lab.kill(victim)
    print(f"# {victim} lost power", flush=True)
    return Losses(frozenset(MEMBERS if is_alone else [victim]), frozenset(vms))


def wait_until_settled(story: Story) -> None:
    """Wait as an administrator would before the next command: for hosts, Pacemaker and minions."""
    story.until(lambda: all(story.succeeds(node, _SETTLED) for node in MEMBERS))
    story.lab.wait_minions()


MISHAPS = (kill_run, crash_master, kill_minion, second_administrator, power_loss)
