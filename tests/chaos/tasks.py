"""What an administrator may want: each function prepares it, and returns what to type."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Collection
from dataclasses import dataclass
from random import Random

from tests.cluster.drilling import SLOW
from tests.cluster.story import RUNNING_VMS, Story
from tests.long.day_two import (
    OFFER,
    accept_key,
    backup,
    confirm,
    edited,
    link,
    reinstall,
    run,
)
from tests.pieces.pillars import LINK, nodes

VMS = ("web1", "db1")
STORAGE_DRILLS = ("lose_san", "hang_san", "lose_array", "lose_vm_disk")
MEMBERS = ("ha-host1", "ha-host2", "ha-host3")


@dataclass(frozen=True)
class Losses:
    """The ``hosts`` that boot again, and the ``vms`` that do."""

    hosts: frozenset[str] = frozenset()
    vms: frozenset[str] = frozenset()

    def __or__(self, other: Losses) -> Losses:
        return Losses(self.hosts | other.hosts, self.vms | other.vms)

    def __str__(self) -> str:
        hosts, vms = (", ".join(sorted(names)) or "none" for names in (self.hosts, self.vms))
        return f"hosts reset: {hosts}; VMs restarted: {vms}"


@dataclass(frozen=True)
class Task:
    """``commands`` follow ``salt-run kvmha.``; they may restart ``vms``, and take ``seconds``.

    They may reboot ``hosts``. With ``migrates``, they move VMs live. A drill heals by itself, and
    is not continued. ``afterwards`` is what the administrator does when the commands have ended.
    """

    commands: tuple[str, ...] = ("deploy",)
    vms: Collection[str] = ()
    seconds: int = 70
    hosts: Collection[str] = ()
    migrates: bool = False
    is_drill: bool = False
    afterwards: Callable[[], None] = lambda: None

    @property
    def losses(self) -> Losses:
        """What the task itself excuses."""
        return Losses(frozenset(self.hosts), frozenset(self.vms))


Prepare = Callable[[Story, Random], Task]
_STOP = Task(("deploy allow=cluster_stop",), VMS, 180)


def vms_on(story: Story, node: str) -> list[str]:
    """Return the VMs that have a process on ``node``."""
    processes = story.lab.node(node).run(RUNNING_VMS, check=False).stdout
    return re.findall(r"guest=([^,]+)", processes)


def _other(chance: Random, current: object, *values: str) -> str:
    return chance.choice([value for value in values if value != current])


def token(story: Story, chance: Random) -> Task:
    with edited(story) as pillar:
        corosync = pillar["corosync"]
        corosync["token"] = _other(chance, corosync["token"], "10s", "11s", "12s")
    return Task()


def cipher(story: Story, chance: Random) -> Task:
    with edited(story) as pillar:
        old = pillar["corosync"].get("crypto_cipher", "aes256")
        pillar["corosync"]["crypto_cipher"] = _other(chance, old, "aes128", "aes192", "aes256")
    return _STOP


def watchdog(story: Story, chance: Random) -> Task:
    with edited(story) as pillar:
        sbd = pillar["fencing"]["sbd"]
        sbd["watchdog_timeout"] = _other(chance, sbd["watchdog_timeout"], "15s", "16s", "17s")
    return _STOP


def disk(story: Story, chance: Random) -> Task:
    with edited(story) as pillar:
        first = chance.choice(pillar["vms"][:2])["disks"][0]
        first["filesystem"] = _other(chance, first.get("filesystem", "vmstore"), "vmstore", "fast")
        first["size"] = f"{int(first['size'].removesuffix('MiB')) + 1}MiB"
    return Task()


def memory(story: Story, chance: Random) -> Task:
    with edited(story) as pillar:
        web1 = pillar["vms"][0]
        web1["memory"] = _other(chance, web1["memory"], "160MiB", "168MiB")
    return Task(("deploy", "restart_vm web1 confirm=web1"), ("web1",), 50)


def second_link(story: Story, chance: Random) -> Task:
    link(story, chance.choice([item for item in (56, 57, None) if item != _network(story)]))
    return Task()


def _network(story: Story) -> int | None:
    with edited(story) as pillar:
        links = pillar["nodes"][0]["links"]
    return int(links[1].split(".")[2]) if links[1:] else None


def fourth_node(story: Story, chance: Random) -> Task:
    """Add or remove ha-host4; while it is the qnetd server, end that instead."""
    with edited(story) as pillar:
        leaves, serves = len(pillar["nodes"]) == 4, "quorum" in pillar["corosync"]
        pillar["nodes"][3:] = [] if leaves or serves else nodes(4)
    if serves:
        return qdevice(story, chance)
    link(story, _network(story))
    allow = "allow='{cluster_stop: [ha-host4], resource_restart: [web1]}'"
    if leaves:
        return Task((f"deploy {allow}",), ("web1",), 120, migrates=True)
    return Task(seconds=180)


def new_machine(story: Story, chance: Random) -> Task:
    """Replace a node, with whatever runs on it, by a bare machine of the same name."""
    node = chance.choice(MEMBERS)
    vms = vms_on(story, node)
    reinstall(story, node)
    accept_key(story, node)
    link(story, _network(story))
    return Task(vms=vms, seconds=180, hosts=(node,))


def qdevice(story: Story, chance: Random) -> Task:
    """Add or remove the quorum device on ha-host4; while that is a node, remove it instead."""
    with edited(story) as pillar:
        is_node = len(pillar["nodes"]) == 4
        if pillar["corosync"].pop("quorum", None):
            pillar["qdevice"] = {"state": "absent"}
        elif not is_node:
            net = {"host": f"{LINK}4", "algorithm": "lms", "tls": "required"}
            pillar["corosync"]["quorum"] = {"device": {"model": "net", "net": net}}
            pillar["qdevice"] = {"minion": "ha-host4"}
    if is_node:
        return fourth_node(story, chance)
    _let_qnetd_serve(story)
    return Task(seconds=120)


def _let_qnetd_serve(story: Story) -> None:
    with edited(story) as pillar:
        names = [pillar["cluster"]["name"], *pillar["cluster"].get("former_names", ())]
    (story.lab.paths.salt / "srv/pillar/kvmha_secrets.sls").write_text(f"kvmha_qnetd: {names}")
    story.lab.master.run("salt ha-host4 saltutil.refresh_pillar wait=True")


def rename(story: Story, _chance: Random) -> Task:
    with edited(story) as pillar:
        former = [*pillar["cluster"].get("former_names", ()), pillar["cluster"]["name"]]
        pillar["cluster"] = {"name": f"alpha{len(former)}", "former_names": former}
    _let_qnetd_serve(story)
    return _STOP


def third_vm(story: Story, _chance: Random) -> Task:
    """Add a VM, or take it away with its disks."""
    with edited(story) as pillar:
        leaves = len(pillar["vms"]) == 3
        pillar["vms"][2:] = [
            pillar["vms"][1] | {"name": "tmp1"} | ({"state": "absent"} if leaves else {})
        ]
    if not leaves:
        return Task()

    def unlist() -> None:
        with edited(story) as pillar:
            del pillar["vms"][2]

    delete = "delete_disks tmp1 confirm=tmp1 allow='{data_loss: [tmp1]}'"
    return Task(("deploy allow='{resource_restart: [tmp1]}'", delete), afterwards=unlist)


def migration_key(story: Story, chance: Random) -> Task:
    story.lab.node(chance.choice(MEMBERS)).run("rm /root/.ssh/kvmha_migration")
    return Task()


def patch(story: Story, chance: Random) -> Task:
    script = chance.choice(["true", "touch /run/reboot-required"])
    node = chance.choice(MEMBERS)
    story.lab.node(node).run(OFFER.format(script=script) + "sync")
    command = f"patch {confirm(story)} allow='{{resource_restart: [web1]}}'"
    return Task((command,), ("web1",), 200, hosts=(node,), migrates=True)


def key(story: Story, _chance: Random) -> Task:
    """Not ``live``: that is refused while VMs run."""
    run(story, f"rotate_key {confirm(story)}")
    return _STOP


def maintenance(_story: Story, chance: Random) -> Task:
    node = chance.choice(MEMBERS)
    command = f"maintenance {node} confirm={node} allow='{{resource_restart: [web1]}}'"
    return Task((command, f"{command} end=True"), ("web1",), migrates=True)


def stop(story: Story, _chance: Random) -> Task:
    return Task((f"stop {confirm(story)}", f"start {confirm(story)}"), VMS)


def mistake(story: Story, chance: Random) -> Task:
    name = backup(story)
    slips = (
        "rm /etc/corosync/corosync.conf",
        "rm /etc/corosync/authkey",
        "crm_attribute --name stonith-timeout --update 300s",
        "crm_resource --resource vm-db1 --meta --delete-parameter allow-migrate",
    )
    story.lab.node(chance.choice(MEMBERS)).run(chance.choice(slips))
    return Task((chance.choice(["deploy", f"restore {name} {confirm(story)}"]),), seconds=25)


def erased_cib(story: Story, chance: Random) -> Task:
    name = backup(story)
    story.lab.node(chance.choice(MEMBERS)).run("cibadmin --erase --force")
    return Task((f"restore {name} {confirm(story)}",), VMS)


def power(_story: Story, chance: Random) -> Task:
    vm, force = chance.choice(VMS), chance.choice([True, False])
    return Task((f"stop_vm {vm} confirm={vm} force={force}", f"start_vm {vm}"), (vm,), 30)


def move(_story: Story, chance: Random) -> Task:
    return Task((f"move_vm db1 to={chance.choice(MEMBERS)}",), seconds=40, migrates=True)


def snapshot(_story: Story, chance: Random) -> Task:
    """Of db1, since web1 has a LUN."""
    names = chance.sample(["one", "two"], 2)
    deletions = (f"delete_snapshot db1 {name} confirm=db1" for name in names)
    return Task(("snapshot_vm db1 one", "snapshot_vm db1 two", *deletions), seconds=25)


def revert(story: Story, _chance: Random) -> Task:
    """The VM is off since its snapshot, so that even a revert may lose no write."""
    run(story, "stop_vm db1 confirm=db1")
    run(story, "snapshot_vm db1 stopped")
    commands = (f"{verb} db1 stopped confirm=db1" for verb in ("revert_vm", "delete_snapshot"))
    return Task((*commands, "start_vm db1"), ("db1",), 25)


def vm_backup(story: Story, _chance: Random) -> Task:
    _name_backup_directory(story)
    return Task(("backup_vm web1", "prove_backup web1"), seconds=40)


def restore_vm(story: Story, _chance: Random) -> Task:
    """The VM is off since its backup, so that even a restore may lose no write."""
    _name_backup_directory(story)
    run(story, "stop_vm db1 confirm=db1")
    run(story, "backup_vm db1")
    restore = "restore_vm db1 confirm=db1 allow='{data_loss: [db1]}'"
    return Task((restore, "start_vm db1"), ("db1",), 25)


def _name_backup_directory(story: Story) -> None:
    """GFS2 stands in for a NAS."""
    with edited(story) as pillar:
        pillar["vm_backups"] = {"directory": "/srv/fast", "keep": 1}
    run(story, "deploy")


def drill(story: Story, chance: Random) -> Task:
    """Take any drill that this cluster can run with fencing on; a refusal is a finding."""
    return _drill(story, chance.choice(_possible_drills(story)))


def storage_drill(story: Story, chance: Random) -> Task:
    names = [name for name in _possible_drills(story) if name in STORAGE_DRILLS]
    return _drill(story, chance.choice(names))


def _possible_drills(story: Story) -> list[str]:
    drills = json.loads(story.lab.master.run("salt-run --out=json kvmha.drills").stdout)
    del drills["lose_link"]  # fails rightly: DLM keeps to TCP when a second link comes later
    return sorted(
        name for name, item in drills.items() if item["fencing"] == "on" and not item["lacks"]
    )


def _drill(story: Story, name: str) -> Task:
    commands = (f"drill {name} {SLOW} {confirm(story)}",)
    if name in ("lose_array", "uneven_array", "abort_migration"):
        return Task(commands, is_drill=True)
    hosts = [node.name for node in story.nodes]  # the drill judges who may be fenced
    return Task(commands, VMS, hosts=hosts, is_drill=True)


TASKS: tuple[Prepare, ...] = (
    token,
    cipher,
    watchdog,
    disk,
    memory,
    fourth_node,
    key,
    maintenance,
    stop,
    mistake,
    drill,
    second_link,
    qdevice,
    patch,
    new_machine,
    rename,
    third_vm,
    migration_key,
    erased_cib,
    storage_drill,
    power,
    move,
    snapshot,
    revert,
    vm_backup,
    restore_vm,
)
