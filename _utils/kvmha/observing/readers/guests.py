"""The readers of the files of the running VMs."""

from __future__ import annotations

from functools import partial

from kvmha.observing.facts.aspects import Labels, Restarts, Serial
from kvmha.observing.readers.look import Look
from kvmha.stack.vms.actions.definition import definition
from kvmha.stack.vms.libvirt import selinux
from kvmha.stack.vms.libvirt.processes import guests


def serial(look: Look) -> Serial:
    """Measure the serial logs."""
    vms = [vm for vm in look.spec.vms if vm.heartbeat == "serial"]
    running = guests() if vms else ()
    output = partial(definition.serial_output, look.spec)
    return Serial({vm.name: output(vm)[0] for vm in vms if vm.name in running})


def restarts(look: Look) -> Restarts:
    """Compare each running domain with its XML."""
    spec = look.here.cluster if look.planned else look.spec  # a VM's plan can depend on the others
    return Restarts(definition.pending(look.runner, spec, planned=look.planned))


def labels(look: Look) -> Labels:
    """Check the labels, if SELinux is on."""
    return Labels(selinux.mislabelled(look.runner, look.spec) if selinux.is_enabled() else {})
