"""Finds the domain names of VM resources that kvmha did not create, and refuses duplicates."""

from __future__ import annotations

import itertools
from contextlib import suppress

from kvmha.core import files, xml_text
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.memo import cached_query
from kvmha.core.names import vm_resource
from kvmha.stack.resources.domains import PAGE, configs, file_name


def adopted(cib: str) -> dict[str, str]:
    """Map resource id to domain name for the VMs in ``cib`` whose id is not ``vm-NAME``.

    If the domain XML is unreadable here, its file name is used.
    """
    return {
        resource: _name_in(config) or file_name(config)
        for resource, config in _configs(cib).items()
        if not _is_ours(resource, config)
    }


def refuse_second(old: str, new: str) -> None:
    """Raise Refused if the CIB ``new`` adds a second resource for the same libvirt domain.

    This also applies if the first resource is only in the CIB ``old``, and is being removed.
    Pacemaker would not wait for the old resource to stop before it starts the new one, so the
    domain could run twice.
    """
    before = _configs(old)
    every = before | _configs(new)
    if len(every) == len(before):
        return
    # Only files that the cluster already uses are read: the caller may name any in ``new``.
    names = {resource: file_name(config) for resource, config in every.items()} | adopted(old)
    for added, other in itertools.product(every.keys() - before.keys(), every):
        is_named = any(_is_ours(resource, every[resource]) for resource in (added, other))
        is_same = every[added] == every[other] or (is_named and names[added] == names[other])
        if added != other and is_same:
            raise Refused(
                f"{added} and {other} would both run {names[other]}, which could start it twice",
                hint=f"keep only {other} in the pillar; see {PAGE}",
            )


@cached_query
def _configs(cib: str) -> dict[str, str]:
    return configs(xml_text.parse(cib, "the CIB")) if "VirtualDomain" in cib else {}


def _is_ours(resource: str, config: str) -> bool:
    return resource == vm_resource(file_name(config))


def _name_in(config: str) -> str:
    with suppress(OSError, KvmhaError):
        return str(xml_text.parse(files.read(config) or "", config).findtext("name") or "").strip()
    return ""
