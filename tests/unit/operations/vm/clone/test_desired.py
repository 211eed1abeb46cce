"""A clone has nothing that identifies its source."""

from __future__ import annotations

from datetime import timedelta

import pytest
from lxml import etree

from kvmha.operations.vm.clone.desired import design
from kvmha.stack.pillar import load
from kvmha.stack.vm_backup.format_records import SavedDisk
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.desired import complete
from kvmha.stack.vms.domain.desired_disks import seed_texts

SOURCE = {
    "name": "web1",
    "os": "windows",
    "memory": "1GiB",
    "stopped": True,
    "stop_timeout": "9min",
    "disks": [{"file": "a.qcow2", "size": "1MiB"}],
    "interfaces": [{"bridge": "br0", "mac": "52:54:00:00:00:01"}],
    "monitor": {"guest_agent": True, "tcp": {"host": "192.0.2.7", "port": 22}},
    "watchdog": {"action": "poweroff"},
}


def cloned(example, **settings):
    document = example("lab") | {"vms": [SOURCE | settings], "validate": {}}
    spec = load(document)
    root = complete(spec, spec.vms[0], None, {})
    domain.add(root.find("devices/disk"), "serial", "first")
    root.find("devices").append(etree.XML("<hostdev mode='subsystem' type='usb'/>"))
    disks, folder = [SavedDisk("vda", 2**20, "qcow2")], "/srv/vmstore/web2"
    return root, design(spec, document, spec.vms[0], original=root, disks=disks, folder=folder)


def test_the_identity_is_new_and_the_user_hears_what_is_not(example):
    old, new = cloned(example)
    for path in ("uuid", "genid", "os/nvram", ".//mac/@address", ".//disk/serial"):
        assert new.root.xpath(f"string({path})") not in ("", old.xpath(f"string({path})")), path
    assert "web1" not in domain.render(new.root)
    assert domain.render(complete(new.cluster, new.vm, new.root, {})) == domain.render(new.root)
    assert new.entry["monitor"] == {"guest_agent": True}
    assert (new.vm.stopped, new.vm.stop_timeout) == (False, timedelta(minutes=9))
    assert new.notes[0] == "not taken from web1: hostdev, monitor.tcp"
    assert "host name, SSH host keys, TPM keys" in new.notes[-1]


@pytest.mark.parametrize(
    ("given", "kept"), [("salt://seed", "salt://seed"), ("password: hunter2", "#cloud-config")]
)
def test_cloud_init_sees_a_new_instance_and_no_inline_text_is_printed(example, given, kept):
    seed = {"user_data": given, "meta_data": "instance-id: one", "network_config": "version: 2"}
    _, new = cloned(example, seed=seed)
    assert new.entry["seed"] == {"user_data": kept}
    assert seed_texts(new.vm)["meta-data"].startswith("instance-id: web2\n")
    assert new.notes[0].endswith("seed.meta_data, seed.network_config")


def test_a_clone_is_pinned_like_its_source(example):
    assert cloned(example, pinned_to="ha-host2")[1].entry["pinned_to"] == "ha-host2"
