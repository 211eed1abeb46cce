"""No plan renames a multipath map in use. A loop device and a folder stand in for map and sysfs."""

from __future__ import annotations

import subprocess

import pytest

from kvmha.core.errors import Refused
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.stack.pillar import load
from kvmha.stack.storage import health
from kvmha.stack.storage.multipath import multipath
from tests.support.real import mounts
from tests.support.real.cluster_of_one import running

WWID, OTHER = "3600a0980000000000000000000000001", "3600a0980000000000000000000000002"
NAMED = f"multipaths {{\nmultipath {{\nwwid {WWID}\nalias old\n}}\n}}\n"
FRIENDLY = "defaults {\nuser_friendly_names yes\n}\n"
QUEUE = {"options": {"no_path_retry": "queue"}}
MOUNTED, OPEN = 'mount "$0" /mnt', 'exec 3< "$0"'


@pytest.fixture
def device(tmp_path):
    with mounts.disk(tmp_path / "disk.img") as path:
        yield path


@pytest.fixture
def planner(device, tmp_path, monkeypatch, example, changed):
    def prepare(name, conf, wanted):
        (tmp_path / "dm-0/dm").mkdir(parents=True)
        (tmp_path / "dm-0/dm/name").write_text(name)
        (tmp_path / "dm-0/dm/uuid").write_text(f"mpath-{WWID}")
        (tmp_path / name).symlink_to(device)
        (tmp_path / "conf").write_text(conf)
        monkeypatch.setattr(health, "BLOCK", tmp_path)
        monkeypatch.setattr(multipath, "MAPPER", tmp_path)
        monkeypatch.setattr(multipath, "CONF", tmp_path / "conf")
        monkeypatch.setattr(multipath, "FILE", str(tmp_path / "conf"))
        monkeypatch.setattr(multipath.services, "plan", lambda *_: Plan())
        if wanted is None:
            return lambda: multipath.plan_absent(name)
        spec = load(changed(example("lab"), {"storage.multipath": wanted}))
        return lambda: multipath.plan(Runner(), spec)

    return prepare


def while_in_use(device, use, plan):
    argv = ["unshare", "--mount", "sh", "-ec", f"{use}; echo; exec sleep infinity", device]
    with running(argv, stdout=subprocess.PIPE) as user:
        assert user.stdout.readline()
        return plan()


@pytest.mark.parametrize(
    ("name", "conf", "wanted", "new", "use"),
    [
        (WWID, "", {"aliases": [{"wwid": WWID, "name": "new"}]}, "new", MOUNTED),
        ("old", NAMED, {"aliases": [{"wwid": WWID, "name": "new"}]}, "new", OPEN),
        ("old", NAMED, {"aliases": [{"wwid": OTHER, "name": "old"}]}, WWID, OPEN),
        ("old", NAMED + FRIENDLY, None, "mpathN", OPEN),
        (WWID, "", {"defaults": {"user_friendly_names": True}}, "mpathN", OPEN),
        ("mpatha", FRIENDLY, {"defaults": {"user_friendly_names": "no"}}, WWID, OPEN),
    ],
    ids=["added", "changed", "passed_on", "removed", "friendly", "unfriendly"],
)
def test_only_an_unused_map_is_renamed(planner, device, *, name, conf, wanted, new, use):
    plan = planner(name, conf, wanted)
    assert plan()
    with pytest.raises(Refused, match=f"would rename {name} .* to {new}, but it is"):
        while_in_use(device, use, plan)


@pytest.mark.parametrize(("name", "conf"), [(WWID, ""), ("mpatha", FRIENDLY), ("old", NAMED)])
def test_a_map_in_use_gets_options_by_its_wwid(planner, device, name, conf):
    plan = planner(name, conf, {"aliases": [{"wwid": wwid, **QUEUE} for wwid in (WWID, OTHER)]})
    keys = [
        change.address.rpartition(".")[2] for change in while_in_use(device, MOUNTED, plan).changes
    ]
    assert keys == ["find_multipaths", "no_path_retry", "no_path_retry"]
