"""The cluster as the steps of a job use it: look, ask nodes, wait."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field
from typing import Any, Concatenate, ParamSpec, TypeVar

from kvmha.core import printable
from kvmha.core.allowance import Allowance, AllowanceLike
from kvmha.core.errors import KvmhaError, Refused, texts
from kvmha.core.plan import Disruption, Plan
from kvmha.health import gates
from kvmha.health.leader import leader
from kvmha.health.snapshot import Snapshot
from kvmha.jobs import system_incidents as incidents
from kvmha.jobs import system_lock as lock
from kvmha.jobs import system_node_calls as node_calls
from kvmha.jobs.system_health import observe
from kvmha.jobs.system_nodes import C, Nodes
from kvmha.salt_adapter.call_minions import call_all_minions, call_minions
from kvmha.salt_adapter.modules import allowance
from kvmha.salt_adapter.system_salt_master import Master
from kvmha.spec.cluster import ClusterSpec
from kvmha.spec.rule_helpers import known

P = ParamSpec("P")
R = TypeVar("R")
_VOTES = re.compile(r"corosync\.conf:(nodelist\.node\[[^]]+\](\.quorum_votes)?|quorum\..+)")


@dataclass
class Job:
    """A job on ``cluster``, with the digest of its ``pillar``; ``snapshot`` is the latest.

    The runner sets ``allowed``, the disruption that its preview had, and the ``command`` as typed.
    A snapshot that ``is_light`` has membership, resources and domains, but nothing from shared
    disks, and neither operators' marks nor scheduled actions.
    """

    master: Master
    pillar: str
    cluster: ClusterSpec
    snapshot: Snapshot
    allowed: Allowance = field(default_factory=Allowance)
    command: str = ""
    is_light: bool = False
    _told_cuts: set[str] = field(default_factory=set)  # nodes, in their answers to the last call

    @classmethod
    def of(cls, master: Master, spec: dict[str, Any] | None = None) -> Job:
        """Look at the cluster for a step of a deployment, which has the lock already."""
        pillar, cluster = master.cluster(spec)
        return cls(master, pillar, cluster, observe(master, cluster, pillar))

    @classmethod
    def begin(
        cls, master: Master, title: str, *, test: bool, node: str = "", light: bool = False
    ) -> Job:
        """Lock the cluster for ``title``, unless this is a ``test``, and look at it.

        Raises KvmhaError where the pillar has no ``node``, and Refused where Pacemaker may run but
        no node could ask it.
        """
        pillar, cluster = master.cluster(None)
        if node and not cluster.node(node):
            names = [other.name for other in cluster.nodes]
            raise KvmhaError(f"the pillar has no node {node!r}", hint=known(node, names))
        if not test:
            lock.acquire(master, cluster, title)
            master.progress("plan: checking the cluster")
        incidents.forget(master)  # a job begins again after its wait for a window
        snapshot = observe(master, cluster, pillar, light=light)
        job = cls(master, pillar, cluster, snapshot, is_light=light)
        busy = [node.name for node in job.snapshot.nodes if node.answered and node.busy != ()]
        if busy and not test:
            waited = lock.wait_until_idle(master, cluster, lambda: job.activity(busy))
            if waited or any(node.busy for node in job.snapshot.nodes):
                job.look()
        job._refuse_blind()
        return job

    @property
    def nodes(self) -> Nodes:
        """The nodes of the cluster, to call them."""
        return Nodes.of(self.master, self.pillar, self.cluster)

    def _refuse_blind(self) -> None:
        """Without Pacemaker's word, each VM would seem to run outside the cluster."""
        reasons = [
            f"{node.name}: cannot check pacemaker: {node.errors['pacemaker']}"
            for node in self.snapshot.nodes
            if "pacemaker" in node.errors
        ]
        if reasons and not self.snapshot.trusted:
            refuse(reasons)

    def look(self, *, light: bool = False) -> Snapshot:
        """Ask the nodes for a new ``snapshot``, and return it."""
        self.snapshot = observe(self.master, self.cluster, self.pillar, light=light)
        self.is_light = light
        return self.snapshot

    def hosts(self, vms: Collection[str]) -> list[str]:
        """Return the nodes that run one of ``vms``."""
        return sorted({host for vm in vms for host in self.snapshot.hosts(vm)})

    def find_power_cuts(self, hosts: Collection[str]) -> None:
        """Learn which VMs ``hosts`` have forced off, unless they said so in the last call."""
        if not self._told_cuts.issuperset(hosts):
            self.look(light=True)

    def away(self) -> list[str]:
        """Return the nodes that are not members."""
        return [node.name for node in self.cluster.nodes if not self.snapshot.is_member(node.name)]

    def activity(self, nodes: Collection[str]) -> dict[str, dict[str, Any]]:
        """Return what ``kvmha_maintenance.activity`` says on ``nodes``; empty for a silent one."""
        function = "kvmha_maintenance.activity"
        answers = call_minions(self.master.cmd, self.cluster, function, {}, timeout=5, nodes=nodes)
        return {node: answer or {} for node, answer in answers.items()}

    def leave_out(self, nodes: Collection[str]) -> None:
        """From now on, neither ask ``nodes`` nor wait for them."""
        self.master.run.out = tuple(nodes)

    def leader(self, *, without: Collection[str] = (), preferring: Collection[str] = ()) -> str:
        """Return the leader among the nodes that can change the CIB; Refused without quorum."""
        nodes = [node for node in self.snapshot.nodes if node.name not in without]
        nodes = [node for node in nodes if node.pacemaker and node.quorate]
        if not nodes:
            raise Refused("quorum could not be confirmed on any node", hint="salt-run kvmha.status")
        names = sorted((node.name for node in nodes), key=lambda name: name not in preferring)
        return leader(names, nodes[0].online, nodes[0].flags)

    def call(self, nodes: Collection[str], function: str, **kwargs: Any) -> dict[str, Any]:
        """Call ``function``, by default one of ``kvmha_maintenance``; return node -> answer."""
        function = function if "." in function else f"kvmha_maintenance.{function}"
        kwargs = {"spec": self.pillar, **kwargs}
        answers = call_all_minions(self.master.cmd, self.cluster, function, kwargs, nodes=nodes)
        self._told_cuts = {
            node
            for node, answer in answers.items()
            if incidents.remember_answer(self.master, node, answer)
        }
        return answers

    def order(self, nodes: Collection[str], function: str, **kwargs: Any) -> dict[str, Any]:
        """Call a disruptive ``function``, which needs the cluster's name as its confirmation."""
        return self.call(nodes, function, **kwargs, confirm=self.cluster.cluster.name)

    def announce(self, todo: Plan) -> None:
        """Print the impact of a plan that is applied next."""
        for line in todo.impact:
            self.master.progress(f"  {line}")

    def node_for(self, vm: str) -> str:
        """Return the node that runs ``vm``, else the leader; Refused without quorum there."""
        hosts = self.snapshot.hosts(vm)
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
        """Run ``function`` on ``node``, and return its result: see ``system_node_calls``."""
        return self.ask_each([node], function, *args, **kwargs)[node]

    def task(
        self,
        node: str,
        function: Callable[Concatenate[C, P], R],
        /,
        *args: P.args,
        **kwargs: P.kwargs,
    ) -> R:
        """``ask`` for a function that ``lasts``, and say that it needs the master no more."""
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
        results = self.nodes.ask_each(nodes, function, *args, **kwargs)
        self._told_cuts = set() if node_calls.is_look(function) else set(results)
        return results

    def plan(self, node: str, noun: str, **kwargs: Any) -> Plan:
        """Return what ``NOUN_plan`` answers on ``node``."""
        return plan_of(node, self.call([node], f"{noun}_plan", **kwargs)[node])

    def apply(self, node: str, noun: str, todo: Plan, **kwargs: Any) -> Plan:
        """Have ``node`` carry out ``todo``, which ``plan`` has returned for the same arguments."""
        for line in todo.impact:
            self.master.progress(f"  {line}")
        with self.master.showing_progress():
            done = self.call([node], f"{noun}_apply", expect=todo.digest, **kwargs)
        return plan_of(node, done[node])

    def allowance(self, allow: AllowanceLike) -> Allowance:
        """Return what ``allow`` of the command and the pillar permit; live migration always."""
        given = Allowance.from_pillar(allow or {})
        return Allowance(Disruption.RELOAD) | given | allowance(self.master.pillar)

    def problems(self, gate: str = "vms") -> list[str]:
        """Return what keeps ``gate`` closed; what is not deployed yet is no business of a job."""
        names = self.master.in_service(self.cluster)
        return texts(gates.gate(gate).problems_among(self.cluster, self.snapshot, names))

    def undeployed_votes(self) -> list[str]:
        """Return a reason to refuse if the pillar's nodes or quorum settings are not the cluster's.

        Jobs take from the pillar whom to stop and start, and whether the rest keeps quorum.
        """
        nodes = self.snapshot.nodes
        names = [node.name for node in nodes if node.corosync]
        names += [node.name for node in nodes if node.answered]
        answers = self.call(names[:1], "corosync.plan") if names else {}
        changes = Plan.joined(plan_of(node, answer) for node, answer in answers.items()).changes
        lines = "; ".join(change.text() for change in changes if _VOTES.fullmatch(change.address))
        hint = "deploy that first, or undo it in the pillar for now"
        return [f"the pillar is ahead of the cluster: {lines} (hint: {hint})"] if lines else []

    def wait(self, gate: str = "vms") -> None:
        """Look until ``gate`` is open; raise TimedOut with what keeps it closed."""

        def missing() -> str:
            self.look()
            return "\n".join(self.problems(gate))

        self.master.progress(f"  waiting for {gates.gate(gate).waits_for}")
        limit = gates.gate(gate).deadline(self.cluster) / 1000
        self.master.wait(missing, timeout=limit, interval=2)


def plan_of(node: str, answer: Any) -> Plan:
    """Return the plan that ``node`` has answered; raise KvmhaError where it is none."""
    try:
        plan = Plan.from_dict(printable.data(answer, printable.line))
        plan.text()
    except (AttributeError, LookupError, TypeError, ValueError) as error:
        raise KvmhaError(f"{node}: invalid response: {error}") from None
    return plan


def refuse(reasons: Sequence[str]) -> None:
    """Raise Refused with all ``reasons``, if there are any."""
    if reasons:
        raise Refused("\n".join(["Refused; nothing was changed.", *dict.fromkeys(reasons)]))
