"""The output of attrd_updater, and names of operations such as ``vm-web1_monitor_20000``."""

from __future__ import annotations

import re

_KEY = re.compile(r"(.+?)_(?:migrate_to|migrate_from|[a-z]+)_\d+")


def reports(text: str) -> dict[str, str]:
    """Return the values by host from ``--query --all``. Each of ours begins with a digit."""
    return dict(re.findall(r'host="([^"]+)" value="([0-9][^"]*)"', text))


def resource_of(key: str) -> str:
    """Return the id of the resource that ``key`` names, without the number of an instance."""
    match = _KEY.fullmatch(key)
    return (match[1] if match else key).partition(":")[0]
