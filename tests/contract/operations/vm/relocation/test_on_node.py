"""A whole VM moves to another filesystem, wherever the run is killed."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from kvmha.core import files
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.wait import eventually
from kvmha.jobs.salt_adapter.states import converged
from kvmha.operations.vm.restore import on_node as restores
from kvmha.operations.vm.restore.survey import Request
from kvmha.operations.vm.snapshot import on_node as snapshots
from kvmha.stack import vm_power
from kvmha.stack.host import room
from kvmha.stack.vm_backup.store import store
from kvmha.stack.vm_backup.take.take import back_up
from kvmha.stack.vms.actions.definition import definition
from lab import linux_guest
from tests.conftest import ROOT
from tests.contract.operations.vm.relocation_site import MINION, NODE, RESTART, opened

pytestmark = [
    pytest.mark.timeout(3600),
    pytest.mark.filterwarnings("ignore:.*fork"),
]
SEED = {"user_data": "#cloud-config\n"}
TPM = {"tpms": [{"model": "tpm-tis", "backend": {"type": "emulator", "version": "2.0"}}]}


@pytest.fixture(scope="module")
def site(example):
    with opened(example("lab")) as made:
        yield made


def test_a_vm_with_a_seed_and_a_snapshot_keeps_running(site):
    site.create(seed=SEED)
    qemu, byte = site.qemu(), site.byte
    site.edit()
    here = site.here  # until it has moved, all commands find the VM where it is
    assert not definition.plan(site.runner, MINION, here.cluster, here.vm("web1"), live=False)
    snapshots.create(here, "web1", "before")
    site.write()

    assert site.plan().changes == site.deploy().changes
    site.assert_done()
    assert site.qemu() == qemu
    assert f"{site.home}/seed.iso" in site.blocks.run("domblklist", "web1")

    snapshots.revert(site.here, "web1", "before")
    site.assert_current(byte)
    assert f"{site.home}/seed.iso" in site.blocks.run("domblklist", "web1")


@pytest.mark.slow
def test_uefi_and_tpm_need_one_permitted_restart(site):
    site.create(
        domain={"os": {"firmware": "efi"}, "devices": TPM},
        memory="64MiB",
        machine="q35",
        disks=[{"file": "disk0.qcow2", "size": "1MiB", "bus": "sata"}],
    )
    snapshots.create(site.here, "web1", "before")
    state, qemu = "tpm/tpm2/tpm2-00.permall", int(site.qemu())
    certificate = (site.home / state).read_bytes().partition(b"swtpm-localca")[2][:400]
    site.edit()
    assert "cannot move web1_VARS.fd, its TPM live" in site.plan().impact[1]
    with pytest.raises(Refused, match="resource_restart"):
        site.deploy()
    assert not site.folders[0].exists()

    site.deploy(RESTART)
    site.assert_done()
    assert int(site.qemu()) == qemu + 1
    assert certificate and certificate in (site.home / state).read_bytes()
    snapshots.revert(site.here, "web1", "before")
    site.assert_done()


@pytest.mark.slow
def test_a_stopped_vm_keeps_its_backups(site):
    site.create()
    vm_power.stop(site.here, ("web1",))
    back_up(site.here, "web1")
    history, byte = store.history(site.here.cluster, site.here.vm("web1")), site.byte
    site.edit()
    site.deploy()
    site.assert_done()
    assert not site.qemu()
    assert store.history(site.here.cluster, site.here.vm("web1")) == history

    vm_power.start(site.here, ("web1",))
    site.write()
    vm_power.stop(site.here, ("web1",))
    back_up(site.here, "web1")
    later = store.history(site.here.cluster, site.here.vm("web1"))
    for its_history, its_byte in ((history, byte), (later, site.byte)):
        request = Request("web1", its_history.backups.good.backup)
        restores.restore(site.here, request, restores.preview(site.here, request).plan.digest)
        site.assert_current(its_byte)


@pytest.mark.slow
def test_a_disk_that_names_the_old_filesystem_stays(site):
    old = site.folders[0]
    disk = {"file": "disk0.qcow2", "size": "1MiB", "bus": "ide", "filesystem": old.parent.name}
    site.create(disks=[disk])
    site.edit()
    site.deploy()
    site.assert_current()
    assert [path.name for path in old.iterdir()] == ["disk0.qcow2"] and not site.plan()
    assert f"order-disk-{old.parent.name}" in site.runner.run(["cibadmin", "--query"]).stdout


@pytest.mark.slow
def test_obstacles_are_refused_and_no_empty_disk_is_made(site, monkeypatch):
    site.create()
    site.edit()
    new, old = site.folders
    files.write(new / "web1.xml", "<domain/>")
    with pytest.raises(Refused, match=r"web1\.xml already exists"):
        site.plan()
    files.remove_folder(new)
    with monkeypatch.context() as patch, pytest.raises(Refused, match="by its full path"):
        patch.setitem(site.pillar["vms"][0], "driver_disk", f"{old.parent}/drivers.iso")
        site.plan()
    with monkeypatch.context() as patch, pytest.raises(Refused, match="are free"):
        patch.setattr(room, "_free_and_reserve", lambda _: (1, 0))
        site.plan()
    monkeypatch.setitem(
        site.pillar, "storage", {"filesystems": site.pillar["storage"]["filesystems"][:1]}
    )
    with pytest.raises(Refused, match="that filesystem again"):
        definition.plan(site.runner, MINION, site.here.cluster, site.here.vm("web1"), live=False)


@pytest.mark.slow
def test_a_vm_that_has_run_during_its_copy_stays(site, monkeypatch):
    def run_briefly(step):
        if step == "cp disk0.qcow2":
            vm_power.start(site.here, ("web1",))
            site.write()
            vm_power.stop(site.here, ("web1",))

    site.create()
    vm_power.stop(site.here, ("web1",))
    site.edit()
    monkeypatch.setattr(site.runner, "on_step", run_briefly)
    with pytest.raises(KvmhaError, match="has changed while it was copied"):
        site.deploy()
    site.assert_current()


@pytest.mark.parametrize("kind", ["stopped", "live", "restarting"])
@pytest.mark.slow
def test_a_move_is_killed_after_each_step_and_loses_no_write(site, kind):
    """Each run continues the last one, up to the first step that none has reached."""
    site.create(**{"live": {"seed": SEED}, "restarting": {"heartbeat": "serial"}}.get(kind, {}))
    if kind == "stopped":
        vm_power.stop(site.here, ("web1",))
    allow, qemu, seen = RESTART if kind == "restarting" else {}, site.qemu(), set()
    site.edit()
    while step := site.deploy_until(lambda name: name not in seen, allow):
        print(f"killed after {step}", flush=True)
        seen.add(step)
        if step.startswith("--patch") and "kvmha-st" in step:
            site.settle()
        site.write()
        site.assert_current()
    site.assert_done()
    assert len(seen) > 10 and site.qemu() == (str(int(qemu) + 1) if allow else qemu)


@pytest.mark.parametrize("step", ["--pivot", "write .*/web1.xml", "setsid"])
@pytest.mark.slow
def test_a_half_moved_vm_starts_again_and_the_edit_can_be_undone(site, step):
    site.create()
    site.edit()
    assert site.deploy_until(lambda name: bool(re.match(step, name)), {})
    site.write()
    site.crash()
    site.assert_current()
    site.edit()
    site.deploy()
    site.assert_done()


@pytest.mark.slow
def test_the_state_of_a_highstate_moves_a_vm_with_the_pillars_permission(site, monkeypatch):
    site.create(heartbeat="serial")
    site.edit()
    opts = {"id": NODE, "test": False}
    module = {"__opts__": opts, "__salt__": {}, "__grains__": {}}
    module["__name__"] = "libvirt_disk"
    exec((ROOT / "_modules/libvirt_disk.py").read_text(), module)
    monkeypatch.setattr("kvmha.jobs.salt_adapter.step_context.Runner", lambda: site.runner)
    salt = {f"libvirt_disk.{name}": module[name] for name in ("plan", "apply")}
    for allow, result in (("none", False), ("resource_restart", True)):
        module["__pillar__"] = {"kvmha": site.pillar | {"allow": allow}}
        state = converged(
            salt, opts, "disks", "libvirt_disk.plan", "libvirt_disk.apply", None, allow="reload"
        )
        assert state["result"] is result, state["comment"]
    site.assert_done()


@pytest.mark.slow
def test_a_linux_guest_takes_its_virtio_seed_from_the_new_folder(site, monkeypatch):
    def silent() -> str:
        return (
            ""
            if "boot kvmha" in log.read_text(errors="replace")
            else f"no boot: {log.read_bytes()[-250:]}"
        )

    monkeypatch.setattr(site, "write", lambda: None)  # this guest writes by itself
    disk = {"file": "disk0.raw", "size": "32MiB", "source": str(linux_guest.image())}
    site.create(disks=[disk], seed=SEED, memory="160MiB")
    log = Path(f"/proc/{site.runner.pid}/root/var/log/libvirt/qemu/web1-serial.log")
    eventually(silent, timeout=600)
    qemu = site.qemu()
    site.edit()
    site.deploy()
    assert site.qemu() == qemu and not site.folders[1].exists()
    assert f"{site.home}/seed.iso" in site.blocks.run("domblklist", "web1")
    assert not definition.pending(site.runner, site.here.cluster)
