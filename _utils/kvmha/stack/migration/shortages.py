"""The reasons why a domain cannot start on a node, or arrive there live."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping

from kvmha.core.errors import Problem
from kvmha.core.unknown import Unknown
from kvmha.core.values import rounded_size, size
from kvmha.stack.migration.offers import Fit, HostCpu, Offer, Offers
from kvmha.stack.vms.domain.needs import DEFAULT_PAGE, Needs

ON_STORAGE = ("disks", "files", "folders", "pools")
STARTED_BY_AGENT = ("networks", "pools")  # with the parameter start_resources
MADE_LATER = ("disks", "folders")
_COPY = "create it as on the other nodes"
_START = "or set start_resources in params"
_AVOID = "set the VM's pinned_to or avoid"
_LACKS = {
    "hypervisors": "libvirt cannot run domains of type {} (hint: run virt-host-validate qemu)",
    "machines": "QEMU has no machine type {} (hint: install the same QEMU on all nodes; or set the "
    "VM's machine to a newer type from virsh capabilities, deploy, and restart the VM)",
    "disks": "disk {} is missing (hint: check the mount or the LUN mapping)",
    "files": "{} is missing (hint: install or copy it as on the other nodes)",
    "folders": f"the folder {{}} is missing (hint: {_COPY})",
    "bridges": f"there is no active bridge {{}} (hint: {_COPY}; see: ip link)",
    "switches": f"Open vSwitch has no bridge {{}} (hint: {_COPY}; see: ovs-vsctl list-br)",
    "interfaces": f"there is no interface {{}} (hint: {_COPY}; see: ip link)",
    "networks": f"there is no active network {{}} (hint: run virsh net-start, {_START})",
    "pools": f"there is no active pool {{}} (hint: run virsh pool-start, {_START})",
    "filters": f"there is no network filter {{}} (hint: {_COPY}; see: virsh nwfilter-list)",
    "secrets": f"libvirt has no secret {{}} (hint: {_COPY}; see: virsh secret-list)",
    "addresses": "the screen listens on {}, which this host lacks (hint: listen on 127.0.0.1)",
    "devices": f"the host has no {{}} (hint: {_AVOID})",
    "usb": f"the USB device {{}} is missing (hint: write its IDs with 0x, or {_AVOID})",
    "programs": "{} is not installed (hint: install it as on the other nodes)",
    "firmware": "libvirt finds no firmware for {} (hint: install OVMF as on the other nodes)",
}


def unanswered(offers: Offers) -> list[Problem]:
    """Return a problem for each node without an offer."""
    return [
        Problem(node, offer.reason, code="UNOBSERVED")
        for node, offer in offers.items()
        if isinstance(offer, Unknown)
    ]


def missing(fit: Fit, without: Collection[str] = ()) -> Iterator[tuple[str, str, str]]:
    """Yield kind, name and a sentence for each missing thing, except for the kinds ``without``."""
    for kind, text in _LACKS.items():
        for name in fit.needs.things.get(kind, ()):
            if kind in fit.found and kind not in without and not fit.has(kind, name):
                yield kind, name, text.format(name)
    if fit.unknown is not None:
        yield "", "", f"cannot check the host: {fit.unknown.reason}"


def refused(reason: str) -> str:
    """Return the sentence for libvirt's refusal of a VM's XML."""
    return f"libvirt refuses the XML: {reason} (hint: correct the VM in the pillar, and deploy)"


def memory(needs: Needs, node: str, offer: Offer) -> Iterator[str]:
    """Yield a reason if the ordinary memory of a running guest has no room on ``node``."""
    if needs.memory > offer.memory > 0:
        yield (
            f"needs {size(needs.memory)} of memory, but only {rounded_size(offer.memory)} are "
            f"free (hint: move or shrink other VMs, or set vms[].avoid: [{node}])"
        )


def huge_pages(needs: Needs, offer: Offer, taken: Mapping[str, int]) -> Iterator[str]:
    """Yield the huge pages that are short, when other VMs have ``taken`` some."""
    for page, needed in needs.huge_pages.items():
        free = max(offer.huge_pages.get(page, 0) - taken.get(page, 0), 0)
        if needed > free:
            has_size = page != DEFAULT_PAGE and page.isdecimal()
            kind = f"huge pages of {size(int(page))}" if has_size else "huge pages"
            yield (
                f"needs {size(needed)} in {kind}, but {rounded_size(free) if free else 'none'} are "
                f"free (hint: reserve more in /sys/kernel/mm/hugepages, or {_AVOID})"
            )


def cpu_at_start(fit: Fit, offer: Offer, others: Collection[Offer]) -> Iterator[str]:
    """Yield why the host cannot give a named CPU model; other modes accept any CPU."""
    wanted, cpu = fit.needs.cpu, offer.cpu_for(fit.needs)
    if not wanted.mode:
        return
    if isinstance(cpu, Unknown):
        yield _unknown(cpu)
    elif wanted.mode == "custom" and (model := wanted.model):
        is_short = {*fit.cpu_features} - {*cpu.host_features} or not fit.cpu_features
        is_unusable = model not in cpu.models and is_short and not wanted.is_lenient
        cpus = (other.cpu_for(fit.needs) for other in others)
        elsewhere = {name for it in cpus if isinstance(it, HostCpu) for name in it.host_features}
        lacks = sorted({*wanted.requires} & elsewhere - {*cpu.host_features})
        if is_unusable or model not in cpu.known:
            yield f"the host does not support CPU model {model} (hint: specify an older model)"
        elif lacks and not wanted.is_lenient:
            yield f"this host's CPU lacks {', '.join(lacks)} (hint: do not require that feature)"


def cpu_of_running(fit: Fit, source: Offer, target: Offer) -> Iterator[str]:
    """Yield the CPU features that a running guest would lose on ``target``.

    libvirt has turned host-model into a named model by then. With passthrough, it has everything.
    """
    wanted, old, new = fit.needs.cpu, source.cpu_for(fit.needs), target.cpu_for(fit.needs)
    if not wanted.mode:
        return
    if isinstance(old, Unknown) or isinstance(new, Unknown):
        yield next(_unknown(cpu) for cpu in (new, old) if isinstance(cpu, Unknown))
        return
    is_named = wanted.mode == "custom"
    used = {*old.host_features} & {*(fit.cpu_features if is_named else old.host_features)}
    hint = "specify a CPU model that all nodes support, then restart the VM"
    if lacks := sorted(used - {*new.host_features}):
        yield f"this host's CPU lacks {', '.join(lacks)} (hint: {hint})"
    elif is_named and wanted.model in {*old.known} - {*new.known}:
        yield f"this host does not know the CPU model {wanted.model} (hint: update it)"
    elif not is_named and old.host_model != new.host_model:
        yield f"this host's CPU is a different model, {new.host_model} (hint: {hint})"


def _unknown(cpu: Unknown) -> str:
    return f"cannot determine the host's CPU models: {cpu.reason}"
