"""Stand-ins for minions that answer typed calls."""

from __future__ import annotations

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.core.serialize import to_dict
from kvmha.observing.readers.on_node import observe
from kvmha.stack.node_calls import request

_OBSERVE = request(observe, frozenset())[1]["name"]


class StandinMinions:
    """``node`` returns a node's facts in the flat form, ``answer`` the result of any other step."""

    dead: frozenset[str] | set[str] = frozenset()

    def cmd(self, minions, function, kwarg):
        alive = (name for name in minions if name not in self.dead)
        return {name: self._reply(name, kwarg.get("name", function), kwarg) for name in alive}

    def answer(self, name, step, asked):
        return getattr(self, step)(name, asked)

    def _reply(self, name, step, kwarg):
        try:
            if step == _OBSERVE or step.endswith(".first_look"):
                seen = {"busy": [], **self.node(name), "name": name}
                result = seen if step == _OBSERVE else {"node": seen}
            else:
                result = self.answer(name, step.rpartition(".")[2], kwarg.get("arguments", {}))
        except KvmhaError as error:
            return {"ret": str(error), "retcode": 1}
        plain = result.to_dict() if isinstance(result, Plan) else to_dict(result)
        return {"ret": {"result": plain}, "retcode": 0}
