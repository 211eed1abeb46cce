"""A test message takes the way of a real one: through the outbox and the node's service."""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path

from kvmha.core.errors import KvmhaError, TimedOut
from kvmha.core.plan import DEPLOY
from kvmha.core.wait import eventually
from kvmha.stack.host import services
from kvmha.stack.node_calls import NodeContext, acts
from kvmha.stack.notifications import outbox
from kvmha.stack.notifications.desired import UNIT, Settings
from kvmha.unattended.watcher.delivery import TIMEOUT


@acts
def send_test(here: NodeContext) -> dict[str, str]:
    """Send a test to each recipient; return recipient -> error, empty where it was delivered."""
    wanted = here.cluster.notifications
    try:
        settings = outbox.read_settings(outbox.ROOT)
        if not settings or settings.notifications != wanted:
            raise KvmhaError("the pillar's notifications are not deployed here", hint=DEPLOY)
        if not services.is_active(here.runner, UNIT):
            raise KvmhaError(f"the service {UNIT} is not running", hint=DEPLOY)
    except KvmhaError as error:
        return dict.fromkeys(wanted.recipients, str(error))
    return deliveries(settings, outbox.ROOT)


def deliveries(settings: Settings, root: Path) -> dict[str, str]:
    """Post a test, and wait for its first delivery to each recipient. It is not retried."""
    sentence = f"This is a test from {settings.node}."
    recipients = settings.notifications.recipients
    tests = {to: outbox.compose(settings, "test", sentence, to) for to in recipients}

    def waiting() -> dict[str, str]:
        ours = {test.id for test in tests.values()}
        return {item.to: item.error for item in outbox.messages(root) if item.id in ours}

    for test in tests.values():
        outbox.store(test, root)
    with suppress(TimedOut):
        limit = 2 * TIMEOUT * (len(tests) + 1)
        eventually(
            lambda: "" if all(waiting().values()) else "waiting", timeout=limit, interval=0.2
        )
    late = f"no result in time (hint: journalctl -u {UNIT})"
    errors = {to: error or late for to, error in waiting().items()}
    for test in tests.values():
        outbox.remove(test, root)
    return {to: errors.get(to, "") for to in recipients}
