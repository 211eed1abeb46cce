"""A host that runs actions as Pacemaker does, and checks what must hold for each of them."""

from __future__ import annotations

import os
import re
import stat
from collections.abc import Callable, Collection, Mapping
from pathlib import Path
from typing import Any

from kvmha.stack.resources.agent_install import FOLDER
from tests.sweep.machine import ALL_PROGRAMS, Answer, Call, Fault, Machine, Slow
from tests.sweep.namespaces import write
from tests.sweep.standin_libvirt import StandinLibvirt
from tests.sweep.standin_pacemaker import HERE, TARGET, THIRD, StandinPacemaker

VM, FENCE = "VirtualDomain", "fence_kvmha"
NOT_RUNNING, KILLED = 7, -9
DISK = "/dev/disk/by-id/scsi-lab-vmstore"


class Host:
    """``usual`` has the messages of the good run: they explain no fault."""

    def __init__(self, files: Mapping[str, str], cib: str, fault: Fault, usual: set[str]) -> None:
        self.machine = machine = Machine()
        self.libvirt = StandinLibvirt(machine)
        self.pacemaker = StandinPacemaker(machine, cib)
        self.params: dict[str, str] = {}  # in addition to those of the CIB
        self.findings: list[str] = []
        self.said: set[str] = set()
        self.actions: set[tuple[str, str]] = set()  # that were exposed to the fault
        self.disk = "reads"  # or: fails, hangs
        self.units = {"libvirtd.service"}  # the active ones
        self.fault, self._usual, self._is_stopped = fault, usual, False
        for path, text in files.items():
            write(path, text, 0o755)
            machine.standins[Path(path).name] = lambda call: self._expose(call.name, *call.args[:1])
        for folder in (
            "/run/systemd/system",
            "/run/resource-agents",
            "/dev/shm",
            Path(DISK).parent,
        ):
            Path(folder).mkdir(parents=True)
        os.mknod(DISK, stat.S_IFBLK)  # no driver has the number 0
        write("/etc/systemd/system/resource-agents-deps.target.d/kvmha-libvirt.conf")
        machine.standins["bash"] = lambda call: self._expose(*call.args[:2])
        machine.standins |= {"sleep": _sleep, "dd": self._dd}
        machine.stand_in("logger", self._logger)
        machine.stand_in("systemctl", self._systemctl, Answer("", 1, "Failed to connect to bus\n"))
        for name in ("sync", "modprobe", "blockdev"):  # namespaces would not contain these
            machine.stand_in(name, Answer())
        machine.stand_in("selinuxenabled", Answer(status=1))
        machine.observers.append(self._watch_qemu)

    def expect(self, condition: object, finding: str) -> None:
        if not condition and finding not in self.findings:
            self.machine.note(f"== FINDING: {finding}")
            self.findings.append(finding)

    def begin_fault(self) -> None:
        self.machine.note(f"== the fault begins: {self.fault}")
        self.machine.fault = self.fault
        self.libvirt.is_masked = self.fault == Fault(("virsh",), "refuses")
        self.machine.wait(0)

    def end_fault(self) -> None:
        self.libvirt.is_masked = self.libvirt.hangs = self.libvirt.hangs_in_create = False
        self.machine.heal()
        self.machine.wait(1)

    def protects(self, goal: str, attempt: Callable[[], Any], seconds: float) -> None:
        """Repeat ``attempt`` until it succeeds, and end the fault.

        It may fail while the fault lasts, if the agent says why. Afterwards it must succeed.
        """
        is_reached = self._repeat(attempt, seconds)
        self.expect(is_reached or self.fault.way, f"without a fault, never: {goal}")
        is_mute = not self.fault.number and {ALL_PROGRAMS, "timeout"} & set(self.fault.names)
        self.expect(is_reached or is_mute or self.said - self._usual, f"silently not: {goal}")
        self.end_fault()
        self.expect(is_reached or self._repeat(attempt, 300), f"after the fault, never: {goal}")

    def act(self, agent: str, action: str, right: Collection[int] = (0,)) -> int:
        """Run an action of Pacemaker, or "probe". ``right`` are the statuses that do no harm."""
        verb = "monitor" if action == "probe" else action
        primitive = self._primitive(agent)
        op = next(iter(primitive.xpath(f"operations/op[@name='{verb}']")), {})
        limit = int(op.get("timeout", "30s")[:-1])
        interval = int(op.get("interval")[:-1]) if action == "monitor" else 0
        meta = {"on_node": HERE, "timeout": limit * 1000, "interval": interval * 1000}
        meta["on_fail"] = op.get("on-fail", "restart")
        if action.startswith("migrate"):
            source, target = (HERE, TARGET) if action == "migrate_to" else (THIRD, HERE)
            meta |= {"migrate_source": source, "migrate_target": target}
        if (agent, action) == (VM, "start"):
            self._is_stopped = False
        status, output = self.finish(self.launch(agent, verb, **meta), limit)
        reasons = re.findall("ocf-exit-reason:(.+)", output)
        self.said.update(reasons)
        if status == KILLED:
            self.expect(False, f"{action} does not end in time")
        else:
            self.expect(status in right, f"{action} ends with {status}")
            self.expect(status in (0, NOT_RUNNING) or reasons, f"{action} fails without a reason")
        if (agent, action, status) == (VM, "stop", 0):
            self._is_stopped = True
            self._watch_qemu()
        return status

    def launch(self, agent: str, *args: str, **meta: object) -> int:
        """Start an agent, or a service, without waiting for it."""
        self._expose(agent, args[0])
        self.machine.note(f"== {agent} {' '.join(args)}")
        Path("/run/output").unlink(missing_ok=True)
        if not (FOLDER / agent).exists():
            return self.machine.spawn([f"/usr/local/sbin/{agent}", *args], {}, "/run/output")
        primitive = self._primitive(agent)
        params = {
            it.get("name"): it.get("value") for it in primitive.xpath("instance_attributes/*")
        }
        params |= self.params | {f"CRM_meta_{name}": str(it) for name, it in meta.items()}
        environment = {f"OCF_RESKEY_{name}": value for name, value in params.items()} | {
            "OCF_ROOT": "/usr/lib/ocf", "OCF_RESOURCE_INSTANCE": primitive.get("id"),
            "OCF_RESOURCE_TYPE": agent, "OCF_RA_VERSION_MAJOR": "1", "HA_LOGFACILITY": "daemon",
            "CIB_shadow_dir": "/tmp",
        }  # fmt: skip
        return self.machine.spawn([f"{FOLDER}/{agent}", *args], environment, "/run/output")

    def fence(self, action: str, target: str, limit: float) -> int:
        """Call the fence agent as Pacemaker's fencer does; return its status."""
        self._expose(FENCE, action)
        self.machine.note(f"== {FENCE} {action} {target}")
        write("/run/input", f"action={action}\nplug={target}\n")
        pid = self.machine.spawn([f"/usr/local/sbin/{FENCE}"], {}, "/run/output", "/run/input")
        status, output = self.finish(pid, limit)
        self.said.update(output.splitlines())
        self.expect(status != KILLED, f"{action} does not end in time")
        self.expect(not status or output, f"{action} fails without a reason")
        return status

    def finish(self, pid: int, limit: float) -> tuple[int, str]:
        """Return status and output of the last launch, which is killed after ``limit`` seconds."""
        self.machine.wait(limit, lambda: pid in self.machine.ended)
        self.machine.kill(pid)
        status, output = self.machine.ended[pid], Path("/run/output").read_text()
        self.machine.note(f"== status {status}: {output[-600:]}")
        return status, output

    def _primitive(self, agent: str) -> Any:
        return self.pacemaker.cib.find(f".//primitive[@type='{agent}']")

    def _expose(self, agent: str, action: str = "") -> None:
        if self.machine.fault is not None:
            self.actions.add((Path(agent).name, action))

    def _repeat(self, attempt: Callable[[], Any], seconds: float) -> bool:
        end = self.machine.now + seconds
        while self.machine.now < end:
            if attempt():
                return True
        return False

    def _watch_qemu(self) -> None:
        self.expect(not (self._is_stopped and self.libvirt.runs()), "stop succeeds, and QEMU lives")

    def _logger(self, call: Call) -> Answer:
        self.said.add(re.sub(r"\d+", "N", call.args[-1]))
        return Answer()

    def _dd(self, _: Call) -> Slow:
        while self.disk == "hangs":
            yield 1
        if self.disk == "fails":
            return Answer("", 1, f"dd: error reading '{DISK}': Input/output error\n")
        return Answer("", 0, "1+0 records in\n1+0 records out\n")

    def _systemctl(self, call: Call) -> Answer:
        verb, *units = (word for word in call.args if word[0] != "-")
        if verb == "start":
            self.units.update(units)
        active = Answer("active\n") if self.units & set(units) else Answer("inactive\n", 3)
        answer = {
            "is-active": active, "is-enabled": Answer("enabled\n"),
            "is-failed": active._replace(status=1), "start": Answer(), "daemon-reload": Answer(),
        }[verb]  # fmt: skip
        return answer._replace(output="") if "--quiet" in call.args else answer


def _sleep(call: Call) -> Slow:
    yield float(call.args[0])
    return Answer()
