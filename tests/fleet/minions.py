"""In place of Salt's network: what the master asks of its minions is done in this process."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import nullcontext
from types import SimpleNamespace
from typing import Any

import salt.loader


def finished_job(replies: dict[str, dict[str, Any]]) -> Any:
    """Return a stand-in for ``World.start`` that has all ``replies`` at once."""
    return nullcontext(SimpleNamespace(minions=list(replies), poll=lambda: replies, inquire=list))


class Minions:
    """``opts`` are the master's; ``functions`` are those of minions that are there already."""

    def __init__(self, opts: Mapping[str, Any], functions: Mapping[str, Any] | None = None) -> None:
        self.opts, self.functions = opts, dict(functions or {})

    def start(
        self, _conf_file: str, minions: list[str], function: str, kwargs: dict[str, Any], _tell: Any
    ) -> Any:
        """Stand in for ``signed_client.start``."""
        return finished_job({minion: self._answer(minion, function, kwargs) for minion in minions})

    def _answer(self, minion: str, function: str, kwargs: dict[str, Any]) -> dict[str, Any]:
        if minion not in self.functions:
            opts = {key: self.opts[key] for key in self.opts}
            grains = opts["grains"] | {"id": minion}
            opts |= {"id": minion, "__role": "minion", "grains": grains}
            self.functions[minion] = salt.loader.minion_mods(opts, context={})
        try:
            return {"ret": self.functions[minion][function](**kwargs), "retcode": 0}
        except Exception as error:
            return {"ret": f"ERROR: {error}", "retcode": 1}
