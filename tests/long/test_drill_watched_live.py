"""The screen of ``kvmha.watch`` while a drill kills a VM, and what Pacemaker knows of it after."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from lab import control, saltmaster
from tests.cluster.drilling import SLOW
from tests.cluster.story import Story
from tests.long.test_drills_live import begun
from tests.terminal import Terminal

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1800)]

FAILURES = "crm_mon --one-shot --inactive --include=none,failures"


@contextmanager
def screen(story: Story) -> Iterator[Terminal]:
    """Yield the watch behind a terminal, as an administrator of the lab's master starts it.

    It is ended as by Ctrl-C, which has to leave no word of a mistake.
    """
    known = saltmaster.environment(story.lab.spec).items()
    env = {key: value for key, value in known if os.environ.get(key) != value}
    inside = control.inside(story.lab.paths)
    argv = [*inside, "salt-run", "-l", "quiet", "kvmha.watch", "interval=1", SLOW]
    with Terminal(*argv, lines=45, columns=130, env=env) as watch:
        try:
            yield watch
        finally:
            story.lab.master.run("pkill -INT -f '[k]vmha.watch'")
            # It cannot end while its terminal is full.
            story.until(lambda: watch.read() and watch.process.poll() is not None, timeout=60)
        assert "Traceback" not in watch.read()


def test_a_drill_is_followed_on_the_screen_and_its_failure_is_forgotten(breadth: Story) -> None:
    breadth.until(breadth.is_whole)
    with screen(breadth) as watch:
        watch.until("ha-host1", "ha-host2", "ha-host3", "heartbeat", timeout=90)
        with begun(breadth, "kill_guest") as run:
            breadth.until(lambda: "kill_guest, " in watch.text(), during=run)
            watch.until_said("is gone from", timeout=300)
            breadth.until(lambda: "vm-" in breadth.nodes[0].run(FAILURES).stdout, timeout=60)
            watch.until_said("kill a guest: kill_guest", timeout=600)
            print(watch.text())
            watch.until_said("passed", timeout=600)
            print(watch.text())
    assert "vm-" not in breadth.nodes[0].run(FAILURES).stdout
