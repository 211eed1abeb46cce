"""Stand-ins for virsh, libvirtd and the QEMU of one transient domain, with libvirt 9's words."""

from __future__ import annotations

import os
from pathlib import Path

from tests.sweep.machine import BOOTED, Answer, Call, Machine, Slow
from tests.sweep.namespaces import write

XML = Path("/srv/vmstore/web1/web1.xml")
UUID = "7f0c1f0e-52a1-4c6e-9d0b-3a8e5b6c7d01"
_STATES = Path("/run/libvirt/qemu")
_DOMAIN = f"""<domain type='kvm'>\n<name>web1</name>\n<uuid>{UUID}</uuid>\n<os/>\n<devices>
<emulator>/usr/bin/qemu-system-x86_64</emulator>
<channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel>
</devices>\n</domain>\n"""


def _error(*lines: str) -> Answer:
    return Answer("", 1, "".join(f"error: {line}\n" for line in lines))


_NO_DAEMON = _error(
    "failed to connect to the hypervisor",
    "Failed to connect socket to '/var/run/libvirt/libvirt-sock': No such file or directory",
)
_CUT_OFF = _error("End of file while reading data: Input/output error")
_CONSTANT = {
    "domblklist": Answer(" vda   /srv/vmstore/web1/disk0.raw\n"),
    "blockjob": Answer(),
    "domstats": Answer("Domain: 'web1'\n  block.count=1\n  block.0.wr.bytes=4096\n"),
    "backup-dumpxml": _error("Domain backup job id not found: no domain backup job present"),
    "undefine": _error("Requested operation is not valid: cannot undefine transient domain"),
}


class StandinLibvirt:
    def __init__(self, machine: Machine) -> None:
        self.machine = machine
        self.daemon = self.qemu = 0
        self.state = ""  # and its reason; empty without a domain
        self.is_masked = self.hangs = self.hangs_in_create = False
        self.guest_works = True
        self.sent_in_clear = False
        self.migration = "arrives"  # or: is refused, breaks off (during the hand-over), stalls
        self.sent = 0
        self.has_arrived = False
        self._is_creating = False
        write(XML, _DOMAIN)
        machine.stand_in("virsh", self._virsh, _NO_DAEMON)
        machine.observers.append(self._observe)
        self._observe()

    def runs(self) -> bool:
        return self.machine.lives(self.qemu)

    def boot(self, state: str = "running booted") -> None:
        self.qemu = self.machine.daemon(
            "qemu-system-x86_64", "-name", "guest=web1,debug-threads=on"
        )
        write(_STATES / "web1.pid", str(self.qemu))
        tpm = Path(f"/var/lib/libvirt/swtpm/{UUID}/tpm2")
        if "<tpm" in XML.read_text() and not os.path.lexists(tpm):
            write(tpm / "tpm2-00.permall", "new")
        self._set_state(state)

    def crash(self) -> None:
        self.machine.kill(self.qemu)
        self._observe()

    def _set_state(self, state: str) -> None:
        self.state = state
        head = "<domstatus state='{}' reason='{}' pid='{}'>".format(*state.split(), self.qemu)
        write(_STATES / "web1.xml", f"{head}\n{XML.read_text()}</domstatus>\n")

    def _observe(self) -> None:
        if self.is_masked:
            self.machine.kill(self.daemon)
        if not self.machine.lives(self.daemon):
            self.hangs = self._is_creating = False
            if self.is_masked:
                return
            age = 0 if self.daemon else 900
            self.daemon = self.machine.daemon("libvirtd")  # as systemd would
            write(_STATES / "driver.pid", str(self.daemon))
            os.utime(_STATES / "driver.pid", (0, BOOTED + self.machine.now - age))
        if self._is_creating and not self.hangs:  # whether virsh still waits or not
            self._is_creating = False
            self.boot()
        if self.state and not self.runs():
            self.state = ""
            for file in _STATES.glob("web1.*"):
                file.unlink()

    def _virsh(self, call: Call) -> Slow:
        words = " ".join(call.args).split()
        verb = next(word for word in words if word[0] != "-" and ":" not in word)
        daemon = self.daemon
        if self.is_masked:
            return _NO_DAEMON
        if creates := verb == "create" and not self.state:
            self._is_creating, self.hangs = True, self.hangs_in_create
            yield 0.5
        while self.hangs:
            yield 1
        if not self.machine.lives(daemon):
            return _CUT_OFF
        if creates:
            if "--autodestroy" in words:
                self.crash()
            return Answer()
        if verb == "event":  # the guest never reboots
            yield float(call.option("--timeout") or "inf")
            return Answer("event loop timed out\nevents received: 0\n", 1)
        if verb == "migrate" and self.state:
            self.sent_in_clear |= "--tls" not in words
            return (yield from self._migrate())
        return self._at_once(verb, words)

    def _at_once(self, verb: str, words: list[str]) -> Answer:
        state, _, reason = self.state.partition(" ")
        row = "web1\n" if "--name" in words else f" 1   web1   {state}\n"
        general = {"uri": "qemu:///system\n", "list": row if state else ""}
        if verb in general:
            return Answer(general[verb])
        if not state:
            return _error("failed to get domain 'web1'")
        reason = {"ioerror": "I/O error", "migration": "migrating"}.get(reason, reason)
        status = "paused (internal-error)" if reason == "unknown" else state
        job = f"2\n\ndata_total: 900\ndata_processed: {self.sent}\ndata_remaining: 400"
        silent = _error("Guest agent is not responding: QEMU guest agent is not connected")
        answers = _CONSTANT | {
            "create": _error("Requested operation is not valid: domain 'web1' is already active"),
            "domstate": Answer(f"{state} ({reason})\n" if "--reason" in words else f"{state}\n"),
            "migrate-getspeed": Answer("8796093022207\n"),
            "dumpxml": Answer(XML.read_text()),
            "domjobinfo": Answer(f"Job type: {job if self.sent else 0}\n"),
            "domtime": Answer(f"Time: {BOOTED}\n") if self.guest_works else silent,
            "qemu-agent-command": Answer('{"return":{}}\n') if self.guest_works else silent,
            "qemu-monitor-command": Answer(f"VM status: {status}\r\n"),
        }
        if verb == "destroy":
            self.crash()
        elif verb == "resume":
            self._set_state("running unpaused")
        elif verb == "domjobabort":
            self.sent = 0
        elif verb != "shutdown":
            return answers[verb]
        elif self.guest_works and state == "running":
            self.machine.after(1, lambda qemu=self.qemu: self.machine.kill(qemu))
        return Answer()

    def _migrate(self) -> Slow:
        if self.migration == "is refused":
            return _error(
                "Cannot recv data: Host key verification failed.: Connection reset by peer"
            )
        try:
            self.sent = 100
            while self.sent < 600:
                yield 0.5
                if not self.sent:
                    return _error("operation aborted: job 'migration out' canceled by client")
                self.sent += 0 if self.migration == "stalls" else 100
        finally:
            self.sent = 0
        if self.migration == "breaks off":
            self._set_state("paused migration")
            return _CUT_OFF
        self.has_arrived = True
        self.crash()
        return Answer()
