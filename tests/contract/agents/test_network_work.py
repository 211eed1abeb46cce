"""The program that holds a long token timeout, on a real corosync in namespaces of its own."""

from __future__ import annotations

import subprocess

import pytest

from kvmha.stack.agents.scripts import script
from kvmha.stack.corosync import format_cmap as corosync_cmap
from tests.support.real.cluster_of_one import CONF

STEPS = """\
set -e
for place in /run /dev/shm /var/lib/corosync /etc/corosync; do
    mkdir -p "$place"
    mount -t tmpfs tmpfs "$place"
done
ip link set lo up
printf %s "$0" > /etc/corosync/corosync.conf
corosync -f > /dev/null 2>&1 &
token_is() { until corosync-cmapctl -g totem.token 2>&1 | grep -q "= $1$"; do sleep 0.2; done; }
show() { corosync-cmapctl totem. runtime.config.totem. | grep -v knet_ping; echo ---; }
token_is 1000
corosync-cfgtool -R > /dev/null
show
mkdir /run/kvmha
echo 999999999 > /run/kvmha/network-work
bash -c "$1" program hold 6000 &
token_is 6000
corosync-cfgtool -R > /dev/null
token_is 6000
show
echo 1 > /run/kvmha/network-work
token_is 3000
kill -KILL $!
bash -c "$1" program hold 6000
show
"""


@pytest.mark.slow
def test_the_token_outlasts_a_reload_and_is_restored_after_a_kill():
    spaces = ["--mount", "--ipc", "--net", "--pid", "--fork", "--mount-proc", "--kill-child"]
    argv = ["unshare", *spaces, "sh", "-c", STEPS, CONF, script("kvmha-network-work")]
    done = subprocess.run(argv, capture_output=True, text=True, timeout=120, check=True)
    before, during, after, _ = map(corosync_cmap.values, done.stdout.split("---"))
    assert after == before
    in_use = {"runtime.config.totem.token": "6000"}
    assert corosync_cmap.without_network_work(during) == before | in_use
