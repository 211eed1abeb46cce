"""Snapshots under a real libvirtd with disk leases. The tests build on each other.

The guest has nothing to boot; writes go through QEMU's monitor. tests/long/test_snapshot_kills.py
has a real guest, and kills each step.
"""

from __future__ import annotations

import json

import pytest

from kvmha.core import files
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.runner import Runner
from kvmha.operations.vm.snapshot import on_node as node
from kvmha.stack.host import room
from kvmha.stack.vms.actions import leftovers, running_disks
from kvmha.stack.vms.actions.definition import definition, live_changes
from kvmha.stack.vms.actions.snapshots import checks
from kvmha.stack.vms.actions.snapshots import guest as snapshots_guest
from kvmha.stack.vms.domain import format as domain_format
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.files import layers
from kvmha.stack.vms.files.tasks.lock import ask_to_end
from kvmha.stack.vms.files.tasks.record import BACKUP, RESTORE
from kvmha.stack.vms.libvirt.client import Libvirt
from tests.contract.stack.vms.actions.test_running_disks import MINION
from tests.contract.stack.vms.files.tasks.test_tasks import working
from tests.support.real.snapshot_site import opened

BASES = ["a.raw", "b.qcow2"]
MIB = 1024**2


@pytest.fixture(scope="module")
def site(example, tmp_path_factory):
    pillar = example("lab")
    pillar["vms"][0]["disks"] = [
        {"file": "a.raw", "size": "1MiB"},
        {"file": "b.qcow2", "size": "1MiB", "format": "qcow2"},
    ]
    with opened(pillar, tmp_path_factory.mktemp("s")) as site:
        for name in BASES:
            path = str(site.home / name)
            Runner().run(["qemu-img", "create", "-f", name.split(".")[1], path, "1M"])
        site.start()
        yield site


def write(site, sector: int) -> None:
    """Fill ``sector`` of both disks with its number, as the guest would."""
    lines = (
        f'qemu-io -d /machine/peripheral/virtio-disk{disk}/virtio-backend "{command}"'
        for disk in range(2)
        for command in (f"write -P {sector} {sector * 512} 512", "flush")
    )
    site.blocks.run("; ".join(f"qemu-monitor-command web1 --hmp '{line}'" for line in lines))


def written(site) -> set[int]:
    """Return the sectors that were filled, which must be the same on both disks."""
    first, second = (site.read(0, 8 * 512, disk) for disk in range(2))
    assert first == second
    return set(first) - {0}


def assert_deployed(site) -> None:
    spec, libvirt = site.spec, Libvirt(Runner(), site.uri)
    assert not definition.plan(Runner(), MINION, spec, spec.vms[0], live=False).text()
    assert not running_disks.plan(site.blocks, spec)
    assert not live_changes.compare(libvirt, spec, spec.vms[0], planned=True).outstanding


def test_snapshots_of_a_running_vm_leave_a_deployment_nothing_to_do(site):
    for sector, name in enumerate(("one", "two", "three", "four"), 1):
        write(site, sector)
        assert node.plan_create(site.here, "web1", name)
        assert "no guest agent" in node.create(site.here, "web1", name).text()
    write(site, 5)
    assert written(site) == {1, 2, 3, 4, 5} and set((site.home / "a.raw").read_bytes()) == {0, 1}
    assert not node.plan_create(site.here, "web1", "one")
    assert list(node.listed(site.here)["web1"].sizes) == ["one", "two", "three", "four"]
    assert_deployed(site)


def test_a_snapshot_that_libvirt_refuses_leaves_nothing(site):
    before = site.xml.read_text(), site.files(), site.catalogue()
    site.blocks.mirror("web1", "vdb", str(site.cib.with_name("copy")), print)
    with pytest.raises(KvmhaError, match="block job"):
        node.create(site.here, "web1", "five")
    site.blocks.end_mirror("web1", "vdb")
    assert (site.xml.read_text(), site.files(), site.catalogue()) == before


def test_no_deployment_goes_back_to_the_base(site):
    second = site.vm["disks"].pop()
    with pytest.raises(Refused, match=r"b\.qcow2 cannot leave web1 while it has snapshots"):
        assert_deployed(site)
    site.vm["disks"].append(second)
    hidden = site.xml.rename(site.xml.with_name("hidden"))
    with pytest.raises(Refused, match="a new one would skip the snapshots"):
        assert_deployed(site)
    hidden.rename(site.xml)


def test_disks_grow_and_move_with_their_snapshots(site):
    for disk in site.vm["disks"]:
        disk |= {"filesystem": "fast", "size": "2MiB"}
    running_disks.apply(Runner(), site.blocks, site.spec, lambda _: print)
    write(site, 6)
    assert written(site) == {1, 2, 3, 4, 5, 6} and len(list(site.fast.iterdir())) == 10
    assert not list(site.home.glob("*.qcow2"))
    assert_deployed(site)


def test_all_layers_are_deleted_with_a_former_vm(site, monkeypatch):
    monkeypatch.setattr(leftovers, "_refuse_used", lambda *_: None)
    monkeypatch.setitem(site.pillar, "vms", [site.vm | {"name": "other"}])
    doomed = {change.address for change in leftovers.plan(Runner(), site.spec, "web1").changes}
    assert doomed >= {f"file:{path}" for path in site.fast.iterdir()}


def test_a_deployment_leaves_out_a_vm_that_is_restored_and_ends_a_backup(site, monkeypatch):
    monkeypatch.setitem(site.vm, "memory", "512MiB")
    spec, xml = site.spec, site.xml.read_text()
    with working(site.home, BACKUP):
        todo = definition.plan(Runner(), MINION, spec, spec.vms[0], live=False)
        assert "web1 is busy with a backup on a, which is cancelled" in todo.impact
    with working(site.home, RESTORE):
        done = definition.apply(Runner(), MINION, spec, spec.vms[0], None, live=False)
        assert done.text() == "# web1 is left out, because it is busy with a restore on a"
        assert definition.not_done(spec, spec.vms[0], runs=True) == list(done.notes)
    assert site.xml.read_text() == xml


def test_a_snapshot_leaves_the_reserve_and_a_revert_may_use_it(site, monkeypatch):
    monkeypatch.setattr(room, "_free_and_reserve", lambda _: (8 * MIB, 16 * MIB))
    with pytest.raises(room.NoRoom, match="the snapshot of web1 needs"):
        node.create(site.here, "web1", "five")
    assert not site.catalogue().begun and node.plan_revert(site.here, "web1", "four")
    monkeypatch.setattr(room, "_free_and_reserve", lambda _: (0, 16 * MIB))
    with pytest.raises(room.NoRoom, match=r"reverting web1 needs \dMiB in"):
        node.plan_revert(site.here, "web1", "four")


def test_a_merge_needs_room_for_all_disks_together(site, monkeypatch):
    layer = site.catalogue().find("four").layer
    sizes = dict(checks.growth(node._machine(site.here, "web1"), layer)).values()
    monkeypatch.setattr(room, "_free_and_reserve", lambda _: (max(sizes) + MIB, MIB))
    with pytest.raises(room.NoRoom, match="merging four of web1 needs"):
        node.plan_delete(site.here, "web1", "four")


@pytest.mark.parametrize("cause", ["cancelled", "reserve"])
def test_a_merge_that_is_ended_leaves_the_guest_running_on_all_its_data(site, monkeypatch, cause):
    def never_ready(*_):
        if cause == "cancelled":
            ask_to_end(str(site.home), "by a test")
        else:
            monkeypatch.setattr(room, "_free_and_reserve", lambda _: (0, MIB))

    monkeypatch.setattr(snapshots_guest.Blocks, "_is_mirrored", never_ready)
    with pytest.raises(KvmhaError, match=cause):
        node.delete(site.here, "web1", "four")
    assert not site.blocks.progress("web1", "vda") and not site.guest.is_suspended()
    assert written(site) == {1, 2, 3, 4, 5, 6}


def test_an_aborted_deletion_is_finished_only_by_its_own_command(site, monkeypatch):
    def abort(guest, target):
        guest.run("blockjob", "web1", target, "--abort")

    with monkeypatch.context() as patch:
        patch.setattr(snapshots_guest.Guest, "pivot", abort)
        with pytest.raises(KvmhaError, match=r"ended early.*delete_snapshot web1 four"):
            node.delete(site.here, "web1", "four")
    with pytest.raises(Refused, match="the deletion of four has begun"):
        node.plan_revert(site.here, "web1", "four")
    with pytest.raises(Refused, match="the deletion of four has begun"):
        node.create(site.here, "web1", "five")
    assert not running_disks.plan(site.blocks, site.spec)
    assert node.plan_delete(site.here, "web1", "four")
    node.delete(site.here, "web1", "four")
    assert [saved.name for saved in site.catalogue().snapshots] == ["one", "two", "three"]
    assert not site.guest.is_suspended() and written(site) == {1, 2, 3, 4, 5, 6}


def test_the_oldest_snapshot_goes_while_the_guest_runs(site):
    assert node.plan_delete(site.here, "web1", "one")
    node.delete(site.here, "web1", "one")
    assert not node.plan_delete(site.here, "web1", "one")
    assert written(site) == {1, 2, 3, 4, 5, 6}


def test_a_revert_brings_back_disks_xml_and_tpm_and_leaves_no_bitmap(site):
    tpm = site.home / "tpm/tpm2/tpm2-00.permall"
    files.write(tpm, "then")
    site.stop()
    for disk in site.disks():
        Runner().run(["qemu-img", "bitmap", "--add", overlays.file_of(disk), "backup"])
    node.create(site.here, "web1", "off")
    node.create(site.here, "web1", "later")
    xml = site.xml.read_text()
    site.xml.write_text(xml.replace("<vcpu>1", "<vcpu>2"))
    files.write(tpm, "now")
    site.start()
    write(site, 7)
    assert "snapshot[later]" in node.plan_revert(site.here, "web1", "off").text()
    (request := site.home / ".boot-cd").touch()
    node.revert(site.here, "web1", "off")
    assert not request.exists()
    assert written(site) == {1, 2, 3, 4, 5, 6} and tpm.read_text() == "then"
    assert site.guest.root().findtext("vcpu") == "1" and not site.catalogue().find("later")
    chain = layers.chain(Runner(), overlays.file_of(site.disks()[1]))
    assert not [layer for layer in chain if layer.bitmaps]
    files.remove_folder(site.home / "tpm")


def test_a_stopped_vm_goes_back_to_before_its_disks_moved_and_stays_stopped(site):
    site.stop()
    node.delete(site.here, "web1", "two")
    node.revert(site.here, "web1", "three")
    assert written(site) == {1, 2, 3} and site.guest.root() is None
    base = domain_format.parse(site.xml.read_text().replace(".kvmha-", ".other-"))
    assert not list(layers.passed_over(base))
    overlays.point(base.find("devices/disk"), str(site.fast / "a.raw"), "raw")
    assert len(list(layers.passed_over(base))) == 1


def test_each_revert_gives_a_new_generation_id_and_no_overlay_number_comes_back(site):
    first = "43dc0cf8-809b-4adb-9bea-a9abb5f3d90e"
    site.xml.write_text(site.xml.read_text().replace("</name>", f"</name><genid>{first}</genid>"))
    seen, tops = {first}, set()
    for job in (node.create, node.revert, node.revert, node.delete, node.create, node.delete):
        job(site.here, "web1", "again")
        seen.add(domain_format.parse(site.xml.read_text()).findtext("genid"))
        tops.add(overlays.file_of(site.disks()[0]))
    assert (len(seen), len(tops)) == (3, 5)


def test_the_last_deletion_leaves_the_files_of_the_pillar(site):
    site.start()
    running_disks.apply(Runner(), site.blocks, site.spec, lambda _: print)
    write(site, 4)
    assert "each pause" in node.delete(site.here, "web1", "three").text()
    write(site, 5)
    assert site.files() == BASES and written(site) == {1, 2, 3, 4, 5}
    assert (site.fast / "a.raw").stat().st_size == 2 * MIB
    assert_deployed(site)


def test_what_cannot_have_a_snapshot_is_refused_with_the_reason(site):
    with pytest.raises(Refused, match="not a valid name"):
        node.create(site.here, "web1", "../up")
    site.blocks.run("destroy", "web1")  # as while Pacemaker starts it elsewhere
    with pytest.raises(Refused, match="neither running on this node nor stopped"):
        node.create(site.here, "web1", "one")
    site.xml.write_text(site.xml.read_text().replace(f'file="{site.fast}/a.raw', 'dev="/dev/vg/a'))
    with pytest.raises(Refused, match="/dev/vg/a is a volume or a LUN"):
        node.plan_create(site.here, "web1", "one")
    assert site.files() == BASES
    for text, reason in (("[", "is damaged"), (json.dumps({"version": 2}), "a newer kvmha")):
        files.write(site.home / ".snapshots.json", text)
        with pytest.raises(KvmhaError, match=reason):
            node.listed(site.here)
