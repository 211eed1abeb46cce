"""For a task that release 1.1 began before an upgrade: it imports this path only when it fails.

That process has the old library in memory, so another one posts the message. Nothing else is here.
"""

import sys
from pathlib import Path

from kvmha.core.runner import Runner

_POST = """
import sys
sys.path[:0] = sys.argv[3:]
from kvmha.stack.notifications.outbox import post
post(*sys.argv[1:3])
"""


def post(kind: str, sentence: str) -> None:
    """Have the watcher send ``sentence``."""
    path = [str(Path(__file__).parents[2]), *sys.path]
    Runner().run([sys.executable, "-c", _POST, kind, sentence, *path], ok=None)
