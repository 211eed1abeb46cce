"""The changes on this node that ``as_found`` holds back."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from kvmha.core.errors import KvmhaError, of_system
from kvmha.stack import handlers
from kvmha.stack.handlers import Handler, StepContext
from kvmha.stack.node_calls import Minion, looks
from kvmha.stack.pillar import load

# The handlers of each part of ``as_found``.
_HANDLERS: dict[str, Callable[[StepContext], list[Handler]]] = {
    "packages": lambda here: [handlers.packages.Packages(here)],
    "hosts": lambda here: [handlers.host.Names(here)],
    "firewall": lambda here: [handlers.host.Firewall(here)],
    "corosync": lambda here: [handlers.corosync.Conf(here)],
    "sbd": lambda here: [handlers.sbd.Settings(here), handlers.sbd.Headers(here)],
    "libvirt": lambda here: [handlers.libvirt_host.Settings(here)],
    "services": lambda here: [handlers.services.Services(here), handlers.units.Notifications(here)],
    "fencing": lambda here: [handlers.cib.Cib(here)],
}


@looks
def differences(minion: Minion, document: Mapping[str, Any]) -> dict[str, list[str]]:
    """Return the changes for each entry of ``as_found``, and those that apply ``anyway``.

    Anybody may have sent ``document``, so it is guarded like the ``spec`` of a public function.
    """
    from kvmha.jobs.salt_adapter.step_context import guarded_read  # noqa: PLC0415 - ADR 80

    return guarded_read(StepContext(minion, document), _differences)


def _differences(here: StepContext) -> dict[str, list[str]]:
    parts = load(here.document).as_found
    lines = {"anyway": [line for part in _HANDLERS for line in _changes(here, part)]}
    for part in parts:
        document = {**here.document, "as_found": [other for other in parts if other != part]}
        changes = _changes(StepContext(here.minion, document), part)
        lines[part] = [line for line in changes if line not in lines["anyway"]]
    return lines


def _changes(here: StepContext, part: str) -> list[str]:
    lines = []
    for handler in _HANDLERS[part](here):
        try:
            lines += [change.text() for change in handler.plan().changes]
        except (KvmhaError, OSError) as error:
            lines.append(str(of_system(error) if isinstance(error, OSError) else error))
    return lines
