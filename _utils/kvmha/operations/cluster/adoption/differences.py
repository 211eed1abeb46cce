"""The changes on this node that the pillar key ``as_found`` keeps a deployment from making."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from kvmha.core.errors import KvmhaError, of_system
from kvmha.stack.node_calls import Minion, looks
from kvmha.stack.pillar import load

if TYPE_CHECKING:
    from kvmha.stack.handlers import Handler, StepContext


@looks
def differences(minion: Minion, document: Mapping[str, Any]) -> dict[str, list[str]]:
    """Return, for each entry of ``as_found``, the changes that removing the entry would cause.

    The key ``anyway`` lists the changes that a deployment makes regardless. The pillar ``document``
    is untrusted, and is checked like the ``spec`` argument of a public function.
    """
    from kvmha.jobs.salt_adapter.step_context import guarded_read  # noqa: PLC0415 - ADR 80
    from kvmha.stack.handlers import StepContext  # noqa: PLC0415

    return guarded_read(StepContext(minion, document), _differences)


def _differences(here: StepContext) -> dict[str, list[str]]:
    parts = load(here.document).as_found
    lines = {"anyway": [line for part in _handlers(here).values() for line in _changes(part)]}
    for part in parts:
        document = {**here.document, "as_found": [other for other in parts if other != part]}
        changes = _changes(_handlers(replace(here, spec=document))[part])
        lines[part] = [line for line in changes if line not in lines["anyway"]]
    return lines


def _handlers(here: StepContext) -> dict[str, list[Handler]]:
    """Return the handlers for each possible entry of ``as_found``."""
    from kvmha.stack import handlers  # noqa: PLC0415 - ADR 80

    return {
        "packages": [handlers.packages.Packages(here)],
        "hosts": [handlers.host.Names(here)],
        "firewall": [handlers.host.Firewall(here)],
        "corosync": [handlers.corosync.Conf(here)],
        "sbd": [handlers.sbd.Settings(here), handlers.sbd.Headers(here)],
        "libvirt": [handlers.libvirt_host.Settings(here)],
        "services": [handlers.services.Services(here), handlers.units.Notifications(here)],
        "fencing": [handlers.cib.Cib(here)],
    }


def _changes(handlers: list[Handler]) -> list[str]:
    lines = []
    for handler in handlers:
        try:
            lines += [change.text() for change in handler.plan().changes]
        except (KvmhaError, OSError) as error:
            lines.append(str(of_system(error) if isinstance(error, OSError) else error))
    return lines
