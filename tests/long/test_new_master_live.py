"""The master is lost, and a new one takes over by the commands of the manual."""

from __future__ import annotations

import json
import re
import shutil
from collections.abc import Iterator

import pytest

from kvmha.core.wait import eventually
from lab.shell import PATIENCE
from tests.cluster.story import Story
from tests.support.new_master_page import follow

pytestmark = pytest.mark.lab

KEY = "sha256sum /etc/corosync/authkey"


class Site:
    """The lab, with the places of the manual; a ``Site`` of ``tests.support.new_master_page``."""

    def __init__(self, story: Story) -> None:
        self.story, self.lab, paths = story, story.lab, story.lab.paths
        self.nodes = [node.name for node in story.nodes]
        self.scratch = paths.root / "new-master"
        self.manual_keys = paths.salt_etc / "master.d/manual-keys.conf"
        self.places = {
            "/etc/salt/pki/master.unused": self.scratch / "unused",
            "/etc/salt/pki/master": paths.salt / "pki",
            "/etc/salt": paths.salt_etc,
            "/var/cache/salt/master": paths.salt / "cache",
            "/srv/pillar": paths.salt / "srv/pillar",
            "/root": self.scratch,
        }

    def on_master(self, command: str) -> str:
        if command == "systemctl restart salt-master":
            self.lab.master.kill()
            return ""
        pattern = f"(?<=[ =])({'|'.join(map(re.escape, self.places))})"
        line = re.sub(pattern, lambda match: str(self.places[match[1]]), command)
        return self.lab.master.run(line).stdout

    def on_node(self, node: str, command: str) -> str:
        return self.lab.node(node).run(command).stdout

    def lose_master(self) -> None:
        """Start a master without keys, cache and records, which accepts no minion by itself."""
        paths = self.lab.paths
        for folder in (paths.salt / "pki", paths.salt / "cache", paths.salt_etc / "kvmha"):
            folder.rename(self.scratch / f"lost-{folder.name}")
        self.manual_keys.write_text("auto_accept: False\n")
        self.lab.master.kill()
        for folder in self.scratch.glob("lost-*"):
            shutil.rmtree(folder)
        key = paths.salt / "pki/master.pem"
        eventually(lambda: "" if key.exists() else "the new master has no key", timeout=PATIENCE)

    def untouched(self) -> dict[str, object]:
        """Return what no takeover may change; the daemons include the VMs, with their start."""
        seen = {"key": self.story.everywhere(KEY), "daemons": self.story.daemons()}
        if self.story.spec.get("vm_backups"):
            self.on_master("salt-run kvmha.vm_backups")  # fails unless this master can list them
        return seen | {"configuration": self.story.fingerprint()}

    def records(self) -> dict[str, bytes]:
        folder = self.lab.paths.salt_etc / "kvmha/alpha"
        paths = [folder / name for name in ("authkey", "members.json", "locking")]
        return {path.name: path.read_bytes() for path in paths if path.exists()}

    def take_over(self) -> None:
        self.lab.wait_minions()
        assert "Nothing to change." in follow(self, "Take over the cluster")["salt-run kvmha.plan"]

    def key_in_backup(self, name: str) -> bytes:
        self.on_master(f"salt-run kvmha.unpack {name} /root/unpacked")
        return (self.scratch / "unpacked/authkey" / self.nodes[0]).read_bytes()


@pytest.fixture
def site(story) -> Iterator[Site]:
    """Yield the site; after the test, the nodes and the master's records must be as before."""
    made = Site(story)
    shutil.rmtree(made.scratch, ignore_errors=True)
    made.scratch.mkdir(mode=0o700)
    assert story.host_of("web1")
    assert "Nothing to change." in made.on_master("salt-run kvmha.plan")
    yield made
    made.manual_keys.unlink(missing_ok=True)
    story.lab.master.kill()
    for node in made.nodes:
        made.on_node(node, "systemctl restart salt-minion")
    story.lab.wait_minions()


@pytest.fixture
def backup(site) -> str:
    """Return the name of a backup that the old master took, before it was copied."""
    name = json.loads(site.on_master("salt-run kvmha.backup --out=json"))["backup"]
    follow(site, "Keep a copy")
    return name


def test_a_master_is_restored_from_a_copy(site, backup):
    before, records = site.untouched(), site.records()
    site.lose_master()
    follow(site, "Restore the copy")
    site.take_over()
    assert site.records() == records
    assert site.key_in_backup(backup) == records["authkey"]
    assert site.untouched() == before


def test_a_master_with_only_the_pillar_refuses_and_then_takes_over(site, backup):
    before, records = site.untouched(), site.records()
    site.lose_master()
    follow(site, "Connect the nodes")
    site.lab.wait_minions()
    for command in ("plan", "deploy allow=cluster_stop", "rotate_key confirm=alpha"):
        done = site.lab.master.run(f"salt-run kvmha.{command}", check=False)
        assert done.returncode == 1, done.stdout
        assert "salt-run kvmha.take_over confirm=alpha" in " ".join(
            (done.stdout + done.stderr).split()
        )
    assert not site.records()
    site.take_over()
    assert site.records() == records
    assert backup in follow(site, "Add the backups of a former master")["salt-run kvmha.backups"]
    assert site.key_in_backup(backup) == records["authkey"]
    site.story.deploy()
    assert site.untouched() == before
