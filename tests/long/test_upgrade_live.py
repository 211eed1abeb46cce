"""A cluster that an earlier release deployed is upgraded by the manual, and no VM restarts.

The lab's master runs a copy of the release's Salt code, which is then replaced.
"""

from __future__ import annotations

import json
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from lab.model import CHECKOUT
from tests.cluster.drilling import SLOW
from tests.long.day_two import edited
from tests.pieces.pillars import DISK_OF

pytestmark = [pytest.mark.lab, pytest.mark.sequence]

RELEASE = "71ad376a"
PRODUCT = ("_executors", "_modules", "_pillar", "_runners", "_states", "_utils", "salt")
PAGE = CHECKOUT / "docs/how-to/upgrade.md"
QEMU = "cat /run/libvirt/qemu/{}.pid"


@pytest.fixture(scope="module")
def copy(story, tmp_path_factory):
    """Deploy with the release; return the folder from which the master has it."""
    folder = tmp_path_factory.mktemp("release")
    archive = subprocess.check_output(["git", "-C", CHECKOUT, "archive", RELEASE, *PRODUCT])
    subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
    settings = story.lab.paths.salt_etc / "master"
    settings.write_text(settings.read_text().replace(f'"{CHECKOUT}', f'"{folder}'))
    for link in filter(Path.is_symlink, list((story.lab.paths.salt / "srv/salt").iterdir())):
        target = folder / link.readlink().relative_to(CHECKOUT)
        link.unlink()
        link.symlink_to(target)
    typed(story, "systemctl restart salt-master")
    with edited(story) as pillar:
        del pillar["vms"][0]["migrate"]  # the upgrade switches it on
    story.deploy()
    return folder


def lives(story):
    """Return, for each VM, its host and the process of QEMU there."""
    hosts = {vm: story.host_of(vm) for vm in DISK_OF}
    return {
        vm: (host, story.lab.node(host).run(QEMU.format(vm)).stdout) for vm, host in hosts.items()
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
    done = story.lab.master.run(
        command.replace("kvmha.status", f"kvmha.status {SLOW}"), check=False
    )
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
    before = lives(story)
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
    assert story.succeeds("ha-host1", "crm_resource -r vm-ocfs1 -m -g allow-migrate | grep true")
    assert old_backups and old_backups <= backups(story)
    assert story.deploy()["changes"] == 0
    assert lives(story) == before


def test_migration_and_guest_checks_are_switched_on_without_a_restart(story):
    before = lives(story)
    with edited(story) as pillar:
        _, gfs1, vol1, _ = pillar["vms"]
        vol1["migrate"] = True
        gfs1["monitor"] = {"serial": {"max_age": "30s"}}
        pillar["libvirt"]["migration"] = {"bandwidth": 100}
    assert story.deploy()["changes"]
    assert lives(story) == before
    assert story.succeeds("ha-host1", "crm_resource -r vm-vol1 -g migration_speed | grep -x 100")
