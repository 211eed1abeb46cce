"""The confirmation prompt of a deployment. It precedes the orchestration, which needs ``allow``."""

from __future__ import annotations

from typing import Any

from kvmha.core.change import Disruption
from kvmha.core.errors import Refused
from kvmha.jobs import attendant, excuses, lock
from kvmha.jobs.deployed import note_if_new
from kvmha.jobs.salt_adapter.master import Master
from kvmha.operations.deployment import planner
from kvmha.operations.plans import preview
from kvmha.operations.steps import surveying


def ask(
    master: Master,
    spec: dict[str, Any] | None = None,
    allow: str | dict[str, Any] = "",
    details: bool = False,
) -> dict[str, Any]:
    """Show the plan and ask the user; return the ``allow`` to deploy it with, or raise Refused.

    If the caller passes an ``allow``, it is never widened. If the orchestration need not run, the
    result also has the key ``text``, with the final output for the user.
    """
    cluster, user = master.cluster(spec)[1], attendant.current()
    lock.acquire(master, cluster, "a deployment")
    master.progress("plan: collecting the changes from all nodes")
    data = planner.plan(master, spec, allow)
    if data["problems"] or (allow and data["refused"]):
        raise Refused(preview.refusal(data, details=details))
    surveying.keep_for_answer(master)
    text = preview.text(data | {"permission": "Your answer gives it."}, details=details)
    if not data["changes"]:
        user.agreed = frozenset(preview.effects(data))
        if data["health"]:  # the gates wait for the cluster
            return {"allow": allow}
        excuses.end(master)
        if spec is None:
            note_if_new(master)
        return {"allow": allow, "text": text}
    lock.release()
    impact = max(Disruption.from_name(item["disruption"]) for item in data["plan"])
    user.ask(text, preview.effects(data), impact, cluster.cluster.name)
    return {"allow": allow or data["outline"]["needs"]}
