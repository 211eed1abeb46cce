"""Hosts in namespaces, each with a real corosync and kvmha-network-wait, on one bridge.

sbd's watchers are stand-ins with the titles of the real ones, which would reset this machine.
To test corosync 2, install its programs in /usr/local/sbin.
"""

from __future__ import annotations

import struct
import subprocess
import sys
from contextlib import ExitStack, contextmanager
from pathlib import Path

from kvmha.core.wait import eventually
from kvmha.stack.corosync import format_cmap as corosync_cmap
from tests.conftest import ROOT

GATEWAY = "192.0.2.254"
_CONF = """\
totem {{
    version: 2
    cluster_name: alpha
    token: {token}
    {totem}
}}
system {{
    sched_rr: no
}}
quorum {{
    provider: corosync_votequorum
}}
nodelist {{
{nodes}}}
"""
_NODE = "node {{\nring0_addr: 192.0.2.{0}\nnodeid: {0}\nname: host{0}\n}}\n"
_BOOT = f"""
set -e
for place in /run /dev/shm /var/lib/corosync /etc/corosync; do
    mkdir -p $place
    mount -t tmpfs tmpfs $place
done
cp corosync.conf /etc/corosync
ip link set lo up
echo ready; cat
ip address add 192.0.2.$0/24 dev eth0
ip link set eth0 up
ip route add default via {GATEWAY}
(exec -a "sbd: watcher: $PWD/disk - slot: $0 - uuid: 0" ./sbd 999) &
(exec -a 'sbd: watcher: Cluster' ./sbd 999) &
corosync -f &> /dev/null &
sleep 999
"""
_WATCHER = "$(pgrep -f '^sbd: watcher: Cluster')"


def until(holds, what):
    eventually(lambda: "" if holds() else f"not yet: {what()}", timeout=60, interval=0.1)


def _is_corosync_2():
    return "version '2." in subprocess.check_output(["corosync", "-v"], text=True)


class Host:
    def __init__(self, folder, number, switch, stack):
        self.number, self._folder, self._switch = number, folder, switch
        self._log = folder / f"host{number}.log"
        spaces = ["--mount", "--ipc", "--net", "--pid", "--fork", "--mount-proc", "--kill-child"]
        self._power = _ready(stack, ["unshare", *spaces, "bash", "-c", _BOOT, str(number)], folder)
        pid = self._power.pid
        self._init = Path(f"/proc/{pid}/task/{pid}/children").read_text().strip()
        switch(f"ip link add port{number} up type veth peer name eth0 netns {pid}")
        self.plug()
        self._power.stdin.close()

    def run(self, command):
        argv = ["nsenter", "--target", self._init, "--all", "--wd", "bash", "-c", command]
        return subprocess.run(argv, capture_output=True, text=True, check=False).stdout

    def plug(self, bridge="one"):
        self._switch(f"ip link set port{self.number} master {bridge}")

    def unplug(self):
        self._switch(f"ip link set port{self.number} nomaster")

    def power_off(self):
        self._power.kill()

    def start_service(self, when="always"):
        module = "kvmha.unattended.network_wait.service"
        python = f"PYTHONPATH={ROOT}/_utils {sys.executable}"
        self.run(f"{python} -m {module} 1 {when} &>> {self._log} &")

    def signal_service(self, name):
        self.run(f"pkill -{name} -f '^[^ ]*python.*network_wait'")

    def keys(self):
        return corosync_cmap.values(self.run("corosync-cmapctl totem. runtime."))

    def members(self):
        states = ((key, it) for key, it in self.keys().items() if key.endswith(".status"))
        return {int(key.split(".")[-2]) for key, state in states if state == "joined"}

    def consensus(self):
        return int(self.keys()["runtime.config.totem.consensus"])

    def lost_tokens(self):
        where = "runtime.totem.pg.mrp" if _is_corosync_2() else "-m stats stats"
        answer = self.run(f"corosync-cmapctl {where}.srp.operational_token_lost")
        (count,) = corosync_cmap.values(answer).values()
        return int(count)

    def is_guarded(self):
        return "T (stopped)" in self.run(f"cat /proc/{_WATCHER}/status")

    def end_watcher(self):
        self.run(f"kill -KILL {_WATCHER}")

    def log(self):
        return self._log.read_text()

    def until_state(self, state):
        def is_last():
            states = [line for line in self.log().splitlines() if line.startswith("[")]
            return states and states[-1].startswith(f"[{state}]")

        until(is_last, self.log)


def _ready(stack, argv, folder):
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    process = stack.enter_context(subprocess.Popen(argv, cwd=folder, text=True, **pipes))
    stack.callback(process.kill)
    assert process.stdout.readline() == "ready\n"
    return process


@contextmanager
def cluster(folder, count, totem="", token=5000):
    """Yield hosts that have formed a ring. The gateway is on the bridge ``one``, not on ``two``."""
    numbers = range(1, count + 1)
    if _is_corosync_2():
        totem += "\ntransport: udpu\nsecauth: off"
    nodes = "".join(map(_NODE.format, numbers))
    (folder / "corosync.conf").write_text(_CONF.format(totem=totem, token=token, nodes=nodes))
    (folder / "disk").write_bytes(struct.pack("!8s4xI", b"SBD_SBD_", 512).ljust(1 << 20, b"\0"))
    (folder / "sbd").symlink_to("/bin/sleep")
    with ExitStack() as stack:
        pid = _ready(stack, ["unshare", "--net", "sh", "-c", "echo ready; exec cat"], folder).pid

        def switch(command):
            subprocess.run(["nsenter", "--target", str(pid), "--net", *command.split()], check=True)

        for bridge in ("one", "two"):
            switch(f"ip link add {bridge} up type bridge")
        switch(f"ip address add {GATEWAY}/24 dev one")
        hosts = [Host(folder, number, switch, stack) for number in numbers]
        until(lambda: all(it.members() == set(numbers) for it in hosts), lambda: "no ring")
        for host in hosts:
            host.start_service()
        for host in hosts:
            host.until_state("watching")
        yield hosts
