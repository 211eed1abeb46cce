"""Reading observations: which nodes are silent, and aspects that could not be seen."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Any

from kvmha.core.errors import Problem, texts
from kvmha.pacemaker.retries import ACTION_FAILED, GIVEN_UP

Observations = Mapping[str, Mapping[str, Any] | None]

# What is raised on reading an answer that has another form.
NONSENSE = (AttributeError, LookupError, TypeError, ValueError)


def invalid(error: Exception) -> dict[str, str]:
    """Return what stands for an answer whose reading raised ``error``."""
    return {"error": f"invalid response: {type(error).__name__}: {error}"}


def readable(observations: Observations, check: Callable[[Observations], Any]) -> dict[str, Any]:
    """Return ``observations`` with an error in the place of each answer that ``check`` cannot read.

    A node that was taken over, or has another release, must not hide what the others say.
    """

    def nonsense(views: Observations) -> dict[str, str]:
        try:
            check(views)
        except NONSENSE as error:
            return invalid(error)
        return {}

    known = {node: nonsense({node: answer}) or answer for node, answer in observations.items()}
    for node in known:  # what shows only beside the answers of others
        if (error := nonsense(known)) and not nonsense({**known, node: None}):
            known[node] = error
    return known


def silent(observations: Observations) -> list[Problem]:
    """Return a problem for every node that did not answer."""
    hint = "check that the host is up and salt-minion is running"
    return [
        Problem(node, "its minion does not respond", hint, "NODE_SILENT")
        for node, answer in observations.items()
        if answer is None
    ]


def broken(observations: Observations, *aspects: str) -> list[Problem]:
    """Return a problem for every node whose answer, or one of its ``aspects``, is an error."""
    return [
        Problem(node, str(part["error"]), code="UNOBSERVED")
        for node, answer in observations.items()
        for part in (answer, *map((answer or {}).get, aspects))
        if isinstance(part, Mapping) and "error" in part
    ]


def values(observations: Observations, aspect: str) -> Iterator[tuple[str, Any]]:
    """Yield node and what it sees of ``aspect``, where it could be seen."""
    for node, answer in observations.items():
        if answer is None or "error" in answer or aspect not in answer:
            continue
        value = answer[aspect]
        if not (isinstance(value, Mapping) and "error" in value):
            yield node, value


def grouped(problems: Iterable[Problem], nodes: Collection[str]) -> list[str]:
    """Return the lines of ``by_node``."""
    return texts(by_node(problems, nodes))


def by_node(problems: Iterable[Problem], nodes: Collection[str]) -> list[Problem]:
    """Return ``problems`` in groups by node; what several have is said once.

    That then begins with all their names. What is of no single node comes as it is. Actions that
    failed come first, above all those not tried again: the rest may only follow from them.
    """
    causes = {GIVEN_UP: 0, ACTION_FAILED: 1}
    problems = sorted(problems, key=lambda problem: causes.get(problem.code, 2))
    nodes_with: dict[Problem, list[str]] = {}
    for problem in problems:
        is_of_node = problem.place in nodes
        names = nodes_with.setdefault(replace(problem, place="") if is_of_node else problem, [])
        if is_of_node and problem.place not in names:
            names.append(problem.place)
    groups: dict[str, list[Problem]] = {}
    for problem, names in nodes_with.items():
        place = ", ".join(names)
        groups.setdefault(place, []).append(replace(problem, place=place or problem.place))
    return [problem for group in groups.values() for problem in group]
