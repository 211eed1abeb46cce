"""What ``stonith_admin`` lists: ``--list-registered``, ``--list NODE``."""

from __future__ import annotations

import re

_DEVICE = re.compile(r"^[\s*]*([\w.:@-]+)\s*$", re.MULTILINE)


def devices(text: str) -> list[str]:
    """Return the names of the fencing devices; the sentence that counts them is left out."""
    return _DEVICE.findall(text)
