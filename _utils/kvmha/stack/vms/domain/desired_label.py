"""The static SELinux label with which a new VM can migrate on GFS2.

With a dynamic one, the target would relabel the disks while the guest still runs on the source.
libvirt does not start a domain with an SELinux label on a host without SELinux.

Where SELinux does not confine VMs by default, as on SLES 16.0, no label is needed. kvmha writes no
default into ``qemu.conf`` there, because either value could change the confinement of existing VMs.
"""

from __future__ import annotations

import zlib

from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.domain.hardware import Offers
from kvmha.stack.vms.domain.migration_default import needs_label

_CATEGORIES = 1024


def add(root: Element, spec: ClusterSpec, vm: Vm, stored: Element | None, offers: Offers) -> None:
    """Label a new VM that needs it, and keep that label until the pillar has ``seclabels``."""
    if vm.domain and vm.domain.seclabels:
        return
    categories, label = _categories(f"{spec.cluster.first_name}/{vm.first_name}"), ""
    if stored is None:
        bases = {host.labels.get(vm.type) for host in offers.values() if host}
        if len(bases) == 1 and all(bases) and vm.migrate and needs_label(spec, vm):
            label = f"{bases.pop()}{categories}"
    elif stored.get("type") == vm.type:  # emulation needs another type of label
        label = stored.findtext("seclabel[@type='static']/label", "")
    if label.endswith(categories):
        element = domain.add(root, "seclabel", type="static", model="selinux", relabel="yes")
        domain.add(element, "label", label)


def _categories(name: str) -> str:
    """Return two different categories for ``name``, as the end of a label."""
    rest, first = divmod(zlib.crc32(name.encode()), _CATEGORIES)
    second = (first + 1 + rest % (_CATEGORIES - 1)) % _CATEGORIES
    return f":c{min(first, second)},c{max(first, second)}"
