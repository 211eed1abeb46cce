"""Validates the CIB's resource parameters against the metadata of the installed agents."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Any

from kvmha.core import typed_values
from kvmha.core.errors import Problem
from kvmha.core.plan import Change
from kvmha.stack.pacemaker import options as pacemaker_options
from kvmha.stack.pacemaker.agents import AgentUse, Catalogue
from kvmha.stack.pacemaker.cib.types import Judgement
from kvmha.stack.pacemaker.options import FENCING_DEVICE, META_ATTRIBUTES, PROPERTIES, Vocabulary
from kvmha.stack.resources.agents import (
    controld,
    filesystem,
    lvmlockd,
    retry,
    storage_watch,
    uplink_watch,
    virtual_domain,
)
from kvmha.stack.resources.fencing import RESERVATION_AGENT

_PRIMITIVES = ("primitive", "template")
# kvmha's agents are planned before they are installed: use the stock agent's metadata, if any.
_DESCRIBED_BY = {
    retry.AGENT: "",
    virtual_domain.AGENT: virtual_domain.STOCK,
    filesystem.AGENT: filesystem.STOCK,
    controld.AGENT: controld.STOCK,
    lvmlockd.AGENT: lvmlockd.STOCK,
    storage_watch.AGENT: "",
    uplink_watch.AGENT: "",
    f"stonith:{RESERVATION_AGENT}": "",
}


class ParameterChecker:
    """Compares and validates resource parameters by the types in the agents' metadata.

    With ``refuse=False``, invalid parameters produce notes instead of errors.
    """

    def __init__(self, catalogue: Catalogue, *, refuse: bool = True) -> None:
        self._catalogue = catalogue
        self._refuse = refuse

    def same(self, owner: Any, name: str, value: str, other: str) -> bool:
        """Return True if two values of a parameter are equal by its type, or else as text."""
        agent = _agent(owner)
        metadata = self._catalogue.metadata(agent) if agent else None
        known = metadata.parameters.get(name) if metadata else None
        if known is None and agent.startswith("stonith:"):
            known = FENCING_DEVICE.option(name)
        return typed_values.same(known, value, other) if known else value == other

    def check(self, root: Any, changes: Iterable[Change]) -> Judgement:
        """Validate the CIB objects that ``changes`` affect; return the problems and the notes.

        The notes include each agent whose parameters could not be checked, with the reason.
        """
        touched = {"/".join(change.address.split("/")[:2]): change for change in changes}
        checked = self._catalogue.check(list(_agent_uses(root, touched)))
        problems = [
            problem for problem in checked.problems if _object_address(problem.place) in touched
        ]
        for vocabulary, place, options in _touched_options(root, touched):
            problems += _drop_unknown_names(vocabulary.problems(options, place))
        notes = list(checked.notes)
        notes += [f"unchecked: {agent}: {why}" for agent, why in checked.unchecked.items()]
        if self._refuse:
            return tuple(problems), tuple(notes)
        return (), (*notes, *(f"unusual: {problem}" for problem in problems))


def _object_address(place: str) -> str:
    return "/".join(place.split("/")[:2])


def _agent_uses(root: Any, touched: Iterable[str]) -> Iterator[AgentUse]:
    """Yield all primitives that share an agent with a changed one, to check unique parameters."""
    primitives = [primitive for primitive in root.iter(*_PRIMITIVES) if _agent(primitive)]
    agents = {_agent(primitive) for primitive in primitives if _address(primitive) in touched}
    for primitive in primitives:
        if _agent(primitive) in agents and primitive.tag == "primitive":
            ops = tuple(
                (op.get("name", ""), dict(op.attrib)) for op in primitive.iterfind("operations/op")
            )
            yield AgentUse(
                f"{_address(primitive)}/param",
                primitive.get("id", ""),
                _agent(primitive),
                _parameters(primitive),
                ops,
            )


def _address(primitive: Any) -> str:
    return f"cib:{primitive.tag}/{primitive.get('id')}"


def _agent(primitive: Any) -> str:
    """Return a primitive's agent as ``class:provider:type``, from its template if it uses one."""
    owner = _template(primitive) if primitive.get("template") else primitive
    if owner is None:
        return ""
    parts = [owner.get(name) for name in ("class", "provider", "type")]
    agent = ":".join(part for part in parts if part)
    return _DESCRIBED_BY.get(agent, agent)


def _template(primitive: Any) -> Any:
    templates = primitive.getroottree().xpath("//template[@id=$i]", i=primitive.get("template"))
    return templates[0] if templates else None


def _parameters(primitive: Any) -> dict[str, str]:
    params: dict[str, str] = {}
    template = _template(primitive) if primitive.get("template") else None
    for owner in (template, primitive):
        for nvset in owner.iterfind("instance_attributes") if owner is not None else ():
            for pair in _dereference(nvset).iterfind("nvpair"):
                target = _dereference(pair)
                name = pair.get("name") or target.get("name") or ""
                params[name] = target.get("value") or ""
    is_vm = (primitive.get("provider"), primitive.get("type")) == ("kvmha", "VirtualDomain")
    own = virtual_domain.OWN_PARAMS if is_vm else ()
    return {name: value for name, value in params.items() if name not in own}


def _dereference(element: Any) -> Any:
    """Return the element that ``id-ref`` names, or ``element`` itself."""
    reference = element.get("id-ref")
    elements = element.getroottree().xpath("//*[@id=$i]", i=reference) if reference else []
    return elements[0] if elements else element


def _touched_options(
    root: Any, touched: Iterable[str]
) -> Iterator[tuple[Vocabulary, str, dict[str, str]]]:
    """Yield the cluster properties and resource defaults whose addresses are in ``touched``.

    For each attribute set, this yields the schema of its options, their address prefix (such as
    ``cib:property``), and their values by name.
    """
    for path, vocabulary, place in (
        ("crm_config/cluster_property_set", PROPERTIES, "cib:property"),
        ("rsc_defaults/meta_attributes", META_ATTRIBUTES, "cib:rsc_defaults"),
    ):
        for nvset in root.iterfind(f"configuration/{path}"):
            values = {
                pair.get("name", ""): pair.get("value") or ""
                for pair in nvset.iterfind("nvpair")
                if f"{place}/{pair.get('name')}" in touched
            }
            yield vocabulary, place, values


def _drop_unknown_names(problems: Iterable[Problem]) -> list[Problem]:
    """Drop the problems about unknown option names, unless a name looks like a typo.

    Such an option is user-defined: Pacemaker keeps and ignores it.
    """
    return [
        problem for problem in problems if problem.code != pacemaker_options.UNKNOWN or problem.hint
    ]
