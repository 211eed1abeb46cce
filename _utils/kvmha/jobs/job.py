"""The ``Job`` class, through which a job's steps query the cluster, call nodes and wait."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Concatenate, ParamSpec, TypeVar

from kvmha.core import files
from kvmha.core.allowance import Allowance, AllowanceLike
from kvmha.core.errors import KvmhaError, Refused, texts
from kvmha.core.plan import Disruption, Plan
from kvmha.core.unknown import Unknown
from kvmha.jobs import gather, incidents, lock
from kvmha.jobs.absence import is_fenced
from kvmha.jobs.focus import FirstLook, Focus, first_look
from kvmha.jobs.health import keep_as_latest, observe
from kvmha.jobs.nodes import C, Nodes, Wait, required
from kvmha.jobs.on_node import plan_votes
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.scope import CLUSTER, Scope
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import known
from kvmha.observing.facts.aspects import BASIC, USUAL, Aspect, Crm, MinionState
from kvmha.observing.facts.leader import leader
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems import gates
from kvmha.stack import node_calls
from kvmha.stack.pillar import allowance

P = ParamSpec("P")
R = TypeVar("R")


@dataclass
class Job:
    """The context of one command that changes a cluster, with a snapshot of the cluster's state.

    * ``pillar``: the digest of the pillar.
    * ``needs``: the kinds of facts (aspects) that the snapshot contains.
    * ``node``: the host that the command names.
    * ``allowed``: the permitted disruption, which the job runner limits to that of the preview.
    * ``command``: the command line, which the job runner sets.
    * ``title``: the job's name for people, such as "the backup of web1".
    * ``focus``: the VMs that the command is about, if any. The snapshot may then lack the nodes
      that are unrelated to these VMs.
    """

    master: Master
    pillar: str
    cluster: ClusterSpec
    snapshot: Snapshot
    allowed: Allowance = field(default_factory=Allowance)
    command: str = ""
    needs: frozenset[Aspect] = USUAL
    node: str = ""
    focus: Focus | None = None
    title: str = ""
    _first: Mapping[str, FirstLook] = field(default_factory=dict)  # until something may change
    _reported_cuts: set[str] = field(default_factory=set)  # nodes that reported forced stops

    @classmethod
    def of(
        cls, master: Master, spec: dict[str, Any] | None = None, needs: frozenset[Aspect] = USUAL
    ) -> Job:
        """Return a job with a new snapshot, for a deployment step that already holds the lock."""
        pillar, cluster = master.cluster(spec)
        return cls(master, pillar, cluster, observe(master, cluster, pillar, needs), needs=needs)

    @classmethod
    def begin(
        cls,
        master: Master,
        title: str,
        *,
        test: bool,
        node: str = "",
        needs: Collection[Aspect] = USUAL,
        focus: Focus | None = None,
        scope: Scope = CLUSTER,
    ) -> Job:
        """Start a job: lock its ``scope`` under the name ``title``, and take a snapshot.

        A ``test`` takes no lock. Raises KvmhaError if ``node`` is not in the pillar, and Refused if
        Pacemaker may be running but no node could query it.
        """
        pillar, cluster = master.cluster(None)
        if node and not cluster.node(node):
            names = [other.name for other in cluster.nodes]
            raise KvmhaError(f"the pillar has no node {node!r}", hint=known(node, names))
        if not test:
            lock.acquire(master, cluster, title, scope)
            master.progress("plan: checking the cluster")
        master.run.vms = None if scope.is_cluster else scope.vms
        incidents.forget(master)  # a job begins again after its wait for a window
        job = cls(
            master,
            pillar,
            cluster,
            Snapshot(0, ()),
            needs=BASIC.union(needs),
            node=node,
            focus=focus,
            title=title,
        )
        marks = (
            {} if test else {it.name: lock.marks_of(master, it.minion_id) for it in cluster.nodes}
        )
        marked = [name for name in marks if marks[name]]
        if focus:
            job._take_first_snapshot(focus, marked)
        else:
            job.snapshot = observe(master, cluster, pillar, job.needs, needed=[node, *marked])
        if not test:
            job._await_earlier_run(marks if lock.covers(CLUSTER) else marked)
        idle = {name for name, it in job.snapshot.each(MinionState).items() if not it.busy}
        for name in marks.keys() & (idle | master.run.absent):
            for mark in marks[name]:
                files.remove(mark)
        job._require_pacemaker_status()
        return job

    @property
    def nodes(self) -> Nodes:
        """The client for remote calls to the cluster's nodes."""
        return Nodes.of(self.master, self.pillar, self.cluster)

    def _take_first_snapshot(self, focus: Focus, marked: Collection[str]) -> None:
        """Query all nodes for the first snapshot, but wait only for those that matter to the job.

        These are the nodes that the VMs in ``focus`` need, the node that the command names, and the
        nodes in ``marked``. A node is marked if it has not yet responded to earlier work.
        """
        nodes = self.nodes

        def snapshot(answers: Mapping[str, FirstLook | Unknown]) -> Snapshot:
            seen = {
                name: it if isinstance(it, Unknown) else it.node for name, it in answers.items()
            }
            return gather.snapshot_of(nodes, seen)

        def waits(answers: Mapping[str, FirstLook | Unknown]) -> dict[str, Wait]:
            seen = snapshot(answers)
            needed = focus.needed(self.cluster, seen).difference(seen.offline)
            spared = nodes.minions.keys() - {*needed, *marked, self.node}
            idle = (it for it in seen.offline if it not in marked or is_fenced(seen, it))
            sources = needed - {*marked, self.node} if focus.target and seen.quorate_view else ()
            shorter = {it: Wait.BRIEFLY if it in seen.sick_hosts else Wait.LONGER for it in sources}
            return shorter | dict.fromkeys(idle, Wait.BRIEFLY) | dict.fromkeys(spared, Wait.NO)

        answers = nodes.try_until(waits, nodes.minions, first_look, self.needs, focus)
        self.snapshot = snapshot(answers)
        self._first = {name: it for name, it in answers.items() if isinstance(it, FirstLook)}
        gather.remember_absent(nodes, self.snapshot, nodes.minions)
        keep_as_latest(self.master, self.snapshot, is_unjudged=False)

    def _await_earlier_run(self, marked: Collection[str]) -> None:
        """Wait until no node is still working for an earlier command.

        The wait for a node ends when the node reports that it is idle. It also ends when the node
        is both unreachable and no longer a cluster member. On a node that is not ``marked``, the
        steps of jobs are those of commands for other VMs, and do not count.
        """

        def is_busy(node: str, minion: MinionState) -> bool:
            return any(node in marked or name != node_calls.ACT for name in minion.busy)

        heard = [node for node in self.snapshot.nodes if node.answered and not node.failure]
        names = [
            it.name for it in heard if isinstance(it.minion, Unknown) or is_busy(it.name, it.minion)
        ]

        def still_busy() -> Iterator[str]:
            asked = {*names, *filter(self.snapshot.is_member, self.nodes.minions)}
            aspects = [Aspect.MINION, Aspect.MEMBERSHIP]
            seen = gather.observe_cluster(self.nodes, aspects, names=asked, needed=names)
            for node in map(seen.node, names):
                if not isinstance(node.minion, Unknown):
                    if is_busy(node.name, node.minion):
                        yield node.name
                elif node.answered or seen.is_member(node.name):
                    yield f"{node.name} ({node.minion.reason})"

        if names:
            lock.wait_until_idle(self.master, self.cluster, still_busy)
            self.look(self.needs)

    def _require_pacemaker_status(self) -> None:
        """Raise Refused if no node could query Pacemaker.

        Without Pacemaker's status, each VM would seem to run outside the cluster.
        """
        heard = [node for node in self.snapshot.nodes if node.answered]
        if all(node.failure for node in heard):
            refuse([f"{node.name}: {node.failure}" for node in heard])
        if not self.snapshot.trusted:
            refuse(self.snapshot.unknown(Aspect.CRM, (it.name for it in heard if not it.failure)))

    def look(
        self, needs: Collection[Aspect] = USUAL, nodes: Collection[str] | None = None
    ) -> Snapshot:
        """Query ``nodes`` (default: all), and store and return the new snapshot of their state.

        The snapshot always has the basic facts. ``needs`` selects further kinds of facts.
        """
        self.needs, self._first = BASIC.union(needs), {}
        self.snapshot = observe(
            self.master, self.cluster, self.pillar, self.needs, nodes=nodes, needed=[self.node]
        )
        return self.snapshot

    def hosts(self, vms: Collection[str]) -> list[str]:
        """Return the nodes that run any of ``vms``, according to libvirt.

        For a node whose libvirt could not be queried, Pacemaker's status is used instead.
        """
        seen = self.snapshot
        managed = (host for vm in vms for host in seen.active_on(seen.resource_of(vm)))
        unheard = {
            it
            for it in managed
            if self.cluster.node(it) and seen.node(it).unknown(Aspect.HYPERVISOR)
        }
        return sorted(unheard.union(*map(seen.hosts, vms)))

    def heard_hosts(self, vm: str) -> tuple[str, ...]:
        """Return the nodes on which libvirt reports ``vm`` as running.

        Raises Refused if Pacemaker has the VM on a node whose libvirt could not be queried.
        """
        if reasons := self.snapshot.unknown(Aspect.HYPERVISOR, self.hosts([vm])):
            raise Refused(f"Pacemaker has {vm} on {reasons[0]}", hint="salt-run kvmha.status")
        return self.snapshot.hosts(vm)

    def find_power_cuts(self, hosts: Collection[str]) -> None:
        """Query ``hosts`` for VMs that were forced off, and record these as incidents of this run.

        A host is skipped if it has just reported such VMs, or did not respond to the last query.
        """
        heard = (host for host in hosts if self.snapshot.node(host).answered)
        if untold := [host for host in heard if host not in self._reported_cuts]:
            seen = gather.observe_cluster(self.nodes, [Aspect.HOST], names=untold)
            incidents.remember(self.master, seen)

    def away(self) -> list[str]:
        """Return the nodes that are not members."""
        return [node.name for node in self.cluster.nodes if not self.snapshot.is_member(node.name)]

    def leave_out(self, nodes: Collection[str]) -> None:
        """Exclude ``nodes`` from the rest of this run: they are neither called nor waited for."""
        self.master.run.out = tuple(nodes)

    def leader(self, *, without: Collection[str] = (), preferring: Collection[str] = ()) -> str:
        """Choose the node that changes the CIB; raise Refused if no candidate has quorum."""
        nodes = [node for node in self.snapshot.nodes if node.name not in without]
        nodes = [node for node in nodes if node.runs_pacemaker and node.is_quorate]
        if not nodes:
            raise Refused("quorum could not be confirmed on any node", hint="salt-run kvmha.status")
        names = sorted((node.name for node in nodes), key=lambda name: name not in preferring)
        view = nodes[0].require(Crm)
        return leader(names, view.online, view.flags)

    def node_for(self, vm: str) -> str:
        """Return the host of ``vm``, or the leader if it is off; raise Refused without quorum."""
        hosts = self.heard_hosts(vm)
        return self.leader(
            without=[n.name for n in self.cluster.nodes if hosts and n.name not in hosts]
        )

    def ask(
        self,
        node: str,
        function: Callable[Concatenate[C, P], R],
        /,
        *args: P.args,
        **kwargs: P.kwargs,
    ) -> R:
        """Run ``function`` on ``node``, and return its result: see ``node_calls``."""
        return self.ask_each([node], function, *args, **kwargs)[node]

    def task(
        self,
        node: str,
        function: Callable[Concatenate[C, P], R],
        /,
        *args: P.args,
        **kwargs: P.kwargs,
    ) -> R:
        """Run a long-running ``function``, which is decorated with ``@lasts``, on ``node``.

        First print a notice that the node continues the work even if this command ends.
        """
        self.master.progress(f"  {node} goes on if this command ends; see salt-run kvmha.tasks")
        return self.ask(node, function, *args, **kwargs)

    def ask_each(
        self,
        nodes: Collection[str],
        function: Callable[Concatenate[C, P], R],
        /,
        *args: P.args,
        **kwargs: P.kwargs,
    ) -> dict[str, R]:
        """Run ``function`` on all ``nodes`` at once; return node -> result."""
        if (ready := self.answered(function, *args, **kwargs)).keys() >= {*nodes}:
            return required({node: ready[node] for node in nodes})
        if not node_calls.is_look(function):
            self._first = {}
        results = self.nodes.ask_each(nodes, function, *args, **kwargs)
        self._reported_cuts = set() if node_calls.is_look(function) else set(results)
        return results

    def answered(
        self, function: Callable[Concatenate[C, P], R], /, *args: P.args, **kwargs: P.kwargs
    ) -> dict[str, R | Unknown]:
        """Return node -> result of a call to ``function`` that has already been made.

        A job can send calls along with the query for its first snapshot, by listing them in
        ``Focus.requests``. The result is empty if this call was not listed there.
        """
        _, request = node_calls.request(function, *args, **kwargs)
        if not self.focus or request not in self.focus.requests:
            return {}
        return {
            node: Unknown(str(it["error"])) if "error" in it else node_calls.result(function, it)
            for node, first in self._first.items()
            if (it := first.responses.get(request["name"]))
        }

    def announce(self, todo: Plan) -> None:
        """Print the impact of a plan that is applied next."""
        for line in todo.impact:
            self.master.progress(f"  {line}")

    def allowance(self, allow: AllowanceLike) -> Allowance:
        """Return the disruption permitted by ``allow`` and the pillar, plus live migration."""
        given = Allowance.from_pillar(allow or {})
        return Allowance(Disruption.RELOAD) | given | allowance(self.master.pillar)

    def problems(self, gate: str = "vms") -> list[str]:
        """Return the problems that fail the health check ``gate``, ignoring undeployed objects."""
        names = self.master.in_service(self.cluster)
        return texts(gates.gate(gate).problems_among(self.cluster, self.snapshot, names))

    def undeployed_votes(self) -> list[str]:
        """Return a reason to refuse the job if changes of nodes or quorum are not deployed yet.

        Such changes matter because a job relies on the pillar. From the pillar it decides which
        nodes to stop and start, and whether the remaining nodes keep quorum.
        """
        nodes = self.snapshot.nodes
        names = [node.name for node in nodes if node.runs_corosync]
        names += [node.name for node in nodes if node.answered]
        changes = Plan.joined(self.ask_each(names[:1], plan_votes).values()).changes
        lines = "; ".join(change.text() for change in changes)
        hint = "deploy that first, or undo it in the pillar for now"
        return [f"the pillar is ahead of the cluster: {lines} (hint: {hint})"] if lines else []

    def wait(self, gate: str = "vms") -> None:
        """Poll until the health check ``gate`` passes; raise TimedOut with its problems."""

        def missing() -> str:
            self.look(self.needs | gates.gate(gate).needs)
            return "\n".join(self.problems(gate))

        self.master.progress(f"  waiting for {gates.gate(gate).waits_for}")
        limit = gates.gate(gate).deadline(self.cluster).total_seconds()
        self.master.wait(missing, timeout=limit, interval=gates.gate(gate).interval(self.cluster))


def refuse(reasons: Sequence[str]) -> None:
    """Raise Refused with all ``reasons``, if there are any."""
    if reasons:
        raise Refused("\n".join(["Refused; nothing was changed.", *dict.fromkeys(reasons)]))
