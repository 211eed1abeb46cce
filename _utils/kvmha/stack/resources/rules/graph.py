"""Directed graphs: strongly connected components and shortest cycles, in linear time."""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Hashable, Iterable, Iterator, Mapping
from typing import TypeVar

Node = TypeVar("Node", bound=Hashable)
Graph = Mapping[Node, Collection[Node]]


def components(graph: Graph[Node]) -> list[list[Node]]:
    """Return the strongly connected components, each after all those that it leads to.

    Tarjan's algorithm, without recursion: chains of thousands of resources are fine.
    """
    number: dict[Node, int] = {}
    low: dict[Node, int] = {}
    waiting: dict[Node, None] = {}  # a stack with a fast membership test
    groups: list[list[Node]] = []
    for root in graph:
        if root in number:
            continue
        number[root] = low[root] = len(number)
        waiting[root] = None
        path: list[tuple[Node, Iterator[Node]]] = [(root, iter(graph[root]))]
        while path:
            node, following = path[-1]
            entered = _enter(following, node, number, low, waiting)
            if entered is not None:
                path.append((entered, iter(graph.get(entered, ()))))
                continue
            path.pop()
            if path:
                above = path[-1][0]
                low[above] = min(low[above], low[node])
            if low[node] == number[node]:
                groups.append(_popped(waiting, node))
    return groups


def shortest_circle(graph: Graph[Node], within: Iterable[Node]) -> list[Node]:
    """Return a shortest cycle through the first node of the component ``within``.

    That node is listed at both ends. Other nodes are not tried: any cycle will do, and this one is
    short enough to read.
    """
    inside = set(within)
    start = min(inside, key=str)
    before: dict[Node, Node] = {}
    queue = deque([start])
    while queue:
        node = queue.popleft()
        for other in graph.get(node, ()):
            if other == start:
                return [start, *_path_back(before, node, start), start]
            if other in inside and other not in before:
                before[other] = node
                queue.append(other)
    raise ValueError(f"{start} is in no circle")


def _enter(
    following: Iterator[Node],
    node: Node,
    number: dict[Node, int],
    low: dict[Node, int],
    waiting: dict[Node, None],
) -> Node | None:
    """Return the next unvisited successor, and update ``low`` for the visited ones."""
    for other in following:
        if other not in number:
            number[other] = low[other] = len(number)
            waiting[other] = None
            return other
        if other in waiting:
            low[node] = min(low[node], number[other])
    return None


def _popped(waiting: dict[Node, None], root: Node) -> list[Node]:
    members = []
    while True:
        node, _ = waiting.popitem()
        members.append(node)
        if node == root:
            return members


def _path_back(before: Mapping[Node, Node], node: Node, start: Node) -> list[Node]:
    path = []
    while node != start:
        path.append(node)
        node = before[node]
    return path[::-1]
