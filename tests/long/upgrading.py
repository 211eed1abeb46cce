"""Deploying the lab with an earlier release, and upgrading it by the manual."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

from lab.model import CHECKOUT
from tests.cluster.drilling import SLOW
from tests.long.pages import typed

PRODUCT = ("_*", "salt")
PAGE = CHECKOUT / "docs/how-to/upgrade.md"


def deploy_release(story, release, folder):
    """Give the master a copy of ``release`` in ``folder``, and deploy with that."""
    archive = subprocess.check_output(["git", "-C", CHECKOUT, "archive", release, *PRODUCT])
    subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
    _serve(story, CHECKOUT, folder)
    _on_master(story, "systemctl restart salt-master")
    story.deploy()


def upgrade(story, folder):
    """Go from the release in ``folder`` to the checkout; return what each command has printed."""
    _serve(story, folder, CHECKOUT)
    return {command: _on_master(story, command) for command in commands_of_the_manual()}


def _serve(story, old, new):
    settings = story.lab.paths.salt_etc / "master"
    settings.write_text(settings.read_text().replace(f'"{old}', f'"{new}'))
    for link in filter(Path.is_symlink, list((story.lab.paths.salt / "srv/salt").iterdir())):
        target = new / link.readlink().relative_to(old)
        link.unlink()
        link.symlink_to(target)


def lives(story):
    """Return, for each VM, its host and the process of QEMU there."""
    hosts = {vm["name"]: story.host_of(vm["name"]) for vm in story.spec["vms"]}
    return {
        vm: (host, story.lab.node(host).run(f"cat /run/libvirt/qemu/{vm}.pid").stdout)
        for vm, host in hosts.items()
    }


def commands_of_the_manual():
    """Return the commands for every version: all before the first section that is conditional."""
    steps = PAGE.read_text(encoding="utf-8").partition("\n## If ")[0]
    blocks = re.findall(r"```console\n(.*?)```", steps, re.DOTALL)
    return re.findall(r"^# (.+)$", "".join(blocks), re.MULTILINE)


def _on_master(story, command):
    """Return what ``command`` prints on the master, which in the lab is no service of systemd."""
    if command == "systemctl restart salt-master":
        story.lab.master.kill()
        story.lab.wait_minions()
        return ""
    assert command.split()[0] in {"salt", "salt-run"}, f"the lab cannot type: {command}"
    return typed(story, command.replace("kvmha.status", f"kvmha.status {SLOW}"))
