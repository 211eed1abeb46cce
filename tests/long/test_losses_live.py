"""A run that loses a minion, then a node, is continued to the end."""

from __future__ import annotations

from contextlib import ExitStack

import pytest

from lab.shell import PATIENCE
from tests.cluster.story import Story, background
from tests.long.day_two import log

pytestmark = pytest.mark.lab


@pytest.mark.disrupts(hosts=2)
def test_run_that_loses_a_minion_and_a_node_is_continued_to_the_end(story: Story) -> None:
    """Whether a run ends with what it lost depends on the moment; the next one goes on."""
    with ExitStack() as held:
        run = held.enter_context(background(story.start("state.orchestrate", "kvmha")))
        story.until(lambda: story.succeeds("ha-host2", "pgrep -x pacemakerd"), during=run)
        story.nodes[1].run("systemctl kill -s KILL salt-minion")
        story.until(lambda: run.poll() is not None or story.has_dlm())
        if run.poll() is not None:
            assert run.returncode and "Traceback" not in log(story), log(story)
            story.nodes[1].run("systemctl restart salt-minion")
            story.lab.wait_minions()
            run = held.enter_context(background(story.start("state.orchestrate", "kvmha")))
            story.until(story.has_dlm, during=run)
        story.lab.kill("ha-host3")
        run.wait(timeout=PATIENCE)
    assert "Traceback" not in log(story), log(story)
    story.lab.node("ha-host3").wait()
    story.nodes[1].run("systemctl restart salt-minion")
    story.lab.wait_minions()
    story.deploy()
    assert story.is_whole() and story.host_of("web1")
    assert story.deploy()["changes"] == 0
