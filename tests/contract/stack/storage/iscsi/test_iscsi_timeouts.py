"""The timeouts of a session with one portal, in a folder that stands for the host's root."""

from __future__ import annotations

import pytest

from kvmha.core.errors import Refused
from kvmha.stack.pillar import load
from kvmha.stack.storage.iscsi import desired, iscsi
from tests.support.sysfs import DISK, ISCSI, TARGET, Host

SESSION = "sys/class/iscsi_session/session0"
KEY = "node.session.timeo.replacement_timeout"
DATA, SBD = {"storage.filesystems[0].device": DISK}, {"fencing.sbd.devices": [DISK]}


@pytest.fixture
def host(tmp_path):
    host = Host(tmp_path)
    host.add_paths(1, ISCSI)
    host.write(SESSION, state="LOGGED_IN", targetname=TARGET["iqn"], recovery_tmo=120)
    (tmp_path / SESSION / "device").symlink_to(tmp_path / "sys/devices/host2/session0")
    portal = {"persistent_address": "192.168.56.1", "persistent_port": 3260}
    host.write("sys/class/iscsi_connection/connection0:0", **portal)
    host.write(host.paths[0] / "device/scsi_disk/2:0:0:1", max_retries=5)
    host.write(f"etc/iscsi/nodes/{TARGET['iqn']}", **{"192.168.56.1,3260": f"{KEY} = 120"})
    return host


@pytest.fixture
def configure(host, example, changed):
    """Return the timeout of the record, that of the session, and the retries of the disk."""

    def run(changes, **target):
        targets = {"storage.iscsi": {"targets": [TARGET | target]}}
        spec = load(changed(example("lab"), changes | targets))
        desired.plan(spec, "ha-host1", {}, iscsi.observe_for(spec, host.root))
        live = host.root / SESSION / "recovery_tmo"
        retries = host.paths[0] / "device/scsi_disk/2:0:0:1/max_retries"
        iscsi.configure(spec, {}, host.root)
        for file in (live, retries):  # a file of the kernel keeps nothing of its old value
            file.write_text(file.read_text().split()[0])
        left = desired.plan(spec, "ha-host1", {}, iscsi.observe_for(spec, host.root))
        assert [change.address for change in left.changes] == ["udev:iscsi"]
        (record,) = host.root.glob("etc/iscsi/nodes/*/*")
        stored = desired.iscsi_format.parse(record.read_text())[KEY]
        return stored, live.read_text(), retries.read_text()

    return run


def put_on_multipath(host):
    minor = host.add_map()
    host.write(host.paths[0] / "holders")
    (host.paths[0] / "holders/dm-0").symlink_to(host.root / "sys/devices/virtual/block/dm-0")
    return minor


def test_a_data_disk_waits_without_a_limit_and_without_a_new_login(host, configure):
    host.name(0)
    assert configure(DATA) == ("-1", "off", "-1")


def test_the_pillars_own_timeout_wins(host, configure):
    host.name(0)
    assert configure(DATA, replacement_timeout="10min")[:2] == ("600", "600")


def test_a_session_for_sbd_alone_fails_soon(host, configure):
    host.name(0)
    assert configure(SBD)[:2] == ("5", "5")


@pytest.mark.parametrize(("before", "after"), [(7, ("120", "7", "5")), ("off", ("5", "5", "5"))])
def test_multipathd_decides_unless_a_path_would_never_fail(host, configure, before, after):
    host.name(put_on_multipath(host))
    host.write(SESSION, recovery_tmo=before)
    assert configure(DATA) == after


def test_a_plain_data_disk_beside_a_map_is_refused(host, configure):
    put_on_multipath(host)
    host.name(0)
    with pytest.raises(Refused, match="it is not on multipath"):
        configure(DATA)
    assert configure(DATA, replacement_timeout="5s")[0] == "5"


def test_udev_gives_new_disks_of_single_portals_their_retries(example, changed):
    assert not desired.rules(load(example("iscsi")))
    spec = load(changed(example("lab"), {"storage.iscsi": {"targets": [TARGET]}}))
    assert f'ENV{{ID_PATH}}=="*-iscsi-{TARGET["iqn"]}-lun-*"' in desired.rules(spec)
