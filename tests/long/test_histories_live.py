"""The model of a VM's life, with the real commands on a cluster whose hosts have AppArmor.

The settings of tests/contract/stack/vm_backup/test_histories.py choose other histories here too.
"""

from __future__ import annotations

import json
import shlex
from typing import Any

import pytest

from tests.cluster.story import Story
from tests.long.day_two import edited
from tests.support.life import histories
from tests.support.life.driver import Driver, Refusal
from tests.support.life.model import new_life

pytestmark = pytest.mark.lab

SAMPLE = (40, 12)
# The guest has nothing to boot, and so ignores a shutdown.
_IN_THE_LAB = {"migrate": True, "params": {"shutdown_timeout": 0}, "monitor_interval": "10s"}
_IN_THE_LAB |= {"start_timeout": "10min", "monitor_timeout": "5min"}


class Cluster(Driver):
    """The VM lives beside those of the site."""

    home, fast = "/srv/vmstore", "/srv/fast"
    lacks = frozenset({"kill"})  # Pacemaker may restart the VM before it can be stopped

    def __init__(self, story: Story) -> None:
        self.story, self.site = story, story.spec
        self.vm: dict[str, Any] = {}
        self.host = story.nodes[0].name

    @property
    def name(self) -> str:
        return str(self.vm["name"])

    @property
    def _qemu(self) -> str:
        return f"$(cat /run/libvirt/qemu/{self.name}.pid)"

    def _run(self, command: str) -> str:
        done = self.story.lab.master.run(f"salt-run kvmha.{command}", check=False)
        print(f"# salt-run kvmha.{command}\n{done.stderr}{done.stdout}", flush=True)
        self.host = self._runs_on() or self.host
        if done.returncode:
            raise Refusal(" ".join(f"{done.stderr} {done.stdout}".split()))
        return str(done.stdout)

    def _runs_on(self) -> str:
        return "".join(self.story.running(self.name, [node.name for node in self.story.nodes]))

    def shell(self, script: str) -> str:
        return str(self.story.lab.node(self.host).run(f"set -e\n{script}").stdout)

    def edit(self, vm: dict[str, Any], keep: int) -> None:
        self._edit_pillar(vm, keep)
        if self.by_command:
            self._run(f"set_vm {self.name} {self._settings} save_only=True")

    def _edit_pillar(self, vm: dict[str, Any], keep: int) -> None:
        self.vm = vm | _IN_THE_LAB
        with edited(self.story) as pillar:
            pillar["vms"] = [*self.site["vms"], *([] if self.by_command else [self.vm])]
            pillar["vm_backups"]["keep"] = keep

    @property
    def _settings(self) -> str:
        settings = {key: value for key, value in self.vm.items() if key != "name"}
        return f"settings={shlex.quote(json.dumps(settings))}"

    def create_by_command(self, vm: dict[str, Any], keep: int) -> None:
        self._edit_pillar(vm, keep)
        self._run("deploy")  # the record must not have the former VM
        self._run(f"create_vm {self.name} {self._settings}")
        self.stop()

    def resize_by_command(self, sizes: list[str]) -> None:
        self._run(f"set_vm {self.name} disk={','.join(sizes)}")

    def delete_by_command(self) -> list[str]:
        preview = json.loads(self._run(f"delete_vm {self.name} test=True --out=json"))
        self._run(f"delete_vm {self.name} confirm={self.name} allow=data_loss")
        return [change["address"].removeprefix("file:") for change in preview["changes"]]

    def create(self) -> None:
        self._run("deploy")
        assert "enforce" in self.shell(f"cat /proc/{self._qemu}/attr/current"), "no AppArmor"
        self.stop()

    def deploy(self, **_: bool) -> None:
        """A deployment always changes the running VM."""
        self._run(f"deploy allow='{{resource_restart: [{self.name}]}}'")

    def delete_vm(self) -> None:
        allow = f"allow='{{data_loss: [{self.name}], resource_restart: [{self.name}]}}'"
        with edited(self.story) as pillar:
            pillar["vms"][-1] = {"name": self.name, "state": "absent"}
        self._run(f"deploy {allow}")
        with edited(self.story) as pillar:
            pillar["vms"] = self.site["vms"]
        self._run(f"delete_disks {self.name} confirm={self.name} {allow}")

    def wipe(self) -> None:
        """Remove the VM with all its files and backups."""
        self.stop()
        if self.by_command:
            self.delete_by_command()
        else:
            self.delete_vm()
        backups = f"{self.site['vm_backups']['directory']}/*"
        self.shell(f"rm -rf {self.fast}/life* {backups}/life")

    def start(self) -> None:
        self._run(f"start_vm {self.name}")

    def stop(self) -> None:
        self._run(f"stop_vm {self.name} force=True confirm={self.name}")

    def kill(self) -> None:
        raise NotImplementedError

    def crash(self, *, moves: bool) -> None:
        """Pacemaker recovers the VM; a threshold of one failure sends it to another host."""
        resource = f"crm_resource --resource vm-{self.name}"
        if moves:
            self.shell(f"{resource} --meta --set-parameter migration-threshold -v 1")
        self.shell(f"q={self._qemu}; kill -KILL $q; while test -e /proc/$q; do sleep 0.2; done")
        self.story.until(lambda: bool(self._runs_on()))
        self.shell("crm_resource --wait")
        if moves:
            self.shell(f"{resource} --meta --delete-parameter migration-threshold")
        self.shell(f"{resource} --cleanup; crm_resource --wait")
        self.host = self._runs_on()

    def migrate(self) -> None:
        other = next(node.name for node in self.story.nodes if node.name != self.host)
        self._run(f"move_vm {self.name} to={other}")

    def snapshot(self, name: str) -> None:
        self._run(f"snapshot_vm {self.name} {name}")

    def delete_snapshot(self, name: str) -> None:
        self._run(f"delete_snapshot {self.name} {name} confirm={self.name}")

    def revert(self, name: str) -> None:
        self._run(f"revert_vm {self.name} {name} confirm={self.name}")

    def back_up(self, *, full: bool) -> None:
        self._run(f"backup_vm {self.name} full={full}")

    def backups(self) -> dict[str, str]:
        entries = json.loads(self._run(f"vm_backups {self.name} --out=json")).get("backups", ())
        assert not any(entry.get("error") for entry in entries), entries
        return {entry["name"]: entry.get("parent", "") for entry in entries}

    def restore(self, backup: str, to: str = "") -> None:
        consent = f"confirm={self.name} allow='{{data_loss: [{self.name}]}}'"
        self._run(f"restore_vm {self.name} backup={backup} {f'to={to}' if to else consent}")

    def clone(self, to: str, snapshot: str) -> None:
        self._run(f"clone_vm {self.name} {to} {snapshot and f'snapshot={snapshot}'}")

    def change_cd(self, iso: str) -> None:
        self._run(f"cdrom {self.name} {iso or 'eject=True'}")

    def rename(self) -> None:
        self._run(f"rename_vm {self.name} confirm={self.name}")


@pytest.mark.disrupts(vms=["*"])
def test_random_histories(story):
    cluster = Cluster(story)
    for history in histories.chosen(SAMPLE):
        with new_life(cluster) as life:
            life.play(history)
        cluster.wipe()
