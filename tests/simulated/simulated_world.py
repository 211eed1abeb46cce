"""The ``World`` of a master whose nodes are simulated."""

from __future__ import annotations

import base64
import inspect
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from itertools import count
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any
from unittest.mock import patch

from salt.exceptions import CommandExecutionError

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.core.serialize import to_dict
from kvmha.core.wait import eventually
from kvmha.jobs import lock as jobs_lock
from kvmha.jobs.backup_store import Store
from kvmha.jobs.salt_adapter.modules import refuse_unconfirmed
from kvmha.jobs.salt_adapter.seal import Keys
from kvmha.jobs.salt_adapter.waiting import WORKING, Replies
from kvmha.observing.facts.aspects import Aspect
from kvmha.observing.facts.snapshot import ObservedNode
from kvmha.observing.readers import on_node as readers
from kvmha.operations.steps.node_plan import survey
from kvmha.operations.vm.listing import on_node as listing
from kvmha.stack import node_calls
from kvmha.stack.handlers.corosync import Conf
from kvmha.stack.handlers.domain import Domain
from kvmha.stack.migration import on_node as migration
from kvmha.stack.pillar.document import digest as digest_of
from kvmha.stack.pillar.document import own_document, with_deployed
from kvmha.stack.vms.files.tasks import lock
from tests.simulated import call_log, real_modules
from tests.simulated.cluster_model import Cluster, Violation
from tests.simulated.simulated_acceptance import NodeWithAcceptance
from tests.simulated.simulated_backups import NodeWithBackups
from tests.simulated.simulated_clones import NodeWithClones
from tests.simulated.simulated_fencing import NodeWithFencing
from tests.simulated.simulated_fsck import NodeWithFsck
from tests.simulated.simulated_imports import NodeWithImports
from tests.simulated.simulated_network_work import NodeWithNetworkWork
from tests.simulated.simulated_node import Node
from tests.simulated.simulated_notifications import NodeWithNotifications
from tests.simulated.simulated_restores import NodeWithRestores
from tests.simulated.simulated_snapshots import NodeWithSnapshots
from tests.simulated.simulated_vm_backups import NodeWithVmBackups
from tests.simulated.simulated_vm_deployments import NodeWithVmDeployments

_OBSERVE = "observing.readers.on_node.observe"
_REAL_ANSWER = node_calls.answer
SURVEY = node_calls.request(survey)[1]["name"]
_EPOCH = 1_798_000_000.0
_ANSWERS: dict[tuple[str, str], dict[str, Any]] = {}


class Minion(
    NodeWithAcceptance,
    NodeWithFencing,
    NodeWithNetworkWork,
    NodeWithNotifications,
    NodeWithFsck,
    NodeWithImports,
    NodeWithClones,
    NodeWithRestores,
    NodeWithSnapshots,
    NodeWithVmDeployments,
    NodeWithBackups,
    NodeWithVmBackups,
):
    """A node with all of its stand-ins."""

    def readers__observe(self, aspects: Any, **_: Any) -> ObservedNode:
        asked = set(map(Aspect, aspects))
        seen = self.kvmha_observe__node(thorough=Aspect.EXAMINATION in asked)
        others = [it.value for it in Aspect if it not in asked]
        return ObservedNode.from_dict(to_dict(seen) | {"not_asked": others})

    def jobs__write_test_files(self, **_: Any) -> None:
        self.cluster.test_files[self.host.name] = f"written by {self.host.name}"


class Killed(BaseException):
    """The master's process has ended."""


@dataclass
class SimulatedJob:
    """A stand-in for a Salt job. ``due`` are the replies on their way: time, minion, reply."""

    world: SimulatedWorld
    minions: list[str]
    due: list[tuple[float, str, dict[str, Any]]]

    def poll(self) -> Replies:
        arrived = [item for item in self.due if item[0] <= self.world.clock()]
        self.due = [item for item in self.due if item[0] > self.world.clock()]
        if not arrived:
            self.world.pause(1)
        return {name: reply for _, name, reply in reversed(arrived)}

    def inquire(self, minions: list[str]) -> None:
        for name in {name for _, name, _ in self.due} & set(minions):
            self.due.append((self.world.clock() + self.world.lag.get(name, 0), name, WORKING))


@dataclass
class SimulatedWorld:
    """``document`` is the pillar on the master, ``folder`` has its key and records.

    ``pillars`` are those that the minions have in memory. A step is a call that may change a node,
    or a change of the master's records; after step number ``kill_after`` the master is killed.
    """

    cluster: Cluster
    document: dict[str, Any]
    pillars: dict[str, dict[str, Any]]
    folder: Path
    keys: Keys
    kill_after: int | None = None
    steps: list[str] = field(default_factory=list)
    unrendered: list[str] = field(default_factory=list)  # Salt's errors in the master's pillar
    lag: dict[str, float] = field(default_factory=dict)  # seconds by which a minion replies late
    minion: type[Minion] = Minion

    def __post_init__(self) -> None:
        self._records = self.records()
        self._store = Store(self.folder / "backups", self.keys)
        self._backups = set(self._store.names())

    def log_backups(self) -> None:
        """Add the backups that are new to the log."""
        for name in sorted(set(self._store.names()) - self._backups):
            self._backups.add(name)
            self.cluster.log.append(f"backup {self._store.reason(name)}")

    def records(self) -> dict[str, bytes]:
        """Return the master's files for the cluster, except its backups."""
        paths = (*self.folder.iterdir(), *self.folder.glob("vms/*"))
        return {path.name: path.read_bytes() for path in paths if path.is_file()}

    def rendered(self) -> dict[str, Any]:
        """Return ``document`` with the VMs that the external pillar adds, and Salt's errors."""
        pillar = {"kvmha": self.document, "_errors": self.unrendered}
        external = real_modules.salt_module("_pillar/kvmha_pillar")
        vars(external).update(__opts__={"__cli": "salt-run"})
        added = external._vms(self.folder.parent, "master", pillar)
        return pillar | added | {"kvmha": self.document | added.get("kvmha", {})}

    def fresh_pillar(self) -> dict[str, Any]:
        """Return what the master would give a node now."""
        key = base64.b64encode((self.folder / "authkey").read_bytes()).decode()
        return {"kvmha": self.rendered()["kvmha"], "kvmha_authkey": key}

    @contextmanager
    def start(
        self, minions: list[str], function: str, kwargs: dict[str, Any], _tell: object
    ) -> Iterator[SimulatedJob]:
        """Publish a job."""
        replies = self.cmd(minions, function, kwargs)
        due = [(self.clock() + self.lag.get(name, 0), name, it) for name, it in replies.items()]
        yield SimulatedJob(self, minions, due)

    def cmd(self, minions: list[str], function: str, kwargs: dict[str, Any]) -> Replies:
        """Let each host that is on answer. That takes a second."""
        self._stop_if_killed()
        if (records := self.records()) != self._records:
            self._records = records
            self._step("the master has written a record")
        line = call_log.line(minions, function, kwargs) if call_log.is_changing(function) else ""
        if line:
            self.log_backups()
            self.cluster.log.append(line)
        alive = [name for name in minions if self.cluster.hosts[name].is_on]
        replies = {name: self._reply(name, function, kwargs) for name in alive}
        self.cluster.pass_time(1)
        if line:
            self._step(line)
        return replies

    def sync(self, minions: list[str], seconds: int) -> None:
        """Do nothing: the nodes have the master's code."""

    def now(self) -> float:
        """Return the virtual time."""
        return _EPOCH + self.cluster.time

    def clock(self) -> float:
        """Return the virtual seconds since the deployment."""
        return self.cluster.time

    def pause(self, seconds: float) -> None:
        """Advance the virtual time."""
        self._stop_if_killed()
        self.cluster.pass_time(seconds)

    def _step(self, text: str) -> None:
        self.steps.append(text)
        self._stop_if_killed()

    def _stop_if_killed(self) -> None:
        """A process that was killed does not clean up either."""
        if len(self.steps) == self.kill_after:
            raise Killed

    def _reply(self, name: str, function: str, kwargs: dict[str, Any]) -> dict[str, Any]:
        fresh = self.fresh_pillar()
        if function == "saltutil.refresh_pillar" or kwargs.get("name") == SURVEY:
            self.pillars[name] = fresh
        if function in ("saltutil.refresh_pillar", "test.ping"):
            return {"ret": True, "retcode": 0}
        if sealed := kwargs.get("deployed", {}).get(name):  # as ``kvmha_job`` does
            document = self.keys.unseal_order(sealed)
            pillar = with_deployed(self.pillars[name], document, kwargs["spec"])
            kwargs = kwargs | {"deployed": None}  # it differs in each call
        else:
            if kwargs.get("spec") and self.pillars[name]["kvmha"] != fresh["kvmha"]:
                self.pillars[name] = fresh  # as ``node_calls.Minion.document`` does
            pillar = _as_the_job_sees(self.pillars[name], function, kwargs)
        node = self.minion(self.cluster, self.cluster.hosts[name], pillar, fresh, self.keys)
        if call_log.is_changing(function):
            return _answer(node, function, kwargs)
        # Kills repeat most questions, so an answer is kept for the state in which it was given.
        state = self.cluster.hosts, self.cluster.files, self.cluster.test_files, node.pillar, fresh
        reports = self.cluster.storage_reports
        key = self.cluster.cib, self.keys.own, repr((name, function, kwargs, state, reports))
        if key not in _ANSWERS:
            _ANSWERS[key] = _answer(node, function, kwargs)
        reply = _ANSWERS[key]
        if kwargs.get("name") == _OBSERVE and not reply["retcode"]:  # the key has no clock
            beats = dict.fromkeys(node.host.domains - self.cluster.hung, int(self.cluster.time))
            return reply | {"ret": {"result": reply["ret"]["result"] | {"heartbeats": beats}}}
        return reply


def _as_the_job_sees(pillar: dict[str, Any], function: str, kwargs: dict[str, Any]) -> Any:
    """Return ``pillar``; for the jobs of an acceptance test, with its VM."""
    if function.startswith("kvmha_job.") and kwargs.get("spec") not in ("", None):
        with suppress(KvmhaError):  # the call itself fails
            if digest_of(own_document(pillar)) != kwargs["spec"]:
                document = node_calls.Minion(pillar=pillar, digest=kwargs["spec"]).document
                return pillar | {"kvmha": dict(document)}
    return pillar


def _answer(node: Node, function: str, kwargs: dict[str, Any]) -> dict[str, Any]:
    """Whenever the node pauses in a wait, Pacemaker does all that is due."""
    waiting = {"pause": lambda _: node.cluster.settle(), "clock": count(step=60).__next__}
    try:
        with patch.object(Runner, "run", node.run), patch.dict(eventually.__kwdefaults__, waiting):
            return {"ret": _call(node, function, kwargs), "retcode": 0}
    except (KvmhaError, CommandExecutionError) as error:
        return {"ret": f"ERROR: {error}", "retcode": 1}


def _step_of_job(node: Node, entry: str, name: str, arguments: dict[str, Any], digest: str) -> Any:
    """Run the library's own code, unless the node has a method ``FOLDER__FUNCTION`` for it."""
    *_, folder, _, function = name.replace("operations.vm.", "vm_").split(".")
    if entry == "task" and jobs_lock._held:
        raise Violation(f"the master keeps the cluster locked during {name}")
    if stand_in := getattr(node, f"{folder}__{function}", None):
        result = stand_in(**arguments)
        return {"result": result.to_dict() if isinstance(result, Plan) else to_dict(result)}
    with (
        TemporaryDirectory() as locks,
        patch.object(lock, "_path", lambda vm: Path(locks, Path(vm).name)),
        patch.object(readers, "observe", lambda _, aspects, **__: node.readers__observe(aspects)),
        patch.object(node_calls, "answer", lambda _, *call: _step_of_job(node, *call, digest)),
        patch.object(migration, "offer", lambda _, asked: node.migration__offer(to_dict(asked))),
        patch.object(listing, "_addresses", lambda *_: {}),
        patch.object(Conf, "plan", lambda _: Plan.from_dict(node.corosync__plan())),
        patch.object(Domain, "plan", lambda _: Plan()),
    ):
        opts, grains = {"id": node.host.name}, {"os": "Debian", "os_family": "Debian"}
        salt = {"saltutil.is_running": lambda _: []}
        minion = node_calls.Minion(Runner(), opts, node.pillar, grains, salt, digest)
        return _REAL_ANSWER(minion, entry, name, arguments)


def _call(node: Node, function: str, kwargs: dict[str, Any]) -> Any:
    """Call the real function, or its stand-in with the checks that the real one makes."""
    if function == "state.sls":
        return node.state__sls(**kwargs)
    module_name, _, name = function.partition(".")
    real = getattr(real_modules.salt_module(f"_modules/{module_name}"), name)
    signature = inspect.signature(real)
    signature.bind(**kwargs)
    own_document(node.pillar, kwargs.get("spec") or None)
    if module_name == "kvmha_job" and kwargs.get("confirm") == kwargs["name"]:
        assert not node_calls.needs_node(node_calls.marked(name, kwargs["name"]))
    elif "confirm" in signature.parameters:
        refuse_unconfirmed(kwargs.get("confirm", ""), node.spec.cluster.name, function)
    if module_name == "kvmha_job":
        answer = _step_of_job(node, name, kwargs["name"], kwargs["arguments"], kwargs["spec"])
        return answer | node.incidents() if name != "look" else answer
    if stand_in := getattr(node, f"{module_name}__{name}", None):
        return stand_in(**kwargs)
    raise Violation(f"the simulation has no {function}: add it to simulated_node.py")
