"""multipath's defaults: data disks queue, SBD's disks fail, and polling fits the watchdog."""

from __future__ import annotations

import pytest

from kvmha.core.errors import Refused
from kvmha.stack.pillar import load
from kvmha.stack.storage.multipath.desired import (
    FILE,
    desired_conf,
    refuse_overridden,
    required_maps,
)
from kvmha.stack.storage.multipath.format import diff, edit

SBD, DATA = "3600a0980000000000000000000000001", "3600a0980000000000000000000000002"
ALIASES = [{"name": "sbd", "wwid": SBD}, {"name": "data", "wwid": DATA}]
MAPS = {"/dev/mapper/sbd": [SBD], "/dev/mapper/data": [DATA]}
FITTING = {"polling_interval": 5, "max_polling_interval": 10}


@pytest.fixture
def spec(example, changed):
    def build(changes=None, **multipath):
        disks = {
            "fencing.sbd": {"devices": ["/dev/mapper/sbd"]},
            "storage.filesystems[0].device": "/dev/mapper/data",
            "storage.multipath": multipath,
        }
        return load(changed(example("lab"), disks | (changes or {})))

    return build


def retries(desired):
    return {wwid: own["no_path_retry"] for wwid, own in desired.disks.items()}


def test_a_pillar_without_options_gets_the_safe_ones(spec):
    desired = desired_conf(spec(aliases=ALIASES), {}, {})
    assert retries(desired) == {SBD: "fail", DATA: "queue"}
    assert desired.defaults == {"find_multipaths": "yes", **FITTING}
    text = edit("", desired)
    assert not diff(text, desired_conf(spec(aliases=ALIASES), {FILE: text}, MAPS))


def test_the_hosts_own_maps_get_them_too(spec):
    desired = desired_conf(spec(), {}, MAPS)
    assert retries(desired) == {SBD: "fail", DATA: "queue"}
    assert desired.defaults == FITTING


def test_a_lun_with_data_and_sbd_queues(spec):
    assert retries(desired_conf(spec(), {}, {path: [DATA] for path in MAPS})) == {DATA: "queue"}


@pytest.mark.parametrize(
    "multipath",
    [
        {"aliases": [ALIASES[0], ALIASES[1] | {"options": {"no_path_retry": 12}}]},
        {"aliases": ALIASES, "defaults": {"no_path_retry": 12}},
    ],
)
def test_the_pillars_own_retry_wins(spec, multipath):
    assert retries(desired_conf(spec(**multipath), {}, {})) == {SBD: "fail", DATA: 12}


def test_intervals_that_fit_and_the_hosts_choice_of_disks_stay(spec):
    own = {FILE: "defaults {\nfind_multipaths greedy\npolling_interval 2\n}\n"}
    assert desired_conf(spec(aliases=ALIASES), own, {}).defaults == {}
    longer = spec({"fencing.sbd.watchdog_timeout": "30s"})
    assert desired_conf(longer, {}, MAPS).defaults == {}


def test_a_later_file_that_ends_the_queueing_is_refused_unless_the_pillar_chose(spec):
    entry = f"multipaths {{\nmultipath {{\nwwid {DATA}\nno_path_retry fail\n}}\n}}\n"
    texts = {FILE: "", "site.conf": entry}
    with pytest.raises(Refused, match=f"site.conf sets no_path_retry fail for {DATA}"):
        refuse_overridden(spec(), desired_conf(spec(), texts, MAPS), texts)
    chosen = spec(aliases=[{"wwid": DATA, "options": {"no_path_retry": "fail"}}])
    refuse_overridden(chosen, desired_conf(chosen, texts, MAPS), texts)


def test_only_disks_that_are_named_as_maps_require_one(spec):
    disks = {
        "fencing.sbd": {"devices": [f"/dev/disk/by-id/scsi-{SBD}"]},
        "storage.filesystems[0].device": f"/dev/disk/by-id/dm-uuid-mpath-{DATA}",
    }
    assert required_maps(spec(disks, aliases=[{"wwid": SBD}])) == [DATA]
    assert required_maps(spec(aliases=ALIASES)) == [SBD, DATA]
