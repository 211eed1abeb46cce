"""Installations and CDs under the cluster. The tests share the VMs hand1 and auto1."""

from __future__ import annotations

import base64

import pytest

from tests.cluster.story import background
from tests.long.day_two import edited, log, run, stage
from tests.support import installer_cd

pytestmark = [pytest.mark.lab, pytest.mark.sequence]
ISOS, NAMES = "/srv/vmstore/iso", ["hand1", "auto1"]
BLANK = {
    "type": "qemu",
    "memory": "32MiB",
    "filesystem": "vmstore",
    "disks": [{"file": "disk0.raw", "size": "1MiB", "bus": "ide"}],
    "start_timeout": "10min",
    "monitor_timeout": "5min",
}
BRIDGES = "for name in cd0 cd1; do ip link show $name || ip link add $name up type bridge; done"


def on_host(story, vm: str, command: str) -> str:
    return story.lab.node(story.host_of(vm)).run(command, check=False).stdout


def until_said(story, vm: str, text: str, times: int = 1) -> None:
    """Wait for the serial output of ``vm`` on its present host."""
    command = f"cat /var/log/libvirt/qemu/{vm}-*.log"
    story.until(lambda: story.host_of(vm) and on_host(story, vm, command).count(text) >= times)


@pytest.mark.disrupts(vms=NAMES)
def test_a_vm_is_installed_by_hand_while_an_unattended_installer_runs(story):
    copy = f"mkdir -p {ISOS}; cd {ISOS}; base64 -d | tee a.iso > b.iso; sync"
    story.nodes[0].run(copy, text=base64.b64encode(installer_cd.image()).decode())
    for node in story.nodes:
        node.run(BRIDGES)
    by_hand = {"name": "hand1", "install": {"iso": f"{ISOS}/a.iso"}, "migrate": True}
    by_hand["interfaces"] = [{"bridge": "cd0"}]
    by_hand["monitor"] = {"guest_agent": True, "timeout": "5s"}  # which it never passes
    unattended = {"name": "auto1", "install": {"iso": f"{ISOS}/a.iso", "answers": "none"}}
    unattended["cdrom"] = f"{ISOS}/a.iso"
    with edited(story) as pillar:
        pillar["vms"] += [BLANK | by_hand, BLANK | unattended | {"migrate": False}]

    with background(story.start("kvmha.deploy")) as process:
        story.until(lambda: "install" in stage(story.nodes[0], "auto1", "installation"), process)
        until_said(story, "hand1", "installer")
        on_host(story, "hand1", "virsh send-key hand1 KEY_ENTER")
        until_said(story, "hand1", "boot kvmha")
        run(story, "cdrom hand1 boot=True confirm=hand1")  # needs the cluster's lock
        until_said(story, "hand1", "installer", 2)
        run(story, "cdrom hand1 b.iso")  # the installer has locked the tray
        on_host(story, "hand1", "virsh reset hand1")
        until_said(story, "hand1", "boot kvmha", 2)

        until_said(story, "auto1", "installer")
        with edited(story) as pillar:
            vms = {vm["name"]: vm for vm in pillar["vms"]}
            vms["hand1"]["interfaces"] = [{"bridge": "cd1"}]
        run(story, "deploy")
        assert process.poll() is None, log(story)
        on_host(story, "auto1", "virsh send-key auto1 KEY_ENTER")
        story.until(lambda: process.poll() is not None)
        assert process.returncode == 0, log(story)
    assert "salt-run kvmha.console hand1" in log(story)
    until_said(story, "auto1", "boot kvmha")


@pytest.mark.disrupts(hosts=1, vms=NAMES)
def test_cd_and_network_outlast_a_deployment_a_migration_and_a_failover(story):
    def has_both() -> bool:
        devices = on_host(story, "hand1", "virsh domblklist hand1; virsh domiflist hand1")
        return "b.iso" in devices and "cd1" in devices

    assert has_both() and "a.iso" in on_host(story, "auto1", "virsh domblklist auto1")

    first = story.host_of("hand1")
    victim = next(node.name for node in story.nodes if node.name != first)
    run(story, f"move_vm hand1 {victim}")
    assert story.host_of("hand1") == victim and has_both()

    others = [node.name for node in story.nodes if node.name != victim]
    story.lab.kill(victim)
    story.until(lambda: all(story.running(vm, others) for vm in NAMES))
    story.until(story.is_whole)
    story.lab.node(victim).run(BRIDGES)
    story.lab.wait_minions()
    assert has_both()

    with edited(story) as pillar:
        for vm in pillar["vms"]:
            if vm["name"] in NAMES:
                vm["state"] = "absent"
    run(story, "deploy allow='{resource_restart: [hand1, auto1]}'")
