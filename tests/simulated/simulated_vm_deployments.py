"""Deployments of some VMs on a simulated node: the real functions, with the list of files."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from unittest.mock import patch

from kvmha.core import files
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.serialize import from_dict
from kvmha.operations.deployment.single_vms import on_node
from kvmha.operations.deployment.single_vms.on_node import Applied, NodePlans, Request
from kvmha.operations.vm.relocation.handler import Disks
from kvmha.stack.handlers import Handler
from kvmha.stack.handlers.domain import Domain, RunningVms
from kvmha.stack.handlers.libvirt_host import Labels
from kvmha.stack.handlers.packages import Packages
from kvmha.stack.handlers.units import Backups, Metrics
from kvmha.stack.host.desired_timer import Settings
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.vm_backup.desired import TIMER
from kvmha.stack.vms.files.tasks import lock
from tests.simulated import real_modules
from tests.simulated.cluster_model import Violation
from tests.simulated.simulated_vms import NodeWithVms

NET = Path(__file__).with_name("bridges")  # stands in for /sys/class/net
IMAGE_BYTES = 1 << 30


class NodeWithVmDeployments(NodeWithVms):
    """A node on which only the handlers that need libvirt or systemd are stand-ins."""

    def single_vms__plan_steps(self, request: dict[str, Any], **_: Any) -> NodePlans:
        with self._deploying(request) as here:
            return on_node.plan_steps(here, from_dict(Request, request))

    def single_vms__apply_steps(self, request: dict[str, Any], allow: dict[str, str]) -> Plan:
        with self._deploying(request) as here:
            done = on_node.apply_steps(here, from_dict(Request, request), allow)
        self.cluster.react()
        return done

    def single_vms__apply_last_steps(
        self, request: dict[str, Any], allow: dict[str, str]
    ) -> Applied:
        done = self.single_vms__apply_steps(request, allow)
        return Applied(done, self.config_backup__sealed_objects())

    @contextmanager
    def _deploying(self, request: dict[str, Any]) -> Iterator[NodeContext]:
        def plan_files(domain: Domain) -> Plan:
            return Plan.from_dict(self.libvirt_domain__plan(domain.vm))

        def write_files(domain: Domain, _expect: str) -> Plan:
            done = plan_files(domain)
            self.cluster.files += [it.address.removeprefix("file:") for it in done.changes]
            return done

        def image_bytes(_minion: Any, vm: Any, _plans: Any) -> int:
            is_copied = any(it.source for it in vm.disks) and self.libvirt_domain__plan(vm.name)
            return IMAGE_BYTES if is_copied and is_copied["changes"] else 0

        def plan_disks(disks: Disks) -> Plan:
            running = (vm.name for vm in disks.here.cluster.vms if vm.name in self.host.domains)
            return Plan.joined(map(self._conversions, running))

        def plan_live(live: RunningVms) -> Plan:
            if others := {vm.name for vm in live.here.for_libvirt.vms} - {*request["vms"]}:
                raise Violation(f"the running VMs {others} could be changed")
            return Plan()

        def plan_copy(timer: Backups) -> Plan:
            change = Change(Action.UPDATE, f"file:{TIMER.config}", "old", "new")
            return Plan((change,) if self._copy(timer) != self.host.timer_settings else ())

        def write_copy(timer: Backups, _expect: str) -> Plan:
            done, self.host.timer_settings = plan_copy(timer), self._copy(timer)
            return done

        def holder(folder: str) -> str:
            vm, hosts = Path(folder).name, self.cluster.hosts.values()
            return next((f"a {it.tasks[vm]} on {it.name}" for it in hosts if vm in it.tasks), "")

        def install(_: Packages, _expect: str) -> Plan:
            done, self.host.lacks = Plan.from_dict(self.kvmha__packages_plan()), []
            return done

        with real_modules.shared_storage(self):
            read = files.read

            def read_own(path: str | Path, *limit: Any) -> str | None:
                if path == TIMER.config:
                    return self.host.timer_settings
                return "<domain/>" if str(path) in self.cluster.files else read(path, *limit)

            with (
                patch.object(files, "read", read_own),
                patch.multiple(Domain, plan=plan_files, apply=write_files),
                patch.multiple(Backups, plan=plan_copy, apply=write_copy),
                patch.multiple(
                    Packages,
                    plan=lambda _: Plan.from_dict(self.kvmha__packages_plan()),
                    apply=install,
                ),
                patch.object(Disks, "plan", plan_disks),
                patch.object(RunningVms, "plan", plan_live),
                patch.object(Labels, "plan", lambda _: Plan()),
                patch.object(Metrics, "plan", lambda _: Plan()),
                patch.object(lock, "holder", holder),
                patch.object(on_node.definition, "not_done", lambda *_, **__: []),
                patch.object(on_node.offers, "is_recorded", lambda *_: True),
                patch.object(on_node.pending_adoption, "problems", lambda _: ()),
                patch.object(on_node, "_image_bytes", image_bytes),
                patch.object(on_node.processes, "guests", lambda: tuple(self.host.domains)),
                patch.object(on_node.vlans, "NET", NET),
                patch.object(on_node, "KVM", NET / "no-kvm"),
            ):
                yield real_modules.context(self)

    def _copy(self, handler: Handler) -> str | None:
        """Return the backup timer's settings, which are the host's own copy of the pillar."""
        settings = Settings(self.host.name, handler.here.document)
        has_timer = handler.here.cluster.vm_backups.directory
        return TIMER.settings(settings)[TIMER.config] if has_timer else None


def own_copy(host: Any) -> dict[str, Any]:
    """Return the document that the timer of ``host`` works by."""
    return dict(json.loads(host.timer_settings)["spec"])
