"""Readers of the running VMs' serial logs, pending changes and SELinux labels."""

from __future__ import annotations

from functools import partial

from kvmha.observing.facts.aspects import Labels, Restarts, Serial
from kvmha.observing.readers.look import Look
from kvmha.stack.vms.actions.definition import definition
from kvmha.stack.vms.libvirt import selinux
from kvmha.stack.vms.libvirt.processes import guests


def serial(look: Look) -> Serial:
    """Return the size of the serial output of each running VM with ``heartbeat: serial``."""
    vms = [vm for vm in look.spec.vms if vm.heartbeat == "serial"]
    running = guests() if vms else ()
    output = partial(definition.serial_output, look.spec)
    return Serial({vm.name: output(vm)[0] for vm in vms if vm.name in running})


def restarts(look: Look) -> Restarts:
    """Return the changes that each running VM gets at its next start, from its stored XML."""
    spec = look.here.cluster if look.planned else look.spec  # a VM's plan can depend on the others
    return Restarts(definition.pending(look.runner, spec, look.domains(), planned=look.planned))


def labels(look: Look) -> Labels:
    """Return the wrong SELinux labels on libvirt's files; empty if SELinux is off."""
    return Labels(selinux.mislabelled(look.runner, look.spec) if selinux.is_enabled() else {})
