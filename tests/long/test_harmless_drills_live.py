"""An aborted migration and an array that returns unevenly harm nobody, unless the agents are old.

The drill's hang is the same as the lab's own: both suspend the maps of the disks.
"""

from __future__ import annotations

import base64
import gzip
from contextlib import contextmanager

import pytest

from kvmha.stack.resources.agent_install import FOLDER
from kvmha.stack.resources.agents import storage_watch, virtual_domain
from tests.cluster.drilling import SLOW, assert_nothing_left, assert_passed, drill, steps
from tests.cluster.storage_loss import recover
from tests.long.day_two import edited
from tests.support.real.watching_hosts import released

pytestmark = pytest.mark.lab

QEMU = "pgrep -f '[g]uest=' || true"


@pytest.fixture
def vm(story):
    """The VM that the drill migrates."""
    return next(each["name"] for each in story.spec["vms"] if each.get("migrate", True))


@pytest.fixture(autouse=True)
def _healthy(story):
    status = f"salt-run kvmha.status {SLOW}"
    story.until(lambda: not story.lab.master.run(status, check=False).returncode)


def run(story, name, *words):
    return drill(story, name, f"confirm={story.spec['cluster']['name']}", *words)


def failure(found):
    """Return the steps of a drill that has begun and has not passed."""
    assert "record" in found, found["problems"]
    print(steps(found))
    assert found["record"]["verdict"] in ("failed", "broken")
    return steps(found)


@contextmanager
def released_agent(story, agent):
    def install(script):
        path = FOLDER / agent.AGENT.rpartition(":")[2]
        packed = base64.b64encode(gzip.compress(script.encode())).decode()
        for node in story.nodes:
            node.run(
                f"echo {packed} | base64 -d | gunzip > {path}.new && chmod 755 {path}.new && "
                f"mv {path}.new {path} && sync -f {path}"
            )

    install(released(agent))
    try:
        yield
    finally:
        recover(story)
        install(agent.SCRIPT)


def test_an_aborted_migration_keeps_the_process(story, vm):
    before = story.everywhere(QEMU)
    assert_passed(run(story, "abort_migration"))
    print(f"QEMU before: {before}; after: {story.everywhere(QEMU)}")
    assert story.everywhere(QEMU) == before
    assert_nothing_left(story)
    left = f"//*[@id='cli-prefer-vm-{vm}'] | //status//nvpair[@name='kvmha-keep-vm-{vm}']"
    assert not story.succeeds("ha-host1", f'cibadmin --query --xpath "{left}"')


def test_an_uneven_return_fences_nobody(story):
    assert_passed(run(story, "uneven_array"))
    assert_nothing_left(story)


@pytest.mark.disrupts(vms=["*"])
def test_the_released_agent_restarts_the_vm(story, vm):
    node, migrate_to = story.nodes[0], f"//primitive[@id='vm-{vm}']//op[@name='migrate_to']"
    node.run(f'cibadmin --query --xpath "{migrate_to}" > /run/migrate_to.xml')
    replace = "cibadmin --replace --scope resources --xml-pipe"
    node.run(f"""sed 's/ on-fail="[a-z]*"/ on-fail="restart"/' /run/migrate_to.xml | {replace}""")
    with edited(story) as pillar:  # Pacemaker's default, as in the release; a drill refuses drift
        restarts = {"name": "migrate_to", "on_fail": "restart"}
        pillar["cib"] = {"resources": [{"id": f"vm-{vm}", "ops": [restarts]}]}
    try:
        with released_agent(story, virtual_domain):
            said = failure(run(story, "abort_migration"))
    finally:
        node.run(f"{replace} < /run/migrate_to.xml")
        with edited(story) as pillar:
            del pillar["cib"]
    assert any(f"{vm} {words}" in said for words in ("was stopped", "was restarted", "moved from"))


@pytest.mark.disrupts(hosts=4, vms=["*"])
def test_the_released_agent_has_hosts_fenced(story):
    with released_agent(story, storage_watch):
        said = failure(run(story, "uneven_array"))
    story.nodes[0].run("stonith_admin --cleanup --history '*'")  # a reset host was fencing another
    assert "is being fenced" in said or "was fenced or reset" in said
