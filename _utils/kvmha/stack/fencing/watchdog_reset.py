"""The test of a watchdog: it resets this host."""

from __future__ import annotations

import os
from pathlib import Path
from typing import NoReturn

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.core.values import whole_seconds
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.fencing import desired_watchdog, watchdog
from kvmha.stack.fencing.sbd import up
from kvmha.stack.host import host, services
from kvmha.stack.vms.libvirt import processes as vm_processes

_SERVICES = ("corosync", "pacemaker", "sbd")


def reset(
    runner: Runner, spec: ClusterSpec, node: str, here: str, root: Path = Path("/")
) -> NoReturn:
    """Arm the watchdog of this host, ``here``, and do not feed it. Consent is the caller's matter.

    Raises KvmhaError if the host is not ``node``, is in use, or survives.
    """
    sbd = spec.fencing.sbd
    if sbd is None:
        raise KvmhaError("the cluster uses no watchdog", hint="configure fencing.sbd first")
    if node != here:
        raise KvmhaError(f"this host is {here}, not {node}", hint=f"run the test on {node} only")
    _refuse_in_use(runner, spec, node)
    path = watchdog.kernel_name(watchdog.device(sbd, root), root)
    if not files.below(root, path).exists():
        hint = "load its driver with modprobe, or deploy first"
        raise KvmhaError(f"{node} has no watchdog {path}", hint=hint)
    if wrong := desired_watchdog.mismatch(sbd, watchdog.drivers(root)):
        raise wrong
    seconds = whole_seconds(sbd.watchdog_timeout)
    os.sync()
    argv = ["sbd", "-w", path, "-1", str(seconds), "test-watchdog"]
    output = runner.run(argv, ok=None, timeout=seconds + 60).output.splitlines()
    said = " ".join(line.strip() for line in output if line.strip() and "..." not in line)
    raise KvmhaError(
        f"the watchdog {path} did not reset {node} within {seconds}s: {said}",
        hint="it may still be armed, so reboot the host; then enable the watchdog in the firmware, "
        "or set another driver in kvmha:fencing:sbd:watchdog_module",
    )


def _refuse_in_use(runner: Runner, spec: ClusterSpec, node: str) -> None:
    mounts = host.mounts()
    guests = (*vm_processes.guests(), *vm_processes.without_libvirt())
    uses = [
        *(f"VM {name} runs" for name in guests),
        *(f"{name} runs" for name, state in services.show(runner, _SERVICES).items() if up(state)),
        *(f"{item.mount} is mounted" for item in spec.storage.filesystems if item.mount in mounts),
    ]
    if uses:
        raise KvmhaError(
            f"{node} is in use, and was not reset: {', '.join(uses)}",
            hint=f"run salt-run kvmha.maintenance {node} confirm={node}, then on that host: "
            "systemctl stop pacemaker corosync",
        )
