"""A stand-in for the minions of a deployment, whose answers are data."""

from __future__ import annotations

from kvmha.core import fingerprint
from kvmha.core.serialize import to_dict
from kvmha.operations.plans.survey import answer_of
from kvmha.operations.steps.stages import steps


class PlanningNodes:
    """A call goes to the method with its last name. A result with ``error`` is a failure.

    ``plans`` are by the state of their step. ``facts`` replace keys of a node's survey.
    """

    def __init__(self, facts, spec) -> None:
        self.facts, self.steps, self.able = facts, steps(spec), "ha-host1"
        self.plans: dict[str, dict] = {}
        self.away: set[str] = set()
        self.asked: list[str] = []
        self._valid = dict(facts[self.able])

    def cmd(self, minions, function, kwarg, **_options):
        method = kwarg.get("name", function).rpartition(".")[2]
        self.asked.append(method)
        replies = {}
        for name in [name for name in minions if name not in self.away]:
            result = getattr(self, method)(name, kwarg.get("arguments", kwarg))
            if "error" in (result or ()):
                replies[name] = {"ret": result["error"], "retcode": 1}
            else:
                replies[name] = {"ret": {"result": result} if "name" in kwarg else result}
        return replies

    def survey(self, name, asked):
        only = asked.get("only") or [step.id for step in self.steps]
        plans = [self.plans.get(it.state, {}) if it.id in only else {} for it in self.steps]
        report = {"code": fingerprint.fingerprint(), "plans": plans, "is_able": name == self.able}
        report["node"] = {"name": name, "answered": True}
        answer = to_dict(answer_of(self.steps, self._valid | report)) | self.facts[name]
        is_view = isinstance(answer["node"], dict)
        return answer | ({"node": {"name": name} | answer["node"]} if is_view else {})
