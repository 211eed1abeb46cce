"""A test's side of standin_virtual_domain.sh, the stand-in for libvirt and its VMs."""

from __future__ import annotations

import re
from collections.abc import Collection
from dataclasses import dataclass
from pathlib import Path

from kvmha.core import files
from kvmha.core.wait import eventually
from kvmha.stack.resources.agents import virtual_domain

STOCK = Path(__file__).with_name("standin_virtual_domain.sh")
# "hand_over" is the end of migrate_to, when the VM is on its target already.
# "libvirt" is any question to it.
ACTIONS = ("libvirt", "start", "stop", "migrate_to", "first_byte", "hand_over", "migrate_from")
_WITHOUT_LIBVIRT = r"""
own=/run/shared/$HOSTNAME
log() { echo "$*" >> "/run/shared/log/$name.journal"; }
find_qemu() { [[ -e $own/active/$name ]]; }
libvirt() {
    find_qemu && [[ ! -e $own/fail/$name.libvirt ]] && case $1 in
        domstate) grep . "$own/active/$name" || echo 'running (booted)' ;;
        resume) echo 'running (unpaused)' > "$own/active/$name" ;;
        domjobabort) : > "$own/$name.aborted" ;;
        domjobinfo) [[ -e $own/hold/$name.first_byte ]] ||
            printf 'data_total: 200\ndata_processed: %s\ndata_remaining: 116\n' "$now" ;;
        *) false ;;
    esac
}
needs_stock() { true; }
check_guest() { passed=yes; }
meta_data() { "$stock" meta-data; }
start() { "$stock" start; }
stop() { "$stock" stop; }
monitor() { "$stock" monitor; }
"""
DISPATCH = "\ncase $action in\n"
# kvmha's agent with its own handling of migrations, and with stand-ins for all the rest.
AGENT = virtual_domain.SCRIPT.replace(DISPATCH, _WITHOUT_LIBVIRT + DISPATCH).replace(
    "$OCF_ROOT/resource.d/heartbeat/VirtualDomain", "/run/shared/stock"
)
AGENT = AGENT.replace("FIRST_BYTE=300", "FIRST_BYTE=50")


@dataclass(frozen=True)
class StandinVm:
    """One VM. Without ``host``, an order is for all hosts."""

    name: str
    shared: Path
    all_hosts: Collection[str]

    def hold(self, action: str, host: str = "") -> None:
        """Make ``action`` wait once it has begun, until ``release``."""
        for path in self._orders("hold", action, host):
            path.touch()

    def release(self, action: str, host: str = "") -> None:
        """Let ``action`` go on."""
        for path in self._orders("hold", action, host):
            path.unlink(missing_ok=True)

    def fail(self, action: str, host: str = "") -> None:
        """Make ``action`` fail from now on; one that is held fails when it is released."""
        for path in self._orders("fail", action, host):
            path.touch()

    def crash(self) -> None:
        """End the VM without Pacemaker."""
        for host in self.hosts():
            (self.shared / host / "active" / self.name).unlink()

    def until_begun(self, action: str) -> str:
        """Wait until ``action`` is in the log; return the host of the first one."""

        def hosts() -> list[str]:
            return [host for begun, host in map(str.split, self.log()) if begun == action]

        def missing() -> str:
            return "" if hosts() else f"no {action} of {self.name} in {self.log()}"

        eventually(missing, timeout=180, interval=0.1)
        return hosts()[0]

    def log(self) -> list[str]:
        """Return the actions that have begun, in order, such as "stop ha-host1"."""
        return (files.read(self.shared / "log" / self.name) or "").splitlines()

    def journal(self) -> str:
        """Return what the agent has logged on all hosts."""
        return files.read(self.shared / "log" / f"{self.name}.journal") or ""

    def went_through(self, phases: str) -> None:
        """Wait until the journal has ``phases`` in this order. Each is a regular expression."""
        pattern = ".*".join(rf"^\[({phase})\] \S" for phase in phases.split())

        def missing() -> str:
            found = re.search(pattern, self.journal(), re.DOTALL | re.MULTILINE)
            return "" if found else f"no {phases} in:\n{self.journal()}"

        eventually(missing, timeout=60, interval=0.1)

    def starts(self) -> list[str]:
        """Return the host of each start in the log: none for a VM that has only migrated."""
        return [host for action, host in map(str.split, self.log()) if action == "start"]

    def hosts(self) -> list[str]:
        """Return the hosts on which the VM is active, whatever Pacemaker believes."""
        return sorted(path.parts[-3] for path in self.shared.glob(f"*/active/{self.name}"))

    def ran_twice(self) -> bool:
        """Tell whether the VM has been active on two hosts at once."""
        return (self.shared / "log" / f"{self.name}.twice").exists()

    def _orders(self, kind: str, action: str, host: str) -> list[Path]:
        assert action in ACTIONS
        hosts = [host] if host else self.all_hosts
        return [self.shared / each / kind / f"{self.name}.{action}" for each in hosts]
