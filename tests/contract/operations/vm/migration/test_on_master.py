"""The master's verdicts on real answers: one libvirtd, with real domains, answers for all hosts.

A host that differs is that answer with something taken out. ``virsh save`` passes the same checks
of libvirt and QEMU as a migration, and shows whether they agree with a verdict.
"""

from __future__ import annotations

import functools
import subprocess
from contextlib import ExitStack
from dataclasses import replace

import pytest

from kvmha.core.errors import CommandFailed
from kvmha.core.runner import Runner
from kvmha.core.serialize import from_dict, to_dict
from kvmha.jobs.nodes import Nodes
from kvmha.jobs.run_record import Run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.operations.plans.decisions import Deployment, Move, decisions
from kvmha.operations.vm.migration import on_master as master_migration
from kvmha.stack.migration import host as migration_host
from kvmha.stack.migration import on_node, shortages
from kvmha.stack.migration.host import Host
from kvmha.stack.migration.offers import Offer, Question
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pillar import load
from tests.support.observed import observed
from tests.support.real import libvirtd

pytestmark = pytest.mark.timeout(900)
NAMED = "<cpu mode='custom'><model>Nehalem</model></cpu>"
DOMAIN = """<domain type='qemu' xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'>
<name>web1</name><memory unit='MiB'>32</memory><os><type machine='q35'>hvm</type></os>
{top}<devices>{devices}</devices></domain>"""
USUAL = """<channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel>
<rng model='virtio'><backend model='random'>/dev/urandom</backend></rng>
<graphics type='vnc' listen='127.0.0.1'/><serial type='pty'><log file='@/serial.log'/></serial>"""
DISK = "<disk type='file'><driver type='{0}'/><source file='@/disk.{0}'/><target dev='vda'/></disk>"
TO_SECOND = Move("web1", "vm-web1", "ha-host1", "ha-host2", is_live=True)
_PARKED = {"members": ("ha-host1",), "flags": {"ha-host2": ("standby",)}}
STANDBY = Snapshot(0, (observed("ha-host1", corosync=True, pacemaker=True, **_PARKED),))


class Cluster:
    """web1 runs on ha-host1. ``differs`` edits the answer of a node."""

    def __init__(self, uri, folder, pillar) -> None:
        self.uri, self.folder, self.pillar = uri, folder, pillar
        self.differs, self.asked, self.jobs, self.programs = {}, set(), 0, 0

    def write(self, top="", devices=""):
        text = DOMAIN.format(top=top, devices=devices).replace("@", str(self.folder))
        (self.folder / "web1.xml").write_text(text)

    def start(self, top="", devices=""):
        self.write(top, devices)
        self.virsh("create", str(self.folder / "web1.xml"), "--paused")

    def virsh(self, *words, **options):
        return Runner().run(["virsh", "-c", self.uri, *words], timeout=300, **options)

    def image(self, kind):
        Runner().run(["qemu-img", "create", "-f", kind, str(self.folder / f"disk.{kind}"), "1M"])
        return DISK.format(kind)

    def try_each(self, nodes, _function, question):
        self.asked |= set(nodes)
        self.jobs += bool(nodes)
        return {name: self.answer(name, question) for name in nodes}

    def answer(self, name, question):
        here = NodeContext(Runner(), load(self.pillar), name, uri=self.uri)
        facts = to_dict(on_node.offer(here, replace(question, targets=())))
        self.programs = here.runner.started
        facts["uuid"] += name
        if name != "ha-host1":
            facts["running"] = {}
        self.differs.get(name, lambda _: None)(facts)
        return from_dict(Offer, facts)

    def master(self, latest=None, moves=()):
        opts = {"__role": "master", "id": "master_master", "test": False, "quiet": True}
        run = Run(latest=latest or Snapshot(0, ()), records={Deployment: Deployment(moves=moves)})
        return Master(opts, {"kvmha": self.pillar}, run)

    def row(self):
        return master_migration.matrix(self.master())["table"][1].split()[1:]

    def reasons(self, *moves):
        return "\n".join(master_migration.check_moves(self.master(), moves or [TO_SECOND]))


@pytest.fixture(name="daemon", scope="module")
def private_libvirtd(tmp_path_factory):
    folder = tmp_path_factory.mktemp("verdicts")
    with libvirtd.private(folder, libvirtd.QEMU_CONF, network="ip link set lo up") as uri:
        yield uri, folder


@pytest.fixture(name="cluster")
def cluster_of_equals(daemon, example, changed, monkeypatch):
    uri, folder = daemon
    (folder / "web1").mkdir(exist_ok=True)
    changes = {"vms[0].migrate": True, "storage.filesystems[0].mount": str(folder)}
    changes["libvirt.migration"] = {"options": "--unsafe"}
    cluster = Cluster(uri, folder / "web1", changed(example("lab"), changes))
    monkeypatch.setattr(Nodes, "try_each", cluster.try_each)
    with ExitStack() as stack:
        stack.callback(functools.partial(cluster.virsh, "destroy", "web1", ok=None))
        yield cluster


def without_feature(name):
    return lambda facts: facts["cpus"]["qemu"]["host_features"].remove(name)


@pytest.mark.slow
def test_a_named_cpu_and_the_usual_devices_may_go_to_equal_hosts(cluster):
    cluster.write(NAMED, USUAL)
    assert cluster.row() == ["ok", "ok", "ok"]
    cluster.start(NAMED, USUAL)
    assert cluster.row() == ["runs", "ok", "ok"]
    assert "tainted: custom monitor" not in cluster.virsh("dominfo", "web1").stdout
    cluster.differs = {"ha-host2": without_feature("aes"), "ha-host3": without_feature("sse4.2")}
    assert cluster.row() == ["runs", "ok", "NO"], "Nehalem has no AES"


def test_a_job_is_judged_by_its_own_moves_and_the_cpu_that_the_guest_got(cluster):
    cluster.start("<cpu mode='host-model'/>")
    cluster.differs = {"ha-host1": without_feature("aes"), "ha-host3": without_feature("avx")}
    assert cluster.reasons() == "", "the target has one feature more, the third host one less"
    assert cluster.asked == {"ha-host1", "ha-host2"}
    cluster.differs = {"ha-host2": without_feature("aes")}
    assert "cannot migrate from ha-host1: this host's CPU lacks aes" in cluster.reasons()


def test_a_migration_is_judged_by_what_runs_and_a_restart_by_the_file(cluster):
    iso = cluster.folder / "tools.iso"
    iso.write_bytes(bytes(2048))
    cdrom = f"<disk type='file' device='cdrom'><source file='{iso}'/><target dev='sda'/></disk>"
    cluster.start(devices=cdrom)
    cluster.write("<cpu><model>Pentium9</model></cpu>")
    cluster.differs = {"ha-host2": lambda facts: seen.update(facts["fits"].get("web1", {}))}
    seen = {}
    assert cluster.reasons() == ""
    assert [name[:7] for name, is_there in seen["found"]["machines"].items() if is_there] == [
        "pc-q35-"
    ]
    iso.unlink()
    assert f"disk {iso} is missing" in cluster.reasons()
    assert master_migration.check_moves(cluster.master(latest=STANDBY), [TO_SECOND]) == []
    restart = Move("web1", "vm-web1", "ha-host1", "ha-host2", is_live=False)
    assert cluster.reasons(restart).startswith("web1 on ha-host2: the host does not support CPU")


def test_one_job_and_the_same_programs_check_any_number_of_vms(cluster):
    cluster.start(devices=USUAL + cluster.image("raw"))
    assert (cluster.reasons(), cluster.jobs) == ("", 1)
    programs, other = cluster.programs, cluster.folder / "other.xml"
    other.write_text(DOMAIN.format(top="", devices="").replace("web1", "it's; 2"))
    cluster.virsh("create", str(other), "--paused")
    offer = cluster.answer("ha-host1", Question(("web1",), ("web1", "it's; 2")))
    cluster.virsh("destroy", "it's; 2")
    assert [domain.blockers for domain in offer.running.values()] == [(), ()]
    assert cluster.programs == programs


def test_an_error_among_several_commands_is_not_taken_for_an_empty_answer(cluster):
    host = Host(Runner(), cluster.uri)
    host.prefetch([("domjobinfo", "nobody"), ("hostname",)])
    with pytest.raises(CommandFailed, match="nobody"):
        host.virsh("domjobinfo", "nobody")


def test_an_offer_that_leaves_out_the_vm_refuses_the_move(cluster):
    cluster.write()
    cluster.differs = {"ha-host2": lambda facts: facts["starts"].clear()}
    assert cluster.reasons() == "ha-host2: invalid response: a VM is missing"


def test_hosts_that_libvirt_takes_for_one_are_found(cluster):
    cluster.start()
    cluster.differs = dict.fromkeys(
        ("ha-host1", "ha-host2"), lambda facts: facts.update(uuid=facts["uuid"].split("ha-")[0])
    )
    assert "both hosts have the UUID" in cluster.reasons()


def test_a_machine_type_that_qemu_lacks_is_named(cluster):
    cluster.write()
    path = cluster.folder / "web1.xml"
    path.write_text(path.read_text().replace("q35", "pc-q35-99.0"))
    assert "QEMU has no machine type pc-q35-99.0" in cluster.reasons()


def test_only_a_move_in_its_plan_stops_a_deployment(cluster):
    cluster.start(devices=cluster.image("raw"))
    cluster.pillar["libvirt"]["migration"] = {}
    assert cluster.row() == ["runs", "NO", "NO"]
    assert master_migration.check_deployment(cluster.master()) == []
    moving = cluster.master(moves=[TO_SECOND])
    assert "disk.raw is not on shared storage" in master_migration.check_deployment(moving)[0]
    held = cluster.master(moves=[TO_SECOND])
    assert master_migration.hold_failing(held) == []
    assert decisions(held.run).targets == {"vm-web1": ""}
    assert "disk.raw is not on shared storage" in master_migration.check_deployment(held)[0]
    cluster.pillar["vms"][0]["migrate"] = False
    assert master_migration.check_deployment(moving) == []


WACOM = """<qemu:commandline><qemu:arg value='-device'/>
<qemu:arg value='qemu-xhci,bus=pcie.0,addr=9'/><qemu:arg value='-device'/>
<qemu:arg value='usb-wacom-tablet'/></qemu:commandline>"""


@pytest.mark.parametrize(
    ("top", "devices", "words"),
    [
        ("", "vmdk", "neither raw nor qcow2"),
        (WACOM, "", "QEMU refuses: non-migratable device"),
    ],
    ids=["vmdk", "wacom"],
)
def test_what_libvirt_refuses_is_found(cluster, top, devices, words):
    cluster.start(top, devices and cluster.image(devices))
    assert words in cluster.reasons()
    with pytest.raises(CommandFailed, match="migrat"):
        cluster.virsh("save", "web1", str(cluster.folder / "saved"))


def test_snapshots_and_block_jobs_are_found_and_their_hints_work(cluster):
    cluster.start(devices=cluster.image("qcow2"))
    cluster.virsh("snapshot-create-as", "web1", "monday", "--disk-only")
    cluster.virsh("blockcopy", "web1", "vda", str(cluster.folder / "copy"))
    reasons = cluster.reasons()
    assert "a block job is running on vda" in reasons
    assert "virsh snapshot-delete web1 'monday' --metadata" in reasons
    later = cluster.reasons(replace(TO_SECOND, after_jobs=True))
    assert "block job" not in later and "the snapshot monday" in later
    cluster.virsh("blockjob", "web1", "vda", "--abort")
    cluster.virsh("snapshot-delete", "web1", "monday", "--metadata")
    assert cluster.reasons() == ""


def test_a_tpm_with_shared_state_needs_a_swtpm_that_hands_over_its_lock(cluster, monkeypatch):
    cluster.write(devices="<tpm><backend type='emulator'/></tpm>")
    assert cluster.row() == ["ok", "ok", "ok"], "local state travels with the memory"
    mounts = {"/var/lib/libvirt/swtpm": {"type": "ocfs2"}}
    monkeypatch.setattr(migration_host.host, "mounts", lambda: mounts)
    able = "cmdarg-migration" in subprocess.getoutput("swtpm socket --print-capabilities")
    problems = "".join(master_migration.matrix(cluster.master())["problems"])
    assert ("on shared storage needs swtpm 0.8, not 0." in problems) is not able


def test_free_huge_pages_are_given_to_one_vm_only(cluster, monkeypatch, tmp_path):
    pages = tmp_path / "kernel/mm/hugepages/hugepages-2048kB"
    pages.mkdir(parents=True)
    (pages / "free_hugepages").write_text("40\n")
    (pages / "resv_hugepages").write_text("10\n")
    monkeypatch.setattr(migration_host, "SYS", tmp_path)
    cluster.write("<memoryBacking><hugepages><page size='2048'/></hugepages></memoryBacking>")
    cluster.differs = {"ha-host2": lambda facts: facts.update(memory=1)}
    assert cluster.row() == ["ok", "ok", "ok"]
    assert "needs 32MiB in huge pages of 2MiB, but 28" in cluster.reasons(TO_SECOND, TO_SECOND)


@pytest.mark.parametrize(
    ("cpu", "is_listed"),
    [
        (NAMED, False),
        ("<cpu mode='host-model'/>", False),
        ("<cpu mode='custom' check='partial'><model>Skylake-Server</model></cpu>", True),
        (NAMED.replace("</cpu>", "<feature policy='require' name='aes'/></cpu>"), True),
    ],
)
def test_for_a_failover_features_are_listed_only_if_the_model_does_not_decide(
    cluster, cpu, is_listed
):
    cluster.write(cpu)
    questions = (Question(("web1",), is_for_failover=it) for it in (True, False))
    brief, whole = (cluster.answer("ha-host2", it) for it in questions)
    assert (brief.cpus == whole.cpus) is is_listed
    verdicts = [[*shortages.cpu_at_start(it.starts["web1"].fit, it, [it])] for it in (brief, whole)]
    assert verdicts[0] == verdicts[1] and bool(verdicts[0]) is ("Skylake" in cpu)
