"""A simulated node in an acceptance test. The steps that change the CIB are the real ones."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import contextmanager, nullcontext
from dataclasses import replace
from typing import Any
from unittest.mock import patch

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.observing.facts.aspects import Settings
from kvmha.observing.facts.cib_settings import of_cib
from kvmha.observing.facts.snapshot import ObservedNode
from kvmha.operations.acceptance import folder, on_node
from kvmha.operations.acceptance.record import Audit
from kvmha.operations.deployment.failover import Times
from kvmha.operations.drills.record import Takeover
from kvmha.stack import node_calls
from kvmha.stack.handlers.domain import Domain
from kvmha.stack.pillar.acceptance_vm import DISK, NAME
from kvmha.stack.vm_backup.on_node import Entry, Listing, Outcome
from kvmha.stack.vms.files.tasks import lock
from tests.simulated import real_modules
from tests.simulated.cluster_model import Violation
from tests.simulated.simulated_node import Answer
from tests.simulated.simulated_vm_backups import NodeWithVmBackups

HOME = f"/srv/vmstore/{NAME}"
BACKUP = f"/nas/{NAME}/20270101T000000Z"
_GRAINS = {"os": "Debian", "os_family": "Debian", "osrelease": "12", "osmajorrelease": 12}


class NodeWithAcceptance(NodeWithVmBackups):
    """Its fencing takes the power for 90 seconds, and so does the loss of its SAN."""

    def acceptance__traces(self) -> on_node.Traces:
        with self._as_real() as here:
            return on_node.traces(here)

    def acceptance__create(self) -> None:
        with self._as_real() as here:
            on_node.create(here)

    def acceptance__remove(self) -> None:
        with self._as_real() as here:
            on_node.remove(here)

    def acceptance__audit(self, **_: Any) -> Audit:
        return Audit("enforcing", is_clean=True)

    def kvmha_observe__versions(self) -> Answer:
        return {"pacemaker": "3.0.0"}

    @contextmanager
    def _as_real(self) -> Iterator[node_calls.NodeContext]:
        paths = self.cluster.files

        def found(_spec: object) -> dict[str, bool]:
            is_seen = self.has_storage and any(it.startswith(f"{HOME}/") for it in paths)
            return {HOME: f"{HOME}/{folder.MARKER}" in paths} if is_seen else {}

        def delete(*_: object) -> None:
            if any(NAME in host.domains for host in self.cluster.hosts.values()):
                raise Violation(f"the files of {NAME} are deleted while it runs")
            paths[:] = [it for it in paths if not it.startswith(f"{HOME}/")]

        def make(_mount: str) -> None:
            paths.extend([f"{HOME}/{folder.MARKER}", f"{HOME}/{DISK}"])

        minion = node_calls.Minion(Runner(), {"id": self.host.name}, self.pillar, _GRAINS)
        domains = dict.fromkeys(self.host.domains | self.host.defined)
        with (
            real_modules.shared_storage(self),
            patch.object(Domain, "plan", lambda _: Plan()),
            patch.object(Domain, "apply", lambda *_: paths.append(f"{HOME}/{NAME}.xml")),
            patch.multiple(folder, found=found, make=make, delete=delete),
            patch.object(on_node, "vm_lock", lambda *_: nullcontext()),
            patch.object(lock, "vm_locks", lambda *_: nullcontext()),
            patch.object(on_node.Libvirt, "domains", lambda _: domains),
        ):
            yield node_calls.NodeContext(Runner(), self.spec, self.host.name, minion=minion)

    # The backups of the test's VM

    def vm_backup__listing(self, **_: Any) -> Listing:
        entries = (Entry(NAME, "20270101T000000Z"),) if BACKUP in self.cluster.files else ()
        return Listing("/nas", entries)

    def vm_backup__back_up(self, hosts: Mapping[str, str], **more: bool) -> dict[str, Outcome]:
        self.cluster.files += [BACKUP] if NAME in hosts else []
        return super().vm_backup__back_up(hosts, **more)

    def vm_backup__delete(self, vm: str, names: list[str], **more: str) -> Plan:
        if vm == NAME:
            self.cluster.files.remove(BACKUP)
        return super().vm_backup__delete(vm, names, **more)

    # Fencing and drills

    def _observed(self) -> ObservedNode:
        seen = super()._observed()
        if self.host.pacemaker and any(vm.name == NAME for vm in self.spec.vms):  # for drills
            return replace(
                seen, settings=Settings(cib_settings=of_cib(self.spec, self.cluster.cib))
            )
        return seen

    def deployment__fence_and_measure(self, vm: str, node: str) -> Times:
        if self.cluster.hosts[node].cannot_be_fenced:
            raise KvmhaError(
                f"stonith_admin --reboot {node} failed: <b>No route</b> to bmc-7.example.org "
                "(10.1.2.3) with hunter2, see /dev/disk/by-id/wwn-0x600140512345678"
            )
        self._reset(node)
        self.cluster.pass_time(60)
        (host,) = (it.name for it in self.cluster.hosts.values() if vm in it.domains)
        return Times(host, 60.0, 10.0, 45.0, 5.0)

    def deployment__keep_result(self, **_: Any) -> None:
        pass

    def _reset(self, node: str) -> None:
        self.cluster.power_off(node)
        self.cluster.agenda.append((self.cluster.time + 90, "power_on", node))

    def drills__arm_healing(self, **_: Any) -> None:
        pass

    def drills__check_fault(self, **_: Any) -> None:
        pass

    def drills__heal(self, **_: Any) -> None:
        pass

    def drills__in_force(self) -> tuple[str, ...]:
        return ()

    def drills__inject(self, fault: str, **_: Any) -> float | None:
        if fault in ("san_loss", "crash"):
            self._reset(self.host.name)
        return float(self.cluster.time) if fault == "crash" else None

    def drills__fast_failover_state(self) -> tuple[str, str]:
        return "ready", ""

    def drills__takeover(self, node: str, vms: list[str], **_: Any) -> Takeover:
        host = next(it.name for it in self.cluster.hosts.values() if vms[0] in it.domains)
        return Takeover(node, ("fencing-reservation",), vms[0], host, 6.5)
