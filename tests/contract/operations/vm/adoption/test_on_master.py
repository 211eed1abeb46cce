"""A VM of libvirt's is taken under a real Pacemaker, or refused and left alone."""

from __future__ import annotations

import pytest
from salt.exceptions import CommandExecutionError

from kvmha.core.wait import eventually
from kvmha.jobs.job import Job
from kvmha.operations.vm.adoption import on_master as adoption
from kvmha.operations.vm.adoption import survey
from kvmha.operations.vm.adoption.steps import take
from kvmha.stack.node_calls import request
from lab import guest
from tests.support.real import two_libvirts

DOMAIN = """
<domain type="qemu">
  <name>{vm}</name>
  <memory unit="MiB">32</memory>
  <os><type arch="x86_64">hvm</type></os>
  <features><acpi/></features>
  <devices>
    <disk type="file" device="disk">
      <driver name="qemu" type="raw"/>
      <source file="{disk}"/>
      <target dev="hda" bus="ide"/>
    </disk>
    {devices}
    <serial type="file"><source path="{folder}/serial.log"/><target port="0"/></serial>
  </devices>
</domain>
"""
VIRSH = "virsh --quiet --connect qemu:///system"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with two_libvirts.started(tmp_path_factory.mktemp("two")) as cluster:
        yield cluster


@pytest.fixture(scope="module")
def define(cluster):
    """Return a function that defines a VM on ha-host1, its disk a guest that counts."""

    def make(vm: str, disk: str = "", devices: str = "", hosts=("ha-host1",)) -> None:
        folder = cluster.store / vm
        disk = disk or f"{folder}/disk0.raw"
        image, xml = cluster.folder / f"{vm}.img", cluster.folder / f"{vm}.xml"
        image.write_bytes(guest.boot_sector().ljust(1024**2, b"\0"))
        xml.write_text(DOMAIN.format(vm=vm, disk=disk, folder=folder, devices=devices))
        cluster.run(f"mkdir -p {folder}; cp {image} {disk}")
        for host in hosts:
            cluster.run(f"{VIRSH} define {xml}; {VIRSH} autostart {vm}", host)

    return make


def state_of(cluster) -> list[str]:
    """Return all that an adoption may change: definitions, the CIB, files, processes."""
    definitions = f"for vm in $({VIRSH} list --all --name); do {VIRSH} dumpxml $vm; done"
    commands = f"{definitions}; {VIRSH} list --all --autostart"
    probes = "-name .kvmha -prune"  # each look at a node writes there
    files = f"find {cluster.store} {probes} -o -printf '%p %i %m\\n'; pgrep --list-name qemu-system"
    return [
        *(cluster.run(commands, host) for host in two_libvirts.HOSTS),
        cluster.run("cibadmin --query --scope configuration"),
        cluster.run(f"{files} || true"),  # no process is one answer
    ]


def process_of(cluster, vm: str) -> str:
    return cluster.run(f"pgrep --full '[g]uest={vm},'")


def is_adopted(cluster, vm: str) -> bool:
    defined = cluster.run(f"{VIRSH} list --all --persistent --name").split()
    runs = cluster.run(f"crm_resource --resource vm-{vm} --locate")
    return vm not in defined and "running on: ha-host1" in runs


def addresses(plan) -> list[str]:
    steps = (it["address"] for it in plan["changes"] if it["address"].startswith("adopt:"))
    return [address.rpartition(":")[2] for address in steps]


def test_a_running_vm_is_adopted_and_runs_on(cluster, define):
    disk = cluster.folder / "stays1.raw"
    define("stays1", str(disk))
    cluster.run("crm_attribute --name stonith-timeout --update 99s")  # not the pillar's
    cluster.run(f"{VIRSH} start stays1")
    before, process = state_of(cluster), process_of(cluster, "stays1")

    preview = cluster.states(test=True)["kvmha_adopt.adopted"]("stays1", live=True)
    assert preview["result"] is None, preview["comment"]
    assert len(preview["changes"]) == 7
    refused = cluster.states()["kvmha_adopt.adopted"]("stays1", live=True)
    assert refused["result"] is False
    assert "with confirm=stays1" in refused["comment"]
    assert state_of(cluster) == before

    master = cluster.master()
    done = master.call(adoption.apply, vm="stays1", live=True, confirm="stays1")
    assert addresses(done) == ["copy[hda]", "xml", "resource", "definition", "managed"]
    assert is_adopted(cluster, "stays1")
    assert process_of(cluster, "stays1") == process
    copy = f"{cluster.store}/stays1/hda.qcow2"
    assert copy in cluster.run(f"{VIRSH} domblklist stays1")
    assert " disk[hda]." in cluster.run(f"{VIRSH} dumpxml stays1")  # the pillar may unplug it
    assert copy in cluster.run(f"cat {cluster.store}/stays1/stays1.xml")
    assert f"the original of hda is kept as {disk}.before-kvmha" in done["notes"]
    assert cluster.run("crm_attribute --name stonith-timeout --query --quiet") == "99s\n"
    assert addresses(master.call(adoption.apply, vm="stays1", test=True)) == []


@pytest.mark.slow
def test_an_adoption_that_is_interrupted_after_any_step_is_continued(cluster, define):
    define("moves1")
    cluster.run(f"{VIRSH} start moves1")
    master, minion = cluster.master(), cluster.minions["ha-host1"]
    job = Job.begin(master, "the adoption of moves1", test=True, needs=adoption.NEEDS)
    item, left = adoption.case_of(job, "moves1", "", live=False).snippet, []
    for step in ("shutdown", "xml", "definition", "resource"):
        left.append(addresses(master.call(adoption.apply, vm="moves1", test=True)))
        entry, call = request(take, "moves1", item, [step], live=False)
        minion[entry](**call, confirm="alpha")
    assert left == [
        ["shutdown", "xml", "definition", "resource"],
        ["xml", "definition", "resource"],
        ["xml", "definition", "resource"],  # written once more: it may have been half a file
        ["resource"],
    ]
    assert addresses(master.call(adoption.apply, vm="moves1", confirm="moves1")) == []
    starts = f"grep --count boot {cluster.store}/moves1/serial.log"
    eventually(lambda: "" if cluster.run(starts) == "2\n" else "no second start", timeout=120)
    assert is_adopted(cluster, "moves1")


def test_all_that_is_in_the_way_is_told_and_nothing_is_touched(cluster, define):
    disk = cluster.folder / "local.raw"
    card = '<interface type="bridge"><source bridge="br9"/></interface>'
    ids = '<vendor id="0x1050"/><product id="0x0407"/>'
    dongle = f'<hostdev mode="subsystem" type="usb"><source>{ids}</source></hostdev>'
    cd = '<disk type="file" device="cdrom"><source file="/root/a.iso"/><target dev="hdc"/></disk>'
    define("local1", str(disk), card + dongle + cd, hosts=two_libvirts.HOSTS)
    before = state_of(cluster)
    with pytest.raises(CommandExecutionError) as refused:
        cluster.master().call(adoption.apply, vm="local1", node="ha-host1", confirm="local1")
    listed = survey.text(cluster.master().call(survey.listing, node="ha-host1"))
    assert listed.startswith("local1: shut off on ha-host1, 1MiB to copy")
    assert "stays1" not in listed
    for reason in (
        "local1 is defined on ha-host2 too (hint: on that node, shut it down and run"
        " virsh undefine --keep-nvram local1",
        "/root/a.iso is not on shared storage (hint: virsh change-media local1 hdc --eject",
        "ha-host1, ha-host2: there is no active bridge br9",
        "ha-host1, ha-host2: the USB device 1050:0407 is missing",
    ):
        assert reason in str(refused.value)
        assert reason in listed
    assert state_of(cluster) == before


def test_the_preview_warns_of_a_screen_without_a_password(cluster, define):
    for vm, login in {"open1": "", "closed1": 'passwd="tr0ub4"'}.items():
        define(vm, devices=f'<graphics type="vnc" listen="0.0.0.0" {login}/>')
        notes = str(cluster.master().call(adoption.apply, vm=vm, test=True))
        assert ("CONSOLE_OPEN" in notes, "tr0ub4" in notes) == (not login, False)


def test_a_vm_that_nobody_has_is_told(cluster):
    with pytest.raises(CommandExecutionError, match="no node has a libvirt domain web8"):
        cluster.master().call(adoption.apply, vm="web8", test=True)
