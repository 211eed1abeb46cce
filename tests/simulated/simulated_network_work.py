"""How a simulated node takes the announcement of network work."""

from __future__ import annotations

from tests.simulated.simulated_node import Node


class NodeWithNetworkWork(Node):
    """A node on which the announced time does not run out."""

    def network_work__seconds_left(self) -> int | None:
        return self.host.network_work

    def network_work__begin(self, seconds: int) -> None:
        self.host.network_work = seconds

    def network_work__end(self) -> None:
        self.host.network_work = None
