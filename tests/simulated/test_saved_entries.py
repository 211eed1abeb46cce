"""A clone, an import and a restore save an entry, which a later command deploys."""

from __future__ import annotations

import pytest
import yaml

from kvmha.operations.vm.listing import on_master as listing
from tests.simulated.scenario_player import interruptions, run
from tests.simulated.test_vm_deployments import CLUSTER, entry, recorded, refusal, runs, succeeds

CLONE = "clone_vm web1 new1"
MAKERS = {
    "clone": (CLONE, "new1"),
    "import": ("import_vm /srv/vmstore/in/vm.ova networks=br0 name=new1", "new1"),
    "restore": ("restore_vm web1 to=new1", "new1"),
}


@pytest.fixture(scope="module")
def deployed(site_with):
    site = site_with(CLUSTER)
    site.program = "salt-run"
    succeeds(site, "deploy")
    return site


@pytest.fixture(scope="module")
def cloned(deployed):
    site = deployed.copy()
    succeeds(site, CLONE)
    return site


@pytest.fixture
def site(cloned):
    return cloned.copy()


def saved(site):
    return [path.stem for path in site.folder.glob("saved-vms/*")]


@pytest.mark.parametrize("maker", MAKERS)
def test_the_printed_command_puts_the_vm_into_the_pillar(deployed, maker):
    site, (command, vm) = deployed.copy(), MAKERS[maker]
    assert f"saved-vms/{vm}.yaml" in str(succeeds(site, f"{command} test=True"))
    assert not saved(site)
    succeeds(site, command)
    (site.folder / f"saved-vms/{vm}.yaml").unlink()  # as after a kill during the copy
    answer = succeeds(site, command)
    assert saved(site) == [vm] and not succeeds(site, command).get("changes")
    assert site.world().rendered()["kvmha"] == site.document
    lines = answer.get("notes") or answer["text"].splitlines()
    succeeds(site, next(it for it in lines if "salt-run" in it).partition("salt-run kvmha.")[2])
    assert runs(site, vm) and entry(site, vm)["name"] == vm and not saved(site)
    pillar = site.world().rendered()["kvmha"]
    assert pillar["vms"][-1] == entry(site, vm)
    assert recorded(site) == pillar


def test_a_copy_starts_by_no_other_deployment_and_spoils_no_status(site):
    succeeds(site, "deploy")
    assert not runs(site, "new1") and site.type("status").status == 0


def test_an_entry_in_the_users_pillar_wins(site):
    own = succeeds(site, CLONE)["entry"] | {"memory": "48MiB"}
    site.document = site.document | {"vms": [*site.document["vms"], own]}
    succeeds(site, "deploy name=new1")
    assert runs(site, "new1") and recorded(site) == site.document
    assert "kvmha does not edit" in refusal(site, "set_vm new1 vcpus=2")


def test_a_killed_start_is_continued(site):
    whole = run(site, "start_vm new1")
    assert whole.status == 0 and runs(site, "new1")
    assert not list(interruptions(whole))


def test_a_copy_is_changed_before_its_first_start(site):
    succeeds(site, "set_vm new1 memory=48MiB")
    assert entry(site, "new1")["memory"] == "48MiB" and runs(site, "new1") and not saved(site)


def test_the_hint_of_a_refused_start_leads_to_a_running_vm(site):
    (site.folder / "deployed.json").unlink()
    hint = "run salt-run kvmha.set_vm new1 save_only=True, then salt-run kvmha.deploy"
    assert hint in refusal(site, "start_vm new1")
    succeeds(site, "set_vm new1 save_only=True")
    succeeds(site, "set_vm new1 memory=32MiB save_only=True")  # the hosts are small
    succeeds(site, "deploy")
    assert runs(site, "new1") and not saved(site)


@pytest.mark.parametrize("command", ["delete_vm", "delete_disks"])
def test_a_deletion_takes_the_entry_along(site, command):
    succeeds(site, f"{command} new1 confirm=new1 allow=data_loss")
    assert not saved(site) and not list(site.folder.glob("vms/*"))
    assert "new1" not in str(site.cluster.files)


def test_an_entry_without_files_starts_no_blank_vm(site):
    site.cluster.files.remove("/srv/vmstore/new1/.clone.json")
    assert "the files of new1 no longer exist" in refusal(site, "start_vm new1")
    assert "has a VM new1" in refusal(site, "create_vm new1 disk=1MiB")


def test_without_vm_commands_the_entry_is_printed(deployed):
    site = deployed.copy()
    site.document = site.document | {"vm_commands": False}
    answer = succeeds(site, CLONE)
    assert yaml.safe_load(answer["notes"][-2].partition("vms: ")[2]) == answer["entry"]
    assert not saved(site)


def test_a_backup_brings_the_entry_back(site, tmp_path):
    path = site.folder / "saved-vms/new1.yaml"
    text, name = path.read_text(), succeeds(site, "backup")["backup"]
    path.write_text(text + "description: private\n")
    assert "private" not in str(succeeds(site, f"diff {name}"))
    path.unlink()
    assert "folder saved-vms" in str(succeeds(site, f"restore {name} test=True"))
    succeeds(site, f"unpack {name} path={tmp_path}/backup")
    assert (tmp_path / "backup/saved-vms/new1.yaml").read_text() == text


def test_the_list_has_a_copy_and_the_command_that_starts_it(site):
    site.program = ""
    (site.folder / "saved-vms/web1.yaml").write_text("name: web1")  # the pillar's entry wins
    (site.folder / "saved-vms/bad1.yaml").write_text("name: bad1\nmemory: much")
    answer = succeeds(site, "vms")
    web1, new1, bad1 = (answer["vms"][vm] for vm in ("web1", "new1", "bad1"))
    assert [it["state"] for it in (web1, new1, bad1)] == ["running", "undeployed", "undeployed"]
    assert new1.keys() == {*web1, "start"} and new1["memory"] > 0
    assert "saved-vms/bad1.yaml" in bad1["unknown"][0]
    assert "salt-run kvmha.start_vm new1" in listing.text(answer)
    assert list(succeeds(site, "vms new1")["vms"]) == ["new1"]
    succeeds(site, new1["start"].removeprefix("salt-run kvmha."))
    assert succeeds(site, "vms new1")["vms"]["new1"]["state"] == "running"


def test_a_typo_in_the_pillar_does_not_fail_a_start_that_has_begun(site):
    world = site.world()
    real = world.cmd

    def cmd(minions, function, kwargs):
        if function == "kvmha_job.act":
            world.document = world.document | {"memroy": 1}
        return real(minions, function, kwargs)

    world.cmd = cmd
    assert site.type("start_vm new1", world).problems == [] and runs(site, "new1")
