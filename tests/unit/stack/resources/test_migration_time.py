"""Which VMs migrate without the key, and how much time a host gets to become empty."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from kvmha.core import files
from kvmha.core.errors import InvalidInput
from kvmha.core.typed_values import duration_of
from kvmha.core.values import SECOND
from kvmha.observing.problems import gates
from kvmha.operations.drills import scenarios
from kvmha.operations.drills.expectations import Setting
from kvmha.operations.drills.on_master import _unlabelled
from kvmha.stack.handlers import cluster_cib
from kvmha.stack.host import host
from kvmha.stack.migration.offers import Offer
from kvmha.stack.pacemaker.cib import merge
from kvmha.stack.pacemaker.cib.document import EMPTY, parse
from kvmha.stack.pillar import load
from kvmha.stack.resources import desired, migration_time
from kvmha.stack.vms.domain.migration_default import obstacle
from kvmha.stack.vms.libvirt import desired_shutdown, selinux

GFS2 = {"storage.filesystems[0].type": "gfs2"}
LABEL = {"model": "selinux", "type": "static", "label": "system_u:system_r:svirt_t:s0:c1,c2"}
TEN = [{"name": f"vm{number}", "memory": "8GiB"} for number in range(10)]
ALONE = 8 * 1024 * SECOND / 100  # for 8 GiB on 1 Gbit/s


def disk(**keys):
    return {"vms[0].domain": {"devices": {"disks": [{"target": {"dev": "hda"}} | keys]}}}


def file(path):
    driver = {"name": "qemu", "type": "raw", "cache": "none"}
    return disk(type="file", target={"dev": "vdb"}, source={"file": path}, driver=driver)


def volume(access):
    group = {"name": "vg", "devices": ["/dev/disk/by-id/scsi-lvm"], "access": access}
    return {
        "storage.volume_groups": [group | {"volumes": [{"name": "lv", "size": "1GiB"}]}],
        "vms[0].disks": [{"volume": "vg/lv", "size": "1GiB"}],
    }


@pytest.fixture
def spec(example, changed):
    return lambda keys: load(changed(example("lab"), {"vms[0].migrate": None} | keys))


def deployed(spec, text=EMPTY):
    return merge.merge(text, desired.build(spec, "external/sbd"))


def value(text, name):
    return parse(text).xpath("string(//nvpair[@name=$name]/@value)", name=name)


@pytest.mark.parametrize(
    "keys",
    [
        {},
        volume("shared"),
        disk(driver={"cache": "directsync"}),
        file("/srv/vmstore/more.raw"),
        GFS2,
    ],
)
def test_a_vm_migrates_by_default(spec, keys):
    assert spec(keys).vms[0].migrate is True


@pytest.mark.parametrize(
    "keys",
    [
        {"vms[0].migrate": False},
        {"vm_defaults": {"migrate": False}},
        {"cib": {"resources": [{"id": "vm-web1", "meta": {"allow-migrate": False}}]}},
        {"nodes": [{"name": "ha-host1", "id": 1, "links": ["192.168.56.101"]}], "validate": {}},
        {"vms[0].domain": {"cpu": {"mode": "host-passthrough"}}},
        {"storage.filesystems[0].type": "xfs", "storage.filesystems[0].max_nodes": None},
        volume("exclusive"),
        disk(driver={"cache": "writeback"}),
        disk(driver={"type": "vmdk", "cache": "none"}, source={"file": "/srv/vmstore/a.vmdk"}),
        file("/var/lib/libvirt/images/more.raw"),
        {"libvirt.migration": {"transport": "tcp"}},
        {"libvirt.migration": {"user": "Mover_1"}},
        {"as_found": ["libvirt"]},
    ],
)
def test_a_vm_that_may_be_unable_stays_valid_and_restarts(spec, keys):
    cluster = spec(keys)
    assert cluster.vms[0].migrate is False
    is_chosen = "vms[0].migrate" in keys or "vm_defaults" in keys
    assert (obstacle(cluster, cluster.vms[0]) == "it has migrate: false") is is_chosen


@pytest.fixture
def cib_on_gfs2(spec, tmp_path, monkeypatch):
    """Return the CIB that a node wants. A file stands in for SELinux, and a folder for GFS2."""
    monkeypatch.setattr(selinux, "ENFORCE", tmp_path / "enforce")
    monkeypatch.setattr(host, "CIB", tmp_path / "cib.xml")
    monkeypatch.setattr(cluster_cib, "agent_types", lambda _: None)
    monkeypatch.setattr(selinux, "QEMU_CONF", tmp_path / "qemu.conf")
    (tmp_path / "enforce").write_text("1")

    def cib(keys):
        cluster = spec(GFS2 | {"storage.filesystems[0].mount": str(tmp_path)} | keys)
        grains = {"os_family": "Debian", "os": "Debian", "osmajorrelease": 13, "osrelease": "13"}
        return merge.merge(EMPTY, cluster_cib.of_cluster({}, grains, cluster, "vms")).text

    return cib


@pytest.mark.parametrize(
    ("label", "keys", "migrates"),
    [
        ("", {}, "false"),
        ("<seclabel type='static' model='dac'/>", {}, "false"),
        ("<seclabel type='static' model='selinux'/>", {}, "true"),
        ("", {"vms[0].domain": {"seclabels": [LABEL]}}, "true"),
        ("", {"vms[0].migrate": True}, "true"),
        ("", {"storage.filesystems[0].type": "ocfs2"}, "true"),
    ],
)
def test_only_selinux_makes_it_depend_on_the_label(cib_on_gfs2, tmp_path, label, keys, migrates):
    files.write(tmp_path / "web1/web1.xml", f"<domain><name>web1</name>{label}</domain>")
    assert value(cib_on_gfs2(keys), "allow-migrate") == migrates
    (tmp_path / "enforce").unlink()
    assert value(cib_on_gfs2(keys), "allow-migrate") == "true"


def test_without_its_xml_a_new_vm_migrates_and_another_keeps_its_setting(cib_on_gfs2, tmp_path):
    assert value(cib_on_gfs2({}), "allow-migrate") == "true"
    files.write(tmp_path / "cib.xml", cib_on_gfs2({"vms[0].migrate": False}))
    assert value(cib_on_gfs2({}), "allow-migrate") == "false"


def test_no_drill_restarts_a_vm_that_it_expects_to_migrate(spec):
    def refused(cluster):
        stand_in = SimpleNamespace(try_each=lambda *_: {"h1": Offer(0, {}, restarting=("web1",))})
        drills = scenarios.all_of(cluster).values()
        return [it.name for it in drills if _unlabelled(stand_in, Setting.from_drill(cluster, it))]

    assert refused(spec(GFS2)) == ["migration_storm", "abort_migration"]
    assert not refused(spec({}))


def test_ten_vms_of_8_gib_have_time_to_leave_on_one_gigabit(spec):
    cluster = spec({"vms": TEN})
    text, busy = deployed(cluster).text, 3 * ALONE
    assert value(text, "migration-limit") == "2"
    (timeout,) = set(parse(text).xpath("//op[@name='migrate_to']/@timeout"))
    assert duration_of(timeout) - 30 * SECOND >= 2 * busy
    assert gates.gate("vms").deadline(cluster) > 10 * busy
    assert migration_time.to_settle(cluster) * SECOND > 10 * busy
    escalation = duration_of(value(text, "shutdown-escalation"))
    assert escalation > 10 * busy
    _, *limits = desired_shutdown.drop_ins(cluster, "libvirtd").values()
    assert [duration_of(each.split("=")[1].strip()) > escalation for each in limits] == [True] * 3


@pytest.mark.parametrize(
    ("keys", "seconds"),
    [
        ({"libvirt.migration": {"limit": 1}}, 330),
        ({"libvirt.migration": {"bandwidth": 10}}, 2490),
        ({"cib": {"properties": {"migration-limit": 5}}}, 1290),
        ({"cib": {"properties": {"migration-limit": -1}}}, 3990),
        ({"vms": [TEN[0] | {"migrate_to_timeout": "20s"}]}, 50),
    ],
)
def test_the_timeout_counts_those_that_share_the_link(spec, keys, seconds):
    cluster = spec({"vms": TEN} | keys)
    assert migration_time.to_target(cluster, cluster.vms[0]) == seconds * SECOND


def test_a_timeout_has_one_place(spec):
    own = {"id": "vm-web1", "ops": [{"name": "migrate_to", "timeout": "5min"}]}
    keys = {"vms[0].migrate": True, "vms[0].migrate_to_timeout": "9min"}
    with pytest.raises(InvalidInput, match="VALUE_CONTRADICTS"):
        spec(keys | {"cib": {"resources": [own]}})


def test_more_vms_leave_the_others_alone_and_lengthen_the_shutdown(spec):
    more = deployed(spec({"vms": TEN}), deployed(spec({"vms": TEN[:1]})).text)
    assert not [change for change in more.changes if "vm-vm0" in change.address]
    assert value(more.text, "shutdown-escalation") == "80min"


@pytest.mark.parametrize(
    ("keys", "limit"),
    [
        ({}, "4"),
        ({"libvirt.migration": {"limit": 2}}, "2"),
        ({"cib": {"properties": {"migration-limit": 3}}}, "3"),
        ({"unmanaged": "remove"}, "2"),
    ],
)
def test_an_administrators_limit_stays_unless_the_pillar_objects(spec, keys, limit):
    text = deployed(spec({"libvirt.migration": {"limit": 4}})).text
    assert value(deployed(spec(keys), text).text, "migration-limit") == limit


def test_a_schema_without_patterns_gets_a_rule_for_each_vm(spec):
    text = deployed(spec({}), EMPTY.replace("pacemaker-3.9", "pacemaker-2.5")).text
    assert parse(text).xpath("//*[@rsc='vm-web1']//@attribute") == [
        "kvmha-keep-vm-web1",
        "kvmha-no-starts",
    ]
    assert "rsc-pattern" not in text and not deployed(spec({}), text).changes


def test_without_migrations_nothing_of_the_clusters_is_reported_as_foreign(spec):
    after = deployed(spec({"vms[0].migrate": False}), deployed(spec({})).text)
    assert "location-keep-vms" not in after.text
    assert not [place for place in after.kept if "vm-web1" not in place]


@pytest.mark.parametrize(("count", "escalation"), [(16, []), (100, ["640min"])])
def test_many_vms_have_time_to_restart_one_by_one(spec, count, escalation):
    cluster = spec({"vms": [TEN[0] | {"name": f"vm{n}", "migrate": False} for n in range(count)]})
    needed = (count - 16) * (180 + 120) * SECOND
    assert gates.gate("vms").deadline(cluster) > needed
    assert migration_time.to_settle(cluster) * SECOND > needed
    path = "//nvpair[@name='shutdown-escalation']/@value"
    assert parse(deployed(cluster).text).xpath(path) == escalation
    assert gates.gate("vms").interval(cluster) == (10 if escalation else 2)
