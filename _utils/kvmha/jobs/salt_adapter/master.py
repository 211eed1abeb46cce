"""Gives a job access to the Salt master's options, pillar, stored files, minions and clock."""

from __future__ import annotations

import functools
import os
import pwd
import time
from collections.abc import Callable, Collection, Mapping, MutableMapping
from dataclasses import field
from pathlib import Path
from typing import TYPE_CHECKING, Any, TypeVar

from kvmha.core import files, records
from kvmha.core.converge import converge
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.immutable import immutable
from kvmha.core.read_only import Upkeep, upkeep
from kvmha.core.values import SECOND
from kvmha.core.wait import eventually
from kvmha.jobs import progress
from kvmha.jobs.run_record import Run, run_of
from kvmha.jobs.salt_adapter import commands, compilation, members, pki
from kvmha.jobs.salt_adapter.master_pillar import own_pillar
from kvmha.jobs.salt_adapter.modules import guard
from kvmha.jobs.salt_adapter.node_pillar import DOCUMENT, pillar_of_node
from kvmha.jobs.salt_adapter.world import SaltWorld, World
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.corosync import authkey
from kvmha.stack.pillar.document import own_document

if TYPE_CHECKING:
    from kvmha.jobs.salt_adapter.seal import Keys

R = TypeVar("R")


@immutable
class Fallback:
    """Marks a command whose document is not the pillar's; ``errors`` says why.

    Only the cluster's ``minions`` get that document. ``keys`` are the master's own.
    """

    errors: str
    minions: frozenset[str]
    keys: Keys


@immutable
class Master:
    """A job's access to the Salt master: its ``opts``, its ``pillar``, and the state of the run.

    The pillar includes the cluster definition (document) that this run uses. In tests,
    ``simulation`` replaces the real nodes and clock. ``source`` is the node whose pillar has
    supplied the document, if any. For ``fallback``, see ``kvmha.jobs.draft``.
    """

    opts: Mapping[str, Any]
    pillar: Mapping[str, Any]
    run: Run = field(default_factory=Run)
    simulation: World | None = None
    source: str = ""
    fallback: Fallback | None = None

    def __post_init__(self) -> None:
        """Raise KvmhaError unless this process runs on the master."""
        if self.opts.get("__role") != "master":
            raise KvmhaError("this runs only on the master", hint="salt-run kvmha.deploy")
        if document := self.pillar.get(DOCUMENT):
            object.__setattr__(self, "pillar", {**self.pillar, "kvmha": document})

    @classmethod
    def of_state(
        cls, opts: Mapping[str, Any], pillar: Mapping[str, Any], context: MutableMapping[str, Any]
    ) -> Master:
        """Return the ``Master`` for a Salt state; ``context`` holds the data that all states share.

        In an orchestration, Salt sets the option ``user`` to the caller's name, such as
        ``sudo_alice``. That name may not exist as an account, and must not own the master's files.
        The option is therefore reset to the user that this process runs as.
        """
        if (command := commands.current()) and opts.get("user") == command.entry.user:
            opts = {**opts, "user": pwd.getpwuid(os.geteuid()).pw_name}
        return cls(opts, pillar, run_of(context))

    @classmethod
    def load(cls, opts: Mapping[str, Any], minion: str = "", *, is_given: bool = False) -> Master:
        """Return the master with a freshly compiled pillar.

        The cluster definition may come from a node's pillar (see ``pillar_of_node``), unless the
        caller has passed one (``is_given``).
        """
        own, pillar = compilation.of_master(opts)
        compile_pillar = functools.partial(compilation.compiled, own)
        source = ""
        if not is_given:
            folder = Path(own["conf_file"]).parent
            source, theirs = pillar_of_node(compile_pillar, folder, pillar, minion)
            if source:
                pillar.pop("kvmha", None)
                pillar |= {DOCUMENT: theirs.get("kvmha"), "_errors": theirs.get("_errors")}
        return cls(own, pillar, Run(began=time.monotonic()), source=source)

    @property
    def world(self) -> World:
        """The interface to the minions and the clock: real, or simulated."""
        return self.simulation or SaltWorld(self.opts)

    def wait(self, missing: Callable[[], str], *, timeout: float, interval: float = 1.0) -> None:
        """Poll ``missing``, which describes an unmet condition, until it returns an empty string.

        Raises TimedOut after ``timeout`` seconds.
        """
        clock, pause = self.world.clock, self.world.pause
        reason = ""

        def ask() -> str:
            nonlocal reason
            return (reason := missing())

        with progress.awaiting(lambda: reason.partition("\n")[0]):
            eventually(ask, timeout=timeout, interval=interval, clock=clock, pause=pause)

    def call(self, function: Callable[..., R], **kwargs: Any) -> R:
        """Call ``function`` with this master, and the error handling of ``user_errors``."""
        salt = {"__opts__": self.opts, "__pillar__": self.pillar}
        changes = function.__name__.endswith("apply")
        return guard(functools.partial(function, self), salt, changes=changes)(**kwargs)

    def converged(
        self,
        name: str,
        plan: Callable[..., dict[str, Any]],
        apply: Callable[..., dict[str, Any]],
        *,
        allow: str,
        **kwargs: Any,
    ) -> dict[str, Any]:
        """Implement a Salt state with the functions ``plan`` and ``apply``; see ``converge``.

        Both functions are called with this master and ``kwargs``. ``apply`` also gets the plan's
        digest, as ``expect``. Returns the state's result.
        """
        return converge(
            name,
            plan=lambda: self.call(plan, **kwargs),
            apply=lambda digest: self.call(apply, expect=digest, **kwargs),
            test=self.opts["test"],
            allow=allow,
        )

    def cluster(self, spec: Mapping[str, Any] | str | None) -> tuple[str, ClusterSpec]:
        """Return the digest by which nodes identify the pillar, and the parsed cluster spec."""
        digest, cluster = own_pillar(self.opts["id"], self.pillar, spec)
        pki.refuse_unverifiable(self.opts, [node.minion_id for node in cluster.nodes])
        if command := commands.current():
            command.works_on(cluster, self.pillar)
        return digest, cluster

    def in_service(self, cluster: ClusterSpec) -> list[str]:
        """Return the names of the nodes that take part in this run."""
        return [node.name for node in cluster.nodes if node.name not in self.run.out]

    def document(self, spec: Mapping[str, Any] | str | None) -> Mapping[str, Any]:
        """Return the raw cluster definition: ``spec``, or by default the master's pillar."""
        return own_document(self.pillar, spec)

    def document_of_run(self) -> dict[str, Any]:
        """Return pillar data that passes this run's cluster definition to an orchestration."""
        return {DOCUMENT: self.pillar[DOCUMENT]} if self.pillar.get(DOCUMENT) else {}

    def sealed_document(self, minions: Collection[str]) -> dict[str, str]:
        """Return the deployed document of a ``fallback``, encrypted for each of ``minions``."""
        assert self.fallback
        keys, document = self.fallback.keys, self.document(None)
        return {
            minion: keys.with_minion(self.opts, minion).seal_order(document)
            for minion in self.fallback.minions.intersection(minions)
            if pki.accepted(self.opts, minion).exists()
        }

    def require_pillar(self, work: str) -> None:
        """Raise Refused if the pillar has an error, since ``work`` would apply it."""
        if self.fallback:
            raise Refused(f"{work} needs a correct pillar:\n{self.fallback.errors}")

    @property
    def config_folder(self) -> Path:
        """The folder of the master's configuration, where keys and names of nodes are kept."""
        return Path(self.opts["conf_file"]).parent

    def folder_of(self, cluster: ClusterSpec) -> Path:
        """Return the folder with the key, the backups and the records of ``cluster``."""
        return members.folder_of(self.config_folder, cluster)

    def keep(self, cluster: ClusterSpec, name: str, record: object) -> None:
        """Write ``record`` as JSON to the file ``name`` in the cluster's folder on the master."""
        data, owner = records.text_of(record, sort_keys=True).encode(), self.opts.get("user", "")
        authkey.keep(self.folder_of(cluster) / name, data, mode=0o600, owner=owner)

    def record(self, cluster: ClusterSpec, name: str, kind: type[R], hint: str = "") -> R | None:
        """Read the file ``name`` written by ``keep``; None if missing. See ``records.parse``."""
        path = self.folder_of(cluster) / name
        return records.parse(kind, files.read(path), path, hint=hint)

    def cached(self, cluster: ClusterSpec, name: str, kind: type[R]) -> R | None:
        """Read the cache file ``name`` written by ``keep``; None if it is missing or damaged."""
        path = self.folder_of(cluster) / name
        return records.parse_cache(kind, files.read(path), path)

    def sync(self, cluster: ClusterSpec, nodes: Collection[str]) -> None:
        """Sync kvmha's modules to ``nodes``. Running processes keep the code they have loaded."""
        minions = [node.minion_id for node in cluster.nodes if node.name in nodes]
        self.sync_minions(minions, cluster.deadlines.answer // SECOND)

    def sync_minions(self, minions: list[str], seconds: int = 30) -> None:
        """Sync kvmha's modules to the minions with these IDs, waiting up to ``seconds``."""
        if minions:
            with progress.awaiting(lambda: "the minions fetch kvmha's modules"):
                upkeep(Upkeep.MODULES, lambda: self.world.sync(minions, seconds))

    @property
    def salt_version(self) -> str:
        """The version of Salt on the master."""
        return str(self.opts["grains"].get("saltversion", ""))

    def progress(self, text: str, jid: str = "") -> None:
        """Print a progress line to standard error. With a job's ``jid``, also fire an event."""
        if self.run.began is None:
            self.run.began = self.world.clock()
        if not self.opts.get("quiet"):
            progress.say(text, self.world.clock() - self.run.began)
        if jid:
            self.send_event(f"salt/run/{jid}/progress", {"message": text})

    def send_event(self, tag: str, data: dict[str, Any]) -> None:
        """Put an event on the master's bus."""
        from salt.utils.event import get_master_event  # noqa: PLC0415

        with get_master_event(self.opts, self.opts["sock_dir"], listen=False) as bus:
            bus.fire_event(data, tag)
