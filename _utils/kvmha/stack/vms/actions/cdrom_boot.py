"""The request to boot a VM once from its CD. agents/vm/cdrom.sh consumes it at the next start."""

from __future__ import annotations

import time
from pathlib import Path

from kvmha.core import files
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.stack.vms.actions import suspension
from kvmha.stack.vms.domain.desired_hardware import WINDOWS
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.domain.hardware import recorded

_REQUEST = ".boot-cd"


def is_possible(root: Element) -> bool:
    """Return True if the domain ``root`` can be booted once from its CD.

    It cannot if it uses direct kernel boot, or if a reset would destroy it.
    """
    return not root.xpath("os/kernel | on_reboot[. = 'destroy']")


def request(spec: ClusterSpec, vm: Vm, root: Element, seconds: float) -> None:
    """Request that the domain ``root`` boots from its CD, if it starts within ``seconds``."""
    hardware = recorded(root)
    way = "with-key" if hardware and hardware.os == WINDOWS else "plain"
    files.write(Path(spec.folder_of(vm), _REQUEST), f"{int(time.time() + seconds)} {way}\n")


def withdraw(folder: Path) -> bool:
    """Remove the CD boot request from a VM's folder; return True if it was still pending."""
    path = folder / _REQUEST
    is_left = path.exists()
    files.remove(path)
    return is_left


def suspend_checks(runner: Runner, vm: Vm) -> None:
    """Suspend the guest health checks, which would restart an installer or a rescue system."""
    if vm.monitor:
        suspension.record(runner, [vm.name], int(time.time()) + suspension.LONGEST_SECONDS)


def advice(vm: Vm) -> list[str]:
    """Return the next steps for a VM that boots from its CD."""
    lines = [f"to open the screen of {vm.name}: salt-run kvmha.console {vm.name}"]
    if vm.monitor:
        lines.append(
            f"the guest checks of {vm.name} are suspended for a day; to resume them: "
            f"salt-run kvmha.suspend_checks {vm.name} duration=0"
        )
    return lines
