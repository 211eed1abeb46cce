"""New disk files are qcow2, existing ones keep their format, and an edit converts them."""

from __future__ import annotations

import shutil
from dataclasses import replace

import pytest

from kvmha.core import files
from kvmha.core.errors import CommandFailed, KvmhaError, Refused
from kvmha.core.runner import Runner
from kvmha.core.values import MIB
from kvmha.operations.deployment import copies
from kvmha.stack.host import host
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.vms.actions import running_disks
from kvmha.stack.vms.actions.definition import definition, live_changes, offers
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.files import images, layers
from kvmha.stack.vms.files.tasks import lock, tasks
from kvmha.stack.vms.files.tasks.record import DISK_MOVE
from kvmha.stack.vms.libvirt.blocks import Blocks
from kvmha.stack.vms.libvirt.client import Libvirt
from tests.conftest import slow
from tests.contract.stack.vms.actions.test_running_disks import MINION, Site, kill_after
from tests.support import backup_site
from tests.support.real.libvirtd import QEMU_CONF, private

QCOW2 = {"file": "disk0.qcow2"}


class Home(Site):
    """web1 with an empty disk. QEMU's monitor stands in for a guest that writes."""

    def deploy(self, **disk):
        spec = self.spec(**disk)
        return definition.apply(Runner(), MINION, spec, spec.vms[0], None, live=False)

    def stored(self) -> tuple[str, str]:
        (disk,) = overlays.disks(domain.parse(self.xml.read_text())).values()
        return overlays.file_of(disk).rpartition("/")[2], overlays.format_of(disk)

    def disks(self) -> list[str]:
        return [path.name for path in self.old.parent.glob("disk0*")]

    def write(self, number: int) -> None:
        device = "/machine/peripheral/virtio-disk0/virtio-backend"
        command = f'qemu-io -d {device} "write -P {number} {number * 512} 512"'
        self.blocks.run("qemu-monitor-command", "web1", "--hmp", command)

    def content(self) -> bytes:
        (name, form), out = self.stored(), self.old.parents[1] / "content"
        Runner().run(
            ["qemu-img", "convert", "-U", "-f", form, f"{self.old.parent}/{name}", str(out)]
        )
        return out.read_bytes()


@pytest.fixture
def home(example, changed, tmp_path, monkeypatch):
    monkeypatch.setattr(host, "type_at", lambda _: "ocfs2")
    monkeypatch.setattr(offers, "gather", lambda *_: {})
    monkeypatch.setattr(definition, "_runs_here", lambda *_: False)
    vm = {"name": "web1", "memory": "32MiB", "type": "qemu"}
    vm["disks"] = [{"file": "disk0.raw", "size": "32MiB"}]
    changes = {"storage.filesystems[0].mount": f"{tmp_path}/vmstore", "vms": [vm]}
    (tmp_path / "vmstore").mkdir()
    return Home(changed(example("lab"), changes), tmp_path, "")


@pytest.fixture(scope="module")
def uri(tmp_path_factory):
    with private(tmp_path_factory.mktemp("f"), QEMU_CONF) as address:
        yield address


@pytest.fixture
def running(home, uri):
    home.pillar["vms"][0]["heartbeat"] = "serial"
    home.uri, home.blocks = uri, Blocks(Runner(), uri)
    home.deploy()
    with home.old.open("r+b") as disk:
        disk.write(b"x" * 4 * MIB)
    home.blocks.run("create", str(home.xml))
    yield home
    if home.blocks.listed():
        home.blocks.run("destroy", "web1")


class Meanwhile(Runner):
    """Slows the copy to a halt, and calls ``act`` before each poll."""

    def __init__(self, act) -> None:
        super().__init__()
        self.act, self.polls = act, 0

    def run(self, argv, **options):
        if "blockcopy" in argv:
            argv = [*argv, "--bandwidth", "100", "--bytes", "--buf-size", "65536"]
        if "blockjob" in argv and "--raw" in argv:
            self.polls += 1
            self.act(self.polls)
        return super().run(argv, **options)


def put_qcow2(path) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    Runner().run(["qemu-img", "create", "-f", "qcow2", str(path), "32M"])


@pytest.mark.parametrize(
    ("name", "settings", "form"),
    [
        ("os", {}, "qcow2"),
        ("os.raw", {}, "raw"),
        ("os.img", {}, "raw"),
        ("os", {"shareable": True}, "raw"),
        ("os", {"driver": {"type": "raw"}}, "raw"),
    ],
)
def test_the_format_of_a_new_file(home, name, settings, form):
    if settings:
        home.pillar["vms"][0]["domain"] = {
            "devices": {"disks": [{"target": {"dev": "vda"}} | settings]}
        }
    assert f"{form} 32MiB, empty" in home.deploy(file=name).text()
    assert images.inspect(home.old.with_name(name)).format == form
    assert home.spec(file=name).vms[0].migrate and not home.deploy(file=name)
    home.xml.unlink()  # as after a killed run
    home.deploy(file=name)
    assert home.stored() == (name, form)


def test_a_raw_disk_stays_raw_whatever_its_name_and_header(home):
    home.deploy(**QCOW2, format="raw")
    put_qcow2(home.old.with_suffix(".qcow2"))
    assert not home.deploy(**QCOW2) and not home.deploy(**QCOW2, format="")
    with pytest.raises(Refused, match=r"as raw, not qcow2 .*also set file: disk0;"):
        home.deploy(**QCOW2, format="qcow2")
    home.xml.unlink()
    with pytest.raises(Refused, match="its format is not known"):
        home.deploy(**QCOW2)
    home.old.with_suffix(".qcow2").write_bytes(bytes(512))
    home.deploy(**QCOW2)
    assert home.stored() == ("disk0.qcow2", "raw")


def test_no_edit_gives_a_stopped_vm_a_blank_disk_or_a_wrong_format(home):
    home.deploy()
    assert not home.deploy(**QCOW2)
    spec = home.spec(**QCOW2)
    assert "disk0.qcow2 in the next" in definition.not_done(spec, spec.vms[0], runs=False)[0]
    with pytest.raises(Refused, match=r"without its data .*set file: disk0\.qcow2"):
        home.deploy(file="system.qcow2")
    home.old.rename(home.old.with_suffix(".qcow2"))
    with pytest.raises(Refused, match="is not a qcow2 image"):
        home.deploy(**QCOW2, format="qcow2")
    put_qcow2(home.old.with_suffix(".qcow2"))
    home.deploy(**QCOW2, format="qcow2")
    assert home.stored() == ("disk0.qcow2", "qcow2")


def test_a_source_that_was_cut_short_is_refused(home, tmp_path):
    put_qcow2(source := tmp_path / "source")
    Runner().run(["qemu-io", "-c", "write 0 1M", str(source)])
    files.resize(source, MIB)
    with pytest.raises(KvmhaError, match="is incomplete"):
        home.deploy(source=str(source))


def test_a_conversion_keeps_all_writes_despite_failed_polls(running):
    spec, expected = running.spec(**QCOW2), bytearray(running.content())
    libvirt = Libvirt(Runner(), running.uri)

    def act(poll):
        running.write(poll)
        expected[poll * 512 : (poll + 1) * 512] = bytes([poll]) * 512
        if poll < 3:
            raise CommandFailed(["virsh"], None, "no answer")
        if poll == 3:  # what a second deployment sees
            other = running_disks.plan(running.blocks, spec)
            assert not other and "busy with a disk move on ha-host1" in other.notes[0]
            assert not running.deploy(**QCOW2) and not live_changes.plan(libvirt, spec)
            running.blocks.run("blockjob", "web1", "vda", "--bandwidth", "0")

    plan = running_disks.plan(running.blocks, spec)
    assert "disk0.raw is converted to qcow2" in plan.text()
    assert not running_disks.plan(running.blocks, spec, copies=False)
    here = NodeContext(Meanwhile(act), spec, "ha-host1", uri=running.uri)
    assert copies.copy(here, "web1", {}).changes == plan.changes
    assert running.stored() == ("disk0.qcow2", "qcow2") and running.disks() == ["disk0.qcow2"]
    assert running.content() == expected and not running.blocks.is_paused("web1")
    assert running.old.with_suffix(".qcow2").stat().st_size < 5 * MIB
    assert not running.deploy(**QCOW2) and not running_disks.plan(running.blocks, spec)
    assert not live_changes.compare(libvirt, spec, spec.vms[0], planned=True).outstanding
    running.apply()
    assert running.stored() == ("disk0.raw", "raw") and running.content() == expected


@pytest.mark.slow
def test_a_converted_disk_gets_incremental_backups(monkeypatch):
    monkeypatch.setattr(host, "type_at", lambda mount: "ocfs2" if mount.endswith("/vms") else "")
    vm = {"name": "saved", "memory": "32MiB", "disks": [{"file": "disk0.raw", "size": "1MiB"}]}
    with backup_site.site(vm) as site:
        (site.files / "disk0.raw").write_bytes(b"x" * MIB)
        site.virsh("create")
        site.back_up()
        edited = replace(site.vm, disks=(replace(site.vm.disks[0], **QCOW2),))
        site.here = replace(site.here, cluster=replace(site.here.cluster, vms=(edited,)))
        copies.copy(site.here, "saved", {})
        saved = [site.back_up().disks[0] for _ in range(2)]
        assert [(it.format, it.is_incremental) for it in saved] == [
            ("qcow2", False),
            ("qcow2", True),
        ]


def leave_free(monkeypatch, free: int) -> None:
    """Stand in for a filesystem of 100 MiB."""
    usage = shutil.disk_usage("/")._replace(total=100 * MIB, free=free)
    monkeypatch.setattr(shutil, "disk_usage", lambda _: usage)


@pytest.mark.parametrize(
    "end", ["cancelled", *map(slow, ["no progress", "reserve", "ended early"])]
)
def test_a_copy_that_ends_leaves_only_the_old_file(running, end, monkeypatch):
    folder = str(running.old.parent)
    act = {
        "cancelled": lambda _: lock.ask_to_end(folder, "by a test"),
        "no progress": lambda _: monkeypatch.setattr(tasks, "STALL_SECONDS", 0.1),
        "reserve": lambda _: leave_free(monkeypatch, MIB),
        "ended early": lambda _: running.blocks.run("destroy", "web1"),
    }[end]
    with pytest.raises(KvmhaError, match=end):
        running.apply(Meanwhile(act), **QCOW2)
    assert running.stored() == ("disk0.raw", "raw") and running.disks() == ["disk0.raw"]
    assert end in tasks.latest(folder, DISK_MOVE).outcome
    assert not running.blocks.progress("web1", "vda") and not any(running.old.parent.glob(".mov*"))


@pytest.mark.parametrize("word", [slow("blockcopy"), slow("suspend"), "--pivot", slow("resume")])
@pytest.mark.parametrize("fails_over", [False, slow(True)])
@pytest.mark.filterwarnings("ignore:.*fork")
def test_a_killed_conversion_is_continued(running, word, fails_over):
    expected = running.content()
    kill_after(running, word, **QCOW2)
    assert running.content() == expected and not running.deploy(**QCOW2)
    if fails_over:
        running.blocks.run(f"destroy web1; create {running.xml}")
        running.write(1)
        expected = expected[:512] + b"\1" * 512 + expected[1024:]
    running.apply(**QCOW2)
    assert running.stored() == ("disk0.qcow2", "qcow2") and running.disks() == ["disk0.qcow2"]
    assert running.content() == expected and not running.blocks.is_paused("web1")


def test_the_plan_refuses_a_conversion_that_cannot_succeed(running, monkeypatch):
    spec, other = running.spec(**QCOW2), running.old.parents[1] / "web2"
    files.write(other / "web2.xml", running.xml.read_text().replace("/web1/", "/web2/"))
    files.write(other / "disk0.raw", "x" * 4 * MIB)
    leave_free(monkeypatch, 10 * MIB)
    assert running_disks.plan(running.blocks, spec)
    with pytest.raises(Refused, match="would be a raw file"):
        running_disks.plan(running.blocks, running.spec(**QCOW2, format="raw"))
    both = replace(spec, vms=(*spec.vms, replace(spec.vms[0], name="web2")))
    with pytest.raises(Refused, match="needs 8MiB and a reserve of 3MiB"):
        running_disks.plan(running.blocks, both)

    top, root = overlays.at_layer(str(running.old), 1), domain.parse(running.xml.read_text())
    layers.create(Runner(), top, layers.chain(Runner(), str(running.old), "raw")[0])
    overlays.point(root.find("devices/disk"), top, "qcow2")
    running.xml.write_text(domain.render(root))
    with pytest.raises(Refused, match="while it has snapshots"):
        running_disks.plan(running.blocks, spec)
