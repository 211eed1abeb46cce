"""What a member says the VMs need, and what a new host has of it; ``joining`` judges both."""

from __future__ import annotations

import os
import pwd
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import replace
from typing import Any

from kvmha.core import files, xml_text
from kvmha.core.errors import KvmhaError
from kvmha.core.serialize import from_dict, to_dict
from kvmha.health.joining import OF_BARE_HOST, asked_of_host
from kvmha.host import system as host_system
from kvmha.spec.cluster import ClusterSpec
from kvmha.storage import system_answers as storage
from kvmha.vms.adopt.desired import may_be_at
from kvmha.vms.domain import desired as domain
from kvmha.vms.domain import format as domain_format
from kvmha.vms.domain.needs import Needs, needs
from kvmha.vms.firmware.system import swtpm_id
from kvmha.vms.libvirt import format_conf
from kvmha.vms.libvirt.desired import QEMU_CONF
from kvmha.vms.libvirt.system_migration_host import Host, free_huge_pages

_SECURE = "os/loader[@secure='yes'] | os/firmware/feature[@name='secure-boot'][@enabled='yes']"
# What libvirt has to choose by itself, and how ``virsh domcapabilities`` shows that it can.
_FIRMWARE = {
    "UEFI": "os/enum[@name='firmware'][value='efi']",
    "Secure Boot": "os/loader/enum[@name='secure'][value='yes']",
}
_PROGRAMS = ("/usr/bin/qemu", "/usr/libexec/qemu", "/usr/lib/", "/usr/local/bin/qemu")


def of_member(host: Host, spec: ClusterSpec) -> dict[str, Any]:
    """Return the needs of the ``vms`` whose XML is here, and this host's ``cpus`` and ``ids``."""
    vms = {}
    for vm in spec.vms:
        filesystem, path = spec.filesystem_of(vm), domain.xml_path(spec, vm)
        if filesystem and host_system.type_at(filesystem.mount):
            storage.before_reading(spec, filesystem)
            with suppress(KvmhaError):  # a damaged file is reported by the plan of its VM
                if (text := files.read(path)) is not None:
                    root = domain_format.parse(text, where=path)
                    vms[vm.name] = {"needs": to_dict(needs(root)), "firmware": _chosen(root)}
    return {"vms": vms, "cpus": _cpus(host, vms), "ids": _ids(host, spec)}


def of_new_host(
    host: Host, spec: ClusterSpec, vms: Mapping[str, Any], *, is_bare: bool
) -> dict[str, Any]:
    """Return ``Host.view`` of each of ``vms``, with ``firmware``; a bare host asks no libvirt."""
    views = {}
    for name, vm in vms.items():
        wanted = _permitted(spec, asked_of_host(spec, name, from_dict(Needs, vm["needs"])))
        if is_bare:
            things = {kind: wanted.things.get(kind, ()) for kind in OF_BARE_HOST}
            wanted = Needs(wanted.virttype, things=things, huge_pages=wanted.huge_pages)
        firmware = {} if is_bare else _firmware(host, wanted, vm["firmware"])
        views[name] = host.view(wanted) | {"firmware": firmware}
    return {
        "is_bare": is_bare,
        "vms": views,
        "huge_pages": free_huge_pages(),
        "cpus": {} if is_bare else _cpus(host, vms),
        "ids": {} if is_bare else _ids(host, spec),
    }


def _chosen(root: domain_format.Element) -> list[str]:
    """Return the firmware that the XML leaves to libvirt; a named file is among its needs."""
    if not root.xpath("os[@firmware='efi'][not(normalize-space(loader))]"):
        return []
    return [*_FIRMWARE] if root.xpath(_SECURE) else ["UEFI"]


def _firmware(host: Host, wanted: Needs, names: list[str]) -> dict[str, bool]:
    if not names:
        return {}
    machine = [f"--machine={name}" for name in wanted.things.get("machines", ())]
    try:
        text = host.virsh("domcapabilities", f"--virttype={wanted.virttype}", *machine)
    except KvmhaError:  # the hypervisor or the machine type is missing, which the view tells
        return {}
    root = xml_text.parse(text, "the output of virsh domcapabilities")
    return {name: bool(root.xpath(path)) for name, path in _FIRMWARE.items() if name in names}


def _cpus(host: Host, vms: Mapping[str, Any]) -> dict[str, Any]:
    kinds = {vm["needs"]["virttype"] for vm in vms.values() if vm["needs"]["cpu"]["mode"]}
    return {kind: host.cpus(kind) for kind in sorted(kinds)}


def _ids(host: Host, spec: ClusterSpec) -> dict[str, int]:
    """Return the user ids of ``qemu`` and ``swtpm`` once the pillar is deployed, where known."""
    ids = {}
    with suppress(KvmhaError, ValueError):
        root = xml_text.parse(host.virsh("capabilities"), "the output of virsh capabilities")
        ids["qemu"] = int(root.xpath("string(host/secmodel[model='dac']/baselabel)").split(":")[0])
    if (swtpm := swtpm_id()) is not None:
        ids["swtpm"] = swtpm
    settings = {**format_conf.parse(files.read(QEMU_CONF) or ""), **spec.libvirt.qemu_conf}
    for program, key in (("qemu", "user"), ("swtpm", "swtpm_user")):
        with suppress(KeyError):
            user = str(settings[key]).lstrip("+")
            ids[program] = int(user) if user.isdigit() else pwd.getpwnam(user).pw_uid
    return ids


def _permitted(spec: ClusterSpec, asked: Needs) -> Needs:
    """Return ``asked`` without paths that are no VM's: a caller must not probe for other files."""

    def is_permitted(kind: str, name: str) -> bool:
        if kind in ("files", "devices"):
            is_known = may_be_at(spec, name) or name.startswith(("/sys/", *_PROGRAMS))
            return is_known and os.path.normpath(name) == name
        return "/" not in name

    things = {
        kind: tuple(name for name in names if is_permitted(kind, name))
        for kind, names in asked.things.items()
    }
    return replace(asked, things=things)
