"""LVM's own words: reports of real volume groups, and plans made from them.

The kernel of the test machine has no device-mapper, so volumes are made without being activated.
What needs lvmlockd is in tests/long/test_clvm_live.py.
"""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import pytest

from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.model import volumes
from kvmha.observing.readers import host
from kvmha.operations.config_backup import lvm as lvm_backup
from kvmha.operations.steps import preflight
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pillar import load
from kvmha.stack.storage.lvm import conf, devices_file, lvm
from kvmha.stack.storage.lvm import format_conf as lvm_conf
from kvmha.stack.storage.lvm import format_report as lvm_report
from tests.support.real import disks
from tests.support.seen import hosts

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="loop devices need root")
SYSTEM = Path("/etc/lvm/lvm.conf")


@pytest.fixture
def pair(tmp_path, monkeypatch):
    """Yield two blank disks that LVM looks at, and no others."""
    disks.needs("lvm", "losetup")
    with (
        disks.loop(disks.sparse(tmp_path / "one")) as first,
        disks.loop(disks.sparse(tmp_path / "two")) as two,
    ):
        filters = [f'"a|^{os.path.realpath(disk)}$|"' for disk in (first, two)]
        settings = {"devices/global_filter": f'[ {", ".join(filters)}, "r|.*|" ]'}
        (tmp_path / "lvm.conf").write_text(lvm_conf.edit("", settings))
        monkeypatch.setenv("LVM_SYSTEM_DIR", str(tmp_path))
        monkeypatch.setenv("LVM_SUPPRESS_FD_WARNINGS", "1")
        yield first, two
        for disk in (first, two):  # the kernel would keep a PV's loop device
            disks.run("wipefs", "--all", "--quiet", disk)


@pytest.fixture
def spec(example, changed, pair):
    def made(**consent):
        changes = {"storage.volume_groups[0].devices": [*pair], "consent": consent}
        return load(changed(example("shared_lvm"), changes))

    return made


def volume(name: str) -> None:
    quiet = ("--driverloaded", "n", "--activate", "n", "--zero", "n", "--wipesignatures", "n")
    disks.run("lvcreate", *quiet, "--size", "8m", "--name", name, "vg-vms")


def test_a_report_tells_groups_volumes_and_idle_disks(pair):
    first, two = pair
    disks.run("vgcreate", "vg-vms", os.path.realpath(first))
    disks.run("pvcreate", os.path.realpath(two))
    volume("db1")
    report = lvm.read(Runner())
    assert report.idle == (os.path.realpath(two),)
    group = report.group("vg-vms")
    assert (group.lock, group.extent, group.devices) == ("", 4 << 20, (os.path.realpath(first),))
    database = group.volume("db1")
    assert (database.size, database.active, database.open) == (8 << 20, False, False)
    assert group.volume("db2") is None
    assert not database.is_new
    disks.run("lvchange", "--driverloaded", "n", "--addtag", lvm_report.NEW, "vg-vms/db1")
    assert lvm.read(Runner()).group("vg-vms").volume("db1").is_new
    assert report.group("vg-none") is None


@pytest.mark.parametrize("trace", ["", "resource", "record"])
def test_a_volume_that_has_gone_missing_is_replaced_only_with_permission(
    trace, pair, example, changed, tmp_path
):
    group = {"name": "vg", "devices": [pair[0]], "volumes": [{"name": "db", "size": "8MiB"}]}
    changes = {
        "storage.volume_groups": [group],
        "storage.filesystems[0].mount": str(tmp_path),
        "vms[0].disks": [{"volume": "vg/db", "size": "8MiB"}],
    }
    cluster = load(changed(example("lab"), changes))
    disks.run("vgcreate", "vg", os.path.realpath(pair[0]))
    resource = '<primitive id="lv-vg-db" class="ocf" provider="heartbeat" type="LVM-activate"/>'
    text = cib.EMPTY.replace("<resources/>", f"<resources>{resource}</resources>")
    (tmp_path / "cib.xml").write_text(text if trace == "resource" else cib.EMPTY)
    if trace == "record":
        (tmp_path / "web1").mkdir()
        (tmp_path / "web1/disks.json").write_text('{"disks": {"vg/db": {"state": "finished"}}}')
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("CIB_file", str(tmp_path / "cib.xml"))
        todo = lvm.plan_volume(Runner(), cluster, "vg/db")
    if trace:
        with pytest.raises(Refused, match=r"gone missing.*kvmha.restore DATE only=lvm/vg"):
            todo.refuse_above("cluster_stop")
    assert todo.disruption is (Disruption.DATA_LOSS if trace else Disruption.NONE)


def test_a_volume_that_any_host_has_open_is_not_removed(spec, pair, monkeypatch):
    cluster, disk = spec(), pair[0]
    monkeypatch.setattr(volumes, "path", lambda _: disk)  # there is no device-mapper

    def refusals():
        facts = host.facts(cluster) | {"version": "", "corosync": 3}
        problems = preflight.check(cluster, hosts({"ha-host2": facts}), window=0)
        return [str(problem) for problem in problems if problem.code == "DISK_IN_USE"]

    with Path(disk).open("rb") as stream:
        holder = subprocess.Popen(["sleep", "600"], stdin=stream)
    try:
        (refusal,) = refusals()
    finally:
        holder.kill()
        holder.wait()
    assert refusal.startswith(f"ha-host2: cannot remove {disk}: it is open in sleep (pid")
    assert not refusals()


def test_blank_disks_need_no_consent(spec, pair):
    disks.run("pvcreate", os.path.realpath(pair[1]))
    assert lvm.plan_group(Runner(), spec(), "vg-vms").disruption is Disruption.NONE


def test_a_physical_volume_in_no_group_is_refused_where_data_is_behind_its_label(spec, pair):
    """As LVM shows it where the disks with the group's metadata are not mapped to this node."""
    disks.run("vgcreate", "vg-old", *map(os.path.realpath, pair))
    disks.write(pair[1], 2 << 20, b"a row of payroll")
    disks.run("vgremove", "vg-old")
    with pytest.raises(Refused, match="with data but no volume group"):
        lvm.plan_group(Runner(), spec(), "vg-vms")


def test_a_filesystem_is_refused_until_consent(spec, pair):
    disks.ext4(pair[1])
    with pytest.raises(Refused, match=f"{pair[1]} contains ext4 'mine'") as refused:
        lvm.plan_group(Runner(), spec(), "vg-vms")
    agreed = lvm.plan_group(Runner(), spec(overwrite=disks.consent(refused.value)), "vg-vms")
    assert agreed.disruption is Disruption.DATA_LOSS


def test_a_disk_of_another_group_is_refused(spec, pair):
    disks.run("vgcreate", "vg-other", os.path.realpath(pair[0]))
    with pytest.raises(Refused, match="a physical volume of volume group vg-other"):
        lvm.plan_group(Runner(), spec(), "vg-vms")


def test_a_disk_that_another_hosts_lvm_uses_is_refused(spec, pair):
    """LVM hides a group that has the system ID of another host, and its disks."""
    disks.run("vgcreate", "--systemid", "other-host", "vg-other", os.path.realpath(pair[0]))
    assert lvm.read(Runner()) == lvm_report.Report()
    with pytest.raises(Refused, match=f"{pair[0]} contains LVM2_member"):
        lvm.plan_group(Runner(), spec(), "vg-vms")


@pytest.mark.parametrize("make", [disks.ext4, disks.mbr, disks.classic_ocfs2], ids=disks.name)
def test_a_new_volume_that_was_used_before_it_was_emptied_is_refused(tmp_path, make):
    """The run that made it was killed; what its extents held before is nobody's any more."""
    volume = disks.sparse(tmp_path / "volume")
    disks.write(volume, 8192, b"of a volume that is gone")
    lvm.refuse_written(Runner(), volume, "vg-vms/db1")
    make(volume)
    with pytest.raises(
        Refused, match=r"vg-vms/db1 is still marked for wiping, but contains .*--deltag"
    ):
        lvm.refuse_written(Runner(), volume, "vg-vms/db1")


def test_a_local_group_of_that_name_is_not_taken(spec, pair):
    disks.run("vgcreate", "vg-vms", *(os.path.realpath(disk) for disk in pair))
    with pytest.raises(KvmhaError, match="its lock type is none, not dlm"):
        lvm.plan_group(Runner(), spec(), "vg-vms")


def test_a_preview_before_lvm2_is_installed_tells_what_it_can(spec, pair, monkeypatch):
    """Bare nodes: the packages are only planned then."""
    monkeypatch.setattr(lvm_report, "COMMAND", ["lvm-that-is-to-come"])
    with pytest.raises(KvmhaError, match="install lvm2"):
        lvm.apply_group(Runner(), spec(), "vg-vms")
    planned = lvm.plan_group(Runner(), spec(), "vg-vms")
    assert [change.address for change in planned.changes] == ["vg:vg-vms"]
    disks.run("vgcreate", "vg-vms", *map(os.path.realpath, pair))
    known = lvm.plan_group(Runner(), spec(), "vg-vms")
    assert not known
    assert known.notes == (
        f"{', '.join(pair)} contains a volume group, which cannot be identified"
        " until lvm2 is installed",
    )


def test_nothing_is_made_while_the_locking_daemon_is_away(spec, pair):
    with pytest.raises(KvmhaError, match="lvmlockd is not running on this node"):
        lvm.apply_group(Runner(), spec(), "vg-vms")
    assert lvm.read(Runner()) == lvm_report.Report()


def test_lvm_reads_what_we_write_into_the_file_it_ships(spec, tmp_path, monkeypatch):
    text = SYSTEM.read_text(encoding="utf-8")
    root = tmp_path / "root"
    config = root / "etc/lvm/lvm.conf"
    config.parent.mkdir(parents=True)
    config.write_text(text, encoding="utf-8")
    assert conf.apply_config(spec(), root=root)
    assert not conf.plan_config(spec(), root=root)
    monkeypatch.setenv("LVM_SYSTEM_DIR", str(config.parent))
    assert disks.run("lvmconfig", "global/use_lvmlockd") == "use_lvmlockd=1\n"
    disks.run("lvmconfig", "--validate")
    added = set(config.read_text(encoding="utf-8").splitlines()) - set(text.splitlines())
    assert added == {"\tuse_lvmlockd = 1"}


def test_the_last_of_equal_settings_counts_to_lvm_too(tmp_path, monkeypatch):
    disks.needs("lvmconfig")
    text = "global {\n use_lvmlockd = 1\n}\nglobal {\n use_lvmlockd = 0\n}\n"
    (tmp_path / "lvm.conf").write_text(text)
    monkeypatch.setenv("LVM_SYSTEM_DIR", str(tmp_path))
    monkeypatch.setenv("LVM_SUPPRESS_FD_WARNINGS", "1")
    setting = disks.run("lvmconfig", "global/use_lvmlockd").strip()
    assert setting == f"use_lvmlockd={lvm_conf.parse(text)['global/use_lvmlockd']}"


def test_a_backup_brings_back_a_removed_volume_but_never_drops_a_newer_one(pair):
    runner, offline = Runner(), ["--driverloaded", "n"]
    create = ["lvcreate", *offline, "-an", "-Zn", "-l1", "saved", "--name"]
    for argv in (
        ["vgcreate", "saved", os.path.realpath(pair[0])],
        [*create, "stays"],
        [*create, "lost"],
    ):
        runner.run(argv)
    saved = lvm_backup.read(runner, "saved")
    runner.run(["lvremove", *offline, "--yes", "saved/lost"])
    (change,) = lvm_backup.plan(runner, "saved", saved).changes
    assert change.address == "lvm:saved/lost"
    lvm_backup.apply(runner, "saved", saved)
    assert lvm_backup.plan(runner, "saved", saved) == Plan()

    runner.run(["lvremove", *offline, "--yes", "saved/lost"])
    runner.run([*create, "newer"])
    before = lvm_backup.read(runner, "saved")
    assert "is not restored" in lvm_backup.plan(runner, "saved", saved).notes[0]
    lvm_backup.apply(runner, "saved", saved)
    assert lvm_backup.read(runner, "saved") == before


def test_the_disks_of_a_group_are_added_to_a_devices_file_that_exists(pair, spec, tmp_path):
    disks.run("vgcreate", "vg-vms", os.path.realpath(pair[0]))  # as on another host
    settings = {"devices/use_devicesfile": "1", "global/use_lvmlockd": "1"}
    config = tmp_path / "lvm.conf"
    config.write_text(lvm_conf.edit(config.read_text(), settings))
    listed = tmp_path / "devices/system.devices"
    devices_file.apply(Runner(), spec())
    assert not listed.exists() and not devices_file.plan(Runner(), spec())

    listed.parent.mkdir(exist_ok=True)
    listed.touch()
    assert lvm.read(Runner()).group("vg-vms") is None
    assert len(devices_file.plan(Runner(), spec()).changes) == 2
    devices_file.apply(Runner(), spec())
    assert lvm.read(Runner()).group("vg-vms") and not devices_file.plan(Runner(), spec())
