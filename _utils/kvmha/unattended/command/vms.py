"""``kvmha vms``, ``kvmha start-vm`` and ``kvmha stop-vm``."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from pathlib import PurePath
from typing import Any

from kvmha.core.errors import Refused
from kvmha.core.in_parallel import at_once
from kvmha.core.names import is_vm_resource, vm_name_of, vm_resource
from kvmha.core.plan import Disruption
from kvmha.core.printable import table
from kvmha.core.runner import Runner
from kvmha.model.rule_helpers import known
from kvmha.stack import vm_power
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.resources import domains
from kvmha.stack.vms.files.tasks.lock import vm_locks
from kvmha.stack.vms.libvirt.client import Libvirt
from kvmha.unattended.command.cluster import obstacle, require_status

_LIBVIRT_SECONDS = 5.0


def listing(runner: Runner, node: str) -> list[str]:
    """Return a table of the VMs as Pacemaker sees them, and why none can start."""
    status, configs = require_status(runner), _configs(runner)
    found, _ = at_once({node: lambda: Libvirt(runner).domains()}, _LIBVIRT_SECONDS)
    local = {vm_resource(name): it.state for name, it in found.get(node, {}).items() if it.active}
    rows = sorted(
        _row(status, item, local) for item in status["resources"] if item["id"] in configs
    )
    reason = obstacle(runner, node, status)
    return [*table([("VM", "STATE", "HOST", ""), *rows]), *([reason] if reason else [])]


def _row(
    status: Mapping[str, Any], item: Mapping[str, Any], local: Mapping[str, str]
) -> tuple[str, str, str, str]:
    """Pacemaker calls a paused VM started; only the libvirt of its host knows more."""
    state = "failed" if item["failed"] else item["role"].lower()
    if state == "started":
        state = local.get(item["id"], state)
    if not (status["quorate"] or item["nodes"]):
        state = "unknown"
    failures = (it for it in status["failures"] if it["resource"] == item["id"])
    reason = next((it["exitreason"] for it in failures if not it["recovered"]), "")
    return vm_name_of(item["id"]), state, ", ".join(item["nodes"]) or "-", reason


def start(runner: Runner, node: str, vm: str, tell: Callable[[str], None]) -> list[str]:
    """Do what ``kvmha.start_vm`` does; raise Refused if that would interrupt another VM."""
    folder = _folder(runner, node, vm)
    todo = vm_power.plan_start_in(runner, {vm: folder})
    if any(change.disruption > Disruption.RELOAD for change in todo.changes):
        hint = f"to accept that: crm_resource -r {vm_resource(vm)} --meta -d target-role"
        raise Refused(f"{todo.text()}\nrefused, because it would interrupt another VM", hint=hint)
    with vm_locks([folder] if todo else (), "a start"):
        return [vm_power.start_with(runner, (vm,), todo, tell).text()]


def stop(
    runner: Runner, node: str, vm: str, tell: Callable[[str], None], *, test: bool
) -> list[str]:
    """Do what ``kvmha.stop_vm`` does; raise Refused if that would stop another VM."""
    folders = [_folder(runner, node, vm)]
    if not (todo := vm_power.plan_stop_in(runner, (vm,), folders)):
        return [f"{vm} is stopped already"]
    return [(todo if test else vm_power.stop_with(runner, (vm,), folders, tell)).text()]


def _folder(runner: Runner, node: str, vm: str) -> str:
    """Return the folder of ``vm``; raise Refused unless the cluster can start and stop it."""
    status, configs = require_status(runner), _configs(runner)
    if vm_resource(vm) not in configs:
        names = [vm_name_of(name) for name in configs if is_vm_resource(name)]
        raise Refused(f"kvmha has deployed no VM {vm!r}", hint=known(vm, names))
    if reason := obstacle(runner, node, status):
        raise Refused(reason)
    return str(PurePath(configs[vm_resource(vm)]).parent)


def _configs(runner: Runner) -> dict[str, str]:
    return domains.configs(cib.parse(pacemaker.require_cib(runner)))
