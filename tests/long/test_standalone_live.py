"""From standalone hosts to a cluster, while Linux guests write on local disks."""

from __future__ import annotations

import re

import pytest
import yaml

from lab.guest_client import Guest, address_of
from tests.cluster.story import background
from tests.long import day_two

pytestmark = [pytest.mark.lab, pytest.mark.sequence]

FIRST, SECOND = "ha-host1", "ha-host2"
IMAGES = "/var/lib/libvirt/images"
MACS = {"old1": "52:54:00:56:02:d1", "old2": "52:54:00:56:02:d2"}
LIBVIRT = "systemctl enable --now virtlogd.socket libvirtd libvirt-guests"
DEFINE = """virsh define /dev/stdin <<XML
<domain type="qemu"><name>{vm}</name><memory unit="MiB">{memory}</memory>
<os><type arch="x86_64">hvm</type></os><features><acpi/><apic/></features><devices>{devices}
<serial type="file"><source path="/var/log/libvirt/qemu/{vm}-serial.log" append="on"/></serial>
</devices></domain>
XML
"""
DISK = '<disk type="{}"><driver name="qemu" type="{}"/><source {}/><target dev="{}"/></disk>'
CARD = """<interface type="direct"><source dev="vec0" mode="bridge"/><mac address="{}"/>
<model type="virtio"/></interface>"""
# No disk is of the type volume: AppArmor lets QEMU open none. The contract tests have one.
FILES = f"""set -e; cd {IMAGES}
salt-call cp.get_file salt://kvmha-lab/linux.img $PWD/base.raw
qemu-img create -f qcow2 -b base.raw -F raw old1.qcow2
cat base.raw <(yes | head -c 150M) > old2.raw
"""
VOLUME = """set -e; truncate -s 32M /root/pv
vgcreate local $(losetup --find --show /root/pv); lvcreate --name old3 --size 4M local
salt-call cp.get_file salt://kvmha-lab/heartbeat.img /root/old3.img
dd if=/root/old3.img of=/dev/local/old3 conv=fsync
"""
TAKE_LEASES = """for it in /srv/vmstore/.virtlockd/*; do
/opt/salt/bin/python -Sc 'import os; os.lockf(0, os.F_TLOCK, 0)' 0<>$it 2>&1; done"""
THROTTLE = """until test -e /srv/vmstore/old2/vda.qcow2; do sleep 0.2; done
until virsh blockjob old2 vda --bandwidth 1; do :; done; virsh blockjob old2 vda"""


def guest(story, vm):
    return Guest(address_of(MACS[vm]), story.lab.master.run)


def adopt(story, vm, options=""):
    """Adopt ``vm``, and move its entry to the lab's own pillar, with timeouts for the lab."""
    printed = day_two.run(story, f"adopt_vm {vm} confirm={vm} {options}")
    entry = yaml.safe_load(re.search(r"under vms: (.*)", printed)[1])
    (story.lab.paths.salt_etc / f"kvmha/alpha/vms/{vm}.yaml").unlink()
    with day_two.edited(story) as pillar:
        pillar["vms"].append(entry | {"start_timeout": "10min", "monitor_timeout": "5min"})


def adopt_live(story, vm):
    before = guest(story, vm).wait()
    adopt(story, vm, "live=True")
    story.until(lambda: guest(story, vm).status().acknowledged > before.acknowledged)
    print(f"{vm} before: {before}\n{vm} after: {(after := guest(story, vm).status())}")
    assert (after.boot, after.disk_errors) == (before.boot, 0)
    assert guest(story, vm).losses(before) == []


def assert_returns(story, vm, before):
    print(f"{vm} at the cut: {before}\n{vm} again: {guest(story, vm).wait(after=before)}")
    assert guest(story, vm).losses(before) == []


def test_the_first_deployment_leaves_the_guests_running(story):
    story.everywhere(LIBVIRT)
    first, second = story.lab.node(FIRST), story.lab.node(SECOND)
    first.run(FILES)
    for vm, disk in {
        "old1": DISK.format("file", "qcow2", f'file="{IMAGES}/old1.qcow2"', "vda"),
        "old2": DISK.format("file", "raw", f'file="{IMAGES}/old2.raw"', "vda"),
    }.items():
        first.run(DEFINE.format(vm=vm, memory=160, devices=disk + CARD.format(MACS[vm])))
        first.run(f"virsh autostart {vm} && virsh start {vm} && sync")
    second.run(VOLUME)
    volume = DISK.format("block", "raw", 'dev="/dev/mapper/local-old3"', "hda")
    second.run(DEFINE.format(vm="old3", memory=32, devices=volume))
    boots = [guest(story, vm).wait().boot for vm in MACS]

    assert "no disk leases yet" in day_two.run(story, "plan")
    listed = day_two.run(story, "adopt_vm test=True")
    day_two.run(story, "deploy")
    assert listed.count("no obstacles") == 3 and f"old3: shut off on {SECOND}, 4MiB" in listed
    assert [guest(story, vm).status().boot for vm in MACS] == boots
    shown = first.run("systemctl show libvirt-guests --property=ActiveState,Before").stdout
    assert "ActiveState=active" in shown and "pacemaker.service" in shown


def test_a_running_guest_is_adopted_with_its_backing_chain(story):
    adopt_live(story, "old1")
    kept = story.lab.node(FIRST).run(f"ls {IMAGES}").stdout.split()
    assert kept == ["base.raw", "old1.qcow2.before-kvmha", "old2.raw"]


def test_a_stopped_vm_is_adopted_from_a_logical_volume(story):
    adopt(story, "old3")
    log = "/var/log/libvirt/qemu/old3-serial.log"
    story.until(lambda: story.succeeds(SECOND, f"test $(grep -c 'boot kvmha' {log}) = 1"))
    assert story.lab.node(SECOND).run("ls /dev/local").stdout.split() == ["old3.before-kvmha"]


@pytest.mark.disrupts(hosts=1)
def test_a_power_cut_during_a_copy_loses_no_write_of_either_guest(story):
    with background(story.start("kvmha.adopt_vm", "old2", "live=True", "confirm=old2")):
        assert re.search(
            r"Block Copy: \[ *\d\d?[. ]", story.lab.node(FIRST).run(f"exec 2>&1; {THROTTLE}").stdout
        )
        before = {vm: guest(story, vm).status() for vm in MACS}
        story.lab.off(FIRST)
        story.lab.master.run("pkill -KILL -f '[s]alt-run'", check=False)
    assert_returns(story, "old1", before["old1"])
    story.lab.on(FIRST)
    assert_returns(story, "old2", before["old2"])  # by libvirt's autostart, from its original
    story.until(story.is_whole)
    story.lab.wait_minions()
    assert "interrupted" in day_two.run(story, "tasks old2")


def test_the_interrupted_adoption_is_continued(story):
    adopt_live(story, "old2")


def test_the_running_guests_get_disk_leases(story):
    assert "qemu.conf:lock_manager" in day_two.run(story, "plan --out=json")
    day_two.run(story, "deploy")
    assert story.succeeds(FIRST, "systemctl is-enabled libvirt-guests | grep -x masked")
    leases = f"test $(ls /srv/vmstore/.virtlockd | wc -l) = {len(story.spec['vms'])}"
    story.until(lambda: story.succeeds(FIRST, leases))
    assert [it.count("BlockingIOError") for it in story.everywhere(TAKE_LEASES).values()] == [3, 3]
    assert "no VMs outside" in day_two.run(story, "adopt_vm test=True")
