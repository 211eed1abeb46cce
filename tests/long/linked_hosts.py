"""Two of ``firmware_hosts`` on one network that leads nowhere else, with disk leases.

The filesystem is one XFS. The minions are told that it is GFS2, and so is a libvirt that has the
setting for it; an older one migrates with ``--unsafe``. No Pacemaker runs: tests call the agent.
"""

from __future__ import annotations

import shlex
import uuid
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from typing import Any

import pytest

from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.jobs.run_record import Run
from kvmha.jobs.salt_adapter import signed_client
from kvmha.jobs.salt_adapter.master import Master
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.operations.plans.decisions import Move
from kvmha.operations.vm.migration import on_master as vm_migration
from kvmha.stack.pillar import load
from kvmha.stack.resources import vms
from kvmha.stack.vms.domain.migration_blockers import version_in
from kvmha.stack.vms.libvirt import desired
from tests.fleet.minions import Minions
from tests.salt.conftest import MASTER, options
from tests.support.real import disks, firmware_hosts, two_libvirts
from tests.support.real.firmware_hosts import Host, Site
from tests.support.real.two_libvirts import HOSTS

_START = """
ip link set lo up
ip link add br0 up type bridge
ip address add 192.168.56.{number}/24 dev br0
mkdir -p /run/sys /var/log/libvirt/qemu {leases}
mount -t sysfs sysfs /run/sys
for place in class/net devices/virtual/net; do mount --bind /run/sys/$place /sys/$place; done
printf '127.0.0.1 localhost\\n192.168.56.1 ha-host1\\n192.168.56.2 ha-host2\\n' > /run/hosts
mount --bind /run/hosts /etc/hosts
printf %s {qemu} >> /etc/libvirt/qemu.conf
printf %s {lockd} > /etc/libvirt/qemu-lockd.conf
printf '%s\\n' listen_tls=0 listen_tcp=1 'auth_tcp="none"' 'host_uuid="{uuid}"' \\
    >> /etc/libvirt/libvirtd.conf
virtlockd --daemon
libvirtd --daemon --listen
"""
_AS_GFS2 = """sed '\\| '"$0"' |s/ xfs / gfs2 /' /proc/$$/mounts > /run/mounts.$$
mount --bind /run/mounts.$$ /proc/$$/mounts && exec "$@"
"""


def version(program: str) -> tuple[int, ...]:
    return version_in(Runner().run([program, "--version"]).stdout)


@dataclass
class Pair:
    """The hosts, and the pillar's one VM, which a test may change."""

    site: Site
    hosts: list[Host]
    minions: dict[str, two_libvirts.Minion]
    base: dict[str, Any]
    vm: dict[str, Any]

    @property
    def pillar(self) -> dict[str, Any]:
        return self.base | {"vms": [self.vm]}

    @property
    def folder(self) -> str:
        return f"{self.site.store}/{self.vm['name']}"

    def call(self, function: str, host: str = HOSTS[0], **arguments: Any) -> Plan:
        return Plan.from_dict(self.minions[host][function](spec=self.pillar, **arguments))

    def deploy(self) -> Plan:
        """Run the steps of a deployment; return what they did, which was their preview."""
        steps = [("libvirt_domain", HOSTS[0], {"vm": self.vm["name"]})]
        steps += [("libvirt_disk", host, {}) for host in HOSTS]
        shown = [self.call(f"{module}.plan", host, **more) for module, host, more in steps]
        done = [self.call(f"{module}.apply", host, **more) for module, host, more in steps]
        assert [plan.changes for plan in done] == [plan.changes for plan in shown]
        assert not any(self.call(f"{module}.plan", host, **more) for module, host, more in steps)
        print(Plan.joined(shown).text())
        return Plan.joined(shown)

    def objections(self) -> str:
        """Return why the master would refuse to migrate the VM from the first host."""
        opts = options(self.site.folder, MASTER, {"kvmha": self.pillar}, test=False)
        master = Master(opts, {"kvmha": self.pillar}, Run(latest=Snapshot(0, ())))
        move = Move(self.vm["name"], f"vm-{self.vm['name']}", *HOSTS, is_live=True)
        # The master asks only minions that have its pillar.
        with _minions(self.hosts, self.pillar) as minions, pytest.MonkeyPatch.context() as patch:
            patch.setattr(signed_client, "start", Minions({}, minions).start)
            reasons = "\n".join(vm_migration.check_moves(master, [move]))
        print("objections:", reasons or "none")
        return reasons

    def migrate(self) -> None:
        """Move the VM from the first host to the second, as Pacemaker does."""
        spec = load(self.pillar)
        params = dict(vms.primitive(spec, spec.vms[0]).params[0].values)
        params |= {"CRM_meta_migrate_source": HOSTS[0], "CRM_meta_migrate_target": HOSTS[1]}
        try:
            for host, action in ((0, "migrate_to"), (1, "migrate_from"), (0, "stop")):
                self.hosts[host].act(action, self.vm["name"], **params)
        except AssertionError:
            print(*(host.run("tail -n 5 /var/log/libvirt/qemu/*.log") for host in self.hosts))
            raise

    def console(self) -> str:
        return self.hosts[0].run(f"cat {self.folder}/serial.log | tr -cd '\\n -~'")


@contextmanager
def linked(vm: dict[str, Any], swtpm_ids: tuple[int, int] = (64200, 64200)) -> Iterator[Pair]:
    """Yield the hosts, on which nothing is deployed yet."""
    with ExitStack() as stack:
        site = stack.enter_context(firmware_hosts.site(4096 * disks.MIB))
        pillar = _pillar(site)
        hosts = []
        for number, swtpm in enumerate(swtpm_ids, start=1):
            setup = firmware_hosts.libvirt(1, swtpm, _start(site, pillar, number))
            hosts.append(stack.enter_context(firmware_hosts.host(site, number, setup)))
        ends = (f"name cable netns {host.pid}" for host in hosts)
        disks.run(*"ip link add {} type veth peer {}".format(*ends).split())
        for host in hosts:
            host.run("ip link set cable master br0 up")
        yield Pair(site, hosts, stack.enter_context(_minions(hosts, pillar)), pillar, vm)


@contextmanager
def _minions(hosts: list[Host], pillar: dict[str, Any]) -> Iterator[dict[str, two_libvirts.Minion]]:
    with ExitStack() as stack:
        minions = {}
        for name, host in zip(HOSTS, hosts, strict=True):
            command = [*host.command, "sh", "-ec", _AS_GFS2, str(host.site.store)]
            opts = options(host.site.folder / name, name, {"kvmha": pillar}, test=False)
            minions[name] = two_libvirts.Minion(command, opts)
            stack.callback(minions[name].end)
        yield minions


def _pillar(site: Site) -> dict[str, Any]:
    pillar = two_libvirts.pillar_of(site.device, site.store)
    pillar["storage"]["filesystems"][0]["type"] = "gfs2"
    migration = {"transport": "tcp"} | (
        {} if version("virsh") >= (11,) else {"options": "--unsafe"}
    )
    slow = {"deadlines": {"answer": "5min"}}
    return pillar | slow | {"libvirt": {"locking": "virtlockd", "migration": migration}}


def _start(site: Site, pillar: dict[str, Any], number: int) -> str:
    spec, bare = load(pillar), desired.Observed()
    qemu = f'{desired.desired_qemu_conf(spec, bare)}\nshared_filesystems = ["{site.store}"]\n'
    lockd = desired.desired_lockd_conf(spec, bare)
    texts = {"qemu": shlex.quote(qemu), "lockd": shlex.quote(lockd)}
    leases = desired.lockspace(str(site.store))
    return _START.format(number=number, uuid=uuid.uuid4(), leases=leases, **texts)
