"""The output of attrd_updater, and how Pacemaker's tools name operations and agents."""

from __future__ import annotations

import re
from typing import Any

_KEY = re.compile(r"(.+?)_(?:migrate_to|migrate_from|[a-z]+)_\d+")


def reports(text: str) -> dict[str, str]:
    """Return the values by host from ``--query --all``. Each of ours begins with a digit."""
    return dict(re.findall(r'host="([^"]+)" value="([0-9][^"]*)"', text))


def resource_of(key: str) -> str:
    """Return the resource in a ``key`` like ``vm-web1_monitor_20000``, without its instance."""
    match = _KEY.fullmatch(key)
    return (match[1] if match else key).partition(":")[0]


def agent_of(resource: Any) -> str:
    """Return the agent of a ``resource`` element of crm_mon or crm_simulate, as the pillar has it.

    Builds with ``--enable-compat-2.0``, such as that of SLES 15, print ``ocf::kvmha:Retry``.
    """
    return str(resource.get("resource_agent", "")).replace("::", ":")
