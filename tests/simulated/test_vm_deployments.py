"""Deployments of single VMs, and the commands that edit a VM's file: their limits and refusals."""

from __future__ import annotations

import json
import re

import pytest
import yaml

from kvmha.jobs import attendant, lock
from kvmha.jobs.attendant import Attendant
from kvmha.jobs.deployed import last_document
from tests.simulated.real_modules import salt_module
from tests.simulated.simulated_vm_deployments import own_copy

CLUSTER = {
    "vm_defaults": {"type": "qemu", "memory": "32MiB", "migrate": False},
    "vm_backups": {"directory": "/mnt/nas"},
}
APP1 = {"name": "app1", "disks": [{"file": "disk0.raw", "size": "1MiB"}]}
CREATE = "create_vm app1 disk=1MiB"
KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIExample {{ kim }}@desk: #1"


@pytest.fixture(scope="module")
def deployed(site_with):
    site = site_with(CLUSTER)
    site.program = "salt-run"
    succeeds(site, "deploy")
    return site


@pytest.fixture(scope="module")
def created(deployed):
    site = deployed.copy()
    succeeds(site, CREATE)
    return site


@pytest.fixture
def site(deployed):
    return deployed.copy()


def succeeds(site, command):
    outcome = site.type(command)
    assert (outcome.status, outcome.problems) == (0, [])
    return outcome.answer


def refusal(site, command):
    """Return why ``command`` is refused; it must leave the cluster and the master as they were."""
    state, record = site.state(), recorded(site)
    outcome = site.type(command)
    assert outcome.status == 1
    assert (site.state(), recorded(site)) == (state, record)
    return "\n".join(outcome.problems)


def recorded(site):
    last = last_document(site.folder, site.keys)
    return last and last.document


def entry(site, vm="app1"):
    return yaml.safe_load((site.folder / f"vms/{vm}.yaml").read_text())


def runs(site, vm):
    return any(vm in host.domains for host in site.cluster.hosts.values())


def test_other_edits_reach_neither_the_record_nor_the_hosts(site, changed):
    expected = changed(site.document, {"vms[2]": APP1})
    site.document = changed(expected, {"vm_backups.keep": 1, "vms[1].memory": "64MiB"})
    notes = succeeds(site, "deploy name=app1")["notes"]
    assert recorded(site) == expected
    assert [own_copy(host) for host in site.cluster.hosts.values()] == [expected] * 3
    assert any(note.startswith("not deployed by this: vm_backups, VM db1") for note in notes)
    assert any(note.startswith("app1 runs on ha-host") for note in notes)


def test_a_copy_of_another_vms_disk_is_left_to_its_own_deployment(site, changed):
    site.document = changed(site.document, {"vms[1].disks[0].file": "disk0.qcow2"})
    text = refusal(site, "deploy name=db1")
    assert "the disks of db1 must be copied" in text and "salt-run kvmha.deploy)" in text
    succeeds(site, "deploy name=web1")
    assert "/srv/vmstore/db1/disk0.raw" in site.cluster.files


def test_a_permission_counts_only_while_the_pillar_has_it(site, changed):
    site.document = changed(site.document, {"allow": "resource_restart"})
    succeeds(site, "deploy")
    site.document = changed(site.document, {"allow": None, "vms[0].state": "absent", "backups": 20})
    hint = re.search(r"one run: salt-run kvmha\.(.*?');", refusal(site, "deploy name=web1"))
    succeeds(site, hint[1])
    assert site.cluster.stopped == ["web1"]


@pytest.mark.parametrize(
    ("edit", "reason"),
    [
        ({"vm_defaults.memory": "48MiB"}, "app1 depends on changes that are not deployed"),
        ({"placement": {"apart": [{"vms": ["app1", "db1"]}]}}, "placement names app1"),
        (
            {"vms[2].disks": [{"device": "/dev/disk/by-id/scsi-lab-raw", "size": "1MiB"}]},
            "the hosts must prepare /dev/disk/by-id/scsi-lab-raw for app1",
        ),
    ],
)
def test_a_vm_that_needs_more_of_the_cluster_is_refused(site, changed, edit, reason):
    site.document = changed(changed(site.document, {"vms[2]": APP1}), edit)
    assert reason in refusal(site, "deploy name=app1")


def test_a_change_of_the_cib_that_is_not_the_vms_is_not_undone(site):
    site.cluster.cib, count = re.subn(
        r'(name="stonith-enabled" value=")true', r"\1false", site.cluster.cib
    )
    assert count == 1
    assert "stonith-enabled" in refusal(site, CREATE)


def test_a_host_with_a_newer_pillar_does_not_get_the_recorded_one(created):
    site = created.copy()
    host = site.cluster.hosts["ha-host2"]
    settings = json.loads(host.timer_settings)
    settings["spec"]["vm_backups"]["keep"] = 1  # as after a highstate
    host.timer_settings = json.dumps(settings)
    assert "ha-host2: has another pillar" in refusal(site, "set_vm app1 tags=prod")


def test_the_preview_for_a_vm_that_a_task_has_locked_is_refused(created):
    site = created.copy()
    site.cluster.hosts["ha-host1"].tasks["app1"] = "restore"
    assert "app1 is busy" in refusal(site, "delete_vm app1 test=True")


def test_a_change_waits_for_a_task_while_another_vm_is_created(created, monkeypatch):
    site, pauses = created.copy(), []
    tasks, world = site.cluster.hosts["ha-host1"].tasks, site.world()
    tasks["app1"] = "restore"

    def holder(folder):
        return "a restore on ha-host1" if folder.rpartition("/")[2] in tasks else ""

    def pause(seconds):
        if tasks:
            assert not lock._held
            pauses.append(seconds)
            if len(pauses) == 3:
                succeeds(site, CREATE.replace("app1", "app2"))
                tasks.clear()
        site.cluster.pass_time(seconds)

    monkeypatch.setattr("kvmha.stack.vms.files.tasks.lock.holder", holder)
    world.pause = pause
    assert site.type("set_vm app1 tags=prod", world).problems == []
    vms = {vm["name"]: vm for vm in recorded(site)["vms"]}
    assert vms["app1"]["tags"] == ["prod"] and "app2" in vms


def test_without_a_record_the_hint_leads_to_a_running_vm(site_with):
    site = site_with(CLUSTER)
    assert "with save_only=True, then run salt-run kvmha.deploy" in refusal(site, CREATE)
    succeeds(site, f"{CREATE} save_only=True")
    assert not runs(site, "app1")
    succeeds(site, "deploy")
    assert runs(site, "app1")


def test_a_seed_brings_its_package_and_the_key_stays_text(site, tmp_path):
    (tmp_path / "id.pub").write_text(f"{KEY}\n")
    site.cluster.hosts["ha-host3"].lacks.append("xorriso")
    answer = succeeds(site, f"{CREATE} image=leap.qcow2 ssh_key={tmp_path}/id.pub")
    assert not site.cluster.hosts["ha-host3"].lacks and runs(site, "app1")
    saved = entry(site)
    assert saved["disks"][0]["source"] == "salt://images/leap.qcow2"
    assert yaml.safe_load(saved["seed"]["user_data"]) == {"ssh_authorized_keys": [KEY]}
    assert recorded(site) == site.world().rendered()["kvmha"]
    assert "AAAA" not in str(answer)


@pytest.mark.parametrize(
    ("command", "reason"),
    [
        ("create_vm web1", "the pillar already has a VM web1"),
        ("create_vm ../app1", "'../app1' is not a valid name"),
        (f"{CREATE} memory=lots", "VM app1: vms[2].memory"),
        (f"{CREATE} bridge=bro", "no host has the bridge bro of app1"),
        (f"{CREATE} settings='{{type: kvm}}'", "required by app1"),
        (f"{CREATE} settings='{{memroy: 1GiB}}'", "did you mean 'memory'"),
        (f"{CREATE} ssh_key=/nowhere/id.pub", "there is no file /nowhere/id.pub"),
        (f"{CREATE} ssh_key={__file__}", "ssh_key is not a public SSH key"),
        (f"{CREATE} image=https://kim:hunter2@example.com/a.img", "this URL contains credentials"),
        ("create_vm app1 image=leap.qcow2", "the disk for the image has no size"),
        ("set_vm wbe1 vcpus=2", "did you mean 'web1'"),
        ("set_vm web1", "no change was named"),
        ("set_vm web1 vcpus=2", "there:\n  vcpus: 2\nThen run salt-run kvmha.deploy name=web1"),
        ("delete_vm web1 confirm=web1 allow=data_loss", "there:\n  state: absent\nThen run"),
        ("delete_vm app9 confirm=app9 allow=data_loss", "the pillar has no VM 'app9'"),
        ("plan name=app9", "the pillar has no VM 'app9'"),
        ("plan name=''", "no VM was named"),
    ],
)
def test_bad_input_changes_nothing(site, command, reason):
    text = refusal(site, command.replace("''", "'\"\"'"))
    assert reason in text and "hunter2" not in text


@pytest.mark.parametrize("more", ["image=/etc/shadow", "settings='{seed: {user_data: secret:a}}'"])
def test_a_remote_caller_names_no_file_and_no_secret(site, more):
    site.program = ""
    assert "only local calls may use" in refusal(site, f"{CREATE} {more}")


@pytest.mark.parametrize("command", ["create_vm app2", "set_vm app1 vcpus=2", "delete_vm app1"])
def test_a_site_can_turn_the_commands_off(created, changed, command):
    site = created.copy()
    site.document = changed(site.document, {"vm_commands": False})
    assert "vm_commands: false" in refusal(site, command)


def test_a_new_vm_does_not_get_the_disks_of_a_former_one(site):
    site.cluster.files += ["/srv/vmstore/app1/disk0.qcow2", "/srv/vmstore/app1/app1.xml"]
    assert "the disks of a former VM app1 still exist" in refusal(site, CREATE)


def test_a_file_that_would_not_reach_the_pillar_is_removed(site, monkeypatch):
    monkeypatch.setattr(salt_module("_pillar/kvmha_pillar"), "_vms", lambda *_: {})
    assert "make kvmha the last item of ext_pillar" in refusal(site, CREATE)


def test_a_deletion_needs_the_permission_beside_the_confirmation(created):
    site = created.copy()
    assert "needs permission" in refusal(site, "delete_vm app1 confirm=app1")
    proceed = succeeds(site, "delete_vm app1 test=True")["notes"][-1]
    succeeds(site, proceed.partition("salt-run kvmha.")[2])
    assert not runs(site, "app1") and not list(site.folder.glob("vms/*"))
    assert not [path for path in site.cluster.files if "app1" in path]
    assert "app1" not in str([recorded(site), site.cluster.hosts["ha-host1"].timer_settings])


def test_the_output_names_the_users_things_and_details_only_on_request(site):
    for command in (
        f"{CREATE} bridge=br0",
        "set_vm app1 memory=64MiB settings='{prefer: [ha-host2]}'",
        "delete_vm app1 test=True",
    ):
        assert "outline" not in succeeds(site, f"{command} test=True details=True")
        text = succeeds(site, command)["outline"]
        assert "VM app1" in text and "cib:" not in text and "/etc/kvmha" not in text
    assert "VM app1: /srv/vmstore/app1/disk0.qcow2 deleted" in text and "stay" not in text
    assert "cib:" not in refusal(site, "delete_vm app1 confirm=app1")


def test_a_terminal_asks_before_an_interruption_only(created):
    site, questions = created.copy(), []
    with attendant.present(Attendant(lambda text: questions.append(text) or "y")):
        succeeds(site, "set_vm app1 tags=prod")
        assert not questions
        succeeds(site, "set_vm app1 settings='{stopped: true}'")
    assert len(questions) == 1 and not runs(site, "app1")
    assert "cib:" not in questions[0]


def test_a_backup_brings_the_files_back(created, tmp_path):
    site = created.copy()
    name = succeeds(site, "backups")["backups"][-1].split()[0]
    succeeds(site, f"unpack {name} path={tmp_path}/backup")
    assert yaml.safe_load((tmp_path / "backup/vms/app1.yaml").read_text()) == entry(site)


def test_a_repeated_creation_waits_for_the_start_that_is_under_way(created):
    site = created.copy()
    (host,) = (it for it in site.cluster.hosts.values() if "app1" in it.domains)
    host.starting.add("app1")
    world = site.world()
    world.pause = lambda _: host.starting.clear()
    assert f"app1 runs on {host.name}" in site.type(CREATE, world).answer["notes"]


def test_a_preview_begins_again_after_the_deployment_of_another_vm(site):
    world, others = site.world(), ["create_vm other disk=1MiB"]
    real = world.cmd

    def cmd(*call):
        while others:
            succeeds(site, others.pop())
        return real(*call)

    world.cmd = cmd
    assert site.type(f"{CREATE} test=True", world).problems == []


def test_a_smaller_disk_is_refused_and_not_saved(created):
    site = created.copy()
    succeeds(site, "set_vm app1 disk=8MiB")
    before = entry(site, "app1")
    assert "disks cannot shrink" in refusal(site, "set_vm app1 disk=4MiB memory=48MiB")
    assert entry(site, "app1") == before


def test_a_clone_that_is_to_start_asks_nothing_after_its_copy(created):
    site = created.copy()
    with attendant.present(Attendant(lambda _: "")):
        succeeds(site, "clone_vm app1 copy1 start=True")
    assert runs(site, "copy1")
