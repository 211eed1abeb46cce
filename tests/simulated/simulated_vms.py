"""How a simulated node creates, removes and adopts VMs, and deletes their files."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from dataclasses import replace
from pathlib import Path
from typing import Any
from unittest.mock import patch

import yaml

from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.jobs import lock
from kvmha.operations.vm.adoption import local_domain
from kvmha.operations.vm.adoption import steps as adoption_steps
from kvmha.operations.vm.rename import on_node as renames
from kvmha.stack.migration.offers import Fit, Offer
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pillar.document import PLANNED
from kvmha.stack.resources import retries
from kvmha.stack.stages import node_steps
from kvmha.stack.stages.steps import Kind
from kvmha.stack.vms.domain.desired import find
from kvmha.stack.vms.domain.needs import Needs
from kvmha.stack.vms.files.names import Rename
from tests.simulated import real_modules
from tests.simulated.cluster_model import Violation, files_of, status_of
from tests.simulated.simulated_node import NOTHING, Answer, Node, state_result

# The domain that the fault ``foreign_vm`` defines, and what each host says of its disks.
_FOREIGN = Path(__file__).parents[1] / "cases/adopt/running_goes_on_live"
_XML = (_FOREIGN / "domain.xml").read_text()
_REACH = yaml.safe_load((_FOREIGN / "seen.yaml").read_text())["reach"]["ha-host1"]


class NodeWithVms(Node):
    """A node with libvirt. All that it does to the CIB is done by the real modules."""

    def vm_console__consoles(self, **_: Any) -> Answer:
        return {"is_interactive": True}

    # Deployments

    def libvirt_domain__plan(self, vm: str, **_: Any) -> Answer:
        paths = files_of(self.spec, find(self.spec, vm))
        missing = (path for path in paths if {path, _as_raw(path)}.isdisjoint(self.cluster.files))
        changes = (Change(Action.CREATE, f"file:{path}", None, "1MiB") for path in missing)
        return Plan(tuple(changes)).to_dict()

    def libvirt_disk__plan(self, **_: Any) -> Answer:
        running = (vm.name for vm in self.spec.vms if vm.name in self.host.domains)
        return Plan.joined(map(self._conversions, running)).to_dict()

    def _conversions(self, vm: str) -> Plan:
        paths = files_of(self.spec, find(self.spec, vm))
        due = (path for path in paths if path != _as_raw(path) in self.cluster.files)
        address = f"domain:{vm}:disk[vda].file"
        return Plan(tuple(Change.between(address, _as_raw(path), path) for path in due))

    def deployment__copy(self, vm: str, **_: Any) -> Plan:
        if lock._held:
            raise Violation("the master keeps the cluster locked while a disk is copied")
        done = self._conversions(vm)
        for change in done.changes:
            self.cluster.files[self.cluster.files.index(change.old)] = change.new
        return done

    def pacemaker__plan(self, **kwargs: Any) -> Answer:
        """The real plan takes too long for each scenario, so only other VMs and ``avoid`` count."""
        resources = {name for name in self._resources if name.startswith("vm-")}
        usual = {f"vm-{vm.name}" for vm in self.spec.vms if not vm.avoid}
        if not self.host.pacemaker or resources == usual:
            return NOTHING
        with real_modules.shared_storage(self):
            return real_modules.call(self, "pacemaker.plan", **kwargs)

    def pacemaker__vm_absent_plan(self, **kwargs: Any) -> Answer:
        with real_modules.shared_storage(self):
            return real_modules.call(self, "pacemaker.vm_absent_plan", **kwargs)

    def sls_vms(self) -> Answer:
        due, results = self.pillar[PLANNED]["due"], {}
        for step in node_steps.vms(self.spec):
            if due is not None and step.id not in due:
                continue
            if step.kind is Kind.DOMAIN:
                done = self.libvirt_domain__plan(**step.arguments)
                self.cluster.files += [item["address"][len("file:") :] for item in done["changes"]]
                results |= state_result(step.id, done)
            elif step.state == "pacemaker.vm_absent" or (
                step.state == "pacemaker.configured" and self.pacemaker__plan()["changes"]
            ):
                arguments = {"name": step.id, "folder": "_states", **step.arguments}
                results[step.id] = real_modules.call(self, step.state, **arguments)
        self.cluster.react()
        return results or state_result("vms", NOTHING)

    @property
    def _resources(self) -> dict[str, Answer]:
        return {item["id"]: item for item in status_of(self.cluster.cib)["resources"]}

    # The files of former VMs

    def vm_deletion__plan_deletion(self, vm: str, **_: Any) -> Plan:
        paths = [path for path in self.cluster.files if f"/{vm}/" in path and self.has_storage]
        loss = Disruption.DATA_LOSS
        changes = (
            Change(Action.DELETE, f"file:{path}", "1MiB", None, loss, (vm,)) for path in paths
        )
        return Plan(tuple(changes))

    def vm_deletion__list_files(self, vm: str, **_: Any) -> Plan:
        return self.vm_deletion__plan_deletion(vm)

    def vm_deletion__delete_files(self, vm: str, expect: str, **_: Any) -> Plan:
        todo = self.vm_deletion__plan_deletion(vm)
        todo.refuse_stale(expect)
        for change in todo.changes:
            self.cluster.files.remove(change.address.removeprefix("file:"))
        return todo

    # Renames: the real steps in the CIB, with the list of files for the folder

    def vm_rename__plan_rename(self, vm: str) -> Plan:
        with self._renaming() as here:
            return renames.plan_rename(here, vm)

    def vm_rename__rename(self, vm: str, approved: Answer) -> Plan:
        with self._renaming() as here:
            return renames.rename(here, vm, Plan.from_dict(approved))

    @contextmanager
    def _renaming(self) -> Iterator[NodeContext]:
        def due(_runner, spec, vm) -> Rename | None:
            if not self.has_storage:
                raise Violation(f"{self.host.name} has no storage to rename {vm.name} on")
            mounts = (spec.filesystem_of(vm).mount,)
            is_done = files_of(spec, vm)[-1] in self.cluster.files
            return None if is_done else Rename(vm.first_name, vm.name, vm.former_names, mounts)

        def move(_spec, _vm, job: Rename) -> None:
            if any(job.old in host.domains for host in self.cluster.hosts.values()):
                raise Violation(f"{job.old} runs while its files are renamed")
            self.cluster.files[:] = [it.replace(job.old, job.new) for it in self.cluster.files]

        with (
            patch.multiple(renames.files, due=due, move=move, write=lambda _: None),
            patch.object(renames.lock, "vm_lock", lambda *_: nullcontext()),
            patch.object(renames.Libvirt, "is_active", lambda _, vm: vm in self.host.domains),
        ):
            yield NodeContext(Runner(), self.spec, self.host.name)

    # Adoption

    def vm_adoption__observe(self, vm: str, **_: Any) -> Answer:
        host, seen = self.host, {}
        if vm in host.defined | host.domains:
            state = "running" if vm in host.domains else "shut off"
            seen = {"xml": _XML, "state": state, "persistent": vm in host.defined}
        if host.pacemaker and (resource := self._resources.get(f"vm-{vm}")):
            seen["resource"] = "managed" if resource["managed"] else "unmanaged"
            seen["hosts"] = retries.hosts(status_of(self.cluster.cib), f"vm-{vm}")
        is_placed = self.has_storage and _xml_path(vm) in self.cluster.files
        return seen | {"placed": {"vmstore": _XML} if is_placed else {}}

    def vm_adoption__list_reachable(self, paths: list[str], **_: Any) -> Answer:
        known = _REACH["paths"] | {view.get("stable"): view for view in _REACH["paths"].values()}
        seen = (path for path in paths if self.has_storage or path.startswith("/dev/"))
        views = {path: {"there": False} for path in paths} | {path: known[path] for path in seen}
        return _REACH | {"paths": views}

    def migration__offer(self, question: Answer) -> Offer:
        offer = super().migration__offer(question)
        if "old1" not in question["needs"]:
            return offer
        return replace(offer, fits={"old1": Fit(Needs("kvm"), {})})

    def vm_adoption__rehearse(self, **_: Any) -> Plan:
        return Plan()

    def vm_adoption__take(self, vm: str, steps: list[str], **kwargs: Any) -> list[str]:
        for step in steps:
            if step == "shutdown":
                self.cluster.shut_down(vm, self.host.name)
            elif step == "xml" and _xml_path(vm) not in self.cluster.files:
                self.cluster.files.append(_xml_path(vm))
            elif step == "resource":
                with real_modules.shared_storage(self):
                    adoption_steps.add_resource(real_modules.context(self), vm, **kwargs)
                self.cluster.probe(vm)
                self.cluster.react()
            elif step == "definition":
                self.host.defined.remove(vm)
            elif step == "managed":
                local_domain.manage(Runner(), f"vm-{vm}")
        return []


def _as_raw(path: str) -> str:
    return path.replace(".qcow2", ".raw")


def _xml_path(vm: str) -> str:
    return f"/srv/vmstore/{vm}/{vm}.xml"
