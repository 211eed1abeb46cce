"""Real guests on the demo's cluster, confined by AppArmor."""

from __future__ import annotations

import base64
import json
import shutil
import time

import pytest

from kvmha.core.wait import eventually
from lab import firmware_guest
from lab.demo import qemu_profile
from lab.shell import PATIENCE
from tests.long.day_two import edited, run

pytestmark = [pytest.mark.lab, pytest.mark.sequence]
STORE = "/srv/vmstore"
MAC = "52:54:00:56:03:01"


def firmware_vm(story):
    """Return a VM with UEFI and a TPM, after putting its kernel on the shared filesystem."""
    boot = firmware_guest.boot()
    for part in ("kernel", "initrd"):
        shutil.copy(boot[part], story.lab.paths.salt / "srv/salt/kvmha-lab")
        boot[part] = f"{STORE}/{part}"
        story.lab.master.run(f"salt ha-host1 cp.get_file salt://kvmha-lab/{part} {boot[part]}")
    no_keys = [{"name": "secure-boot", "enabled": "no"}]
    tpm = {"model": "tpm-crb", "backend": {"type": "emulator", "version": "2.0"}}
    return {
        "name": "uefi1",
        "type": "qemu",
        "memory": "256MiB",
        "disks": [{"file": "disk0.raw", "size": "1MiB"}],
        "domain": {
            "os": boot | {"firmware": "efi", "firmware_features": no_keys},
            "devices": {"tpms": [tpm]},
        },
    }


def says(story, host, line):
    """Wait until the guest on ``host`` prints a line with the first word of ``line``; compare."""
    log = "/var/log/libvirt/qemu/uefi1-serial.log"
    whole_lines = f'head -n "$(wc -l < {log})" {log}'
    find = f"{whole_lines} | grep -ao '{line.split()[0]} uefi=.* tpm=.*'"
    story.until(lambda: story.succeeds(host, find))
    assert story.lab.node(host).run(find).stdout.splitlines()[-1] == line


def in_guest(story, vm: str, script: str) -> str:
    """Return what ``script`` prints in the guest, asked through its agent."""
    node = story.lab.node(story.host_of(vm))

    def ask(command, **arguments):
        request = json.dumps({"execute": command, "arguments": arguments})
        done = node.run(["virsh", "qemu-agent-command", vm, "--timeout", "120", request])
        return json.loads(done.stdout)["return"]

    options = {"path": "/bin/busybox", "arg": ["sh", "-c", script], "capture-output": True}
    pid = ask("guest-exec", **options)["pid"]
    status = {}

    def running() -> str:
        status.update(ask("guest-exec-status", pid=pid))
        return "" if status["exited"] else f"{script} still runs in {vm}"

    eventually(running, timeout=PATIENCE)
    return base64.b64decode(status.get("out-data", "")).decode()


def has_devices(story, vm: str, expected: bool) -> None:
    def wrong() -> str:
        seen = in_guest(story, vm, "cat /sys/block/vd*/size /sys/class/net/*/address").split()
        return "" if ("6144" in seen) == (MAC in seen) == expected else f"the guest has {seen}"

    eventually(wrong, timeout=PATIENCE, interval=3)


def test_a_deployment_plugs_a_disk_and_a_card_and_adds_a_vm(story):
    with edited(story) as pillar:
        (web1,) = pillar["vms"]
        web1["disks"].append({"file": "more.raw", "size": "3MiB"})
        web1["interfaces"].append({"network": "lan", "mac": MAC})
        web1["migrate"] = True
        pillar["vms"].append(firmware_vm(story))
    preview = run(story, "plan details=True")
    assert f"{story.host_of('web1')}: + domain:web1:live:disk[vdb]" in preview
    assert "restart pending" not in preview + run(story, "deploy")
    has_devices(story, "web1", True)
    assert "Nothing to change" in run(story, "plan")


@pytest.mark.disrupts(hosts=1)
def test_uefi_variable_and_sealed_secret_survive_a_fencing(story):
    host = story.host_of("uefi1")
    says(story, host, "found uefi= tpm=")
    story.nodes[0].run(f"printf word | dd of={STORE}/uefi1/disk0.raw conv=notrunc,fsync")
    says(story, host, "stored uefi=word tpm=word")

    time.sleep(6)  # a second, and the flush on a busy host; the kernel alone takes 30
    story.lab.off(host)
    others = [node.name for node in story.nodes if node.name != host]
    try:
        story.until(lambda: story.running("uefi1", others))
        says(story, story.running("uefi1", others)[0], "found uefi=word tpm=word")
    finally:
        story.lab.on(host)
        story.lab.wait_minions()
        story.until(story.is_whole)


def test_a_deployment_moves_a_guest_live_and_unplugs_with_permission(story):
    guest, host = story.guest("web1"), story.host_of("web1")
    before = guest.wait()
    with edited(story) as pillar:
        web1 = pillar["vms"][0]
        web1["avoid"] = [host]
        del web1["disks"][-1], web1["interfaces"][-1]
    assert "needs permission" in run(story, "deploy", 1)
    has_devices(story, "web1", True)

    assert "restart pending" not in run(story, "deploy allow='{resource_restart: [web1]}'")
    has_devices(story, "web1", False)
    new_host = story.host_of("web1")
    assert new_host not in (None, host)
    assert guest.wait().boot == before.boot
    assert guest.losses(before) == []
    assert "(enforce)" in qemu_profile(story.lab.node(new_host))
