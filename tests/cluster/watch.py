"""Watches a lab's power, QEMU processes and serial logs, without kvmha, Pacemaker or libvirtd.

Their answers are what is under test. The watch looks every three seconds, so a second QEMU that
lives for less is noticed only by the guest, which reads back each write. A write from the last
seconds before a power loss may go unchecked. A guest that prints no counts is checked only for
running twice.
"""

from __future__ import annotations

import re
import shlex
import threading
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass

from kvmha.core.wait import eventually
from lab.api import Lab
from lab.errors import LabError
from lab.shell import PATIENCE
from tests.cluster.promises import Console, Incidents, boots_in

INTERVAL = 3  # seconds. In between, the guests notice a second writer themselves.
_PROCESSES = r"""ps -ww -o args= -C qemu-system-x86 &&
grep -sHoE "<domstatus state='\w+|/[^']+\.log'" /run/libvirt/qemu/*.xml; true"""
# The logs are read while they grow, since a power loss takes their end. Their filesystem may
# hang: the reader is then left behind, and its lock keeps further ones away.
_LOGS = "timeout 5 cat <(exec flock -n /run/lab-watch tail -v -c 8000 {} 2>&- <&-); true"
_LOCAL_LOGS = "tail -q -c 8000 /var/log/libvirt/qemu/*.log; true"


@dataclass(frozen=True)
class Qemu:
    """A VM's process. During a live migration there are two, of which one at most executes."""

    executes: bool
    log: str


class Watch:
    """The observer of one lab. A node that does not answer counts as unchanged until its reset."""

    def __init__(self, lab: Lab) -> None:
        self._lab = lab
        self._lock = threading.Lock()
        self._observer: Future[None] = Future()
        self._incidents = Incidents()
        self._resets: dict[str, int] = {}
        self._processes: dict[str, dict[str, Qemu]] = {}
        self._consoles: dict[str, Console] = {}
        self._past: set[str] = set()

    @contextmanager
    def running(self) -> Iterator[Watch]:
        """Observe in the background. Incidents from before the block do not count."""
        stop = threading.Event()

        def observe() -> None:
            while not stop.wait(INTERVAL):
                self._look()

        self.take(wait=False)
        for host in self._powered():
            self._past |= boots_in(self._ask(host, _LOCAL_LOGS) or "")
        self._past -= {boot for console in self._consoles.values() for boot in console.boots}
        with ThreadPoolExecutor(1) as pool:
            self._observer = pool.submit(observe)
            try:
                yield self
            finally:
                stop.set()

    def take(self, *, wait: bool = True) -> Incidents:
        """Return the incidents since the last call.

        ``wait`` for a new write of each guest that has a process, as it may just be rebooting.
        """
        if self._observer.done():
            self._observer.result()  # a watch that has crashed must not pass for a quiet one
        before = self._look()

        def silent() -> str:
            vms = sorted(vm for vm, write in self._look().items() if before.get(vm) == write)
            return f"{', '.join(vms)}: QEMU runs, but the guest does not write" if vms else ""

        if wait:
            eventually(silent, timeout=PATIENCE)
        with self._lock:
            taken, self._incidents = self._incidents, Incidents()
            for vm, console in self._consoles.items():
                console.report(taken, is_running=self._has_process(vm))
        return taken

    def _look(self) -> dict[str, int]:
        """Look at all nodes once; return the last write of each guest that has a process."""
        with self._lock:
            hosts = self._powered()
            # Nodes are asked one after the other, so a migration can pass for two VMs once.
            if suspects := self._doubles(hosts):
                self._incidents.twice.update(suspects & self._doubles(hosts))
            for host in hosts:
                self._read_logs(host)
            return dict(self._last_writes())

    def _last_writes(self) -> Iterator[tuple[str, int]]:
        for processes in self._processes.values():
            for vm, qemu in processes.items():
                if vm in self._consoles and (boot := self._consoles[vm].latest):
                    yield vm, boot.acknowledged
                elif qemu.log.endswith("/serial.log"):  # a heartbeat is declared, and none was read
                    yield vm, -1

    def _has_process(self, vm: str) -> bool:
        return any(vm in processes for processes in self._processes.values())

    def _powered(self) -> list[str]:
        """Note the resets of hosts; return those that are on."""
        try:
            nodes = self._lab.status()["nodes"]
        except (LabError, ConnectionError):  # the tutorial starts and ends its lab itself
            self._processes.clear()
            return []
        for node in nodes:
            host, resets = node["name"], node["boots"] - (node["power"] != "off")
            if new := resets - self._resets.get(host, resets):
                self._incidents.resets += [host] * new
                for vm in self._processes.pop(host, {}).keys() & self._consoles.keys():
                    if (boot := self._consoles[vm].latest) and not self._has_process(vm):
                        boot.has_ended = True
            self._resets[host] = resets
        return [node["name"] for node in nodes if node["power"] == "on"]

    def _doubles(self, hosts: list[str]) -> set[tuple[str, str]]:
        """Ask for the processes; return each VM that executes on several hosts, and on which."""
        places: dict[str, list[str]] = {}
        for host in hosts:
            if (text := self._ask(host, _PROCESSES)) is not None:
                self._processes[host] = processes_in(text)
                for vm, qemu in self._processes[host].items():
                    if qemu.executes:
                        places.setdefault(vm, []).append(host)
        return {(vm, f"on {' and '.join(on)}") for vm, on in places.items() if len(on) > 1}

    def _read_logs(self, host: str) -> None:
        processes = self._processes.get(host, {})
        if vm_of := {qemu.log: vm for vm, qemu in processes.items() if qemu.executes and qemu.log}:
            text = self._ask(host, _LOGS.format(shlex.join(vm_of))) or ""
            for log, piece in re.findall(r"==> (\S+) <==(.*?)(?===> |\Z)", text, re.DOTALL):
                vm = vm_of[log]
                self._consoles.setdefault(vm, Console(vm, self._past)).read(piece)

    def _ask(self, host: str, command: str) -> str | None:
        try:
            return self._lab.node(host).run(command, timeout=60).stdout
        except LabError:
            return None


def processes_in(text: str) -> dict[str, Qemu]:
    """Parse the output of ``_PROCESSES``. The proof of a backup, ``proof@VM``, is no VM."""
    states = dict(re.findall(r"/([^/]+)\.xml:<domstatus state='(\w+)", text))
    logs = dict(re.findall(r"/([^/]+)\.xml:(/.+\.log)'", text))
    return {
        vm: Qemu(states.get(vm, "running") == "running", logs.get(vm, ""))
        for vm in re.findall(r"guest=([^,@]+),", text)
    }
