"""SELinux labels on real files. The tools' answers were recorded from Debian 12's policy store.

The kernel here has no SELinux, and keeps a label as any other extended attribute.
"""

from __future__ import annotations

import os

import pytest

from kvmha.core import files
from kvmha.core.runner import Result, Runner
from kvmha.stack.host import format_fstab as fstab
from kvmha.stack.host import host
from kvmha.stack.pillar import load
from kvmha.stack.storage import answers
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.libvirt import selinux
from tests.contract.stack.vms.libvirt.test_states import (
    loaded_states,
    mounted_filesystem,
    no_log_kept_for_later,
)

__all__ = ["loaded_states", "mounted_filesystem", "no_log_kept_for_later"]
MATCHPATHCON = {
    "/var/lib/libvirt/images": "system_u:object_r:virt_image_t:s0",
    "/var/lib/libvirt/lockd": "system_u:object_r:virtlockd_var_lib_t:s0",
    "/var/log/libvirt/qemu": "system_u:object_r:virt_log_t:s0",
    "/": "system_u:object_r:root_t:s0",
    "/srv": "system_u:object_r:var_t:s0",
}
OF_A_VM = "system_u:object_r:svirt_image_t:s0:c101,c102"
RUNNING = """<domain type='kvm'><seclabel type='{}' model='selinux' relabel='yes'>
<label>system_u:system_r:svirt_t:s0:c101,c102</label></seclabel>
<devices><disk type='file'><source file='/srv/vmstore/web1/disk0.raw'/></disk></devices></domain>"""


@pytest.fixture
def pillar(example, changed, tmp_path):
    changes = {"storage.filesystems[0].mount": str(tmp_path / "vmstore")}
    return changed(example("lab"), changes | {"libvirt": {"locking": "virtlockd"}})


@pytest.fixture
def modules(tmp_path, monkeypatch, append_only):
    """Make this an enforcing host; return the names of its policy modules."""
    installed, real = ["base", "virt"], Runner.run

    def run(self, argv, **options):
        if argv[0] == "matchpathcon":
            lines = [MATCHPATHCON.get(path, MATCHPATHCON["/srv"]) for path in argv[4:]]
        elif argv[0] == "semodule":
            for option, _, value in (word.partition("=") for word in argv[1:]):
                if option == "--remove":
                    installed.remove(value)
                elif option == "--install":
                    installed.append(os.path.basename(value).removesuffix(".cil"))  # noqa: PTH119
            lines = installed
        elif argv[0] == "systemctl":
            lines = []
        else:
            return real(self, argv, **options)
        return Result(tuple(argv), 0, "\n".join(lines) + "\n", "", 0)

    (tmp_path / "enforce").write_text("1")
    monkeypatch.setattr(selinux, "ENFORCE", tmp_path / "enforce")
    monkeypatch.setattr(Runner, "run", run)
    monkeypatch.setattr(answers, "before_reading", lambda *_: None)
    return installed


def types(folder):
    paths = {str(path.relative_to(folder)): path for path in (folder, *folder.rglob("*"))}
    return {name: "".join(files.label(path).split(":")[2:3]) for name, path in paths.items()}


def test_labels_are_previewed_set_once_and_never_taken_from_a_vm(states, mounted, modules, pillar):
    labels = {
        "web1/running.raw": OF_A_VM,
        "web1/shared.raw": "system_u:object_r:svirt_image_t:s0",
        "web1/chosen.iso": "system_u:object_r:public_content_t:s0",
        "web1/stopped.raw": "system_u:object_r:unlabeled_t:s0",
        "web1/serial.log": "system_u:object_r:virt_image_t:s0",
        ".virtlockd/lease": "system_u:object_r:virt_image_t:s0",
        "web1/tpm/tpm2/state": "",
        "not-a-vm/file": "",
    }
    for name, label in labels.items():
        files.write(mounted / name, "")
        if label:
            files.set_label(mounted / name, label)
    files.set_append_only(mounted / ".virtlockd", True)
    (mounted / "web1/link").symlink_to(mounted / "not-a-vm")
    before, spec = types(mounted), load(pillar)
    text = f"{mounted} is unlabeled_t instead of virt_image_t, and 9 more"
    assert selinux.mislabelled(Runner(), spec) == {str(mounted): text}
    preview = states(True)["kvmha_selinux.labelled"]("labels")
    assert text in preview["comment"] and types(mounted) == before

    labelled = states(False)["kvmha_selinux.labelled"]
    done = labelled("labels")
    assert (done["result"], done["changes"]) == (True, preview["changes"]), done["comment"]
    images = [".", "web1", "web1/link", "web1/stopped.raw", "web1/tpm", "web1/tpm/tpm2"]
    assert types(mounted) == before | {
        **dict.fromkeys([*images, "web1/tpm/tpm2/state"], "virt_image_t"),
        **dict.fromkeys([".virtlockd", ".virtlockd/lease"], "virtlockd_var_lib_t"),
        "web1/serial.log": "virt_log_t",
    }
    assert files.label(mounted / "web1/running.raw") == OF_A_VM
    assert files.is_append_only(mounted / ".virtlockd")
    assert labelled("labels")["changes"] == {} == selinux.mislabelled(Runner(), spec)


def test_a_vm_that_starts_during_the_run_keeps_its_label(mounted, modules, pillar, monkeypatch):
    disk, set_label = mounted / "web1/disk0.raw", files.set_label
    files.write(disk, "")

    def while_it_starts(path, label):
        set_label(disk, OF_A_VM)
        set_label(path, label)

    monkeypatch.setattr(files, "set_label", while_it_starts)
    selinux.apply_labels(Runner(), load(pillar))
    assert files.label(disk) == OF_A_VM and types(mounted)["web1"] == "virt_image_t"


def test_a_bare_host_gets_the_module_and_a_mount_point_first(states, modules, pillar, tmp_path):
    mount, spec = tmp_path / "vmstore", load(pillar)
    modules.append("kvmha_0123abcd")
    changes = states(True, "modules")["libvirt_domain.host_plan"]()["changes"]
    addresses = [change["address"] for change in changes[:2]]
    assert addresses == ["selinux:module", f"selinux:mount point {mount}"]
    assert "once mounted" in selinux.plan_labels(Runner(), spec).text() and not mount.exists()

    selinux.apply_policy(Runner(), spec)
    assert modules[2:] == [changes[0]["new"].partition(",")[0]]
    assert types(mount) == {".": "virt_image_t"}
    assert not selinux.plan_policy(Runner(), spec) and not selinux.plan_labels(Runner(), spec)


def test_a_new_lockspace_has_its_label_before_a_vm_starts(states, mounted, modules):
    states(False, "modules")["virtlockd.lockspace_apply"]()
    assert types(mounted)[".virtlockd"] == "virtlockd_var_lib_t"


def test_a_host_without_selinux_starts_no_program(mounted, pillar):
    runner, spec = Runner(), load(pillar)
    selinux.apply_policy(runner, spec)
    selinux.apply_labels(runner, spec)
    assert not selinux.plan_policy(runner, spec) and not selinux.plan_labels(runner, spec)
    assert (runner.started, types(mounted)) == (0, {".": ""})


def test_nothing_is_labelled_on_a_mount_with_one_label(mounted, modules, pillar, monkeypatch):
    line = f'/dev/sdb {mounted} ocfs2 rw,context="{OF_A_VM}",noatime 0 0\n'
    options = fstab.options
    monkeypatch.setattr(fstab, "options", lambda _, mount: options(line, mount))
    assert not selinux.plan_labels(Runner(), load(pillar))


@pytest.mark.parametrize(
    ("kind", "label", "enforce", "count"),
    [
        ("gfs2", "dynamic", "1", 1),
        ("gfs2", "static", "1", 0),
        ("gfs2", "dynamic", "0", 0),
        ("ocfs2", "dynamic", "1", 0),
    ],
)
def test_a_dynamic_label_on_gfs2_keeps_a_vm_from_migrating(  # noqa: PLR0917
    kind, label, enforce, count, modules, monkeypatch
):
    selinux.ENFORCE.write_text(enforce)
    monkeypatch.setattr(host, "mounts", lambda: {"/srv/vmstore": {"type": kind}})
    assert len([*selinux.migration_blockers(domain.parse(RUNNING.format(label)))]) == count
