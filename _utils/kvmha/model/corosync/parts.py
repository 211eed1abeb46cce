"""What sections of corosync.conf have in common in the pillar."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from kvmha.model.schema.fields import optional_field

Free = Mapping[str, str | int | bool]


def more(example: Free | None = None) -> Any:
    """Return the field for the keys of a section that have no name here."""
    shown = example or {"new_key": "value"}
    return optional_field("scalars", "Other keys of the section.", shown, key="*")
