"""The screen of ``kvmha.watch`` while a drill kills a VM, and what Pacemaker knows of it after."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from lab import control, saltmaster
from lab.shell import PATIENCE
from tests.cluster.story import Story
from tests.long.test_drills_live import begun
from tests.support.terminal import Terminal

pytestmark = pytest.mark.lab

FAILURES = "crm_mon --one-shot --inactive --include=none,failures"


@contextmanager
def screen(story: Story) -> Iterator[Terminal]:
    """Yield the watch behind a terminal, as an administrator of the lab's master starts it.

    It is ended as by Ctrl-C, which has to leave no word of a mistake.
    """
    known = saltmaster.environment(story.lab.spec).items()
    env = {key: value for key, value in known if os.environ.get(key) != value}
    inside = control.inside(story.lab.paths)
    # A look that is given up still runs on the nodes, and eight guests leave them no CPU for two.
    argv = [*inside, "salt-run", "-l", "quiet", "kvmha.watch", "interval=1", "silent=120"]
    with Terminal(*argv, lines=45, columns=130, env=env) as watch:
        try:
            yield watch
        finally:
            story.lab.master.run("pkill -INT -f '[k]vmha.watch'")
            # It cannot end while its terminal is full.
            story.until(lambda: watch.read() and watch.process.poll() is not None)
        assert "Traceback" not in watch.read()


@pytest.mark.disrupts(vms=["db1"])
def test_a_drill_is_followed_on_the_screen_and_its_failure_is_forgotten(story: Story) -> None:
    story.until(story.is_whole)
    with screen(story) as watch:
        watch.until("ha-host1", "ha-host2", "ha-host3", "heartbeat", timeout=PATIENCE)
        with begun(story, "kill_guest") as run:
            story.until(lambda: "kill_guest, " in watch.text(), during=run)
            watch.until_said("is gone from", timeout=PATIENCE)
            story.until(lambda: "vm-" in story.nodes[0].run(FAILURES).stdout)
            watch.until_said("kill a guest: kill_guest", timeout=PATIENCE)
            print(watch.text())
            watch.until_said("passed", timeout=PATIENCE)
            print(watch.text())
    assert "vm-" not in story.nodes[0].run(FAILURES).stdout
