"""A VM on GFS2 needs a static label only where libvirt would confine it. Files are the host."""

from __future__ import annotations

import platform
from types import SimpleNamespace

import pytest

from kvmha.core import files
from kvmha.stack.pillar import load
from kvmha.stack.vms.actions.definition import offers
from kvmha.stack.vms.libvirt import selinux
from kvmha.stack.vms.libvirt.migration_exceptions import on_this_host

CAPABILITIES = """<capabilities><host><secmodel><model>selinux</model>
<baselabel type='kvm'>system_u:system_r:svirt_t:s0</baselabel></secmodel></host></capabilities>"""
LIBVIRT = SimpleNamespace(run=lambda *_, **__: SimpleNamespace(stdout=CAPABILITIES))
# ID_LIKE and VERSION_ID of the host, its qemu.conf, that of the pillar, whether VMs are confined.
HOSTS = [
    ("suse", "15.7", "", {}, False),
    ("suse opensuse", "16.0", "#security_default_confined = 1", {}, False),
    ("suse opensuse", "16.0", "security_default_confined = 1", {}, True),
    ("suse opensuse", "16.0", "", {"security_default_confined": 1}, True),
    ("suse opensuse", "16.1", "", {}, True),
    ("suse opensuse", "16.1", "security_default_confined = 0", {}, False),
    ("suse", "16.1", "security_default_confined = 0", {"security_default_confined": 1}, True),
    ("fedora", "9.6", "", {}, True),
    ("fedora", "9.6", 'security_driver = "none"', {}, False),
    ("fedora", "9.6", 'security_driver = ["selinux", "apparmor"]', {}, True),
]


@pytest.fixture
def host(example, changed, tmp_path, monkeypatch):
    """Return a function that sets up a host with SELinux, and returns its cluster."""
    monkeypatch.setattr(selinux, "ENFORCE", tmp_path)
    monkeypatch.setattr(selinux, "QEMU_CONF", tmp_path / "qemu.conf")
    monkeypatch.setattr(offers, "_swtpm", lambda _: None)

    def cluster(like, version, conf="", keys=None, label=""):
        release = {"ID_LIKE": like, "VERSION_ID": version}
        monkeypatch.setattr(platform, "freedesktop_os_release", lambda: release)
        files.write(tmp_path / "qemu.conf", conf)
        files.write(tmp_path / "web1/web1.xml", f"<domain><name>web1</name>{label}</domain>")
        gfs2 = {"type": "gfs2", "mount": str(tmp_path)}
        on_gfs2 = {f"storage.filesystems[0].{key}": value for key, value in gfs2.items()}
        only_vm = {"vms": [{"name": "web1", "memory": "1GiB"}]}
        return load(changed(example("lab"), only_vm | on_gfs2 | (keys or {})))

    return cluster


@pytest.mark.parametrize("case", HOSTS, ids=str)
def test_only_a_confined_vm_restarts_or_is_created_with_a_label(host, case):
    like, version, conf, own, is_confined = case
    spec = host(like, version, conf, {"libvirt.qemu_conf": own})
    assert on_this_host(spec).migrates(spec.vms[0]) is not is_confined
    assert bool(offers.ask(LIBVIRT, spec).labels) is is_confined


@pytest.mark.parametrize(
    ("keys", "label"),
    [
        ({}, "<seclabel type='dynamic' model='selinux'/>"),
        ({"vms[0].domain": {"seclabels": [{"type": "dynamic"}]}}, ""),
    ],
)
def test_a_vm_that_asks_for_a_dynamic_label_restarts_on_any_host(host, keys, label):
    spec = host("suse", "16.0", keys=keys, label=label)
    assert not on_this_host(spec).migrates(spec.vms[0])
