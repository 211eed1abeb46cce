"""A cluster that an earlier release deployed is upgraded by the manual, and no VM restarts.

The lab runs from a copy of this checkout with the release's Salt code, which is then replaced.
With ``KVMHA_KEEP_LAB`` the lab ``upgrade`` stays up, for ``test_storage_loss_live.py``.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys

import pytest

from lab.api import Lab
from lab.model import CHECKOUT
from tests.cluster.story import Story
from tests.long.storage_site import DISK_OF, MEMORY, pillar

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1800)]

RELEASE = "71ad376a"
PRODUCT = ("_executors", "_modules", "_pillar", "_runners", "_states", "_utils", "salt")
PAGE = CHECKOUT / "docs/how-to/upgrade.md"
QEMU = "cat /run/libvirt/qemu/{}.pid"


@pytest.fixture(scope="module")
def copy(tmp_path_factory):
    folder = tmp_path_factory.mktemp("release")
    archive = subprocess.check_output(["git", "-C", CHECKOUT, "archive", RELEASE, *PRODUCT])
    subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
    for name in ("lab", "requirements"):
        shutil.copytree(CHECKOUT / name, folder / name, symlinks=True)
    (folder / "kvmha.sls").write_text(json.dumps(pillar()))
    return folder


@pytest.fixture(scope="module")
def story(copy):
    lab = Lab("upgrade")
    options = [f"--name={lab.name}", "--salt=3008", f"--mem={MEMORY}", "--pillar=kvmha.sls"]
    try:
        subprocess.run([sys.executable, "-m", "lab", "up", *options], cwd=copy, check=True)
        made = Story(lab)
        made.deploy()
        yield made
    finally:
        if not os.environ.get("KVMHA_KEEP_LAB"):
            lab.down()


def lives(story):
    """Return, for each VM, its host, the process of QEMU there, and the boot of its guest."""
    hosts = {vm: story.host_of(vm) for vm in DISK_OF}
    return {
        vm: (host, story.lab.node(host).run(QEMU.format(vm)).stdout, story.guest(vm).wait().boot)
        for vm, host in hosts.items()
    }


def commands_of_the_manual():
    """Return the commands for every version: all before the first section that is conditional."""
    steps = PAGE.read_text(encoding="utf-8").partition("\n## If ")[0]
    blocks = re.findall(r"```console\n(.*?)```", steps, re.DOTALL)
    return re.findall(r"^# (.+)$", "".join(blocks), re.MULTILINE)


def typed(story, command):
    """Return what ``command`` prints on the master, which in the lab is no service of systemd."""
    print(f"# {command}", flush=True)
    if command == "systemctl restart salt-master":
        story.lab.master.kill()
        story.lab.wait_minions()
        return ""
    assert command.split()[0] in {"salt", "salt-run"}, f"the lab cannot type: {command}"
    done = story.lab.master.run(command, timeout=1500, check=False)
    print(done.stdout, done.stderr, flush=True)
    assert done.returncode == 0, command
    return done.stdout + done.stderr


def backups(story):
    done = story.lab.master.run("salt-run --out=json kvmha.backups")
    return set(json.loads(done.stdout)["backups"])


def agents_in_use(story):
    cib = story.nodes[0].run("cibadmin --query --scope status").stdout
    return {
        line.split('provider="')[1].split('"')[0]
        for line in cib.splitlines()
        if 'ce id="vm-' in line
    }


def test_the_steps_of_the_manual_upgrade_the_cluster_and_restart_no_vm(story, copy):
    before, boots = lives(story), [node.state()["boots"] for node in story.nodes]
    assert agents_in_use(story) == {"heartbeat"}
    story.lab.master.run("salt-run kvmha.backup")
    old_backups = backups(story)
    for name in PRODUCT:  # as git pull does in a clone
        shutil.rmtree(copy / name)
        shutil.copytree(CHECKOUT / name, copy / name, symlinks=True)

    printed = {command: typed(story, command) for command in commands_of_the_manual()}

    assert "never runs twice" in printed["salt-run kvmha.plan"]
    assert not re.search("is damaged|a newer kvmha", "".join(printed.values()))
    assert agents_in_use(story) == {"kvmha"}
    assert old_backups and old_backups <= backups(story)
    assert story.deploy()["changes"] == 0
    assert lives(story) == before
    assert [node.state()["boots"] for node in story.nodes] == boots


def test_migration_and_guest_checks_are_switched_on_without_a_restart(story):
    before, changed = lives(story), pillar()
    _, gfs1, vol1, _ = changed["kvmha"]["vms"]
    vol1["migrate"] = True
    gfs1["monitor"] = {"serial": {"max_age": "30s"}}
    changed["kvmha"]["libvirt"] = {**changed["kvmha"]["libvirt"], "migration": {"bandwidth": 100}}
    (story.lab.paths.salt / "srv/pillar/kvmha.sls").write_text(json.dumps(changed))
    assert story.deploy()["changes"]
    assert lives(story) == before
    assert story.succeeds("ha-host1", "crm_resource -r vm-vol1 -g migration_speed | grep -x 100")
