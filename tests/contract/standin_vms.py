"""A test's side of standin_virtual_domain.sh, the stand-in for libvirt and its VMs."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from pathlib import Path

from kvmha.core import files
from kvmha.core.wait import eventually
from kvmha.resources.agents import virtual_domain

STOCK = Path(__file__).with_name("standin_virtual_domain.sh")
# "hand_over" is the end of migrate_to, when the VM is on its target already.
ACTIONS = ("start", "stop", "migrate_to", "hand_over", "migrate_from")
_WITHOUT_LIBVIRT = r"""
host=/run/shared/$HOSTNAME
find_qemu() { [[ -e $host/active/$name ]]; }
ask() {
    find_qemu && case $1 in
        domstate) grep . "$host/active/$name" || echo 'running (booted)' ;;
        resume) echo 'running (unpaused)' > "$host/active/$name" ;;
        domjobabort) : > "$host/$name.aborted" ;;
        domjobinfo) printf 'data_total: 200\ndata_processed: %s\ndata_remaining: 116\n' "$now" ;;
        *) false ;;
    esac
}
needs_stock() { true; }
check_guest() { true; }
meta_data() { "$stock" meta-data; }
start() { "$stock" start; }
stop() { "$stock" stop; }
monitor() { "$stock" monitor; }
"""
# kvmha's agent with its own handling of migrations, and with stand-ins for all the rest.
AGENT = virtual_domain.SCRIPT.replace("\npids=()\n", _WITHOUT_LIBVIRT).replace(
    "$OCF_ROOT/resource.d/heartbeat/VirtualDomain", "/run/shared/stock"
)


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
