"""Which changes of the CIB make Pacemaker elect a DC, and when that can start a VM twice.

Since Pacemaker 2.1.7, an election follows when cibadmin changes the section ``nodes``. Each node
then replaces its history in the CIB by the actions that have ended. So a new DC does not know of a
start that is under way, and may start the resource on a second node. A stop is only repeated.
"""

from __future__ import annotations

from collections.abc import Mapping

from kvmha.core import xml_text
from kvmha.core.errors import KvmhaError
from kvmha.pacemaker.cib import document as cib
from kvmha.pacemaker.transitions import Transition


class StartUnderWay(KvmhaError):
    """A patch was not sent, because its election would meet ``starts``."""

    def __init__(self, starts: str) -> None:
        super().__init__(
            f"the CIB was not changed: changing a node now could start a VM twice; {starts}",
            hint="repeat the command when that has ended; on a node, crm_mon -1 shows it",
        )


def follows(base: str, new: str) -> bool:
    """Tell whether the patch from the CIB ``base`` to ``new`` can cause an election."""
    before, after = (cib.parse(text).find("configuration/nodes") for text in (base, new))
    return xml_text.text_of(before) != xml_text.text_of(after)


def obstacles(transitions: Mapping[str, Transition]) -> str:
    """Return those of ``transitions`` that an election must not meet, as text."""
    return "; ".join(item.text(name) for name, item in transitions.items() if not item.is_stop)
