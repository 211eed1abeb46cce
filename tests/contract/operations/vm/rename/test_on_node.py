"""A VM gets another name on real Pacemaker, libvirt, QEMU and swtpm, wherever the run is killed."""

from __future__ import annotations

from pathlib import Path

import pytest

from kvmha.core import files
from kvmha.core.errors import Refused
from kvmha.operations.vm.rename.on_node import plan_rename, rename
from kvmha.operations.vm.restore import on_node as restores
from kvmha.operations.vm.restore.survey import Request
from kvmha.operations.vm.snapshot import on_node as snapshots
from kvmha.stack import vm_power
from kvmha.stack.handlers.waiting_vms import without_xml
from kvmha.stack.resources import apply as resources
from kvmha.stack.vm_backup import on_node as backups
from kvmha.stack.vm_backup.take.take import back_up
from kvmha.stack.vms.actions.definition import definition
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import overlays
from tests.contract.operations.vm.relocation_site import MINION, opened

pytestmark = [pytest.mark.timeout(1800), pytest.mark.filterwarnings("ignore:.*fork")]
TPM = {"tpms": [{"model": "tpm-tis", "backend": {"type": "emulator", "version": "2.0"}}]}


class Killed(BaseException):
    """Nothing in a rename catches this."""


@pytest.fixture
def site(example):
    with opened(example("lab")) as made:
        yield made


def edit(site) -> Path:
    site.pillar["vms"][0] |= {"name": "wiki", "former_names": ["web1"]}
    return site.folders[0].with_name("wiki")


def run(site) -> None:
    rename(site.here, "wiki", plan_rename(site.here, "wiki"))


def assert_renamed(site, byte: int) -> None:
    here = site.here
    assert not site.folders[0].exists() and not plan_rename(here, "wiki")
    assert not resources.plan(site.runner, site._cib()).changes
    assert not definition.plan(site.runner, MINION, here.cluster, here.vm("wiki"), live=False)
    assert not definition.pending(site.runner, here.cluster)
    root = domain.parse((site.folders[0].with_name("wiki") / "wiki.xml").read_text())
    disk = overlays.file_of(root.find("devices/disk"))
    site.runner.run(["qemu-io", "-r", "-U", disk, "-c", f"read -P {byte} 0 512"])


def test_a_rename_is_killed_after_each_step_and_restarts_the_vm_once(site, monkeypatch):
    """Each run continues the last one, up to the first step that none has reached."""
    site.create(seed={"user_data": "#cloud-config\n"}, heartbeat="serial")
    snapshots.create(site.here, "web1", "before")
    byte, qemu, uuid = site.byte, int(site.qemu()), site.blocks.run("domuuid", "web1")
    site.write()
    edit(site)
    assert list(plan_rename(site.here, "wiki").interrupted) == ["web1"]
    seen = set()

    def step(name: str) -> None:
        if name not in seen:
            seen.add(name)
            raise Killed

    def noted(function):
        def call(path, *arguments, **options):
            function(path, *arguments, **options)
            if Path(path).is_relative_to(site.folder):
                step(f"{function.__name__} {path} {arguments}")

        return call

    while plan_rename(site.here, "wiki"):
        here = site.here
        with pytest.raises(Refused, match="rename_vm wiki"):
            definition.plan(site.runner, MINION, here.cluster, here.vm("wiki"), live=False)
        if "wiki" not in site.blocks.run("list", "--name"):
            with pytest.raises(Refused, match="still has the name web1"):
                without_xml(site.runner, here.cluster)
        with monkeypatch.context() as patch, pytest.raises(Killed):
            patch.setattr(site.runner, "on_step", step)
            patch.setattr(files, "write", noted(files.write))
            patch.setattr(files, "rename", noted(files.rename))
            run(site)
        site.settle()
    assert len(seen) > 8 and int(site.qemu()) == qemu + 1
    assert site.blocks.run("domuuid", "wiki") == uuid
    assert_renamed(site, site.byte)
    snapshots.revert(site.here, "wiki", "before")
    assert_renamed(site, byte)


@pytest.mark.slow
def test_a_stopped_vm_keeps_its_backups_uefi_variables_and_tpm(site):
    disks = [{"file": "disk0.qcow2", "size": "1MiB", "bus": "sata"}]
    settings = {"os": {"firmware": "efi"}, "devices": TPM}
    site.create(domain=settings, memory="64MiB", machine="q35", disks=disks)
    vm_power.stop(site.here, ("web1",))
    back_up(site.here, "web1")
    state, variables = "tpm/tpm2/tpm2-00.permall", (site.home / "web1_VARS.fd").stat().st_ino
    certificate = (site.home / state).read_bytes().partition(b"swtpm-localca")[2][:400]
    home = edit(site)
    run(site)
    assert not site.qemu()
    vm_power.start(site.here, ("wiki",))
    assert_renamed(site, site.byte)
    assert certificate and certificate in (home / state).read_bytes()
    assert (home / "wiki_VARS.fd").stat().st_ino == variables

    vm_power.stop(site.here, ("wiki",))
    (old,) = backups.listing(site.here, ("wiki",)).backups
    assert (old.vm, old.error, old.is_foreign) == ("wiki", "", False)
    with pytest.raises(Refused, match="web1 was renamed to wiki"):
        restores.preview(site.here, Request("web1"))
    site.runner.run(["qemu-io", f"{home}/disk0.qcow2", "-c", "write -P 99 0 512"])
    request = Request("wiki", old.name)
    restores.restore(site.here, request, restores.preview(site.here, request).plan.digest)
    assert_renamed(site, site.byte)

    site.pillar["vm_backups"]["keep"] = 1
    back_up(site.here, "wiki")
    (new,) = backups.listing(site.here).backups
    assert new.name > old.name and (new.vm, new.error) == ("wiki", "")
    assert backups.plan_deletion(site.here, "wiki", (new.name,))
