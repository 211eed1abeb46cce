"""Hosts are taken out, updated and stopped beside VMs that count on; each job is killed once."""

from __future__ import annotations

import pytest

from tests.cluster.story import Story
from tests.long.day_two import OFFER, boots, edited, kill_at, run, starts

pytestmark = pytest.mark.lab


def test_no_job_trusts_votes_that_are_not_deployed(story: Story) -> None:
    story.nodes[0].run(OFFER.format(script="true"))
    with edited(story) as document:
        document["corosync"]["quorum"] = {"auto_tie_breaker": True}
    for job in ("maintenance ha-host1", "patch", "stop"):
        assert "the pillar is ahead of the cluster" in run(story, f"{job} test=True", 1)
    with edited(story) as document:
        del document["corosync"]["quorum"]
    story.nodes[0].run("rm /etc/apt/sources.list.d/updates.list")


def test_a_paused_vm_holds_up_only_the_maintenance_of_its_own_host(story: Story) -> None:
    host, other = story.host_of("db1"), story.host_of("web1")
    idle = next(node.name for node in story.nodes if node.name not in (host, other))
    paused = f"db1 is paused on {host}"
    story.lab.node(host).run("virsh -c qemu:///system suspend db1")
    try:
        refusal = run(story, f"maintenance {host} test=True allow=resource_restart", 1)
        assert "Refused" in refusal and paused in refusal
        for words in (idle, f"{idle} end=True"):
            result = run(story, f"maintenance {words} confirm={idle}")
            assert f"not caused by this job: {paused}" in result
    finally:
        story.lab.node(host).run("virsh -c qemu:///system resume db1")


@pytest.mark.disrupts(hosts=1, vms=["web1"])
def test_a_host_is_switched_off_and_gets_what_was_deployed_meanwhile(story: Story) -> None:
    host, other = story.host_of("db1"), story.host_of("web1")
    assert "allow='{resource_restart: [web1]}'" in run(story, f"maintenance {other} test=True", 1)
    words = [host, f"confirm={host}", "allow=resource_restart"]
    kill_at(story, "migrates live", "kvmha.maintenance", *words)
    run(story, f"maintenance {' '.join(words)}")
    assert story.highstate(host)[host][0]["__id__"] == "The node is in maintenance"
    story.lab.off(host)
    assert "out of service" in run(story, "status silent=20")
    assert "would lose quorum" in run(story, f"maintenance {story.host_of('db1')} test=True", 1)
    with edited(story) as document:
        document["corosync"]["token"] = "13s"
    assert f"{host} is skipped" in run(story, "deploy")
    story.lab.on(host)
    story.lab.wait_minions()
    assert not story.succeeds(host, "pgrep -x 'corosync|sbd'")
    run(story, f"maintenance {host} end=True confirm={host}")
    assert story.succeeds(host, "corosync-cmapctl -g totem.token | grep 13000")
    assert "Nothing to change" in run(story, "plan")


@pytest.mark.disrupts(hosts=1, vms=["web1"])
def test_updates_stop_at_a_problem_and_are_continued(story: Story) -> None:
    first, second, _ = story.nodes
    first.run(OFFER.format(script="test -e /root/mended"))
    second.run(OFFER.format(script="touch /run/reboot-required"))
    booted = boots(story)
    command = "patch confirm=alpha allow=resource_restart"
    assert "stopped at ha-host1" in run(story, command, 1)
    assert ": healthy " in run(story, "status silent=20")
    first.run("touch /root/mended")
    kill_at(story, "ha-host2: installing updates", *f"kvmha.{command}".split())
    run(story, command)
    assert list(story.everywhere("dpkg-query -Wf '${Version}' probe").values()) == ["2", "2", ""]
    assert "up to date" in run(story, command)
    assert boots(story) == [booted[0], booted[1] + 1, booted[2]]


@pytest.mark.disrupts(vms=["web1"])
def test_an_update_that_hangs_reaches_its_deadline(story: Story) -> None:
    node, command = story.nodes[2], "patch confirm=alpha allow=resource_restart"
    node.run(OFFER.format(script="until test -e /root/go; do sleep 1; done"))
    with edited(story) as document:
        document["deadlines"]["packages"] = "90s"
    assert "the package manager did not finish in 90 s" in run(story, command, 1)
    node.run("touch /root/go")
    story.until(lambda: not story.succeeds(node.name, "pgrep -x apt-get"))
    assert node.run("dpkg-query -Wf '${Version} ${db:Status-Status}' probe").stdout == "2 installed"
    run(story, command)


@pytest.mark.disrupts(vms=["*"])
def test_the_cluster_stops_and_starts_and_nobody_is_fenced(story: Story) -> None:
    before = starts(story, "db1")
    kill_at(story, "stopping the cluster services", "kvmha.stop", "confirm=alpha")
    run(story, "stop confirm=alpha")
    assert not any(story.everywhere("pgrep -x 'corosync|sbd|qemu-system-x86'").values())
    assert "salt-run kvmha.start confirm=alpha" in run(story, "deploy", 1)
    kill_at(story, "waiting for all nodes", "kvmha.start", "confirm=alpha")
    run(story, "start confirm=alpha")
    assert ": healthy " in run(story, "status silent=20")
    assert starts(story, "db1") == before + 1


@pytest.mark.disrupts(vms=["web1"])
def test_no_host_starts_with_a_key_that_the_others_do_not_use(story: Story) -> None:
    host = story.host_of("db1")
    node, command = (
        story.lab.node(host),
        f"maintenance {host} confirm={host} allow=resource_restart",
    )
    key = node.run("sha256sum /etc/corosync/authkey").stdout
    run(story, "rotate_key confirm=alpha")
    run(story, command)
    node.run("sed -i s/^SBD_DELAY_START=.*/SBD_DELAY_START=1/ /etc/default/sbd")
    assert "SBD_DELAY_START" in run(story, f"{command} end=True")
    node.run("sha256sum --check", text=key)
    write_key = "operations.cluster.key_rotation.on_node.write_key"
    story.lab.master.run(f"salt 'ha-host[12]' kvmha_job.act {write_key} confirm=alpha")
    for refused in ("status", command):
        assert "the key rotation is unfinished" in run(story, refused, 1)
    run(story, "rotate_key live=True confirm=alpha")
    run(story, "status silent=20")


@pytest.mark.disrupts(hosts=1, vms=["web1"])
def test_a_host_whose_watchdog_cannot_be_stopped_stays_in_service(story: Story) -> None:
    node = story.lab.node("ha-host2")
    command = "maintenance ha-host2 confirm=ha-host2 allow=resource_restart"
    run(story, command)
    node.run("rmmod softdog && modprobe softdog nowayout=1")
    run(story, f"{command} end=True")
    booted = boots(story)
    for refused in (command, "stop confirm=alpha"):
        assert "(softdog) is set to nowayout" in run(story, refused, 1)
    hold = "operations.host.maintenance.on_node.hold"
    held = node.run(f"salt-call kvmha_job.act {hold} confirm=alpha 2>&1", check=False)
    assert held.returncode and "(softdog) is set to nowayout" in held.stdout
    assert ": healthy " in run(story, "status silent=20") and boots(story) == booted
    node.run("grep softdog.nowayout=0 /proc/cmdline")  # the manual's remedy lacks only the reboot
    node.run("systemctl reboot", check=False)
    story.until(lambda: boots(story) != booted)
    story.lab.wait_minions()
    story.until(lambda: story.succeeds("ha-host2", "mountpoint /srv/vmstore"))
    run(story, f"{command} test=True")


@pytest.mark.disrupts(hosts=1, vms=["web1"])
def test_a_host_comes_back_when_another_has_died_and_quorum_is_lost(story: Story) -> None:
    run(story, "maintenance ha-host1 confirm=ha-host1 allow=resource_restart")
    story.lab.off("ha-host2")
    story.until(lambda: not story.succeeds("ha-host3", "corosync-quorumtool -s | grep 'e: *Yes'"))
    run(story, "maintenance ha-host1 end=True confirm=ha-host1 allow='{cluster_stop: [ha-host2]}'")
    assert story.host_of("web1") and story.host_of("db1")
    assert not story.succeeds("ha-host3", "crm_mon -1 | grep -i failed"), "a VM was started twice"
    story.lab.on("ha-host2")
