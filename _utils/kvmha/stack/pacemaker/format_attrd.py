"""The output of attrd_updater."""

from __future__ import annotations

import re


def reports(text: str) -> dict[str, str]:
    """Return the values by host from ``--query --all``. Each of ours begins with a digit."""
    return dict(re.findall(r'host="([^"]+)" value="([0-9][^"]*)"', text))
