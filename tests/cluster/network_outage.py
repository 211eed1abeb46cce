"""Outages of the cluster network, and what the service kvmha-network-wait makes of them."""

from __future__ import annotations

import time
from contextlib import contextmanager
from itertools import combinations

from kvmha.stack.services.network_wait import UNIT

RING = "corosync-quorumtool -s | grep 'Ring ID'"
TIMEOUTS = "corosync-cmapctl totem. runtime.config.totem."
# Each write needs a lock that another host has held last.
WRITE = "for top in $(findmnt -nt ocfs2,gfs2 -o TARGET); do date >> $top/written || exit; done"


def members(story):
    return [node["name"] for node in story.spec["nodes"]]


def on_members(story, command):
    return {it: story.lab.node(it).run(command, check=False).stdout for it in members(story)}


def cut_all(story, names=()):
    print(f"# {time.strftime('%T')} the network is lost", flush=True)
    for node, peer in combinations(names or members(story), 2):
        story.lab.cut(node, peer)


def cut_off(story, host):
    for node in story.nodes:
        if node.name != host:
            story.lab.cut(host, node.name)


def fencings(story, host, peer):
    """Return how often ``host`` has counted as fenced. Only --verbose lists each time."""
    history = story.lab.node(peer).run(f"stonith_admin --history {host} --verbose --output-as=xml")
    return history.stdout.count('status="success"')


def states(story):
    """Return the last state that each member's service has logged."""
    last = f"journalctl -b -u {UNIT} -o cat | grep -o '^\\[[a-z]*' | tail -n 1"
    return {name: text.strip("[\n") for name, text in on_members(story, last).items()}


def until_all(story, state):
    story.until(lambda: set(states(story).values()) == {state})


def journal(story, name, since):
    argv = f"journalctl -u {UNIT} -o short-precise -S @{since:.0f}"
    return story.lab.node(name).run(argv).stdout


@contextmanager
def waited_out(story):
    """Expect that the block's outage costs nothing, while each host waits for a lock."""
    until_all(story, "watching")
    for name in members(story):
        story.lab.node(name).run(WRITE)
    daemons = {name: story.daemons_of(name) for name in members(story)}
    timeouts, began = on_members(story, TIMEOUTS), time.time()
    try:
        yield lambda: on_members(story, f"({WRITE}) < /dev/null &> /dev/null &")
    finally:
        story.lab.heal()
        returned = time.time()
        print(journal(story, members(story)[0], began), flush=True)
    for name in members(story):
        story.lab.node(name).run(WRITE, timeout=300)
    print(f"# all locks were granted {time.time() - returned:.0f} s after the return", flush=True)
    until_all(story, "watching")
    assert {name: story.daemons_of(name) for name in daemons} == daemons
    assert on_members(story, TIMEOUTS) == timeouts
    status = story.nodes[0].run("crm_mon --output-as=xml --fence-history=3").stdout
    assert "<failure " not in status and 'status="pending"' not in status
