"""The wheel, pip with Git, and the RPM each build the demo's cluster, and prove its failover.

The lab's master is cut off from this checkout first.
"""

from __future__ import annotations

import json
from pathlib import Path

import pytest
import yaml

from lab.api import Lab
from lab.model import CHECKOUT
from tests.cluster.story import Story
from tests.salt import managed
from tests.support.installation import block, build_rpm, install, install_wheel, repository

pytestmark = pytest.mark.lab


def without_checkout(lab: Lab) -> None:
    path = lab.paths.salt_etc / "master"
    settings = json.loads(path.read_text())
    del settings["ext_pillar"]
    own = {key: value for key, value in settings.items() if str(CHECKOUT) not in str(value)}
    path.write_text(json.dumps(own))
    for link in filter(Path.is_symlink, list((lab.paths.salt / "srv/salt").iterdir())):
        link.unlink()


def restart(lab: Lab) -> None:
    lab.master.kill()
    lab.wait_minions()


def serve(lab: Lab, site: Path) -> None:
    """Add ``site`` to Salt's packages, for this lab alone, and go on as the manual says."""
    (packages,) = Path(lab.spec.venv).glob("lib/*/site-packages")
    lab.master.run(f"mount -t overlay -o lowerdir={site}:{packages} overlay {packages}")
    roots = block("kvmha/_salt").replace("/opt/saltstack/salt/extras-3.10", str(site))
    roots = roots.replace("/srv/salt", str(lab.paths.salt / "srv/salt"))
    (lab.paths.salt_etc / "master.d/kvmha.conf").write_text(roots + block("ext_pillar:"))
    restart(lab)
    for command in block("systemctl restart").splitlines()[1:]:
        lab.master.run(command.removeprefix("# "))


def wheel(lab: Lab, folder: Path) -> list[str]:
    serve(lab, install_wheel(folder))
    return []


def pip_from_git(lab: Lab, folder: Path) -> list[str]:
    serve(lab, install(f"git+{repository(folder / 'source')}", folder))
    return []


def rpm(lab: Lab, folder: Path) -> list[str]:
    managed.lay_out(lab.paths.salt, lab.paths.salt_etc, build_rpm(CHECKOUT, folder))
    managed.take_over(lab.paths.salt_etc / "master")
    document, names = Story(lab).spec, [it.name for it in lab.nodes]
    fields = {key: document[key] for key in ("cluster", "nodes", "fencing")}
    rest = {key: value for key, value in document.items() if key not in fields}
    managed.save_form(lab.paths.salt, names, fields | {"yaml": yaml.safe_dump({"kvmha": rest})})
    restart(lab)
    return [f"minion={names[0]}"]


@pytest.mark.parametrize("installation", [wheel, pip_from_git, rpm])
@pytest.mark.disrupts(hosts=1)
def test_an_installation_runs_the_main_job(story, installation, tmp_path):
    lab = story.lab
    without_checkout(lab)
    assert lab.master.run("salt-run kvmha.plan", check=False).stdout.count("not available")
    arguments = installation(lab, tmp_path)
    assert story.deploy(*arguments)["changes"]
    assert story.guest("web1").wait().journal == "intact"
    assert sorted(node.state()["boots"] for node in lab.nodes) == [1, 1, 2], "one was fenced"
    assert story.deploy(*arguments)["changes"] == 0
