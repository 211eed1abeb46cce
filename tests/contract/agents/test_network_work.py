"""The program that holds a long consensus timeout, on two real corosyncs in namespaces.

sbd's watchers are stand-ins, as the real sbd would reset this machine: the lab has that case.
"""

from __future__ import annotations

import subprocess

import pytest

from kvmha.stack.agents import state
from kvmha.stack.agents.scripts import script
from kvmha.stack.corosync import format_cmap as corosync_cmap

CONF = """\
totem {
    version: 2
    cluster_name: alpha
    token: 1000
%s}
system {
    sched_rr: no
}
nodelist {
    node {
        ring0_addr: 192.0.2.1
        nodeid: 1
    }
    node {
        ring0_addr: 192.0.2.2
        nodeid: 2
    }
}
"""
# `rounds` lets the program go through its loop, by counting its pauses.
SET_UP = r"""
set -e
export KVMHA_ROOT=$PWD PATH=$PWD/bin:$PATH conf=$0 program=$1
private() {
    for place in /run /dev/shm /var/lib/corosync /etc/corosync; do
        mkdir -p "$place"
        mount -t tmpfs tmpfs "$place"
    done
    printf %s "$conf" > /etc/corosync/corosync.conf
    ip link set lo up
}
eventually() { until "$@" &> /dev/null; do /bin/sleep 0.1; done; }
has() { corosync-cmapctl -g "$1" | grep -q "= $2$"; }
export -f private eventually has
private
mkdir -p bin run/kvmha
ln -s /proc proc
printf '#!/bin/sh\n[ $1 != 1 ] || echo >> pauses\nexec /bin/sleep 0.2\n' > bin/sleep
printf '#!/bin/sh\ncat fencings\n' > bin/stonith_admin
printf '#!/bin/sh\n' > bin/logger
chmod +x bin/*
touch pauses fencings
truncate -s 1M disk

unshare --mount --ipc --net bash -ec 'private; touch peer; eventually ip link set two up
    ip address add 192.0.2.2/24 dev two; exec corosync -f' &> /dev/null &
peer=$!
eventually test -e peer
ip link add one up type veth peer name two netns $peer
ip address add 192.0.2.1/24 dev one
corosync -f &> /dev/null &
eventually has runtime.members.2.status joined
corosync-cfgtool -R > /dev/null

(exec -a 'sbd: watcher: disk - slot: 0' /bin/sleep 999) &
(exec -a 'sbd: watcher: Cluster' /bin/sleep 999) &
watcher=$!

is_guarded() { grep -q '^State:.T' /proc/$watcher/status; }
is_free() { ! is_guarded; }
has_paused() { (($(wc -l < pauses) >= $1)); }
rounds() { eventually has_paused $(($(wc -l < pauses) + $1)); }
show() {
    corosync-cmapctl totem. runtime.config.totem. | grep -v knet_ping
    echo "guard (str) = $(is_guarded && echo armed || echo free)"
    echo "awaited (str) = $(cat ".$AWAITED" 2> /dev/null)"
    echo ---
}
run() { bash -c "$program" program hold 600000 disk & service=$!; }
show
echo 999999999 > run/kvmha/network-work
run
eventually test -e ".$AWAITED"
"""
NORMAL, HELD = ("free", False, ""), ("armed", True, "600")


def states(folder, steps, *, consensus=""):
    """Return the guard, the timeout's length and the mark for the boot, at each ``show``."""
    spaces = ["--mount", "--ipc", "--net", "--pid", "--fork", "--mount-proc", "--kill-child"]
    text = f"AWAITED={state.AWAITED}\n{SET_UP}{steps}"
    conf = CONF % (consensus and f"    consensus: {consensus}\n")
    argv = ["unshare", *spaces, "bash", "-c", text, conf, script("kvmha-network-work")]
    done = subprocess.run(argv, cwd=folder, capture_output=True, text=True, timeout=90, check=True)
    before, *maps = map(corosync_cmap.values, done.stdout.split("---")[:-1])
    found = []
    for values in maps:
        normal = corosync_cmap.without_network_work(values)
        assert normal.get("totem.consensus") == before.get("totem.consensus")
        in_use = values["runtime.config.totem.consensus"]
        assert in_use in ("600000", before["runtime.config.totem.consensus"])
        found.append((values["guard"], in_use == "600000", values.get("awaited", "")))
    return found


def test_the_guard_outlasts_a_wait_that_outlasts_the_announcement(tmp_path):
    steps = """
        show
        kill -STOP $peer
        is_waiting() { corosync-cmapctl -m stats stats.srp.operational_token_lost | grep -v ' 0$'; }
        eventually is_waiting
        mv disk lost; rounds 5; show
        rm run/kvmha/network-work; rounds 2
        kill -KILL $service; run; rounds 5; show
        kill -CONT $peer
        wait $service; show
    """
    assert states(tmp_path, steps) == [HELD, HELD, ("armed", False, "600"), NORMAL]


@pytest.mark.slow
@pytest.mark.parametrize("consensus", ["", "2000"])
@pytest.mark.parametrize(
    ("cause", "end"),
    [
        ("mv disk lost", "mv lost disk"),
        ("mv disk lost; mkfifo disk", "exec 9<> disk; mv lost disk; exec 9>&-"),
        ("""echo '<fence_event target="two" status="pending"/>' > fencings""", ": > fencings"),
    ],
    ids=["a disk fails", "a disk hangs", "a fencing"],
)
def test_the_timeout_is_normal_while_a_wait_would_harm(tmp_path, cause, end, consensus):
    steps = f"""
        {cause}; eventually is_free; rounds 2; show
        {end}; eventually is_guarded; rounds 2; show
        corosync-cfgtool -R > /dev/null; rounds 3; show
        echo 1 > run/kvmha/network-work; wait $service; show
    """
    assert states(tmp_path, steps, consensus=consensus) == [NORMAL, HELD, HELD, NORMAL]


@pytest.mark.slow
def test_nobody_waits_for_a_member_that_has_not_waited(tmp_path):
    steps = """
        ip link set one arp off; ip neighbour flush dev one
        on_peer() { nsenter --mount --ipc --net --target $peer bash -c "$*"; }
        eventually on_peer has runtime.members.1.status left
        ip link set one arp on
        eventually is_free; rounds 2; show
    """
    assert states(tmp_path, steps) == [NORMAL]


@pytest.mark.slow
def test_no_long_timeout_without_the_guard(tmp_path):
    steps = """
        kill -KILL $watcher
        eventually test ! -e ".$AWAITED"; show
    """
    assert states(tmp_path, steps) == [NORMAL]
