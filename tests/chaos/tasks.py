"""What an administrator may want: each function prepares it, and returns what to type."""

from __future__ import annotations

import json
import re
from dataclasses import dataclass
from random import Random

from tests.cluster.drilling import SLOW
from tests.cluster.story import Story
from tests.long.base import LINK
from tests.long.day_two import OFFER, confirm, edited, link, nodes, run

VMS = ("web1", "db1")
MEMBERS = ("ha-host1", "ha-host2", "ha-host3")


@dataclass(frozen=True)
class Task:
    """``commands`` follow ``salt-run kvmha.``; they may restart ``vms``, and take ``seconds``.

    They may reboot ``hosts``. A drill may reset any host; it heals by itself, and is not continued.
    """

    commands: tuple[str, ...] = ("deploy",)
    vms: tuple[str, ...] = ()
    seconds: int = 70
    hosts: tuple[str, ...] = ()
    is_drill: bool = False


_STOP = Task(("deploy allow=cluster_stop",), VMS, 180)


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
        web1["memory"] = _other(chance, web1["memory"], "32MiB", "40MiB")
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
    return Task((f"deploy {allow}",), ("web1",), 120) if leaves else Task(seconds=180)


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
    (story.lab.paths.salt / "srv/pillar/kvmha_secrets.sls").write_text("kvmha_qnetd: [alpha]")
    story.lab.master.run("salt ha-host4 saltutil.refresh_pillar wait=True")
    return Task(seconds=120)


def patch(story: Story, chance: Random) -> Task:
    script = chance.choice(["true", "touch /run/reboot-required"])
    node = chance.choice(MEMBERS)
    story.lab.node(node).run(OFFER.format(script=script) + "sync", timeout=300)
    command = f"patch {confirm(story)} allow='{{resource_restart: [web1]}}'"
    return Task((command,), ("web1",), 200, hosts=(node,))


def key(story: Story, _chance: Random) -> Task:
    """Not ``live``: that may cost a host, as its preview says."""
    run(story, f"rotate_key {confirm(story)}")
    return _STOP


def maintenance(_story: Story, chance: Random) -> Task:
    node = chance.choice(MEMBERS)
    command = f"maintenance {node} confirm={node} allow='{{resource_restart: [web1]}}'"
    return Task((command, f"{command} end=True"), ("web1",))


def stop(story: Story, _chance: Random) -> Task:
    return Task((f"stop {confirm(story)}", f"start {confirm(story)}"), VMS)


def mistake(story: Story, chance: Random) -> Task:
    name = re.findall(r"\d{4}-\S+Z", run(story, "backup"))[0]
    slips = (
        "rm /etc/corosync/corosync.conf",
        "rm /etc/corosync/authkey",
        "crm_attribute --name stonith-timeout --update 300s",
        "crm_resource --resource vm-db1 --meta --delete-parameter allow-migrate",
    )
    story.lab.node(chance.choice(MEMBERS)).run(chance.choice(slips))
    return Task((chance.choice(["deploy", f"restore {name} {confirm(story)}"]),), seconds=25)


def drill(story: Story, chance: Random) -> Task:
    """Take any drill that this cluster can run with fencing on."""
    listed = story.lab.master.run("salt-run --out=json kvmha.drills").stdout
    names = sorted(json.loads(listed))
    chance.shuffle(names)
    preview = f"salt-run kvmha.drill {{}} {SLOW} test=True"
    for name in names:
        if not story.lab.master.run(preview.format(name), check=False).returncode:
            return Task((f"drill {name} {SLOW} {confirm(story)}",), VMS, is_drill=True)
    raise AssertionError("every drill is refused")


TASKS = (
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
)
