"""The steps that the test and the benchmark with a hundred VMs share."""

from __future__ import annotations

import json
import os
import re
import shlex
import time
from collections.abc import Callable

from kvmha.core import files
from lab.model import CHECKOUT
from lab.shell import Result
from tests.cluster.story import RUNNING_VMS, Story
from tests.cluster.watch import processes_in
from tests.pieces import pillars

LOG = CHECKOUT / "build/hundred.log"
_RESULT = r"Result of \w+ operation for "
_GOOD = re.compile(rf"{_RESULT}.*: (ok|cancelled)|Result of probe .*: not running", re.IGNORECASE)
# kvmha's agent reports success if libvirt hangs while QEMU lives, and only logs that.
_ALARMS = "does not respond|no response|Evicting client|Too many open files|MaxStartups|ipc_buffer"


class ManyVms:
    """The cluster of ``pillars.many_vms``. ``LOG`` gets each step and its output as it happens."""

    def __init__(self, story: Story, say: Callable[[str], None] = print) -> None:
        self.story, self.lab, self._say = story, story.lab, say
        files.make_folder(LOG.parent)

    def note(self, text: str) -> None:
        """Print and log ``text`` with the time and the load average."""
        line = f"{time.strftime('%T')} (load {os.getloadavg()[0]:.1f}) {text}"
        self._say(line)
        with files.opened(LOG, "append") as log:
            log.write(f"{line}\n".encode())

    def run(self, command: str) -> Result:
        """Run ``salt-run kvmha.COMMAND``, which must succeed."""
        self.note(f"kvmha.{command[:70]}")
        tee = f"tee -a {shlex.quote(str(LOG))}"
        line = f"salt-run --no-color kvmha.{command} 2> >({tee} >&2) | {tee}"
        done = self.lab.master.run(["bash", "-o", "pipefail", "-c", line])
        self.note(f"  {done.seconds:.1f} s, {len((done.stdout + done.stderr).splitlines())} lines")
        return done

    def deploy(self, count: int, **more: object) -> None:
        """Deploy the pillar with ``count`` VMs, and ``more`` keys."""
        pillar = json.dumps({"kvmha": pillars.many_vms(count)["kvmha"] | more})
        files.write(self.lab.paths.salt / "srv/pillar/kvmha.sls", pillar)
        self.run("deploy")

    def powered(self) -> list[str]:
        """Return the hosts that are on."""
        return [node["name"] for node in self.lab.status()["nodes"] if node["power"] == "on"]

    def hosts(self) -> dict[str, str]:
        """Return the host of each VM, by QEMU's processes. No VM may be migrating."""
        pairs = [
            (vm, host)
            for host in self.powered()
            for vm in processes_in(self.lab.node(host).run(f"{RUNNING_VMS}; true").stdout)
        ]
        assert len(dict(pairs)) == len(pairs), f"a VM runs twice: {sorted(pairs)}"
        return dict(pairs)

    def fullest(self) -> tuple[str, list[str]]:
        """Return the host with the most VMs, and their names."""
        hosts = self.hosts()
        fullest = max(self.powered(), key=list(hosts.values()).count)
        return fullest, sorted(vm for vm, host in hosts.items() if host == fullest)

    def settle(self) -> None:
        """Wait until Pacemaker is at rest; ``crm_resource --wait`` would take the starts' CPU."""
        is_idle = 'crmadmin --quiet --status "$(crmadmin --quiet --dc_lookup)" | grep -q S_IDLE'
        self.story.until(lambda: self.story.succeeds(self.powered()[0], is_idle))

    def lose(self, host: str) -> float:
        """Make corosync hang on ``host``; return the seconds from its fencing to the last start."""
        self.note(f"corosync hangs on {host}")
        vms = self.hosts().keys()
        self.lab.node(host).run("systemctl kill --signal=STOP corosync")
        self.story.until(lambda: host not in self.powered())
        self.note(f"{host} is off")

        def have_started() -> bool:
            self.settle()
            return self.hosts().keys() == vms

        self.story.until(have_started)
        self.settle()
        events = (f"Peer {host} was terminated", "Result of start operation for vm-")
        fenced, started = (float(self.journal(event)[-1].split()[0]) for event in events)
        self.note(f"its VMs run {started - fenced:.1f} s after the fencing")
        return started - fenced

    def power_on(self, host: str) -> None:
        """Boot ``host``, and wait until it can take VMs."""
        self.lab.on(host)
        self.lab.wait_minions()
        self.lab.node(host).run("timeout 1000 sh -c 'until findmnt /srv/vmstore; do sleep 1; done'")
        self.settle()
        self.note(f"{host} is back")

    def journal(self, pattern: str) -> list[str]:
        """Return the matching lines of all hosts that are on, the oldest first."""
        command = f"journalctl --quiet --output=short-unix --grep={shlex.quote(pattern)}; true"
        texts = (self.lab.node(host).run(command).stdout for host in self.powered())
        return sorted(line for text in texts for line in text.splitlines())

    def failures(self) -> list[str]:
        """Return the failed actions and exhausted limits in the journals; the CIB forgets them."""
        lines = self.journal(f"{_RESULT}|{_ALARMS}")
        assert any("monitor operation for vm-" in line for line in lines), "no monitor is logged"
        return [line for line in lines if not _GOOD.search(line)]
