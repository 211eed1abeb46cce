"""Salt's dialect of YAML, for machines without Salt. A contract test compares the two.

People check their first pillar before they have a master. Jinja is left to the master, because its
result depends on grains and modules.
"""

from __future__ import annotations

import math
import re
from collections.abc import Mapping
from typing import Any

import yaml
from yaml.constructor import ConstructorError

_TAG = "tag:yaml.org,2002:"
_LEADING_ZEROS = re.compile(r"\A0+(?=[\d_])")
SafeLoader = getattr(yaml, "CSafeLoader", yaml.SafeLoader)


class PillarLoader(SafeLoader):  # type: ignore[misc,valid-type]
    """Dates stay text, ``010`` is ten, and two merged mappings may not set the same key."""

    def construct_decimal(self, node: yaml.ScalarNode) -> int:
        """Return an integer, which a leading zero does not make octal."""
        node.value = _LEADING_ZEROS.sub("", node.value)
        return int(self.construct_yaml_int(node))

    def flatten_mapping(self, node: yaml.MappingNode) -> None:
        """Replace the key ``<<`` with the pairs that it merges."""
        own = [pair for pair in node.value if pair[0].tag != f"{_TAG}merge"]
        super().flatten_mapping(node)
        names = [key.value for key, _ in own]
        merged = {}
        for key, value in node.value[: len(node.value) - len(own)]:
            if str(key.value) in merged:
                problem = f"the key '{key.value}' is merged twice"
                raise ConstructorError(problem=problem, problem_mark=key.start_mark)
            if key.value not in names:
                merged[str(key.value)] = (key, value)
        node.value = [*merged.values(), *own]


PillarLoader.add_constructor(f"{_TAG}int", PillarLoader.construct_decimal)
PillarLoader.add_constructor(f"{_TAG}timestamp", PillarLoader.construct_scalar)


def as_yaml(entry: Mapping[str, Any]) -> str:
    """Return ``entry`` as lines of YAML, in which every text reads back as it is."""
    return yaml.safe_dump(dict(entry), sort_keys=False, allow_unicode=True, width=math.inf)
