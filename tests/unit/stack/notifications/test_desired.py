"""An adopted cluster gets the watcher only when its pillar needs it."""

from __future__ import annotations

from kvmha.core import files
from kvmha.stack.notifications import notifications
from kvmha.stack.notifications.desired import SETTINGS
from kvmha.stack.pillar import load

MAIL = {"mail": {"to": ["ops@example.com"], "server": "example.com", "sender": "a@example.com"}}


def test_the_watcher_is_one_of_the_services(example, tmp_path):
    def is_wanted(**changes):
        adopted = example("lab") | {"as_found": ["services"], "vms": [], "validate": {}}
        return notifications.is_wanted(load(adopted | changes), tmp_path)

    assert not is_wanted()
    assert is_wanted(as_found=["sbd"])
    assert is_wanted(vms=example("lab")["vms"])
    assert is_wanted(notifications=MAIL)
    files.write(files.below(tmp_path, SETTINGS), "{}")
    assert is_wanted(), "former recipients and their passwords must be removed"
