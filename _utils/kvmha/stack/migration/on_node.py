"""Checks on a node whether it can start given VMs, or receive them by live migration."""

from __future__ import annotations

import os
import pwd
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import CommandFailed, KvmhaError, Refused
from kvmha.model.cluster import ClusterSpec, xml_path
from kvmha.model.vms import Vm
from kvmha.stack.host import host as host_host
from kvmha.stack.host import services
from kvmha.stack.migration import shortages
from kvmha.stack.migration.host import FIRMWARE, Host, free_huge_pages
from kvmha.stack.migration.offers import ABSENT, Offer, Question, Start
from kvmha.stack.migration.running import LIST, running
from kvmha.stack.node_calls import NodeContext, acts, looks
from kvmha.stack.storage import answers
from kvmha.stack.vms.actions.firmware.firmware import swtpm_id
from kvmha.stack.vms.domain import desired as domain
from kvmha.stack.vms.domain import format as domain_format
from kvmha.stack.vms.domain.disk_differences import differences
from kvmha.stack.vms.domain.merge import owned
from kvmha.stack.vms.domain.needs import Needs, needs
from kvmha.stack.vms.domain.pillar_entry import may_be_at
from kvmha.stack.vms.files.tasks.lock import holder
from kvmha.stack.vms.libvirt import daemons, format_conf
from kvmha.stack.vms.libvirt.desired import QEMU_CONF, RUNNING
from kvmha.stack.vms.libvirt.desired_migration import Identity
from kvmha.stack.vms.libvirt.dry_run import refusal, refusals
from kvmha.stack.vms.libvirt.migration import peers
from kvmha.stack.vms.libvirt.migration_exceptions import on_this_host
from kvmha.stack.vms.libvirt.migration_setup import Setup

_SECURE = "os/loader[@secure='yes'] | os/firmware/feature[@name='secure-boot'][@enabled='yes']"
_PROGRAMS = ("/usr/bin/qemu", "/usr/libexec/qemu", "/usr/lib/", "/usr/local/bin/qemu")
# These needs do not depend on packages, so they can be checked on a host without libvirt.
_OF_BARE_HOST = ("bridges", "interfaces", "addresses", "devices", "usb")


@looks
def offer(here: NodeContext, question: Question) -> Offer:
    """Report whether this node can run the VMs in ``question``: memory, CPUs, devices and more.

    The number of commands does not depend on the number of VMs.
    """
    host = Host(here.runner, here.uri)
    free = Offer(host_host.memory("MemAvailable"), free_huge_pages())
    if question.may_be_bare and (not host.uuid() or _lacks_packages(here)):
        fits = {
            name: host.fit(_permitted(here.cluster, _without_libvirt(asked)))
            for name, asked in question.needs.items()
        }
        return replace(free, fits=fits, is_bare=True)
    if question.targets:
        free = replace(free, tls=Setup(here.runner, here.cluster, here.node).tls_trust())
    with ThreadPoolExecutor(1) as pool:
        reached = pool.submit(peers, here.runner, here.cluster, {*question.targets} - {here.node})
        return replace(_with_domains(free, host, here.cluster, question), peers=reached.result())


@looks
def identity(here: NodeContext) -> Identity | None:
    """Return this node's public keys; None if it has no key yet."""
    return Setup(here.runner, here.cluster, here.node).identity()


@acts
def start_libvirt(here: NodeContext) -> None:
    """Enable and start libvirt's sockets on a host that is about to join."""
    services.started(here.runner, daemons.sockets(here.runner, here.cluster, here.minion.grains))


def check_start(here: NodeContext, root: domain_format.Element, *, stops: bool) -> list[str]:
    """Check that a VM would start on this node after it is restored with the domain XML ``root``.

    ``stops`` is True if the restore has to stop the running VM. If the VM would not start again,
    Refused is then raised. Otherwise the reason is only returned as a note, so that a VM that is
    already stopped can still be restored.
    """
    host, name = Host(here.runner, here.uri), root.findtext("name")
    if not host.uuid():
        return []
    later = (*shortages.ON_STORAGE, *shortages.STARTED_BY_AGENT)
    lacks = (text for kind, _, text in shortages.missing(host.fit(needs(root)), later) if kind)
    if not (reason := refusal(host.libvirt, root) or next(lacks, "")):
        return []
    text = f"{name} would not start afterwards on {here.node}: {reason}"
    if stops:
        stop = f"salt-run kvmha.stop_vm {name} confirm={name}"
        raise Refused(text, hint=f"to get its data back anyway, first run: {stop}")
    return [f"{text}; correct that and deploy before you start it"]


def _with_domains(free: Offer, host: Host, spec: ClusterSpec, question: Question) -> Offer:
    vms = [vm for vm in spec.vms if vm.name in question.vms]
    if question.probes_storage:
        for filesystem in spec.storage.filesystems:
            if any(spec.filesystem_of(vm) == filesystem for vm in vms):
                answers.before_reading(spec, filesystem)
    read = {vm.name: _read(spec, vm) for vm in vms}
    own = {name: needs(root) for name, (root, _) in read.items()}
    # A running domain has a CPU, even if its file names none.
    asked = (*own.items(), *question.needs.items())
    kinds = {it.virttype for name, it in asked if it.cpu.mode or name in question.live}
    cpus = [("domcapabilities", f"--virttype={kind}") for kind in sorted(kinds)]
    active = sorted(path.stem for path in Path(RUNNING).glob("*.xml"))
    described = {*question.live, *(question.vms if question.is_for_failover else ())}
    xmls = [("dumpxml", name) for name in active if name in described]
    host.prefetch([("capabilities",), LIST, *cpus, *xmls])
    host.lists_features = not (question.is_for_failover and all(map(host.gives_cpu, own.values())))
    domains = running(host, question.live)
    kinds |= {it.fit.needs.virttype for it in domains.values()}
    stored = {name: root for name, (root, why) in read.items() if not why}
    refused = refusals(host.libvirt, stored) if host.uuid() else {}
    return replace(
        free,
        other_disks=dict(_other_disks(host, spec, vms)) if question.is_for_failover else {},
        starts={
            name: Start(
                host.fit(own[name], once_running=name in question.live),
                why,
                _autoselected_firmware(root),
                refused.get(name, ""),
            )
            for name, (root, why) in read.items()
        },
        running=domains,
        fits={
            name: host.fit(_permitted(spec, it, own.get(name)))
            for name, it in question.needs.items()
        },
        cpus={kind: host.cpu(kind) for kind in sorted(kinds)},
        active=tuple(active),
        uuid=host.uuid(),
        restarting=tuple(sorted(on_this_host(replace(spec, vms=tuple(vms))).restarting_vms)),
        user_ids=_ids(host, spec),
    )


def _other_disks(
    host: Host, spec: ClusterSpec, vms: list[Vm]
) -> Iterator[tuple[str, tuple[str, ...]]]:
    """Yield each VM running here that would lose writable disks in a failover, with the disks."""
    active = host.virsh(*LIST).splitlines()
    for vm in (vm for vm in vms if vm.name in active):
        with suppress(CommandFailed):  # it has just stopped
            if not _lost_disks(spec, vm, host.virsh("dumpxml", vm.name)):
                continue
            # A job changes the domain and its file in two steps, and may have ended just now.
            is_busy = holder(spec.folder_of(vm))
            if not is_busy and (lost := _lost_disks(spec, vm, host.libvirt.xml(vm.name))):
                yield vm.name, lost


def _lost_disks(spec: ClusterSpec, vm: Vm, xml: str) -> tuple[str, ...]:
    """Describe the disks in the live ``xml`` that the VM's stored XML would not attach.

    Disks that the pillar has added or removed are skipped: they only await a restart.
    """
    live, (stored, fault) = domain_format.parse(xml), _read(spec, vm)
    return tuple(
        it.text()
        for it in ([] if fault else differences(live, stored, os.path.realpath))
        if it.running and (it.stored or f"disk[{it.target}]" not in owned(live))
    )


def _read(spec: ClusterSpec, vm: Vm) -> tuple[domain_format.Element, str]:
    """Return the VM's parsed domain XML, and an error message that is empty on success.

    If the VM's XML file is missing, unreadable or invalid, the XML is built from the pillar
    instead.
    """
    path, why = xml_path(spec, vm), ABSENT
    try:
        if (text := files.read(path)) is not None:
            return domain_format.parse(text, where=path), ""
    except OSError as error:
        why = error.strerror or str(error)
    except KvmhaError as error:
        why = str(error)
    return domain.build(spec, vm), why


def _lacks_packages(here: NodeContext) -> bool:
    from kvmha.stack.handlers import StepContext, packages  # noqa: PLC0415 - ADR 80

    return bool(packages.Packages(StepContext.of(here.minion)).plan())


def _without_libvirt(asked: Needs) -> Needs:
    things = {kind: asked.things.get(kind, ()) for kind in _OF_BARE_HOST}
    return Needs(asked.virttype, things=things, huge_pages=asked.huge_pages)


def _autoselected_firmware(root: domain_format.Element) -> tuple[str, ...]:
    """Return the firmware features that libvirt must autoselect; none if the XML names a loader."""
    if not root.xpath("os[@firmware='efi'][not(normalize-space(loader))]"):
        return ()
    return tuple(FIRMWARE) if root.xpath(_SECURE) else ("UEFI",)


def _ids(host: Host, spec: ClusterSpec) -> dict[str, int]:
    """Return the user ids of ``qemu`` and ``swtpm`` once the pillar is deployed, where known."""
    ids = {}
    for label in host.capability("host/secmodel[model='dac']/baselabel[1]/text()"):
        with suppress(ValueError):
            ids["qemu"] = int(label.partition(":")[0])
    if (swtpm := swtpm_id()) is not None:
        ids["swtpm"] = swtpm
    settings = {**format_conf.parse(files.read(QEMU_CONF) or ""), **spec.libvirt.qemu_conf}
    for program, key in (("qemu", "user"), ("swtpm", "swtpm_user")):
        with suppress(KeyError):
            user = str(settings[key]).lstrip("+")
            ids[program] = int(user) if user.isdigit() else pwd.getpwnam(user).pw_uid
    return ids


def _permitted(spec: ClusterSpec, asked: Needs, own: Needs | None = None) -> Needs:
    """Return the requirements ``asked``, without the paths that are unrelated to VMs.

    This keeps a caller from testing whether arbitrary files exist on this host. The paths in
    ``own`` are always kept.
    """

    def is_permitted(kind: str, name: str) -> bool:
        if own and name in own.things.get(kind, ()):
            return True
        if kind not in ("disks", "files", "folders", "devices"):
            return "/" not in name
        is_of_system = name.startswith(("/sys/", *_PROGRAMS)) and os.path.normpath(name) == name
        return may_be_at(spec, name) or (is_of_system and kind in ("files", "devices"))

    things = {
        kind: tuple(name for name in names if is_permitted(kind, name))
        for kind, names in asked.things.items()
    }
    return replace(asked, things=things)
