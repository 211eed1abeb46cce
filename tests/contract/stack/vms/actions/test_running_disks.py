"""The disk of a guest under a real libvirtd grows and moves, wherever the run is killed."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from kvmha.core import files
from kvmha.core.errors import Refused
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.stack.host import host, room
from kvmha.stack.pacemaker.cib.document import EMPTY
from kvmha.stack.pacemaker.cib.merge import edit
from kvmha.stack.pillar import load
from kvmha.stack.resources import desired
from kvmha.stack.vms.actions import leftovers, moves, running_disks
from kvmha.stack.vms.actions.definition import definition
from kvmha.stack.vms.domain import desired as domain_desired
from kvmha.stack.vms.libvirt.blocks import Blocks
from kvmha.stack.vms.libvirt.client import Libvirt
from lab import guest
from tests.conftest import slow
from tests.contract.lab.test_guest_boots import count_reaches
from tests.contract.stack.resources.test_removal import Reading
from tests.support.real.libvirtd import QEMU_CONF, private

MINION = definition.Minion("ha-host1", str, str, print, lambda _: print)


class Site:
    """web1 runs from the folder ``vmstore``; ``fast`` is another. Both stand in for mounts."""

    def __init__(self, pillar, folder: Path, uri: str) -> None:
        self.pillar, self.uri, self.blocks = pillar, uri, Blocks(Runner(), uri)
        self.old, self.new = (folder / name / "web1/disk0.raw" for name in ("vmstore", "fast"))
        self.xml = self.old.with_name("web1.xml")

    def spec(self, **disk):
        vm = self.pillar["vms"][0]
        return load(self.pillar | {"vms": [vm | {"disks": [vm["disks"][0] | disk]}]})

    def apply(self, runner=None, cluster=None, **disk) -> None:
        blocks = Blocks(runner or Runner(), self.uri)
        running_disks.apply(cluster or Runner(), blocks, self.spec(**disk), print)

    def assert_counts_on(self, disk: Path) -> None:
        eventually(count_reaches(disk, guest.read_record(disk.read_bytes()).count + 1), timeout=120)
        assert "conflict" not in self.xml.with_name("serial.log").read_text()
        assert str(disk) in self.xml.read_text() and self.old.exists() != self.new.exists()


@pytest.fixture(scope="module")
def site(example, changed, tmp_path_factory):
    folder = tmp_path_factory.mktemp("d")
    fast = {"name": "fast", "device": "/dev/disk/by-id/scsi-fast", "mount": f"{folder}/fast"}
    mounts = {"storage.filesystems[0].mount": f"{folder}/vmstore", "storage.filesystems[1]": fast}
    with pytest.MonkeyPatch.context() as patch, private(folder, QEMU_CONF) as uri:
        patch.setattr(host, "type_at", lambda _: "ocfs2")
        site = Site(changed(example("lab"), mounts), folder, uri)
        site.old.parent.mkdir(parents=True)
        (folder / "fast").mkdir()
        site.old.write_bytes(guest.boot_sector().ljust(1024**2, b"\0"))
        site.xml.write_text(
            domain_desired.desired_xml(site.spec(), site.spec().vms[0], domain_desired.Observed())
        )
        site.xml.chmod(0o600)
        site.blocks.run("create", str(site.xml))
        eventually(count_reaches(site.old, 1), timeout=120)
        yield site


def test_no_disk_grows_or_is_added_in_the_reserve(site, changed, monkeypatch):
    monkeypatch.setattr(room, "_free_and_reserve", lambda _: (0, 1024**2))
    assert not running_disks.plan(site.blocks, site.spec())
    with pytest.raises(room.NoRoom, match="growing hda of web1 needs a reserve"):
        running_disks.plan(site.blocks, site.spec(size="3MiB"))
    spec = load(changed(site.pillar, {"vms[0].disks[1]": {"file": "new.raw", "size": "1MiB"}}))
    with pytest.raises(room.NoRoom, match="a new disk of web1 needs a reserve"):
        definition.plan(Runner(), MINION, spec, spec.vms[0], live=False)


def test_a_disk_grows_and_never_shrinks(site):
    for size in ("3MiB", "1MiB"):
        site.apply(size=size)
        assert site.blocks.listed()["web1"][0].capacity == site.old.stat().st_size == 3 * 1024**2
    assert (
        "disks cannot shrink" in definition.not_done(site.spec(), site.spec().vms[0], runs=True)[0]
    )


def test_no_empty_disk_is_made_in_the_new_place(site, changed):
    spec = site.spec(filesystem="fast")
    assert not definition.plan(Runner(), MINION, spec, spec.vms[0], live=False)
    spec = load(changed(site.pillar, {"vms[0].filesystem": "fast"}))
    with pytest.raises(Refused, match="set filesystem: vmstore"):
        definition.plan(Runner(), MINION, spec, spec.vms[0], live=False)


def test_a_file_in_the_new_place_is_not_overwritten(site):
    site.new.parent.mkdir()
    site.new.write_text("another's")
    with pytest.raises(Refused, match="already exists"):
        site.apply(filesystem="fast")
    assert site.new.read_text() == "another's"
    site.new.unlink()


def test_the_backing_file_of_another_vm_does_not_move(site):
    home = site.old.parents[1] / "clone"
    disk = f'<disk><driver type="qcow2"/><source file="{home}/disk"/></disk>'
    files.write(home / "clone.xml", f"<domain><devices>{disk}</devices></domain>")
    backing = ["-u", "-F", "raw", "-b", str(site.old)]
    Runner().run(["qemu-img", "create", "-f", "qcow2", *backing, f"{home}/disk", "1M"])
    with pytest.raises(Refused, match="clone uses it too"):
        site.apply(filesystem="fast")
    files.remove_folder(home)


class Dying(Runner):
    """Ends its process, without any cleaning up, after the command with ``word``."""

    def __init__(self, word: str) -> None:
        super().__init__()
        self.word = word

    def run(self, argv, **options):
        done = super().run(argv, **options)
        return os._exit(9) if self.word in argv else done


def kill_after(site, word: str, **arguments) -> None:
    if not (child := os.fork()):
        try:
            site.apply(Dying(word), **arguments)
        finally:
            os._exit(0)
    assert os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) == 9


@pytest.mark.parametrize("word", [slow("blockcopy"), slow("suspend"), "--pivot", slow("resume")])
@pytest.mark.filterwarnings("ignore:.*fork")
def test_a_killed_move_is_continued_and_the_xml_always_names_current_data(site, word):
    kill_after(site, word, filesystem="fast")
    if site.blocks.listed()["web1"][0].path not in site.xml.read_text():
        assert site.blocks.is_paused("web1") and site.old.read_bytes() == site.new.read_bytes()
    site.apply(filesystem="fast")
    site.assert_counts_on(site.new)
    site.apply()
    site.assert_counts_on(site.old)
    assert not moves.begun(site.spec(), site.spec().vms[0])


@pytest.mark.filterwarnings("ignore:.*fork")
def test_a_vm_is_tied_to_a_filesystem_until_a_killed_move_has_left_it(site, tmp_path):
    cib = tmp_path / "cib.xml"
    site.apply(filesystem="fast")
    cib.write_text(edit(EMPTY, desired.build(site.spec(filesystem="fast"), "external/sbd"))[0])
    kill_after(site, "resume", cluster=Reading(cib))
    assert "disk-fast" in cib.read_text()
    site.apply(cluster=Reading(cib))
    assert "disk-fast" not in cib.read_text()


def test_files_of_a_former_vm_go_unless_another_stands_on_them(site, tmp_path, monkeypatch):
    monkeypatch.setattr(leftovers, "Libvirt", lambda runner: Libvirt(runner, site.uri))
    (tmp_path / "cib.xml").write_text(EMPTY)
    runner, store = Reading(tmp_path / "cib.xml"), site.old.parents[1]
    for name, backing in (("base", []), ("clone", ["-F", "qcow2", "-b", "../base/disk"])):
        disk = f'<disk><driver type="qcow2"/><source file="{store}/{name}/disk"/></disk>'
        files.write(store / name / f"{name}.xml", f"<domain><devices>{disk}</devices></domain>")
        runner.run(["qemu-img", "create", "-f", "qcow2", *backing, f"{store}/{name}/disk", "1M"])
    kernel = f"<domain><os><kernel>{store}/clone/vmlinuz</kernel></os></domain>"
    files.write(store / "direct/direct.xml", kernel)
    reasons = {"base": "clone uses", "clone": "direct uses", "web1": "is still in the pillar"}
    for name, reason in reasons.items():
        with pytest.raises(Refused, match=reason):
            leftovers.plan(runner, site.spec(), name)
    assert not leftovers.plan(runner, site.spec(), "../vmstore/web1")
    for name in ("direct", "clone", "base"):
        files.write(store / f".{name}.lock", "")
        leftovers.apply(site.spec(), name, leftovers.plan(runner, site.spec(), name))
    assert [path.name for path in store.glob("[!.]*")] == ["web1"]
    assert {path.name for path in store.glob(".*.lock")} <= {".web1.lock"}
