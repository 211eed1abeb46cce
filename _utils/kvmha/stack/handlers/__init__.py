"""The handlers, which plan and apply the steps of a deployment on a node. See ADR 50.

The table of deployment steps, the jobs and Salt's execution modules all use these handlers. Each
module of this package is imported only when it is first accessed as an attribute, such as
``handlers.lvm``: see ADR 80.
"""

from __future__ import annotations

import functools
import importlib.util
import logging
from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any, TypeVar

from kvmha.core.immutable import immutable
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.host.homes import with_current_filesystems
from kvmha.stack.node_calls import Minion
from kvmha.stack.pillar import load_own
from kvmha.stack.pillar.document import PLANNED, own_document, with_passwords

if TYPE_CHECKING:
    from kvmha.stack.handlers import (  # noqa: F401
        cib,
        corosync,
        domain,
        filesystems,
        host,
        leases,
        libvirt_host,
        libvirt_objects,
        lvm,
        migration,
        pacemaker_node,
        packages,
        restart,
        san,
        sbd,
        services,
        units,
    )
else:

    def __getattr__(name):
        if not importlib.util.find_spec(f"{__name__}.{name}"):
            raise AttributeError(name)
        return importlib.import_module(f"{__name__}.{name}")


H = TypeVar("H", bound="Handler")

log = logging.getLogger(__name__)


@immutable
class StepContext:
    """The context of a deployment step: the minion, and the cluster configuration.

    ``spec``, if given, replaces the pillar key ``kvmha``. The cluster is loaded on demand, since
    some steps also accept a partial, exported configuration, or run on a minion that is not a node.
    """

    minion: Minion
    spec: Mapping[str, Any] | None = None

    @classmethod
    def of(cls, minion: Minion) -> StepContext:
        """Return the context for a call from the master, with the master's pillar data."""
        return cls(minion, minion.document)

    @property
    def runner(self) -> Runner:
        """The object that runs commands on the minion."""
        return self.minion.runner

    @functools.cached_property
    def document(self) -> Mapping[str, Any]:
        """``spec``, or else the contents of the pillar key ``kvmha``."""
        return own_document(self.minion.pillar, self.spec)

    @functools.cached_property
    def cluster(self) -> ClusterSpec:
        """The parsed and validated cluster configuration."""
        return load_own(self.minion.pillar, self.spec)

    @property
    def for_libvirt(self) -> ClusterSpec:
        """The cluster configuration, prepared for writing libvirt's settings and domain XML.

        References to libvirt's passwords are resolved. Each VM has the filesystem that it is on
        now, even if the pillar moves it to another one.
        """
        pillar = self.minion.pillar
        return with_current_filesystems(load_own(pillar, with_passwords(self.document, pillar)))

    @property
    def node(self) -> str:
        """The name of this node; raises KvmhaError on a minion that is not a node."""
        return self.cluster.name_of_minion(self.minion.opts["id"])

    @property
    def deployment(self) -> Mapping[str, Any]:
        """The data that the master passes to the state runs of a deployment; otherwise empty.

        It includes the digest of the planned pillar, the allowed disruption and the steps to run.
        """
        decisions: Mapping[str, Any] = self.minion.pillar.get(PLANNED, {})
        return decisions


@immutable
class Handler(ABC):
    """Plans and applies one step. The fields of a subclass are the step's arguments."""

    here: StepContext

    @abstractmethod
    def plan(self) -> Plan:
        """Return the changes that the step would make."""

    @abstractmethod
    def apply(self, expect: str | None) -> Plan:
        """Make the changes and return them; raise StalePlan unless their digest is ``expect``."""

    def apply_guarded(self, expect: str | None = None) -> Plan:
        """Call ``apply``, but refuse a disruptive plan if no ``expect`` is given.

        ``expect`` is the digest of a plan, so passing it shows that the plan was reviewed.
        """
        if not expect:
            self.plan().refuse_disruptive()
        return self.apply(expect)


def unless_as_found(part: str) -> Callable[[Callable[[H], Plan]], Callable[[H], Plan]]:
    """Decorate ``Handler.plan`` to plan nothing if ``part`` is unmanaged (in ``as_found``)."""

    def decorate(plan: Callable[[H], Plan]) -> Callable[[H], Plan]:
        @functools.wraps(plan)
        def call(handler: H) -> Plan:
            if part in handler.here.cluster.as_found:
                return Plan(notes=(f"{part} is not managed, because it is listed in as_found",))
            return plan(handler)

        return call

    return decorate


def logged(done: Plan) -> Plan:
    """Write the changes of ``done`` to the minion's log, and return it."""
    for change in done.changes:
        log.info("done: %s", change.text())
    return done
