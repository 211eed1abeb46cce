"""Remote calls from the master to the nodes. See ADR 51."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from dataclasses import replace
from enum import Enum, auto
from typing import Any, Concatenate, ParamSpec, TypeVar

from kvmha.core import files, printable, read_only
from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.unknown import Unknown
from kvmha.jobs import incidents, lock, progress
from kvmha.jobs.on_node import receive
from kvmha.jobs.salt_adapter import commands, waiting
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.sealed_lines import SealedLines
from kvmha.jobs.salt_adapter.waiting import Replies, Silent
from kvmha.jobs.vm_files import FOLDER as VM_FILES
from kvmha.model.cluster import ClusterSpec, Deadlines
from kvmha.stack import node_calls
from kvmha.stack.node_calls import AT_WORK, Minion, NodeContext
from kvmha.stack.pillar.document import digest_for

C = TypeVar("C", bound=NodeContext | Minion)
P = ParamSpec("P")
R = TypeVar("R")

SILENT = Unknown(
    "its minion does not respond (hint: check that the host is up and salt-minion is running)"
)
UNSIGNED = Unknown(str(waiting.UNSIGNED["ret"]))
_READ_ONLY_FUNCTIONS = ("kvmha_job.look", "kvmha_observe.versions", "test.ping")
_VM_ARGUMENTS = ("vm", "vms", "name", "names")


class Wait(Enum):
    """How long to wait for a node whose response is optional."""

    NO = auto()
    BRIEFLY = auto()
    LONGER = auto()


Waits = Callable[[Mapping[str, R | Unknown]], Mapping[str, Wait]]  # given the answers so far


def is_silent(answer: object) -> bool:
    """Return True if the minion gave no response, or none with a valid signature."""
    return answer in (SILENT, UNSIGNED)


def required(answers: Mapping[str, R | Unknown]) -> dict[str, R]:
    """Return ``answers`` if every node has a result; otherwise raise with each node's reason.

    The error is Silent if a minion did not respond, and KvmhaError for other failures.
    """
    if lines := [f"{node}: {it.reason}" for node, it in answers.items() if isinstance(it, Unknown)]:
        raise (Silent if SILENT in answers.values() else KvmhaError)("\n".join(lines))
    return {node: it for node, it in answers.items() if not isinstance(it, Unknown)}


@immutable
class Nodes:
    """A client for remote calls to ``minions``, a mapping of node name -> minion ID.

    ``pillar`` is the digest of the master's pillar. ``cluster`` is the cluster's name, which is
    sent as the ``confirm`` argument of calls that change a node. ``deadline`` is the timeout of a
    status query on a node. ``patience`` is how long a minion whose response is required may take to
    show that it is alive. Both are in seconds.
    """

    master: Master
    minions: Mapping[str, str]
    pillar: str = ""
    cluster: str = ""
    deadline: float = Deadlines().check.total_seconds()
    patience: float = Deadlines().answer.total_seconds()
    limit: float = float("inf")

    @classmethod
    def of(cls, master: Master, pillar: str, cluster: ClusterSpec, silent: float = 0) -> Nodes:
        """Return a client for the nodes of ``cluster``.

        ``silent``, unless 0, is a number of seconds that replaces both configured timeouts,
        ``deadline`` and ``patience``.
        """
        minions = {node.name: node.minion_id for node in cluster.nodes}
        deadline = float(silent) or cluster.deadlines.check.total_seconds()
        usual = cluster.deadlines.answer.total_seconds(), master.opts.get("gather_job_timeout", 0)
        patience = float(silent) or max(deadline, *usual)
        return cls(master, minions, pillar, cluster.cluster.name, deadline, patience)

    @classmethod
    def by_id(cls, master: Master, ids: Collection[str]) -> Nodes:
        """Return a client for the minions with these IDs, which need not be cluster nodes.

        Use it to call functions whose first parameter is a ``Minion``.
        """
        return cls(master, {minion: minion for minion in ids})

    def within(self, seconds: float) -> Nodes:
        """Return a copy for polling: its calls end after ``seconds``, even if nodes are busy."""
        return replace(self, limit=seconds)

    def ask(
        self,
        node: str,
        function: Callable[Concatenate[C, P], R],
        /,
        *args: P.args,
        **kwargs: P.kwargs,
    ) -> R:
        """Run ``function`` on ``node``, and return its result; raise KvmhaError if it fails."""
        return self.ask_each([node], function, *args, **kwargs)[node]

    def ask_each(
        self,
        nodes: Collection[str],
        function: Callable[Concatenate[C, P], R],
        /,
        *args: P.args,
        **kwargs: P.kwargs,
    ) -> dict[str, R]:
        """Run ``function`` on ``nodes`` at once; return node -> result, or raise if any fails."""
        return required(self.try_until(lambda _: {}, nodes, function, *args, **kwargs))

    def try_each(
        self,
        nodes: Collection[str],
        function: Callable[Concatenate[C, P], R],
        /,
        *args: P.args,
        **kwargs: P.kwargs,
    ) -> dict[str, R | Unknown]:
        """Run ``function`` on ``nodes``; return node -> result, or Unknown with the reason.

        The call does not wait for nodes that were found to be absent earlier in this run. If that
        applies to all of ``nodes``, it waits for them as usual.
        """
        absent = self.master.run.absent
        waits = {} if absent.issuperset(nodes) else dict.fromkeys(absent, Wait.NO)
        return self.try_until(lambda _: waits, nodes, function, *args, **kwargs)

    def try_until(
        self,
        waits: Waits[R],
        nodes: Collection[str],
        function: Callable[Concatenate[C, P], R],
        /,
        *args: P.args,
        **kwargs: P.kwargs,
    ) -> dict[str, R | Unknown]:
        """Run ``function`` on ``nodes``; return node -> result, or Unknown with the reason.

        ``waits`` is called after each response, and returns the nodes that get a shorter timeout.
        If ``function`` is long-running (decorated with ``@lasts``), the command's lock is released
        first, and stays released for the rest of the command.
        """
        entry, request = node_calls.request(function, *args, **kwargs)
        request["spec"] = self._spec()
        if self.pillar and self.master.fallback:
            asked = [minion for node, minion in self.minions.items() if node in nodes]
            request["deployed"] = self.master.sealed_document(asked)
        if not node_calls.is_look(function):
            request["confirm"] = (
                self.cluster if node_calls.needs_node(function) else request["name"]
            )
        if entry == "kvmha_job.task" and nodes:
            lock.release()

        def parse(node: str, response: Any) -> R | Unknown:
            incidents.remember_answer(self.master, node, response)
            result: R | Unknown = node_calls.result(function, response)
            return result

        return self.salt(nodes, entry, request, parse, waits)

    def _spec(self) -> str:
        """Return the digest for the nodes. Commands may change the files of other VMs meanwhile."""
        master, vms = self.master, self.master.run.vms
        if vms is None or master.fallback or not self.pillar:
            return self.pillar
        if not any(master.config_folder.glob(f"kvmha/*/{VM_FILES}")):
            return self.pillar
        return digest_for(master.document(None), vms)

    def salt(
        self,
        nodes: Collection[str],
        function: str,
        kwargs: dict[str, Any],
        parse: Callable[[str, Any], R | Unknown],
        waits: Waits[R] = lambda _: {},
    ) -> dict[str, R | Unknown]:
        """Call the Salt function named ``function`` on ``nodes``; return node -> result or Unknown.

        Used directly for Salt's own functions and the version check. ``parse`` converts a node's
        response into its result.
        """
        answers: dict[str, R | Unknown] = {}

        def read(replies: Replies) -> Mapping[str, Wait]:
            for node in replies.keys() - answers.keys():
                response = printable.data(replies[node]["ret"])
                has_failed = replies[node].get("retcode")
                answers[node] = (
                    _failure(function, response) if has_failed else parse(node, response)
                )
            return waits(answers)

        read(self.replies(nodes, function, kwargs, read))
        self.master.run.absent.difference_update(n for n in answers if not is_silent(answers[n]))
        return {node: answers.get(node, SILENT) for node in self.minions if node in nodes}

    def replies(
        self,
        nodes: Collection[str],
        function: str,
        kwargs: dict[str, Any],
        waits: Callable[[Replies], Mapping[str, Wait]] = lambda _: {},
    ) -> Replies:
        """Publish one Salt job; return node -> raw reply, omitting nodes that do not respond."""
        names = {minion: node for node, minion in self.minions.items() if node in nodes}
        if not names:
            return {}
        command = commands.current()
        if function not in _READ_ONLY_FUNCTIONS:
            read_only.refuse(f"call {function} on a node")
            commands.acts([kwargs.get("arguments", {}).get(key) for key in _VM_ARGUMENTS])
        world = self.master.world
        seconds = {Wait.NO: 0.0, Wait.BRIEFLY: self.deadline, None: self.patience}
        seconds[Wait.LONGER] = min(2 * self.deadline, self.patience)

        def by_name(replies: Replies) -> Replies:
            return {names[minion]: reply for minion, reply in replies.items()}

        def deadlines(replies: Replies) -> dict[str, float]:
            shorter = waits(by_name(replies))
            return {minion: seconds[shorter.get(node)] for minion, node in names.items()}

        def tell(line: str) -> None:
            if function in ("kvmha_job.act", "kvmha_job.task"):
                self.master.progress(line)
            else:  # a deployment shows the lines of its states on a terminal alone
                awaited.last_told = line

        marks = lock.mark_at_work(self.master, names) if function.startswith(AT_WORK) else {}
        awaited = waiting.Awaited(names, only_looks=function in _READ_ONLY_FUNCTIONS)
        with progress.awaiting(awaited.text), world.start([*names], function, kwargs, tell) as job:
            if command and not awaited.only_looks:
                command.under_way = commands.UnderWay(awaited, function == "kvmha_job.task")
            replies = waiting.collect(job, world.clock, deadlines, self.limit, awaited)
        if command and not awaited.only_looks:
            command.under_way = None
        for minion in marks.keys() & replies.keys():
            if replies[minion] != waiting.UNSIGNED:
                files.remove(marks[minion])
        if command and replies and self.cluster and not self.master.simulation:
            command.post = self._post_history
        return by_name(replies)

    def _post_history(self, lines: SealedLines) -> None:
        """Send the command history ``lines`` to all nodes, without waiting for a response."""
        entry, request = node_calls.request(receive, lines)
        request["confirm"] = request["name"]
        with self.master.world.start([*self.minions.values()], entry, request, lambda _: None):
            pass


def _failure(function: str, response: object) -> Unknown:
    reason = str(response).removeprefix("ERROR: ")
    is_old = reason.startswith(f"'{function}' is not available")
    return Unknown(f"{reason} (hint: {node_calls.SYNC})" if is_old else reason)
