"""The daily commands in the lab: web1 is the Linux guest, and db1 migrates live."""

from __future__ import annotations

import json
import re

import pytest

from tests.long.day_two import backup, confirm, edited, kill_at, run, starts

pytestmark = pytest.mark.lab
# Stands in for a large guest: a migration from this host lasts until the file is deleted.
HOLD_MIGRATIONS = """
cat >/usr/local/bin/virsh <<'END' && chmod 755 /usr/local/bin/virsh
#!/bin/sh
case " $* " in *" --help "*) ;; *" migrate "*) while [ -e "$0" ]; do sleep 1; done ;; esac
exec /usr/bin/virsh "$@"
END
"""


def listed(story, vm):
    return json.loads(story.lab.master.run("salt-run --out=json kvmha.vms").stdout)["vms"][vm]


def test_a_guest_is_listed_with_its_address_and_seen_on_its_consoles(story, tmp_path):
    story.guest("web1").wait()
    assert listed(story, "web1")["addresses"] == ["192.168.56.201"]
    assert f"ssh -t root@{story.host_of('web1')} virsh console web1" in run(story, "console web1")
    run(story, f"console web1 screenshot={tmp_path}/web1.png")
    assert (tmp_path / "web1.png").read_bytes().startswith(b"\x89PNG")


def test_a_live_move_disturbs_nothing_and_leaves_no_constraint(story):
    target = next(node.name for node in story.nodes if node.name != story.host_of("db1"))
    run(story, f"move_vm db1 to={target}")
    assert story.host_of("db1") == target
    assert not story.succeeds(target, "cibadmin --query | grep -e kvmha-start -e kvmha-target")


@pytest.mark.disrupts(vms=["web1"])
def test_a_forced_restart_is_no_failure_and_loses_no_write(story):
    written, before = story.guest("web1").wait(), starts(story, "web1")
    run(story, "restart_vm web1 confirm=web1 force=True")
    story.guest("web1").wait()
    assert not story.guest("web1").losses(written)
    assert starts(story, "web1") == before + 1
    assert "failed" not in run(story, "status silent=20")


@pytest.mark.disrupts(vms=["web1"])
def test_a_slow_guest_is_waited_for(story):
    guest = story.guest("web1")
    written = guest.wait()
    guest.delay_shutdown(60)
    assert "force" not in run(story, "stop_vm web1 confirm=web1")
    assert story.host_of("web1") is None and story.counts("web1")[-1] > written.acknowledged + 20
    run(story, "start_vm web1")
    guest.wait(after=written)
    assert not guest.losses(written)


@pytest.mark.disrupts(vms=["web1"])
def test_a_stopped_vm_stays_stopped_until_it_is_started(story):
    run(story, "stop_vm web1 confirm=web1")
    assert listed(story, "web1")["state"] == "stopped"
    with edited(story) as pillar:
        pillar["vms"][0]["stopped"] = True
    story.deploy()
    assert "stopped: true in the pillar" in run(story, "start_vm web1", status=1)
    with edited(story) as pillar:
        del pillar["vms"][0]["stopped"]
    story.deploy()
    assert listed(story, "web1")["state"] == "stopped"
    run(story, "start_vm web1")
    story.guest("web1").wait()


def test_the_migration_of_a_killed_deployment_is_not_diverted(story):
    def avoid(host):
        with edited(story) as pillar:
            pillar["vms"][1]["avoid"] = [host]

    source = story.host_of("db1")
    avoid(source)
    (target,) = set(re.findall(r"db1 migrates live from \S+ to ([\w-]+)", run(story, "plan")))
    (third,) = {node.name for node in story.nodes} - {source, target}
    host = story.lab.node(source)
    host.run(HOLD_MIGRATIONS)
    try:
        kill_at(story, "db1 is migrating", "kvmha.deploy")
        avoid(target)
        host.run(f"crm_resource -r vm-db1 --move --node {third}; crm_resource -r vm-db1 --clear")
    finally:
        host.run("rm /usr/local/bin/virsh")
    story.until(lambda: not story.succeeds(third, "crm_mon -1 | grep -i migrating"))
    assert "db1 migrates live" in run(story, "deploy")
    assert story.host_of("db1") != target
    assert not story.succeeds(third, "cibadmin --query | grep kvmha-target")
    with edited(story) as pillar:
        del pillar["vms"][1]["avoid"]
    story.deploy()


def test_a_restored_constraint_moves_a_vm_live(story):
    host = story.host_of("db1")
    with edited(story) as pillar:
        pillar["vms"][1]["avoid"] = [host]
    story.deploy()
    name = backup(story)
    with edited(story) as pillar:
        del pillar["vms"][1]["avoid"]
    story.deploy()
    run(story, f"move_vm db1 to={host}")
    assert "db1 runs on" in run(story, f"restore {name} only=cib {confirm(story)}")
    assert story.host_of("db1") != host
    assert not story.succeeds(host, "cibadmin --query | grep kvmha-target")
    assert "nothing to restore" in run(story, f"restore {name} only=cib test=True")


def test_a_migration_that_fails_is_reported(story):
    source = story.host_of("db1")
    with edited(story) as pillar:
        pillar["libvirt"]["migration"] = {"options": "--compresed"}
    assert "doesn't support option --compresed" in run(story, "deploy", 1)
    assert not story.succeeds(source, "cibadmin --query | grep compresed")
    target = next(node.name for node in story.nodes if node.name != source)
    with edited(story) as pillar:
        pillar["libvirt"]["migration"] = {"options": "--parallel --comp-methods no"}  # fails later
    story.deploy()
    assert "compression method" in run(story, f"move_vm db1 to={target}", 1)
    with edited(story) as pillar:
        del pillar["libvirt"]["migration"]
    story.deploy()


@pytest.mark.disrupts(vms=["db1"])
def test_a_vm_that_dies_on_arrival_is_restarted_at_once(story):
    source, before = story.host_of("db1"), starts(story, "db1")
    target = next(node for node in story.nodes if node.name != source)
    agent = "/usr/lib/ocf/resource.d/kvmha/VirtualDomain"
    dies = "kill -KILL $(cat /run/libvirt/qemu/db1.pid); while find_qemu; do sleep 1; done"
    target.run(f"sed -i.whole '/^migrate_from() {{/a {dies}' {agent}")
    try:
        said = run(story, f"move_vm db1 to={target.name}", 1)
    finally:
        target.run(f"mv {agent}.whole {agent}")
    assert "db1 was restarted" in said
    # Pacemaker keeps the exit reason of every action but a migration.
    journal = target.run("journalctl -t kvmha-agent -o cat").stdout
    assert "QEMU of db1 has ended since it arrived" in journal
    story.until(lambda: starts(story, "db1") == before + 1)


def test_highstates_take_migration_settings_away_without_a_restart(story):
    host, names = story.host_of("db1"), [node.name for node in story.nodes]
    with edited(story) as pillar:
        pillar["libvirt"]["migration"] = {"user": "root"}
    story.deploy()
    for parameter, vm in (("migration_user", {}), ("migration_transport", {"migrate": False})):
        assert story.succeeds(host, f"crm_resource -r vm-db1 -g {parameter}")
        with edited(story) as pillar:
            pillar["libvirt"].pop("migration", None)
            pillar["vms"][1] |= vm
        story.highstate(*names)
        assert not story.succeeds(host, f"cibadmin --query | grep {parameter}")
