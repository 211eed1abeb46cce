"""The types that describe a deployment's steps on the nodes. See ADR 50."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import KW_ONLY, field
from enum import Enum, auto
from typing import TYPE_CHECKING, Any

from kvmha.core.immutable import immutable

if TYPE_CHECKING:
    from kvmha.stack.handlers import Handler, StepContext


class Kind(Enum):
    """The kinds of deployment steps that the planner or other steps refer to."""

    OTHER = auto()
    LIBVIRT = auto()  # libvirt's settings
    MIGRATION_KEYS = auto()
    RESCAN = auto()
    START = auto()  # of the cluster services
    RESTART = auto()
    CIB = auto()
    VOLUME = auto()  # creates or extends a logical volume
    ACTIVE_VOLUMES = auto()
    FILESYSTEM = auto()
    DOMAIN = auto()  # the files of one VM
    DISKS = auto()  # of running VMs
    LIVE = auto()  # other changes to running VMs


class Cause(Enum):
    """Findings in a plan that trigger further deployment steps."""

    RUNNING_VM = auto()  # the files of a running VM change
    STOPPED_VM = auto()  # those of a new or stopped VM change
    IMPACT = auto()  # a resource moves or stops


Trigger = Kind | Cause | str  # a string is the name of a stage that has changes


@immutable
class NodeStep:
    """A deployment step on the nodes, with the ID ``id``. ``handler`` plans and applies it.

    An SLS renders the step as a call of the Salt state function ``state`` with ``arguments``. That
    function uses the same handler. A step without a handler has no plan. ``allow`` is the
    disruption that needs no permission. The step runs only after the steps in ``needs`` have
    succeeded.

    If ``is_once`` is set, only the leader node runs the step. ``disks`` lists the disks that must
    be present before the step can be planned. ``reads_storage`` means that planning may block on a
    shared filesystem. ``is_partial`` means that another step's plan includes this step's changes.

    ``drift`` is the name under which the cluster status reports that the step has drifted from the
    pillar. If ``is_slow`` is set, the status checks that only on request.

    A step runs on the nodes where its plan has changes. It runs on all nodes if the deployment's
    plan contains one of the triggers in ``due_with``. If ``affects_all`` is set, a change in this
    step makes every step run.
    """

    id: str
    state: str
    handler: Callable[[StepContext], Handler] | None = None
    arguments: Mapping[str, Any] = field(default_factory=dict)
    _: KW_ONLY
    kind: Kind = Kind.OTHER
    allow: str = "reload"
    needs: tuple[str, ...] = ()
    is_once: bool = False
    disks: tuple[str, ...] = ()
    reads_storage: bool = False
    is_partial: bool = False
    drift: str = ""
    is_slow: bool = False
    due_with: tuple[Trigger, ...] = ()
    affects_all: bool = False


@immutable
class NodeSls:
    """The SLS ``kvmha.node.NAME``, which the orchestration applies in its state ``id``.

    The orchestration checks the cluster's health between SLS files, but a highstate does not. In a
    highstate, the SLS therefore waits for the SLS files and step IDs listed in ``needs``. An SLS
    that the cluster does not use can still be applied by itself.

    ``is_foreseen`` means that no earlier step can add work to this SLS, so that it can be skipped
    if its plan is empty.
    """

    id: str
    name: str
    steps: tuple[NodeStep, ...]
    _: KW_ONLY
    needs: tuple[str, ...] = ()
    is_used: bool = True
    is_foreseen: bool = False

    @property
    def sls(self) -> str:
        """The full SLS name, as passed to ``state.apply``."""
        return f"kvmha.node.{self.name}"

    @property
    def is_once(self) -> bool:
        """Whether only the leader node applies this SLS."""
        return all(step.is_once for step in self.steps)


def before_start(listed: Sequence[NodeStep]) -> Sequence[NodeStep]:
    """Return the first steps: those that configure a node before its cluster services start."""
    return listed[: [step.kind for step in listed].index(Kind.START)]
