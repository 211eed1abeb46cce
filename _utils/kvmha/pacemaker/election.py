"""Which changes of the CIB make Pacemaker elect a DC, and when that can start a VM twice.

Since Pacemaker 2.1.7, an election follows when cibadmin changes the section ``nodes``. Each node
then replaces its history in the CIB by the actions that have ended. So a new DC does not know of a
start that is under way, and may start the resource on a second node. A stop is only repeated.
"""

from __future__ import annotations

from typing import Any

from kvmha.core import xml_text
from kvmha.pacemaker import format_crm_simulate as crm_simulate
from kvmha.pacemaker import transitions
from kvmha.pacemaker.cib import document as cib

_STARTS = ("start", "restart", "recover", "move", "migrate")


def follows(base: str, new: str) -> bool:
    """Tell whether the patch from the CIB ``base`` to ``new`` causes an election."""
    before, after = (cib.parse(text).find("configuration/nodes") for text in (base, new))
    return xml_text.text_of(before) != xml_text.text_of(after)


def is_unsafe(simulation: Any) -> bool:
    """Tell whether a resource starts or migrates in ``simulation``, or is about to."""
    begun = transitions.begun(simulation).values()
    return any(item.state in ("starting", "migrating") for item in begun) or any(
        action.verb in _STARTS for action in crm_simulate.actions(simulation)
    )
