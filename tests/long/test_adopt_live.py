"""VMs that libvirt has are taken under the cluster, off and running; their counts go on."""

from __future__ import annotations

import json

import pytest

from kvmha.core.wait import eventually
from lab.shell import PATIENCE
from tests.cluster.story import RUNNING_VMS

pytestmark = pytest.mark.lab

HOST = "ha-host2"
DOMAIN = """
set -e
mkdir -p /srv/vmstore/{vm}
head -c 512 /srv/vmstore/{image} > /srv/vmstore/{vm}/disk0.raw
truncate -s 1M /srv/vmstore/{vm}/disk0.raw
cat > /root/{vm}.xml <<XML
<domain type="qemu">
  <name>{vm}</name>
  <memory unit="MiB">32</memory>
  <vcpu>1</vcpu>
  <os><type arch="x86_64">hvm</type></os>
  <features><acpi/><apic/></features>
  <devices>
    <disk type="file" device="disk">
      <driver name="qemu" type="raw"/>
      <source file="/srv/vmstore/{vm}/disk0.raw"/>
      <target dev="hda" bus="ide"/>
    </disk>
    <serial type="file"><source path="/srv/vmstore/{vm}/serial.log"/><target port="0"/></serial>
  </devices>
</domain>
XML
virsh define /root/{vm}.xml
virsh autostart {vm}
virsh start {vm}
"""


def adopt(story, *words: str):
    """Run ``kvmha.adopt_vm``; return its answer."""
    done = story.lab.master.run(
        ["salt-run", "--out=json", "-l", "quiet", "kvmha.adopt_vm", *words],
        check=False,
    )
    return json.loads(done.stdout)


def goes_on(story, vm: str) -> None:
    before = story.counts(vm)[-1:]

    def missing() -> str:
        return "" if story.counts(vm)[-1:] > before else "the guest stands still"

    eventually(missing, timeout=PATIENCE, interval=2)


@pytest.fixture(name="vm", params=["moved1", "stays1"])
def standing_vm(request, story):
    """Define and start a VM in one host's libvirt alone; take all of it away in the end."""
    vm, node = request.param, story.lab.node(HOST)
    # The boot sector of a guest that the lab has.
    node.run(DOMAIN.format(vm=vm, image="db1/disk0.raw"))
    eventually(lambda: "" if story.counts(vm) else "it says nothing yet", timeout=PATIENCE)
    yield vm
    deletion = f"salt-run kvmha.delete_vm {vm} confirm={vm} allow=data_loss"
    story.lab.master.run(deletion, check=False)  # the rest is for an adoption that has failed
    (story.lab.paths.salt_etc / f"kvmha/alpha/vms/{vm}.yaml").unlink(missing_ok=True)
    node.run(f"crm_resource --resource vm-{vm} --set-parameter target-role --meta -v Stopped",
             check=False)  # fmt: skip
    gone = f"! ps -o args= -C qemu-system-x86 | grep guest={vm},"
    eventually(
        lambda: "" if all(story.succeeds(each.name, gone) for each in story.nodes) else "runs",
        timeout=PATIENCE,
    )
    for kind in (f'//rsc_location[@rsc="vm-{vm}"]', f'//rsc_order[@then="vm-{vm}"]',
                 f'//rsc_colocation[@rsc="vm-{vm}"]', f'//primitive[@id="vm-{vm}"]'):  # fmt: skip
        node.run(f"cibadmin --delete-all --force --xpath '{kind}'", check=False)
    node.run(f"virsh undefine {vm}; rm -rf /srv/vmstore/{vm}", check=False)


@pytest.mark.disrupts(vms=["moved1", "stays1"])
def test_a_vm_is_adopted_and_counts_on(story, vm):
    live = vm == "stays1"
    words = [vm, f"from={HOST}", *(["live=True"] if live else [])]
    pid = story.lab.node(HOST).run(f"pgrep -f guest={vm},").stdout

    planned = adopt(story, *words, "test=True")
    assert planned["result"] is None, planned["comment"]
    assert f"adopt:{vm}:resource" in planned["changes"]
    refused = adopt(story, *words)
    assert refused["result"] is False
    assert f"confirm={vm}" in refused["comment"]
    assert story.lab.node(HOST).run(f"pgrep -f guest={vm},").stdout == pid

    before = story.counts(vm)[-1]
    done = adopt(story, *words, f"confirm={vm}")
    assert done["result"] is True, done["comment"]
    goes_on(story, vm)
    assert story.counts(vm)[-1] > before
    assert story.serial(vm).count("boot kvmha") == (1 if live else 2)
    host = story.host_of(vm)
    if live:
        assert story.lab.node(HOST).run(f"pgrep -f guest={vm},").stdout == pid
    assert not story.lab.node(HOST).run("virsh list --all --persistent --name").stdout.split()
    assert story.succeeds(host, f"crm_resource --resource vm-{vm} --locate | grep -q {host}")
    assert f"guest={vm}" in story.lab.node(host).run(RUNNING_VMS).stdout

    again = adopt(story, *words, f"confirm={vm}")
    assert (again["result"], again["changes"]) == (True, {}), again["comment"]
    assert f"{vm} is adopted" in again["comment"]
