"""What the cluster tests say and ask: runs of the orchestration, looks at the nodes."""

from __future__ import annotations

import base64
import json
import re
import shlex
import subprocess
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import yaml

from kvmha.core.wait import eventually
from lab import control, saltmaster
from lab.api import Lab
from lab.errors import LabError
from lab.guest_client import Guest, address_of
from lab.shell import PATIENCE

CONFIGURATION = """
cat /etc/corosync/corosync.conf /etc/{default,sysconfig}/sbd 2>/dev/null
cat /etc/libvirt/qemu.conf /etc/hosts 2>/dev/null
ls -l /etc/corosync/authkey 2>/dev/null
cat /etc/systemd/system/*/kvmha* /etc/modules-load.d/kvmha* 2>/dev/null
CIB_file= cibadmin --query --scope configuration 2>/dev/null
dpkg-query -W; rpm -qa 2>/dev/null | sort
for disk in /dev/disk/by-id/scsi-lab-*; do blkid -p $disk; head -c 512 $disk | sha256sum; done
find /etc/systemd/system -type l -printf '%p %l\n' | sort
"""
# Those that init has: their children come and go. libvirtd ends by itself when it has no domain.
# Start times are ticks since the boot; `ps` cannot tell them here.
LASTING = "corosync|pacemakerd|sbd|dlm_controld|qemu-system-x86"
DAEMONS = f"for p in $(pgrep -P 1 -x '{LASTING}'); do cut -d' ' -f1,2,22 /proc/$p/stat; done"
RUNNING_VMS = "ps -o args= -C qemu-system-x86"


class Story:
    """A lab with a deployed (or not yet deployed) cluster."""

    def __init__(self, lab: Lab) -> None:
        self.lab = lab

    def orchestrate(self, *args: str) -> tuple[int, str]:
        """Run the orchestration to its end; return its exit code and all it printed."""
        done = self.lab.master.run(
            ["salt-run", "--no-color", "state.orchestrate", "kvmha", *args],
            check=False,
        )
        return done.returncode, done.stdout + done.stderr

    def deploy(self, *args: str) -> dict[str, Any]:
        """Run ``kvmha.deploy`` to a success and return its report."""
        done = self.lab.master.run(
            ["salt-run", "--out=json", "kvmha.deploy", *args],
            check=False,
        )
        assert done.returncode == 0, done.stdout + done.stderr
        assert "unclosed" not in done.stderr, done.stderr
        report: dict[str, Any] = json.loads(done.stdout)
        return report

    def everywhere(self, command: str) -> dict[str, str]:
        """Return what ``command`` prints on each node; any exit code will do."""
        return {node.name: node.run(command, check=False).stdout.strip() for node in self.nodes}

    def succeeds(self, node: str, command: str) -> bool:
        """Tell whether ``command`` ends with 0 on ``node``."""
        return bool(self.lab.node(node).run(command, check=False).returncode == 0)

    @property
    def spec(self) -> dict[str, Any]:
        """The master's pillar document, below ``kvmha``."""
        text = (self.lab.paths.salt / "srv/pillar/kvmha.sls").read_text(encoding="utf-8")
        found: dict[str, Any] = yaml.safe_load(text)["kvmha"]
        return found

    @property
    def nodes(self) -> list[Any]:
        """The lab's nodes."""
        return list(self.lab.nodes)

    def host_of(self, vm: str) -> str | None:
        """Return the node on which ``vm`` runs, None when it runs nowhere."""
        running = self.everywhere(RUNNING_VMS)
        hosts = [name for name, said in running.items() if f"guest={vm}" in said]
        assert len(hosts) < 2, f"{vm} runs on {hosts}"
        return hosts[0] if hosts else None

    def guest(self, vm: str) -> Guest:
        """Return the Linux guest of ``vm``, as the master reaches it over the network."""
        (declared,) = (each for each in self.spec["vms"] if each["name"] == vm)
        return Guest(address_of(declared["interfaces"][0]["mac"]), self.lab.master.run)

    def fingerprint(self) -> dict[str, str]:
        """Return, for each node, everything that a run could have configured."""
        return self.everywhere(CONFIGURATION)

    def daemons(self) -> dict[str, list[str]]:
        """Return, for each node, the long-running processes with their start times."""
        return {node.name: self.daemons_of(node.name) for node in self.nodes}

    def daemons_of(self, node: str) -> list[str]:
        """Return the long-running processes of ``node`` with their start times."""
        found = sorted(self.lab.node(node).run(DAEMONS, check=False).stdout.strip().splitlines())
        assert len(found) >= 4, (node, found)
        return found

    def blank(self, disk: str) -> None:
        """Write zeros over a shared disk, and let no node keep a page of what was there."""
        device = f"/dev/disk/by-id/scsi-lab-{disk}"
        size = int(self.nodes[0].run(["blockdev", "--getsize64", device]).stdout) >> 20
        self.nodes[0].run(
            f"dd if=/dev/zero of={device} bs=1M count={size} oflag=direct status=none"
        )
        self.everywhere(f"blockdev --flushbufs {device}")

    def start(self, *words: str) -> subprocess.Popen[bytes]:
        """Start a runner in the background, its output into a file of the lab."""
        log = (self.lab.paths.root / "background.log").open("wb")
        run = ["env", "--default-signal=INT", "salt-run", "--no-color", *words]
        inside = [*control.inside(self.lab.paths), *run]  # Ctrl-C is heard, come what may
        environment = saltmaster.environment(self.lab.spec)
        return subprocess.Popen(inside, env=environment, stdout=log, stderr=log)

    def crash_master(self) -> None:
        """End every runner and the Salt master with SIGKILL, as a crash of their host would."""
        self.lab.master.run("pkill -KILL -f '[s]alt-run'")
        self.lab.master.kill()

    def until(
        self,
        holds: Callable[[], bool],
        during: subprocess.Popen[bytes] | None = None,
    ) -> None:
        """Wait until ``holds``; a node that does not answer is not there yet.

        ``during`` is the run that should bring it about: when it ends before, that is an error.
        """

        def missing() -> str:
            if during and during.poll() is not None:
                log = self.lab.paths.root / "background.log"
                raise AssertionError(f"the run ended before that:\n{log.read_text()}")
            try:
                return "" if holds() else "it does not hold yet"
            except LabError as error:
                return str(error)

        eventually(missing, timeout=PATIENCE, interval=1)

    def highstate(self, *nodes: str) -> dict[str, list[dict[str, Any]]]:
        """Run a highstate on ``nodes`` at once; return their states, none of them failed."""
        command = ["salt", "--out=json", "--static", "-t", "600", "-L", ",".join(nodes)]
        done = self.lab.master.run([*command, "state.highstate"], check=False)
        answer = json.loads(done.stdout)
        refused = {node: states for node, states in answer.items() if not isinstance(states, dict)}
        assert not refused, refused
        failed = [
            f"{node}: {state['__id__']}: {state['comment']}"
            for node, states in answer.items()
            for state in states.values()
            if state["result"] is False
        ]
        assert not failed, failed
        return {node: list(states.values()) for node, states in answer.items()}

    def highstate_changes(self) -> dict[str, list[str]]:
        """Run a highstate on all nodes; return the states that changed something, by node."""
        return {
            node: [state["__id__"] for state in states if state["changes"]]
            for node, states in self.highstate(*(node.name for node in self.nodes)).items()
        }

    def serial(self, vm: str) -> str:
        """Return what the guest has written to its serial line in all its lives."""
        log = shlex.quote(f"/srv/vmstore/{vm}/serial.log")
        for node in self.nodes:
            said = node.run(f"mountpoint -q /srv/vmstore && cat {log}", check=False)
            if said.returncode == 0:
                return str(said.stdout)
        raise LabError(f"no node can read {log}")

    def counts(self, vm: str) -> list[int]:
        """Return every count of the guest in order; it goes on from its disk after a start."""
        return counts_in(self.serial(vm))

    def traces_of_the_authkey(self) -> list[str]:
        """Return the files of the master that hold the authkey, and should not.

        Salt itself keeps every minion's pillar in a cache (3006: minions/*/data.p, 3008:
        pillar/*.p), readable for root alone.
        """
        root = self.lab.paths.salt
        keys = list(Path(root).glob("**/kvmha/*/authkey"))
        assert len(keys) == 1, keys
        key = keys[0].read_bytes()
        needles = [key, key.hex().encode(), base64.b64encode(key)]
        found = []
        for path in Path(root).rglob("*"):
            cached = path.match("cache/minions/*/data.p") or path.match("cache/pillar/*.p")
            salts_own = cached and not path.stat().st_mode & 0o077
            if path.is_file() and path != keys[0] and not salts_own:
                data = path.read_bytes()
                found += [str(path)] * any(needle in data for needle in needles)
        return found

    def has_dlm(self) -> bool:
        """Tell whether the cluster has come to its locks."""
        return self.succeeds("ha-host1", "crm_resource --list | grep dlm")

    def is_whole(self) -> bool:
        """Tell whether every node is online and mounts the shared filesystem."""
        online = f"crm_mon -1 | grep -q 'Online:.*{' '.join(node.name for node in self.nodes)}'"
        mounted = self.everywhere("mountpoint -q /srv/vmstore && echo yes")
        return set(mounted.values()) == {"yes"} and self.succeeds("ha-host1", online)

    def running(self, vm: str, hosts: list[str]) -> list[str]:
        """Return those of ``hosts`` whose libvirt has ``vm`` running, not paused."""
        ask = f"timeout 60 virsh -q -c qemu:///system domstate {vm}"
        return [
            host
            for host in hosts
            if self.lab.node(host).run(ask, check=False).stdout.strip() == "running"
        ]


@contextmanager
def background(process: subprocess.Popen[bytes]) -> Iterator[subprocess.Popen[bytes]]:
    """Hold a process that ends with the block, whatever happens in it."""
    try:
        yield process
    finally:
        process.kill()
        process.wait()


def counts_in(serial: str) -> list[int]:
    """Return the counts in a serial log, but for one that a live migration has misplaced.

    The target opens the log when the migration begins. OCFS2 puts its first write where the file
    ended then, despite O_APPEND: a later count replaces one in the middle of an unbroken row.
    """
    counts = [int(line) for line in re.findall(r"^(\d{10}) [a-p]{8}\r?$", serial, re.M)]
    rows = enumerate(zip(counts, counts[1:], counts[2:], strict=False), 1)
    misplaced = {at for at, (before, it, after) in rows if before + 2 == after < it}
    return [count for at, count in enumerate(counts) if at not in misplaced]
