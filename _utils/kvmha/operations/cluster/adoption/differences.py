"""Ask Salt's modules on this node for the changes that ``as_found`` holds back."""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial
from typing import Any

from salt.exceptions import CommandExecutionError

from kvmha.core.plan import Plan
from kvmha.jobs.salt_adapter.modules import guard
from kvmha.stack.node_calls import Minion, looks
from kvmha.stack.pillar import load
from kvmha.stack.pillar.document import own_document

# Who plans for each part of ``as_found``.
_PLANS = {
    "packages": ("kvmha.packages_plan",),
    "hosts": ("kvmha.names_plan",),
    "firewall": ("kvmha.firewall_plan",),
    "corosync": ("corosync.plan",),
    "sbd": ("sbd.plan", "sbd.device_plan"),
    "libvirt": ("libvirt_domain.host_plan",),
    "services": ("kvmha.services_plan", "kvmha_notifications.plan"),
    "fencing": ("pacemaker.plan",),
}


@looks
def differences(minion: Minion, document: Mapping[str, Any]) -> dict[str, list[str]]:
    """Return the changes for each entry of ``as_found``, and those that apply ``anyway``.

    Anybody may have sent ``document``, so it is guarded like the ``spec`` of a public function.
    """
    salt = {"__opts__": minion.opts, "__pillar__": minion.pillar}
    return guard(partial(_differences, minion), salt, changes=False)(spec=document)


def _differences(minion: Minion, spec: Mapping[str, Any]) -> dict[str, list[str]]:
    document = own_document(minion.pillar, spec)
    parts = load(document).as_found
    lines = {"anyway": [line for part in _PLANS for line in _changes(minion, document, part)]}
    for part in parts:
        managed = {**document, "as_found": [other for other in parts if other != part]}
        lines[part] = [it for it in _changes(minion, managed, part) if it not in lines["anyway"]]
    return lines


def _changes(minion: Minion, document: Mapping[str, Any], part: str) -> list[str]:
    lines = []
    for function in _PLANS[part]:
        try:
            lines += [it.text() for it in Plan.from_dict(minion.salt[function](document)).changes]
        except CommandExecutionError as error:
            lines.append(str(error))
    return lines
