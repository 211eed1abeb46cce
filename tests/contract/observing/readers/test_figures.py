"""The NAS in a node's figures. A folder stands in for it."""

from __future__ import annotations

import os

import pytest

from kvmha.core.runner import Runner
from kvmha.observing.facts.figures import Space
from kvmha.observing.readers import figures
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pillar import load


@pytest.mark.filterwarnings("ignore:.*fork")
def test_only_a_child_touches_the_nas(example, changed, tmp_path, monkeypatch):
    nas = str(tmp_path / "nas")
    here = NodeContext(
        Runner(), load(changed(example("demo"), {"vm_backups.directory": nas})), "ha-host1"
    )
    assert nas not in figures.figures(here).space
    monkeypatch.setattr(figures, "_of_folder", lambda path: {path: Space(os.getpid(), 0)})
    assert figures.figures(here).space[nas] != Space(os.getpid(), 0)
