"""Every shipped drill on a cluster that has everything, and drills that are ended in the middle.

Drills on clusters that are not fit for one: test_planted_live.py.
"""

from __future__ import annotations

import json
import re
from concurrent.futures import ThreadPoolExecutor

import pytest
import yaml

from kvmha.core.wait import eventually
from kvmha.operations.drills import scenarios
from lab.shell import PATIENCE
from tests.cluster.drilling import SLOW, assert_nothing_left, assert_passed, drill, holders, steps
from tests.cluster.story import Story, background
from tests.long.day_two import edited, run
from tests.manual.test_manual_pillars import PILLARS

pytestmark = pytest.mark.lab

# This lab has one link: the refusal is what can be seen. With two: test_links_live.py.
LACKING = {"lose_link": "requires two links", "fast_failover": "requires fencing.fast_failover"}
HARMLESS = ("lose_link", "lose_sbd_disk", "lose_array", "kill_libvirtd", "restart_libvirtd")
HARMLESS += ("fill_filesystem", "clock_jump", "migration_storm", "abort_migration", "uneven_array")
HARMLESS += ("fast_failover",)
OUTAGES = {name: {} for name in HARMLESS} | {
    "partition3": {"vms": ["*"]},
    "lose_master": {"vms": ["*"]},
    "partition3_fencing": {"hosts": 3, "vms": ["*"]},
    "kill_guest": {"vms": ["db1"]},
}
# That one is in test_network_loss_live.py.
DRILLS = [each for each in scenarios.SHIPPED if each.name != "lose_network"]
AP = ("ap1", "ap2")  # the tier that starts after the database
# A drill by which nothing happens for a minute or so.
QUIET = {
    "name": "quiet",
    "proves": "A full filesystem is healed by the nodes themselves.",
    "steps": [
        {"name": "baseline"},
        {"name": "fill", "fault": "fill", "node": "host-of:1"},
        {"name": "the master is gone", "leave": True},
    ],
}


@pytest.fixture(autouse=True)
def _healthy(story: Story) -> None:
    """Wait for VMs that still start after the previous test: a drill would refuse to begin."""

    def problems() -> str:
        done = story.lab.master.run(f"salt-run kvmha.status {SLOW}", check=False)
        return done.stdout + done.stderr if done.returncode else ""

    eventually(problems, timeout=PATIENCE)


def beside_db1(story: Story) -> list[str]:
    """Return the other VMs on db1's host, which the storage drills hit."""
    host, names = story.host_of("db1"), [vm["name"] for vm in story.spec["vms"]]
    return [vm for vm in names if vm != "db1" and story.host_of(vm) == host]


def leave_db1_alone(story: Story) -> None:
    """Move the others away: while the fenced host boots, starts take 50 s, two at a time."""
    others = [node.name for node in story.nodes if node.name != story.host_of("db1")]
    for vm in beside_db1(story):
        taken = [story.host_of(each) for each in AP]  # members of a tier avoid each other
        run(story, f"move_vm {vm} to={min(others, key=taken.count)} confirm={vm}")


def words(story: Story, name: str) -> list[str]:
    """Return what has to be said to run a shipped drill on this cluster."""
    (shipped,) = (each for each in scenarios.SHIPPED if each.name == name)
    confirm = f"confirm={story.spec['cluster']['name']}"
    return [confirm, *(["fencing=off"] if shipped.fencing == "off" else [])]


def announced(name: str):
    """Return the case of a shipped drill. Unless OUTAGES says otherwise, it costs one host."""
    outages = OUTAGES.get(name, {"hosts": 1, "vms": ["*"]})
    return pytest.param(name, marks=pytest.mark.disrupts(**outages))


@pytest.mark.parametrize("name", [announced(each.name) for each in DRILLS])
def test_shipped_drill(name: str, story: Story) -> None:
    if name in ("lose_san", "hang_san"):
        leave_db1_alone(story)
    found = drill(story, name, *words(story, name))
    if name in LACKING:
        assert any(LACKING[name] in line for line in found["problems"])
        return
    assert_passed(found)
    if name == "partition3":
        seen = {step["name"]: step for step in found["record"]["steps"]}
        last = seen["cut 2 from 3 also"]["snapshot"]
        assert not any(node["quorate"] for node in last["nodes"] if node["answered"])
        assert len(seen["cut 1 from 3"]["predicted"]) == 3
    assert_nothing_left(story)
    story.until(story.is_whole)
    for absence in found["record"]["absences"]:
        print(f"{absence['name']}: away {absence['seconds']} s, at worst {absence['worst']} s")


@pytest.mark.disrupts(hosts=1, vms=["*"])
def test_the_manuals_longer_deadline_covers_two_tiers(story: Story) -> None:
    (example,) = (text for text in PILLARS.values() if "- name: lose_san" in text)
    pillar = {"kvmha": story.spec | yaml.safe_load(example)["kvmha"]}
    argv = [*words(story, "lose_san"), f"pillar={json.dumps(pillar)}"]
    if not set(AP) & set(beside_db1(story)):
        run(story, f"move_vm ap1 to={story.host_of('db1')} confirm=ap1")
    assert "600 s" in "\n".join(drill(story, "lose_san", *argv, "test=True")["plan"])
    found = drill(story, "lose_san", *argv)
    assert_passed(found)
    assert any(f"{vm} ran on" in steps(found) for vm in AP)
    assert_nothing_left(story)


@pytest.mark.disrupts(vms=["*"])
def test_lost_lun_costs_no_host(story: Story) -> None:
    """The drill allows fencing, for a QEMU that hangs. After I/O errors it is not needed."""
    assert_passed(drill(story, "lose_vm_disk", *words(story, "lose_vm_disk")))


@pytest.mark.disrupts(hosts=1, vms=["*"])
def test_storage_drills_fail_without_storage_failover(story: Story) -> None:
    try:
        with edited(story) as pillar:
            pillar["storage"]["failover"] = {"enabled": False}
        story.deploy()
        for name in ("lose_vm_disk", "hang_san"):
            found = drill(story, name, *words(story, name))
            assert "record" in found, found["problems"]
            record = found["record"]
            print(steps(found))
            assert (record["verdict"], record["healed"], found["retcode"]) == ("failed", True, 1)
            assert "storage.failover.enabled is false" in record["steps"][1]["why"]
            assert_nothing_left(story)
            story.until(story.is_whole)
    finally:
        with edited(story) as pillar:
            pillar["storage"].pop("failover", None)
        story.deploy()


def begun(story: Story, name: str):
    """Start a drill in the background, as a context manager of its process."""
    return background(story.start("kvmha.drill", name, SLOW, *words(story, name)))


def is_cut(story: Story) -> bool:
    """Tell whether a node holds a cut."""
    return bool(holders(story, "cut"))


@pytest.mark.disrupts(vms=["*"])
def test_ctrl_c_heals(story: Story) -> None:
    with begun(story, "partition3") as process:
        story.until(lambda: is_cut(story), during=process)
        story.lab.master.run("pkill -INT -f '[k]vmha.drill'")
        process.wait(timeout=PATIENCE)
    assert_nothing_left(story)
    story.until(story.is_whole)


@pytest.mark.disrupts(vms=["*"])
def test_crash_of_runner_and_master_leaves_a_cluster_that_heals_itself(story: Story) -> None:
    with begun(story, "partition3") as process:
        story.until(lambda: is_cut(story), during=process)
        story.crash_master()
        process.wait(timeout=PATIENCE)
    story.until(lambda: not is_cut(story))
    story.until(story.is_whole)
    story.lab.wait_minions()
    assert_nothing_left(story)
    folder = story.lab.paths.salt / "cache" / "kvmha" / "drills"
    last = max(folder.glob("*.json"), key=lambda path: path.stat().st_mtime)
    assert json.loads(last.read_text())["verdict"] == "interrupted"


@pytest.mark.disrupts(hosts=1, vms=["*"])
def test_reboot_of_a_node_in_the_middle_heals(story: Story) -> None:
    with begun(story, "partition3") as process:
        story.until(lambda: is_cut(story), during=process)
        story.lab.kill("ha-host1")
        process.wait(timeout=PATIENCE)
    story.lab.node("ha-host1").wait()
    story.until(story.is_whole)
    assert_nothing_left(story)


@pytest.mark.disrupts(twice=["db1"])
def test_a_vm_that_somebody_starts_twice_ends_the_drill_with_the_evidence(story: Story) -> None:
    """The second one has no disks: QEMU's locks would keep it from starting with them."""
    vm = story.spec["vms"][0]["name"]
    host = story.host_of(vm)
    other = next(node for node in story.nodes if node.name != host)
    said = story.lab.node(host).run(f"virsh -c qemu:///system dumpxml {vm}").stdout
    alone = re.sub(r"<(disk|serial|console|channel)\b.*?</\1>", "", said, flags=re.DOTALL)
    pillar = {"kvmha": story.spec | {"drills": [QUIET]}}
    argv = [f"confirm={story.spec['cluster']['name']}", f"pillar={json.dumps(pillar)}"]
    with ThreadPoolExecutor(1) as pool:
        drilled = pool.submit(drill, story, QUIET["name"], *argv)
        story.until(lambda: drilled.done() or bool(holders(story, "fill")))
        other.run(f"cat >/tmp/twice.xml <<'XML'\n{alone}\nXML\nvirsh create /tmp/twice.xml")
        try:  # it heals first, then waits for a cluster that is well again
            story.until(lambda: drilled.done() or not holders(story))
        finally:
            other.run(f"virsh destroy {vm}")
        found = drilled.result()
    record = found["record"]
    assert (record["verdict"], record["healed"], found["retcode"]) == ("broken", True, 1)
    assert record["breaches"][0]["invariant"] == "no VM runs twice"
    assert host in record["breaches"][0]["evidence"]
    assert other.name in record["breaches"][0]["evidence"]
    assert_nothing_left(story)
    story.until(story.is_whole)
