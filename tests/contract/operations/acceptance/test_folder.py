"""The test's VM with Salt's loader, a real libvirtd and QEMU: it is made, boots, and goes."""

from __future__ import annotations

import salt._logging
import salt.config
import salt.loader

from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.operations.acceptance import folder
from kvmha.stack.host import host
from kvmha.stack.node_calls import Minion
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pillar import load
from kvmha.stack.pillar.acceptance_vm import NAME, with_acceptance_vm
from kvmha.stack.pillar.document import digest
from kvmha.stack.vms.actions import leftovers
from tests.conftest import ROOT
from tests.contract.stack.vms.files.vm_disks.conftest import GRAINS
from tests.contract.stack.vms.libvirt.test_client import private_libvirtd, virsh

__all__ = ["private_libvirtd"]


def test_the_vm_boots_and_leaves_nothing(libvirt, example, changed, tmp_path, monkeypatch):
    mount = tmp_path / "vmstore"
    mount.mkdir()
    monkeypatch.setattr(host, "mounts", lambda: {str(mount): {"device": "x", "type": "ocfs2"}})
    changes = {"storage.filesystems[0].mount": str(mount), "vms[0].migrate": True}
    document = changed(example("lab"), changes)
    spec, pillar = load(document), {"kvmha": document}
    opts = dict(salt.config.minion_config(None)) | {
        "id": "ha-host1", "file_client": "local", "module_dirs": [str(ROOT)], "grains": GRAINS,
        "cachedir": str(tmp_path / "cache"), "pillar": pillar, "extension_modules": "",
        "root_dir": str(tmp_path),
    }  # fmt: skip
    salt._logging.shutdown_temp_handler()
    modules = salt.loader.minion_mods(opts, utils=salt.loader.utils(opts))
    minion = Minion(pillar=pillar, digest=digest(with_acceptance_vm(document, spec)))

    folder.make(str(mount))
    modules["libvirt_domain.apply"](minion.document, NAME)
    assert modules["libvirt_domain.plan"](minion.document, NAME)["changes"] == []
    virsh(libvirt, "create", str(mount / NAME / f"{NAME}.xml"))
    log = mount / NAME / "serial.log"
    eventually(lambda: "" if "0000000002" in log.read_text() else "no heartbeat", timeout=180)
    virsh(libvirt, "shutdown", NAME)
    eventually(lambda: "it runs" if libvirt.domains() else "", timeout=180)

    monkeypatch.setattr(pacemaker, "require_cib", lambda _: cib.EMPTY)
    monkeypatch.setattr(leftovers, "Libvirt", lambda _: libvirt)
    folder.delete(Runner(), spec)
    assert [path for path in mount.rglob("*") if NAME in str(path)] == []
