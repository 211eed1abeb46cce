"""The survey before a deployment: validate the pillar, and collect the nodes' facts and plans."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import replace
from typing import Any

from kvmha.core import fingerprint
from kvmha.core.errors import KvmhaError, Problem
from kvmha.core.immutable import immutable
from kvmha.core.unknown import Unknown
from kvmha.jobs import agreed_plan, attendant, draft, gather
from kvmha.jobs.absence import is_fenced
from kvmha.jobs.lock import Ticket, own_ticket, wait_until_idle
from kvmha.jobs.nodes import SILENT, Nodes, Wait
from kvmha.jobs.salt_adapter import members
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.node_pillar import refuse_outdated
from kvmha.model.cluster import ClusterSpec
from kvmha.model.devices import paths
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.operations.plans.survey import Answer, Survey
from kvmha.operations.steps import default_leases
from kvmha.operations.steps.node_plan import survey
from kvmha.operations.steps.preflight import other_version
from kvmha.stack.node_calls import SYNC
from kvmha.stack.pillar import load_own

_Answers = Mapping[str, Answer | Unknown]
_PING = 5.0  # seconds for an offline host to show that it is up


@immutable
class _Shown:
    """The nodes' answers for the ``pillar`` of this digest, and whether they plan new leases."""

    pillar: str
    seen: Survey
    begins_leases: bool
    turn: Ticket | None

    def holds(self, nodes: Nodes) -> bool:
        """Return True if the answers can be used again."""
        is_complete = self.pillar == nodes.pillar and not self.seen.failures
        return is_complete and agreed_plan.still_holds(nodes, self.seen.snapshot, self.turn)


def pillar_problems(master: Master, spec: dict[str, Any] | None = None) -> list[str]:
    """Return the mistakes of ``spec``, each with its place and a hint; none when it is valid."""
    try:
        refuse_outdated(master.opts)
        if spec is None and (lines := draft.errors(master)):
            return lines
        load_own(master.pillar, spec)
    except KvmhaError as error:
        return str(error).splitlines()
    return []


def observe(master: Master, cluster: ClusterSpec, pillar: str, needed: str = "") -> Survey:
    """Query the nodes for their facts and plans.

    kvmha's modules are first synced to new nodes. After a first query, they are also synced to
    nodes that run other code or return an error. A node with an older release always does one or
    the other.

    This waits for state runs left over from a killed run. It does not wait for hosts that are
    offline or out of service, except for the host named in ``needed``. A minion that does not
    respond is waited for only once. A survey from ``keep_for_answer`` is used if it still holds.
    """
    nodes, user = Nodes.of(master, pillar, cluster), attendant.current()
    shown, user.survey = user.survey, None
    if not (isinstance(shown, _Shown) and shown.holds(nodes)):
        shown = _survey(nodes, cluster, needed)
    master.run.records[_Shown] = shown
    seen, master.run.begins_leases = shown.seen, shown.begins_leases
    master.run.in_use = seen.in_use
    master.run.is_new = not (seen.failures or any(it.was_node for it in seen.answers.values()))
    return seen


def keep_for_answer(master: Master) -> None:
    """Keep this run's survey for the next ``observe``, which follows the user's answer."""
    attendant.current().survey = master.run.records.get(_Shown)


def _survey(nodes: Nodes, cluster: ClusterSpec, needed: str) -> _Shown:
    master, known = nodes.master, members.nodes(nodes.master.opts)
    master.sync(cluster, [node.name for node in cluster.nodes if node.minion_id not in known])
    seen = _when_idle(nodes, cluster, needed, "")
    unheard = [problem.place for problem in seen.failures if problem.code == "NODE_SILENT"]
    stale = [problem.place for problem in seen.failures if problem.place not in unheard]
    stale += [node for node, it in seen.answers.items() if it.code != fingerprint.fingerprint()]
    if stale:
        master.sync(cluster, stale)
        seen = _when_idle(nodes, cluster, needed, "", unheard)
    awaits_leases = members.awaits_leases(master.config_folder, cluster)
    begins_leases = awaits_leases and default_leases.can_begin(cluster, seen.answers)
    if begins_leases:  # the nodes learn that from the master's record, after the plan
        seen = _when_idle(nodes, cluster, needed, "virtlockd", unheard)
    return _Shown(nodes.pillar, seen, begins_leases, own_ticket())


def observe_again(
    master: Master, cluster: ClusterSpec, pillar: str, only: frozenset[str]
) -> Survey:
    """Query the nodes again at the end of a run, planning ``only`` the steps with these IDs."""
    return _ask(Nodes.of(master, pillar, cluster), cluster, "", "", only=only)


def _when_idle(
    nodes: Nodes, cluster: ClusterSpec, needed: str, locking: str, unheard: Collection[str] = ()
) -> Survey:
    """Query the nodes until none is busy with a state run; return the last survey."""
    latest: list[Survey] = []

    def busy() -> list[str]:
        latest[:] = [_ask(nodes, cluster, needed, locking, unheard=unheard)]
        return [node for node, answer in latest[0].answers.items() if answer.busy]

    wait_until_idle(nodes.master, cluster, busy)
    return latest[0]


def _ask(
    nodes: Nodes,
    cluster: ClusterSpec,
    needed: str,
    locking: str,
    *,
    only: frozenset[str] | None = None,
    unheard: Collection[str] = (),
) -> Survey:
    """Query the nodes in service once for their facts and plans.

    ``unheard`` lists the hosts that did not respond to the previous query. Such a host, or one that
    the cluster reports as offline, may still be up. It is pinged, and queried again if it replies.
    """
    master, began = nodes.master, nodes.master.world.clock()
    names = master.in_service(cluster)

    def waits(so_far: _Answers) -> dict[str, Wait]:
        seen = _snapshot(nodes, so_far)
        lost = {name: wait for name in names if name != needed and (wait := _wait(seen, name))}
        return lost | dict.fromkeys(unheard, Wait.NO)

    answers = nodes.try_until(waits, names, survey, locking, only)
    seen = _snapshot(nodes, answers)
    silent = (it for it in names if answers[it] == SILENT and it not in seen.out_of_service)
    offline = [name for name in silent if name in unheard or _wait(seen, name) is Wait.NO]
    seconds = max(_PING, (master.world.clock() - began) / 5)  # longer on a busy day
    alive = nodes.within(seconds).replies(offline, "test.ping", {})
    answers |= nodes.try_until(lambda _: {}, alive, survey, locking, only)
    answers = {name: _checked(cluster, answer) for name, answer in answers.items()}
    gather.remember_absent(nodes, seen := _snapshot(nodes, answers), names)
    return Survey(
        {name: it for name, it in answers.items() if not isinstance(it, Unknown)},
        tuple(_failure(nodes, name, it) for name, it in answers.items() if isinstance(it, Unknown)),
        seen,
        master.world.clock() - began,
    )


def _wait(seen: Snapshot, name: str) -> Wait | None:
    """Return a shorter wait for a host that the cluster has lost; None for any other host."""
    if name in (*seen.out_of_service, *seen.offline) or is_fenced(seen, name):
        return Wait.NO
    is_unclean = (view := seen.quorate_view) and "unclean" in view.flags.get(name, ())
    return Wait.BRIEFLY if is_unclean else None


def _checked(cluster: ClusterSpec, answer: Answer | Unknown) -> Answer | Unknown:
    """Return ``answer`` with only the pillar's disks; Unknown if it lacks status or a disk."""
    if isinstance(answer, Unknown):
        return answer
    if not answer.node.answered or answer.node.failure:
        return Unknown(f"invalid response: node: {answer.node.failure or 'missing'}")
    if missing := [path for path in paths(cluster) if path not in answer.devices]:
        return Unknown(f"invalid response: it omits {missing[0]}")
    return replace(answer, devices={path: answer.devices[path] for path in paths(cluster)})


def _failure(nodes: Nodes, name: str, why: Unknown) -> Problem:
    if why == SILENT:
        hint = "check that the host is up and salt-minion is running"
        return Problem(name, "its minion does not respond", hint, "NODE_SILENT")
    reason = why.reason.removesuffix(f" (hint: {SYNC})")  # this run has just tried that
    if reason == why.reason:
        return Problem(name, reason, code="UNOBSERVED")
    return other_version(name, nodes.minions[name], f"has another version of kvmha: {reason}")


def _snapshot(nodes: Nodes, answers: _Answers) -> Snapshot:
    views = {name: it if isinstance(it, Unknown) else it.node for name, it in answers.items()}
    return gather.snapshot_of(nodes, views)
