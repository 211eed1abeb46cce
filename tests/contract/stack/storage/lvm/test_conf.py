"""The filter in lvm.conf hides the LUNs of guests, and never a disk that the host uses."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from kvmha.core.errors import Refused
from kvmha.core.plan import Disruption
from kvmha.operations.steps.stages import steps
from kvmha.stack.pillar import load
from kvmha.stack.storage.lvm import format_conf as lvm_conf
from kvmha.stack.storage.lvm import format_filter as lvm_filter
from kvmha.stack.storage.lvm.conf import apply_config, plan_config
from tests.support.real import disks

LUN = "/dev/mapper/db"
OURS = ["r|^/dev/mapper/db([-_]part[0-9]+)?$|", lvm_filter.MATCH_LINKS]
# Runs what udev runs for a new disk, with a /dev of its own. Arguments: device, minor, link.
AS_UDEV = """
mount -t tmpfs none /run; mount -t tmpfs none /dev
mknod /dev/null c 1 3; mknod /dev/urandom c 1 9; mknod "$0" b 7 "$1"
mkdir -p "${2%/*}"; ln -s "$0" "$2"
DEVLINKS=$2 pvscan --driverloaded n --cache --listvg --checkcomplete --autoactivation event \
    --udevoutput "$0"
"""


class Host:
    """The files of a host whose own volume group is on /dev/sda3."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.write("etc/lvm/lvm.conf", "devices {\n}\n")
        self.disk("sda3", "/dev/disk/by-id/wwn-0x5001-part3")
        self.disk("dm-5", LUN, "/dev/disk/by-id/scsi-3600a")
        self.activate("dm-0", "system-root", "sda3")

    def write(self, path: str, text: str = "") -> None:
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)

    def disk(self, name: str, *links: str) -> None:
        self.write(f"dev/{name}")
        for link in (self.root / link.lstrip("/") for link in links):
            link.parent.mkdir(parents=True, exist_ok=True)
            link.symlink_to(self.root / "dev" / name)

    def activate(self, name: str, volume: str, disk: str) -> None:
        self.write(f"sys/block/{name}/dm/uuid", "LVM-abc\n")
        self.write(f"sys/block/{name}/dm/name", f"{volume}\n")
        self.write(f"sys/block/{name}/slaves/{disk}")

    def deploy(self, spec) -> list[str]:
        """Return the patterns after a deployment, which must converge without disruption."""
        assert "clvm.configured" in [step.state for step in steps(spec)]
        assert apply_config(spec, root=self.root).disruption is Disruption.NONE
        assert not plan_config(spec, self.root)
        return lvm_filter.parse(lvm_conf.parse(self.conf).get("devices/global_filter", ""))

    def notes(self, spec) -> str:
        return "\n".join(plan_config(spec, self.root).notes)

    @property
    def conf(self) -> str:
        return (self.root / "etc/lvm/lvm.conf").read_text()


@pytest.fixture
def host(tmp_path, monkeypatch):
    monkeypatch.setenv("LVM_SYSTEM_DIR", str(tmp_path / "etc/lvm"))
    return Host(tmp_path)


@pytest.fixture
def spec(example, changed):
    def make(*luns, patterns=(), **more):
        own = [{"device": lun, "size": "1GiB"} for lun in luns]
        own = own or [{"file": "root.qcow2", "size": "1GiB"}]
        vms = [{"name": "ap1", "memory": "1GiB", "disks": own}]
        changes = {"vms": vms, "storage.lvm": {"filter": list(patterns)}, **more}
        return load(changed(example("three_node"), changes))

    return make


@pytest.mark.skipif(os.geteuid() != 0, reason="loop devices need root")
@pytest.mark.parametrize(
    ("lun", "link", "is_hidden"),
    [
        (LUN, LUN, True),
        (LUN, f"{LUN}-part2", True),
        (LUN, f"{LUN}2", False),
        ("/dev/disk/by-id/nvme-eui.01", "/dev/disk/by-id/nvme-eui.01-part1", True),
        ("/dev/disk/by-id/dm-uuid-mpath-36", "/dev/disk/by-id/dm-uuid-part2-mpath-36", True),
    ],
)
def test_lvm_does_not_activate_a_guests_group(lun, link, is_hidden, host, spec):
    with disks.loop(disks.sparse(host.root / "disk")) as name:
        device = os.path.realpath(name)
        disks.run("vgcreate", "--devices", device, "guest", device)
        patterns = host.deploy(spec(lun))
        minor = str(os.minor(Path(device).stat().st_rdev))
        output = disks.run("unshare", "--mount", "sh", "-ec", AS_UDEV, device, minor, link)
        disks.run("wipefs", "--all", "--quiet", device)
    assert ("LVM_VG_NAME_COMPLETE='guest'" not in output) is is_hidden
    assert lvm_filter.accepts(patterns, [device, link]) is not is_hidden


def test_a_filter_is_written_without_volume_groups(host, spec):
    assert host.deploy(spec(patterns=["r|^/dev/drbd|"])) == ["r|^/dev/drbd|"]
    assert host.deploy(spec(LUN, patterns=["r|^/dev/drbd|"])) == [*OURS, "r|^/dev/drbd|"]
    assert "use_lvmlockd" not in host.conf


@pytest.mark.parametrize(
    "own", ['[ "a|^/dev/sda3$|", # the "root" disk\n "r|.*|" # all others\n]', '"r|cdrom|"', "[]"]
)
def test_the_hosts_own_filter_is_kept(own, host, spec):
    host.write("etc/lvm/lvm.conf", f"devices {{\n global_filter = {own}\n}}\n")
    assert host.deploy(spec(LUN)) == [*OURS, *lvm_filter.parse(own)]
    patterns = host.deploy(spec(LUN, "/dev/mapper/web"))
    assert patterns[3:] == lvm_filter.parse(own)
    assert own.strip("[]") in host.conf
    assert lvm_filter.parse(disks.run("lvmconfig", "devices/global_filter")) == patterns


def test_a_lun_stays_hidden_until_a_volume_group_needs_it(host, spec):
    host.deploy(spec(LUN))
    assert OURS[0] in host.deploy(spec(patterns=["r|cdrom|"]))
    groups = [{"name": "vg", "devices": ["/dev/disk/by-id/scsi-3600a"]}]
    assert host.deploy(spec(**{"storage.volume_groups": groups})) == ["r|cdrom|"]


def test_a_filter_that_hides_a_disk_in_use_is_refused(host, spec):
    harmful = ["a|^/dev/mapper/|", "r|.*|"]
    with pytest.raises(Refused, match=r"/dev/sda3 \(volume group system\)"):
        apply_config(spec(patterns=harmful), root=host.root)
    assert host.deploy(spec(patterns=["a|^/dev/disk/by-id/wwn-0x5001-part3$|", *harmful]))
    groups = {"storage.volume_groups": [{"name": "vg", "devices": [LUN]}]}
    with pytest.raises(Refused, match=LUN):
        plan_config(spec(patterns=["r|^/dev/dm-|"], **groups), host.root)


@pytest.mark.parametrize("pattern", ["/dev/sdb", "r|/dev/sdb", "r|(|", 'r|"|'])
def test_a_pattern_that_breaks_lvm_is_refused(pattern, host, spec):
    with pytest.raises(Refused, match="not a valid pattern"):
        plan_config(spec(patterns=[pattern]), host.root)


def test_an_active_group_of_a_guest_is_noted_and_stays_visible(host, spec):
    host.disk("dm-6", f"{LUN}-part2")
    host.activate("dm-7", "vg--guest-root", "dm-6")
    assert host.deploy(spec(LUN)) == []
    assert "vgchange --activate n vg-guest there" in host.notes(spec(LUN))


def test_what_defeats_the_filter_is_noted(host, spec):
    assert not host.notes(spec(LUN))
    assert "under another name" in host.notes(spec(LUN, patterns=["a|.*|"]))
    host.write("etc/lvm/lvmlocal.conf", 'devices { global_filter = [ "r|cdrom|" ] }')
    assert "lvmlocal.conf overrides" in host.notes(spec(LUN))


def test_nothing_is_hidden_with_a_devices_file(host, spec):
    host.write("etc/lvm/devices/system.devices")
    assert host.deploy(spec(LUN)) == []


def test_a_host_without_lvm_gets_a_filter_only_if_lvm_will_be_installed(spec, tmp_path):
    assert not plan_config(spec(LUN, as_found=["packages"]), tmp_path)
    assert apply_config(spec(LUN), root=tmp_path)
