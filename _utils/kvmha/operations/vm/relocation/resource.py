"""Edits the CIB when a VM moves to another filesystem.

The edits point the resource's ``config`` parameter at the new folder, update its constraints, and
keep the VM stopped for a short time if that is needed.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

from kvmha.core import xml_text
from kvmha.core.errors import KvmhaError, Refused, TimedOut
from kvmha.core.names import vm_resource
from kvmha.core.plan import DEPLOY
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.stack.host import homes
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.resources import agent_switch, retries, storage_watch, vms
from kvmha.stack.resources.agents import switch
from kvmha.stack.resources.ties import tie, untie
from kvmha.stack.resources.transition import steering
from kvmha.stack.resources.transition.proposal import Edit
from kvmha.stack.resources.transition.transition import BUSY_SECONDS, TRIES, plain, transition
from kvmha.stack.vm_power import primitive
from kvmha.stack.vms.actions import moves

_SAVE_SECONDS = 60


def stop(runner: Runner, vm: str, seconds: float) -> Edit:
    """Return the CIB edit that keeps ``vm`` stopped for the next ``seconds``."""
    ban = partial(steering.keep_stopped, resource=vm_resource(vm), until=time.time() + seconds)
    return plain(runner, f"stop {vm}", ban, vm_resource(vm), is_task=True)


def point_stopped(runner: Runner, spec: ClusterSpec, vm: Vm, check: Callable[[], None]) -> None:
    """Point the resource of the stopped ``vm`` at its new folder; ``check`` may raise to abort."""

    def edit(root: Any) -> None:
        status = pacemaker.status(runner)
        is_sure = status["quorate"] and not any(it["unclean"] for it in status["nodes"].values())
        if not is_sure or any(it["active"] for it in retries.instances(status, vm.resource)):
            raise Refused(f"{vm.name} may be running, and stays in its folder", hint=DEPLOY)
        check()
        _point(root, spec, vm)

    transition(runner, plain(runner, f"move {vm.name}", edit, vm.resource, is_task=True))


def point_running(runner: Runner, spec: ClusterSpec, vm: Vm, check: Callable[[], None]) -> None:
    """Point the resource of the running ``vm`` at its new folder, without a restart.

    ``check`` is called before the change, and may raise to abort it.
    """
    for _ in range(TRIES):
        pacemaker.settle(runner, BUSY_SECONDS)
        base = _between_switches(runner)
        check()
        _point(root := cib.parse(base), spec, vm)
        text = xml_text.text_of(root)
        if agent_switch.send(runner, base, switch.Edited(text, text, (), (), (vm.resource,))):
            return
    raise KvmhaError(f"the CIB was changed by other clients {TRIES} times", hint=DEPLOY)


def require_home(runner: Runner, spec: ClusterSpec, vm: Vm) -> None:
    """Raise KvmhaError unless the live CIB and its copy on disk start ``vm`` from its folder."""
    folder = Path(spec.folder_of(vm))

    def doubt(text: str | None = None) -> str:
        is_there = homes.configured(text).get(vm.name) == str(folder.parent)
        return "" if is_there else f"Pacemaker does not start {vm.name} from {folder}"

    if reason := doubt(_between_switches(runner)):
        raise KvmhaError(reason, hint=DEPLOY)
    eventually(doubt, timeout=_SAVE_SECONDS, interval=0.2)


def tie_to_home(runner: Runner, spec: ClusterSpec, vm: Vm) -> None:
    """Make the constraints of ``vm`` match the filesystem that it is on now."""
    tie(runner, vms.on_filesystems(spec, vm))
    if spec.lockspace and spec.lockspace == spec.filesystem_of(vm):
        untie(runner, vm.name, {it.id for it in vms.on_lockspace(vm, spec.lockspace)})
    moves.release_filesystems(runner, spec, vm)


def _point(root: Any, spec: ClusterSpec, vm: Vm) -> None:
    entry = homes.wanted(spec, vm)
    old, new = f"{spec.folder_of(vm)}/", f"{spec.folder_of(entry)}/"
    for pair in primitive(root, vm.name).iterfind("instance_attributes/nvpair[@value]"):
        if pair.get("name") == "storage":
            pair.set("value", " ".join(storage_watch.needed_by(spec, entry)))
        elif pair.get("value").startswith(old):
            pair.set("value", new + pair.get("value").removeprefix(old))


def _between_switches(runner: Runner) -> str:
    """Wait until no other live change of a resource definition is in progress; return the CIB.

    Such a change keeps resources unmanaged for a while. If two overlapped, the first to finish
    would make the resources managed again while the second still needs them unmanaged.
    """
    text = ""

    def held() -> str:
        nonlocal text
        text = pacemaker.require_cib(runner)
        is_held = switch.leftovers(cib.parse(text))
        return "another change of running VMs has not finished" if is_held else ""

    try:
        eventually(held, timeout=BUSY_SECONDS, interval=1)
    except TimedOut as error:
        raise TimedOut(error.message, hint=DEPLOY) from None
    return text
