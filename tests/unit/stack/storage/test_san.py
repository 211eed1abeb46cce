"""iSCSI records, multipath.conf and warnings: each case is a directory.

``iscsi``: ``change.yaml`` (of the example iscsi), ``observed.yaml``, ``plan.txt``; ``multipath``:
``change.yaml``, ``before.conf``, ``plan.txt``, ``after.conf``; ``warnings``: ``change.yaml`` (of
three_node) and ``warnings.txt``.
"""

from __future__ import annotations

import dataclasses

import pytest
import yaml

from kvmha.core.errors import KvmhaError, Refused, texts
from kvmha.model.devices import devices
from kvmha.observing.problems import disks
from kvmha.operations.steps import preflight
from kvmha.stack.host import platforms
from kvmha.stack.host.desired_packages import packages_for
from kvmha.stack.pillar import load
from kvmha.stack.pillar.warnings import warnings
from kvmha.stack.storage.iscsi import desired as iscsi
from kvmha.stack.storage.iscsi import format as iscsi_format
from kvmha.stack.storage.multipath import format as multipath_format
from kvmha.stack.storage.multipath.blacklist import DiskPath
from kvmha.stack.storage.multipath.desired import FILE, desired_conf, unhidden
from tests.conftest import ROOT
from tests.support.healthy_cluster import facts  # noqa: F401 - fixture
from tests.support.seen import hosts

CASES = ROOT / "tests/cases"
SECRETS = {"san": "in-the-lab-only", "san.back": "said-back-by-the-lab"}
IQN = "iqn.2026-11.lab.kvmha:san"
RECORD = """\
# BEGIN RECORD 2.1.8
node.name = iqn.2026-11.lab.kvmha:san
node.tpgt = -1
node.startup = manual
node.session.auth.authmethod = None
node.session.auth.chap_algs = MD5
node.session.timeo.replacement_timeout = 120
node.conn[0].address = 192.168.56.1
node.conn[0].startup = manual
node.conn[0].timeo.noop_out_interval = 5
node.conn[0].timeo.noop_out_timeout = 5
# END RECORD
"""


def cases(area):
    folders = sorted((CASES / area).iterdir())
    return pytest.mark.parametrize("folder", folders, ids=lambda folder: folder.name)


def change_of(folder):
    return yaml.safe_load((folder / "change.yaml").read_text()) or {}


def path(text):
    address, _, port = text.partition(":")
    return iscsi.Path(IQN, address, int(port))


def observed(folder, desired):
    """Return what a node has; a record is ``fresh``, ``right`` or a mapping of what is not."""
    recorded = yaml.safe_load((folder / "observed.yaml").read_text()) or {}
    records = {}
    for where, state in (recorded.get("records") or {}).items():
        text = RECORD if state == "fresh" else iscsi_format.edit(RECORD, desired)
        if isinstance(state, dict):
            text = iscsi_format.edit(text, state)
        records[path(where)] = {f"/etc/iscsi/nodes/{where}": text}
    sessions = frozenset(map(path, recorded.get("sessions") or ()))
    return iscsi.Observed(recorded.get("initiator"), records, sessions)


@cases("iscsi")
def test_iscsi_case_gives_its_plan(folder, example, changed):
    spec = load(changed(example("iscsi"), change_of(folder)))
    desired = iscsi.record(spec.storage.iscsi.targets[0], SECRETS)
    plan = iscsi.plan(spec, "ha-host1", SECRETS, observed(folder, desired))
    assert plan.text() == (folder / "plan.txt").read_text().strip()
    shown = f"{plan.to_dict()}{observed(folder, desired)!r}"
    assert not [secret for secret in SECRETS.values() if secret in shown]


@cases("iscsi")
def test_records_written_once_are_right(folder, example, changed):
    spec = load(changed(example("iscsi"), change_of(folder)))
    desired = iscsi.record(spec.storage.iscsi.targets[0], SECRETS)
    before = observed(folder, desired)
    written = dict(iscsi.edited(spec, SECRETS, before))
    after = {p: {name: written.get(name, text) for name, text in files.items()}
             for p, files in before.records.items()}  # fmt: skip
    assert dict(iscsi.edited(spec, SECRETS, iscsi.Observed(records=after))) == {}
    for text in written.values():
        assert text.startswith("# BEGIN RECORD 2.1.8\n")
        assert text.endswith("# END RECORD\n")
        assert "node.session.auth.chap_algs = MD5\n" in text


def test_missing_secrets_are_named_all_at_once(example):
    with pytest.raises(KvmhaError) as caught:
        iscsi.plan(load(example("iscsi")), "ha-host1", {}, iscsi.Observed())
    assert "targets[0].secret: kvmha_secrets has no 'san'" in str(caught.value)
    assert "targets[0].mutual_secret: kvmha_secrets has no 'san.back'" in str(caught.value)


def test_times_follow_the_number_of_paths(example, changed):
    both = load(example("iscsi")).storage.iscsi.targets[0]
    portals = {"storage.iscsi.targets[0].portals": ["192.168.56.1"]}
    single = load(changed(example("iscsi"), portals)).storage.iscsi.targets[0]
    key = "node.session.timeo.replacement_timeout"
    assert iscsi.record(both, SECRETS)[key] == "5"
    assert iscsi.record(single, SECRETS)[key] == "-1"


@pytest.mark.parametrize("portals", [[], ["192.168.56.2"]])
def test_logging_out_takes_what_was_named_and_no_more(portals):
    first, two = path("192.168.56.1:3260"), path("192.168.56.2:3260")
    other = iscsi.Path("iqn.2026-11.com.example:other", "192.168.56.9", 3260)
    state = iscsi.Observed(
        "x", {first: {"f": ""}, other: {"g": ""}}, frozenset({first, two, other})
    )
    plan = iscsi.plan_out(IQN, portals, state, {})
    both = [f"! {first}:session: log out", f"- {first} (was node record)"]
    assert plan.text().splitlines() == [*([] if portals else both), f"! {two}:session: log out"]


def test_logging_out_is_refused_while_a_disk_is_in_use():
    portal = path("192.168.56.1:3260")
    state = iscsi.Observed("x", {portal: {"f": ""}}, frozenset({portal}))
    with pytest.raises(Refused, match="sda is mounted at /mnt"):
        iscsi.plan_out(IQN, [], state, {portal: ["sda is mounted at /mnt"]})


@cases("multipath")
def test_multipath_case_gives_its_plan_and_file(folder, example, changed):
    spec = load(changed(example("iscsi"), change_of(folder)))
    before = (folder / "before.conf").read_text()
    desired = unhidden(desired_conf(spec, {FILE: before}, {}), {FILE: before}, {})
    lines = "\n".join(change.text() for change in multipath_format.diff(before, desired))
    assert lines == (folder / "plan.txt").read_text().strip()
    after = multipath_format.edit(before, desired)
    assert after == (folder / "after.conf").read_text()
    desired = unhidden(desired_conf(spec, {FILE: after}, {}), {FILE: after}, {})
    assert multipath_format.diff(after, desired) == ()
    assert multipath_format.edit(after, desired) == after


@pytest.mark.parametrize(
    ("entry", "exception", "named"),
    [
        ('devnode "^sd[[:alpha:]]"', 'devnode "^sdc"', 'devnode "^sd[[:alpha:]]"'),
        ('devnode "!^nvme"', 'devnode "^sd"', 'devnode "!^nvme"'),
        ('device {\nvendor ".*"\n}', "device {\nvendor IET\nproduct DISK\n}", 'vendor ".*"'),
    ],
)
def test_an_alias_that_is_hidden_by_more_than_its_wwid_is_refused(example, entry, exception, named):
    desired = desired_conf(load(example("iscsi")), {}, {})
    (wwid,) = desired.disks
    paths = {wwid: [DiskPath(name, "IET", "VIRTUAL-DISK") for name in ("sdb", "sdc")]}
    texts = {
        FILE: f"blacklist_exceptions {{\nwwid {wwid}\n}}",
        "a.conf": f"blacklist {{\n{entry}\n}}",
    }
    with pytest.raises(KvmhaError) as caught:
        unhidden(desired, texts, paths)
    assert f"vmstore ({wwid}) is on multipath's blacklist, by a.conf: {named}" in str(caught.value)
    texts["b.conf"] = f"blacklist_exceptions {{\n{exception}\n}}"
    assert unhidden(desired, texts, paths) == desired


@cases("warnings")
def test_warnings_case(folder, example, changed):
    spec = load(changed(example("three_node"), change_of(folder)))
    lines = "\n".join(map(str, warnings(spec)))
    assert lines == (folder / "warnings.txt").read_text().strip()


def test_examples_give_no_warnings(example):
    for name in ("minimal", "two_node", "three_node", "lab", "iscsi"):
        assert warnings(load(example(name))) == []


def test_every_disk_of_a_pillar_is_found_but_consent(example, changed):
    path = "/dev/disk/by-id/scsi-lab-sbd"
    spec = load(changed(example("lab"), {"consent": {"overwrite": [path]}}))
    assert [place for place, _ in devices(spec)] == [
        "fencing.sbd.devices[0]", "storage.filesystems[0].device"
    ]  # fmt: skip


# --- disks of all nodes ------------------------------------------------------------------------

SBD, STORE = "/dev/disk/by-id/scsi-lab-sbd", "/dev/mapper/vmstore"


@pytest.fixture
def spec(example):
    return load(example("iscsi"))


@pytest.fixture
def seen(spec, facts):  # noqa: F811
    """Return what the ``disks`` of three nodes are, all logged in."""
    return {
        node.name: facts[node.name]
        | {
            "devices": {
                SBD: {"kind": "block", "size": 16 << 20, "serial": "", "wwid": ""},
                STORE: {"kind": "block", "size": 256 << 20, "serial": "s1", "wwid": "36000"},
            },
            "pending": [],
            "initiator": f"iqn.2026-11.com.example:{node.name}",
        }
        for node in spec.nodes
    }


def test_a_disk_that_comes_with_the_login_is_a_note_and_after_it_an_error(spec, seen):
    two = seen["ha-host2"]
    two["devices"][STORE]["kind"] = "missing"
    two["pending"] = [f"iscsi:{IQN}@192.168.56.1:3260"]
    assert list(disks.check_disks(spec, hosts(seen))) == []
    (note,) = (line for line in preflight.notes(spec, hosts(seen)) if "not found yet" in line)
    assert note.startswith(f"ha-host2: {STORE}: not found yet")
    assert f"iscsi:{IQN}@192.168.56.1:3260" in note
    two["pending"] = []
    assert texts(disks.check_disks(spec, hosts(seen))) == [
        f"ha-host2: has no {STORE} (hint: check that the LUN is mapped to this host)"
    ]


@pytest.mark.parametrize(
    ("key", "value", "text"),
    [
        ("serial", "s2", "ha-host3: s2 (serial numbers)"),
        ("wwid", "36001", "ha-host3: 36001 (WWIDs)"),
    ],
)
def test_a_disk_that_is_another_on_one_node_is_told_once_with_all_values(
    spec, seen, key, value, text
):
    seen["ha-host3"]["devices"][STORE][key] = value
    (problem,) = texts(disks.check_disks(spec, hosts(seen)))
    assert problem.startswith(f"{STORE} is not the same disk on all nodes: ha-host1: ")
    assert text in problem


def test_two_sizes_are_an_enlarged_lun_only_if_all_hosts_identify_it(spec, seen):
    seen["ha-host3"]["devices"][STORE]["size"] = 1 << 30
    assert not list(disks.check_disks(spec, hosts(seen)))
    seen["ha-host3"]["devices"][STORE] |= {"wwid": "", "serial": ""}
    (problem,) = texts(disks.check_disks(spec, hosts(seen)))
    assert "ha-host3: 1073741824 (bytes)" in problem


def test_one_disk_under_two_names_is_told(spec, seen):
    for answer in seen.values():
        answer["devices"][SBD] |= {"wwid": "36000", "size": 256 << 20}
    assert texts(disks.check_disks(spec, hosts(seen))) == [
        f"ha-host1, ha-host2, ha-host3: {SBD} and {STORE} are the same disk, 36000"
        " (hint: specify a different disk for one of them)"
    ]


def test_one_initiator_name_on_two_nodes_is_told(example, changed, seen):
    spec = load(changed(example("iscsi"), {"storage.iscsi.initiator_prefix": None}))
    assert list(disks.check_initiators(spec, hosts(seen))) == []
    seen["ha-host1"]["initiator"] = seen["ha-host3"]["initiator"]
    (problem,) = texts(disks.check_initiators(spec, hosts(seen)))
    assert problem.startswith("ha-host1, ha-host3: use the same iSCSI initiator name")
    seen["ha-host3"]["initiator"] = None  # open-iscsi is not installed yet
    assert list(disks.check_initiators(spec, hosts(seen))) == []


@pytest.mark.parametrize(
    ("platform", "names"),
    [
        (platforms.DEBIAN, {"open-iscsi", "multipath-tools"}),
        (platforms.SLES_15, {"open-iscsi", "multipath-tools"}),
        (platforms.RHEL_9, {"iscsi-initiator-utils", "device-mapper-multipath"}),
    ],
    ids=lambda value: getattr(value, "name", ""),
)
def test_packages_of_a_choice_are_asked_for_only_when_it_is_made(example, platform, names):
    assert packages_for(platform, load(example("lab"))) == platform.packages
    more = set(packages_for(platform, load(example("iscsi")))) - set(platform.packages)
    assert more == names


@pytest.mark.parametrize("path", ["/dev/sdb", "/dev/vdc1", "/dev/dm-4", "/dev/nvme0n1"])
def test_a_name_of_the_kernel_is_warned_of_wherever_a_disk_is_named(example, path):
    spec = load(example("lab"))
    filesystems = (dataclasses.replace(spec.storage.filesystems[0], device=path),)
    storage = dataclasses.replace(spec.storage, filesystems=filesystems)
    (warning,) = warnings(dataclasses.replace(spec, storage=storage))
    assert (warning.place, warning.code) == ("storage.filesystems[0].device", "DEVICE_UNSTABLE")
    assert path in warning.message
