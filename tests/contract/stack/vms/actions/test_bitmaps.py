"""The bitmaps of backups meet snapshots and growth, under a real libvirtd with disk leases."""

from __future__ import annotations

from pathlib import Path

import pytest

from kvmha.core.runner import Runner
from kvmha.core.values import MIB
from kvmha.core.wait import eventually
from kvmha.operations.vm.snapshot import on_node as snapshots
from kvmha.stack.vm_backup.store import store
from kvmha.stack.vm_backup.take import running
from kvmha.stack.vms.actions import running_disks
from kvmha.stack.vms.files import layers
from kvmha.stack.vms.libvirt import virtlockd
from tests.support.backup_site import run
from tests.support.real.snapshot_site import opened


@pytest.fixture(scope="module")
def host(example, tmp_path_factory):
    pillar, folder = example("lab"), tmp_path_factory.mktemp("b")
    pillar["vms"][0]["disks"] = [{"file": "a.qcow2", "size": "1MiB"}]
    with opened(pillar, folder) as site, pytest.MonkeyPatch.context() as patch:
        inside = f"/proc/{(folder / 'pid').read_text().strip()}/root"
        patch.setattr(running, "PRIVATE", Path(inside, "var/lib/libvirt/qemu"))
        yield site


@pytest.fixture
def site(host):
    xml = host.xml.read_text()
    run("qemu-img", "create", "-f", "qcow2", host.home / "a.qcow2", "1M")
    host.start()
    yield host
    host.stop()
    for name in (".snapshots.json", ".backups.json"):
        (host.home / name).unlink(missing_ok=True)
    host.xml.write_text(xml)


def back_up(site, name: str) -> None:
    """Do all that a backup does to the VM."""
    vm = running.Running(site.here, site.here.vm("web1"))
    with vm.exported(name) as instant:
        pass
    vm.drop_bitmaps(keep=instant.bitmap)


def bitmaps(site) -> tuple[str, ...]:
    return layers.chain(Runner(), str(site.home / "a.qcow2"))[0].bitmaps


def is_leased(site) -> bool:
    return virtlockd.key_of(str(site.home / "a.qcow2")) in {it.name for it in virtlockd.held()}


def crash_with_stored_bitmap(site) -> None:
    site.stop()
    site.start()
    site.kill_qemu()
    eventually(lambda: "leased" if is_leased(site) else "", timeout=60, interval=0.05)
    site.start()


def grow(site, size: int) -> None:
    site.vm["disks"][0]["size"] = f"{size}MiB"
    running_disks.apply(Runner(), site.blocks, site.spec, print)
    assert site.blocks.listed()["web1"][0].capacity == size * MIB


def test_a_snapshot_that_was_kept_over_a_backup_can_be_deleted(site):
    back_up(site, "1")
    snapshots.create(site.here, "web1", "kept")
    back_up(site, "2")
    assert not bitmaps(site) and not is_leased(site)
    assert store.history(site.spec, site.spec.vms[0]).bitmaps == ("kvmha-2",)
    (guest,) = virtlockd.guests()  # as a backup leaves it that is killed before the release
    lease = site.home.with_name(".virtlockd") / virtlockd.key_of(str(site.home / "a.qcow2"))
    assert virtlockd.request(guest.owner, virtlockd.ACQUIRE, lease, virtlockd.CREATE)
    snapshots.delete(site.here, "web1", "kept")
    assert (
        not list(site.home.glob("*.kvmha-*")) and is_leased(site) and not site.guest.is_suspended()
    )


def test_a_disk_grows_after_a_crash_and_keeps_a_bitmap_that_is_intact(site):
    back_up(site, "1")
    crash_with_stored_bitmap(site)
    (site.home / ".backups.json").unlink()  # only the file knows of the bitmap
    grow(site, 2)
    assert not bitmaps(site)
    back_up(site, "2")
    site.stop()
    site.start()
    grow(site, 3)
    assert bitmaps(site) == ("kvmha-2",)


def test_a_merge_enlarges_a_file_whose_bitmap_a_crash_has_damaged(site):
    back_up(site, "1")
    crash_with_stored_bitmap(site)
    snapshots.create(site.here, "web1", "small")
    site.blocks.resize("web1", "vda", 2 * MIB)
    snapshots.delete(site.here, "web1", "small")
    assert (
        not list(site.home.glob("*.kvmha-*"))
        and site.blocks.listed()["web1"][0].capacity == 2 * MIB
    )
