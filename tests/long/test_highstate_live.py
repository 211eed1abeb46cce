"""From a saved form to a cluster: bare hosts whose highstates nobody coordinates.

The lab's master has the settings of SUSE Multi-Linux Manager, see ``tests.salt.managed``.
"""

from __future__ import annotations

import json
from concurrent.futures import ThreadPoolExecutor

import pytest

from lab import guest
from tests.cluster.story import Story
from tests.salt import managed

pytestmark = [pytest.mark.lab, pytest.mark.sequence]

FIRST, SECOND, LATE = "ha-host1", "ha-host2", "ha-host3"
MASTER_ID = """
import os, salt.config
print(salt.config.master_config(os.environ["SALT_CONFIG_DIR"] + "/master")["id"])
"""


@pytest.fixture(scope="module", autouse=True)
def manage(story: Story) -> None:
    """Make the lab's master a managed server with a saved form; the master itself reads it, too."""
    lab, root = story.lab, story.lab.paths.salt / "server"
    if not root.exists():
        managed.lay_out(root, lab.paths.salt_etc)
        managed.take_over(lab.paths.salt_etc / "master")
        image = root / "srv/salt/kvmha-lab/heartbeat.img"
        image.parent.mkdir()
        image.write_bytes(guest.boot_sector())
    master = lab.master.run(["python", "-c", MASTER_ID]).stdout.strip()
    document = story.spec
    document["vms"][0]["migrate"] = True
    managed.save_form(root, [*(node.name for node in lab.nodes), master], document)
    lab.master.kill()
    lab.wait_minions()


@pytest.mark.disrupts(hosts=1)
def test_hosts_that_start_when_they_like_end_in_one_validated_cluster(story: Story) -> None:
    """One of them is off until the first has done all that it can do without it."""
    lab = story.lab
    lab.node(LATE).run("sync")  # or its minion forgets the master's key, and never trusts it again
    lab.off(LATE)
    with ThreadPoolExecutor() as pool:
        early = pool.submit(story.highstate, FIRST, SECOND)
        story.until(lambda: early.done() or story.succeeds(FIRST, "systemctl is-active pacemaker"))
        assert not early.done(), early.result()
        lab.on(LATE)
        lab.wait_minions()
        late = pool.submit(story.highstate, LATE)
        assert {*early.result(), *late.result()} == {FIRST, SECOND, LATE}
    members = lab.paths.salt_etc / "kvmha/alpha/members.json"
    assert json.loads(members.read_text()) == [FIRST, SECOND, LATE]
    validate = "salt-run --out=json -l quiet state.orchestrate_single kvmha.validated it"
    output = lab.master.run(validate).stdout
    assert '"result": true' in output, output
    lab.master.run("salt-run -l quiet kvmha.migration_matrix")


def test_repeated_highstates_are_quiet(story: Story) -> None:
    before = story.fingerprint(), story.daemons()
    assert story.highstate_changes() == {node.name: [] for node in story.nodes}
    assert (story.fingerprint(), story.daemons()) == before
