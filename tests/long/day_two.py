"""An administrator's work on a deployed cluster: edits of the pillar, commands, new hosts."""

from __future__ import annotations

import json
import re
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import yaml

from lab import san
from lab.api import Node
from lab.model import CHECKOUT
from tests.cluster.story import Story, background

LUN = "/dev/mapper/data"
# Installs version 1 of a package, and offers a version 2 with the script {script}.
OFFER = r"""
set -e; mkdir -p /srv/updates /tmp/probe/DEBIAN; cd /srv/updates
build() {{
    printf 'Package: probe\nVersion: %s\nArchitecture: all\nMaintainer: lab\nDescription: x\n' $1 \
        >/tmp/probe/DEBIAN/control
    printf '#!/bin/sh\n%s\n' "$2" >/tmp/probe/DEBIAN/postinst; chmod 755 /tmp/probe/DEBIAN/postinst
    dpkg-deb --build /tmp/probe probe.deb
}}
build 1 true; dpkg --install probe.deb; build 2 '{script}'
(cat /tmp/probe/DEBIAN/control; echo Filename: probe.deb; stat -c 'Size: %s' probe.deb
    echo SHA256: $(sha256sum <probe.deb | cut -c-64)) >Packages
echo 'deb [trusted=yes] file:/srv/updates ./' >/etc/apt/sources.list.d/updates.list
"""
# Gives the host {id} its addresses for link 1, now and at each boot.
_ADDRESSES = """
set -e; cd /etc/systemd/system; mkdir -p lab-identity.service.d
echo '[Service]' >lab-identity.service.d/links.conf
for network in 56 57; do
    add="ip address replace 10.0.$network.{id}/24 dev vec0"
    $add; echo "ExecStartPost=$add" >>lab-identity.service.d/links.conf
done; sync
"""


@contextmanager
def edited(story: Story) -> Iterator[dict[str, Any]]:
    """Yield the master's document; write it back at the end of the block."""
    path = story.lab.paths.salt / "srv/pillar/kvmha.sls"
    pillar = yaml.safe_load(path.read_text())
    yield pillar["kvmha"]
    path.write_text(json.dumps(pillar))


def add_addresses(story: Story) -> None:
    """Give all nodes an address in the networks 56 and 57."""
    for number, host in enumerate(story.nodes, 1):
        host.run(_ADDRESSES.format(id=number))


def link(story: Story, network: int | None) -> None:
    """Put link 1 of all nodes into the ``network`` 56 or 57; None removes it."""
    add_addresses(story)
    with edited(story) as pillar:
        pillar["storage"].setdefault("dlm_protocol", "tcp")  # SCTP would need a stop
        for node in pillar["nodes"]:
            node["links"][1:] = [f"10.0.{network}.{node['id']}"] if network else []


def set_secrets(story: Story, secrets: dict[str, str]) -> None:
    """Put ``secrets`` into the nodes' ``kvmha_secrets``, beside those that are there."""
    path = story.lab.paths.salt / "srv/pillar/kvmha_secrets.sls"
    pillar = yaml.safe_load(path.read_text())
    pillar.setdefault("kvmha_secrets", {}).update(secrets)
    path.write_text(json.dumps(pillar))


def attach_san(story: Story) -> None:
    """Put the lab's iSCSI target into the pillar; its first disk becomes LUN."""
    example = CHECKOUT / "pillar/examples/iscsi.sls"
    storage = yaml.safe_load(example.read_text())["kvmha"]["storage"]
    storage["multipath"]["aliases"][0]["name"] = Path(LUN).name
    set_secrets(story, {"san": san.PASSWORD, "san.back": san.MUTUAL_PASSWORD})
    with edited(story) as pillar:
        pillar["storage"] |= {key: storage[key] for key in ("iscsi", "multipath")}


def confirm(story: Story) -> str:
    """Return the argument that confirms a job on the whole cluster."""
    return f"confirm={story.spec['cluster']['name']}"


def backup(story: Story) -> str:
    """Take a backup; return its name."""
    return str(re.findall(r"\d{4}-\S+Z", run(story, "backup"))[0])


def reinstall(story: Story, node: str) -> None:
    """Replace ``node`` by a bare machine; wait until the master has denied its new Salt key."""
    story.lab.reinstall(node)
    story.until((story.lab.paths.salt / "pki/minions_denied" / node).exists)


def accept_key(story: Story, node: str) -> None:
    """Replace the Salt key of a reinstalled ``node``."""
    story.lab.master.run(f"salt-key -y -d {node}")
    story.lab.node(node).run("systemctl restart salt-minion")  # the lab accepts its key
    story.lab.wait_minions()


def run(story: Story, command: str, status: int = 0) -> str:
    """Type ``salt-run kvmha.COMMAND``; return what it printed."""
    began = time.monotonic()
    done = story.lab.master.run(f"salt-run kvmha.{command} 2>&1", check=False)
    print(
        f"# salt-run kvmha.{command}  ({time.monotonic() - began:.0f} s)\n{done.stdout}", flush=True
    )
    assert done.returncode == status, done.stdout
    return str(done.stdout)


def log(story: Story) -> str:
    """Return what the run in the background has printed so far."""
    return (story.lab.paths.root / "background.log").read_text()


def kill_at(story: Story, line: str, *words: str) -> None:
    """Start a runner, and kill it when it prints ``line``."""
    with background(story.start(*words)) as process:
        story.until(lambda: line in log(story), during=process)
        story.lab.master.run("pkill -KILL -f '[s]alt-run'", check=False)


def task(node: Node, vm: str, kind: str) -> dict[str, Any]:
    """Return the record of the latest task of ``kind``, without Salt; empty if there is none."""
    text = node.run(f"cat /srv/vmstore/.tasks/{vm}@{kind}.json", check=False).stdout
    return dict(json.loads(text or "{}"))


def stage(node: Node, vm: str, kind: str) -> str:
    """Return the first word of the stage of a running task, or else its state."""
    record = task(node, vm, kind)
    state = record.get("state", "")
    return str(record["stage"].partition(" ")[0] if state == "running" else state)


def starts(story: Story, vm: str) -> int:
    """Return how often the guest has booted."""
    return story.serial(vm).count("boot kvmha ")  # a power loss may cut the line before it short


def boots(story: Story) -> list[int]:
    """Return how often each host has booted."""
    return [node.state()["boots"] for node in story.nodes]
