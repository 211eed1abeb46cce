"""The RPM builds the demo's cluster from a saved form, and proves its failover.

The lab's master is cut off from this checkout first.
"""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from lab.api import Lab
from lab.model import CHECKOUT
from tests.cluster.story import Story
from tests.pieces.installations import restart, without_checkout
from tests.salt import managed
from tests.support.installation import build_rpm

pytestmark = pytest.mark.lab


def rpm(lab: Lab, folder: Path) -> list[str]:
    managed.lay_out(lab.paths.salt, lab.paths.salt_etc, build_rpm(CHECKOUT, folder))
    managed.take_over(lab.paths.salt_etc / "master")
    document, names = Story(lab).spec, [it.name for it in lab.nodes]
    fields = {key: document[key] for key in ("cluster", "nodes", "fencing")}
    rest = {key: value for key, value in document.items() if key not in fields}
    managed.save_form(lab.paths.salt, names, fields | {"yaml": yaml.safe_dump({"kvmha": rest})})
    restart(lab)
    return [f"minion={names[0]}"]


@pytest.mark.disrupts(hosts=1)
def test_the_rpm_runs_the_main_job(story, tmp_path):
    lab = story.lab
    without_checkout(lab)
    arguments = rpm(lab, tmp_path)
    assert story.deploy(*arguments)["changes"]
    assert story.guest("web1").wait().journal == "intact"
    assert sorted(node.state()["boots"] for node in lab.nodes) == [1, 1, 2], "one was fenced"
    assert story.deploy(*arguments)["changes"] == 0
