"""How a simulated node sends a test notification."""

from __future__ import annotations

from tests.simulated.simulated_node import Node


class NodeWithNotifications(Node):
    """A node whose mail server refuses the user ``nobody``."""

    def notify__send_test(self) -> dict[str, str]:
        refusal = "the server responded 550 5.1.1 no such user"
        recipients = self.spec.notifications.recipients
        return {to: refusal if to.startswith("nobody@") else "" for to in recipients}
