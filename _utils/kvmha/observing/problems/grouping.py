"""Group problems by node."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import replace

from kvmha.core.errors import Problem, texts
from kvmha.stack.resources.retries import ACTION_FAILED, GIVEN_UP


def grouped(problems: Iterable[Problem], nodes: Collection[str]) -> list[str]:
    """Return the lines of ``by_node``."""
    return texts(by_node(problems, nodes))


def by_node(problems: Iterable[Problem], nodes: Collection[str]) -> list[Problem]:
    """Return ``problems`` in groups by node; a shared problem appears once, with all names.

    Failed actions come first, above all those not tried again: they may have caused the rest.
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
