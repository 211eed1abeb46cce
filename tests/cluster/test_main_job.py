"""The main job on one cluster: preview, accidents, deployment, the day after, a power loss."""

from __future__ import annotations

import json
import re
import time

import pytest
import yaml

from lab import recipe
from lab.demo import qemu_profile
from lab.shell import PATIENCE
from tests.cluster.storage_loss import recover
from tests.cluster.story import Story, background

pytestmark = [
    pytest.mark.lab,
    pytest.mark.sequence,
    pytest.mark.tries("packages", "apt", on=["Debian 12", "Debian 13"]),
    pytest.mark.tries("grains", "Salt", on=["Debian 12", "Debian 13"]),
    pytest.mark.tries("deployment", "three hosts", on=["Debian 12", "Debian 13"]),
    pytest.mark.tries(
        "deployment",
        stand_in="three hosts with Debian's programs in packages like SUSE's",
        on=["SLES 15 SP7", "SLES 16"],
    ),
]

SAN = "/dev/disk/by-id/scsi-lab-"


def test_preview_of_bare_nodes_says_what_would_change_and_changes_nothing(story: Story) -> None:
    before = story.fingerprint()
    status, said = story.orchestrate("test=True")
    assert status == 0, said
    filesystem = story.spec["storage"]["filesystems"][0].get("type", "ocfs2")  # GFS2 on SLES 16
    for expected in ("package:", "corosync.conf:totem.token", "sbd:", f"{filesystem}:", "web1"):
        assert expected in said, f"the preview does not mention {expected}:\n{said}"
    assert story.fingerprint() == before


@pytest.mark.slow
def test_init_finds_the_nodes_and_disks_of_the_lab(story: Story) -> None:
    sbd, (store,) = story.spec["fencing"]["sbd"], story.spec["storage"]["filesystems"]
    minions = ",".join(node.name for node in story.nodes)
    answers = [minions, f"sbd={sbd['devices'][0]}", f"disk={store['device']}", "test=True"]
    command = f"salt-run --out=json kvmha.init {' '.join(answers)} </dev/null"
    done = story.lab.master.run(command)

    pillar = yaml.safe_load(json.loads(done.stdout)["pillar"])["kvmha"]
    assert pillar["nodes"] == story.spec["nodes"]
    assert pillar["fencing"]["sbd"] == {"devices": sbd["devices"], "watchdog_module": "softdog"}
    proposed = "gfs2" if story.lab.spec.release.startswith("sles") else "ocfs2"
    assert pillar["storage"]["filesystems"] == [{"type": proposed} | store | {"max_nodes": 8}]


def test_pillar_with_mistakes_is_refused_before_any_node_is_asked(story: Story) -> None:
    wrong = {
        "kvmha": {"cluster": {"nam": "alpha"}, "nodes": [{"name": "n1", "id": 0, "links": []}]}
    }
    wrong["kvmha"]["validate"] = {"failover": True}  # which needs a second node
    status, said = story.orchestrate(f"pillar={json.dumps(wrong)}")
    assert status != 0
    for expected in ("cluster.nam", "nodes[0].id", "nodes[0].links", "NODES_TOO_FEW"):
        assert expected in said, said
    assert "Stage: plan" not in said


@pytest.mark.slow
def test_preflight_names_all_that_is_wrong_with_the_hosts_at_once(story: Story) -> None:
    silent, odd, late = story.nodes
    link = f"{SAN}vmstore"
    silent.run("systemctl stop salt-minion")
    odd.run(f"hostname elsewhere; mv {link} {link}.away")
    late.run("date -s '1 hour ago'")
    try:
        status, said = story.orchestrate()
    finally:
        silent.run("systemctl start salt-minion")
        odd.run(f"hostname ha-host2; mv {link}.away {link}")
        late.run(f"date -s @{time.time():.0f}")
        story.lab.wait_minions()
    assert status != 0
    for expected in (
        "ha-host1: its minion does not respond",
        "ha-host2: the host name is elsewhere",
        f"ha-host2: has no {link}",
        "clocks: ha-host3 is at least",
    ):
        assert expected in said, f"{expected!r} is not said:\n{said}"
    assert "package:" not in said, "a node was touched"


@pytest.mark.slow
def test_foreign_content_on_the_san_stops_the_run(story: Story) -> None:
    first = story.nodes[0]
    first.run(f"mkswap -L payroll {SAN}vmstore && blockdev --flushbufs {SAN}vmstore")
    try:
        status, said = story.orchestrate()
        assert status != 0
        for expected in ("scsi-lab-vmstore", "swap", "payroll", "consent: {overwrite"):
            assert expected in said, said
        assert "payroll" in first.run(f"blkid -p {SAN}vmstore").stdout
    finally:
        first.run(f"wipefs -qa {SAN}vmstore")
        story.blank("vmstore")


@pytest.mark.slow
def test_run_killed_with_its_salt_master_is_continued(story: Story) -> None:
    with background(story.start("state.orchestrate", "kvmha")) as run:
        installing = "test -s /etc/corosync/corosync.conf"
        story.until(lambda: story.succeeds("ha-host1", installing), during=run)
        story.crash_master()
        run.wait(timeout=PATIENCE)
    story.lab.wait_minions()


def test_deployment_goes_on_to_the_end(request, story: Story) -> None:
    """What dies beside a master, a minion and a node, is in ``tests/long/test_losses_live.py``."""
    proves = "validate" in story.spec
    request.applymarker(pytest.mark.disrupts(hosts=1 if proves else 0))
    report = story.deploy()
    assert bool(report["failover"]) == proves
    assert story.host_of("web1")


def test_guest_answers_over_the_network_and_its_qemu_is_confined(story: Story) -> None:
    assert story.guest("web1").wait().journal == "intact"
    host = story.host_of("web1")
    assert host
    (user,) = story.lab.node(host).run("ps -o uid= -C qemu-system-x86").stdout.split()
    assert user != "0"
    if not recipe.release(story.lab.spec.release).sles:  # the stand-in's RPMs load no profiles
        assert re.fullmatch(r"libvirt-[-0-9a-f]+ \(enforce\)", qemu_profile(story.lab.node(host)))


def test_second_run_changes_and_restarts_nothing(story: Story) -> None:
    before = story.fingerprint(), story.daemons()
    report = story.deploy()
    assert report["changes"] == 0
    assert [stage["name"] for stage in report["stages"]] == ["plan"]
    is_proven = any(note.startswith("web1: proven: fenced") for note in report["notes"])
    assert is_proven == ("validate" in story.spec), report
    assert (story.fingerprint(), story.daemons()) == before


@pytest.mark.slow
def test_preview_of_a_converged_cluster_is_empty(story: Story) -> None:
    before = story.fingerprint(), story.daemons()
    status, said = story.orchestrate("test=True")
    assert status == 0, said
    assert re.search(r"^Succeeded: \d+$", said, re.M), said
    assert "changed=" not in said, said
    assert "Nothing to change" in said, said
    assert (story.fingerprint(), story.daemons()) == before


@pytest.mark.slow
def test_highstate_of_a_converged_cluster_changes_nothing(story: Story) -> None:
    before = story.fingerprint(), story.daemons()
    assert story.highstate_changes() == {node.name: [] for node in story.nodes}
    assert (story.fingerprint(), story.daemons()) == before


@pytest.mark.slow
def test_highstate_mends_what_is_the_nodes_own(story: Story) -> None:
    node = story.nodes[2]
    node.run("sed -i '/ha-host1/d' /etc/hosts; rm /etc/modules-load.d/kvmha-watchdog.conf")
    before = story.daemons()
    changed = story.highstate_changes()
    assert changed[node.name]
    assert not changed[story.nodes[0].name]
    assert "ha-host1" in node.run("cat /etc/hosts").stdout
    assert story.daemons() == before


@pytest.mark.disrupts(hosts=1)
def test_vm_survives_the_power_loss_of_its_host(story: Story) -> None:
    host = story.host_of("web1")
    assert host
    guest = story.guest("web1")
    before = guest.wait()
    story.lab.off(host)
    began = time.monotonic()
    guest.wait(after=before)
    print(f"web1 answered after {time.monotonic() - began:.0f} s")
    assert guest.losses(before) == []
    assert "disk error" not in story.serial("web1")


@pytest.mark.slow
def test_host_comes_back_and_the_vm_stays_where_it_is(story: Story) -> None:
    host = story.host_of("web1")
    recover(story)
    assert host and story.host_of("web1") == host


def test_secret_is_nowhere_but_in_its_files(story: Story) -> None:
    assert story.traces_of_the_authkey() == []
