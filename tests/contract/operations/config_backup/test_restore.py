"""Backups: sealed, kept, compared, and restored on a real Pacemaker."""

from __future__ import annotations

import json
from dataclasses import replace
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric import rsa

from kvmha.core import files
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.jobs.backup_store import Store
from kvmha.jobs.salt_adapter.seal import Keys
from kvmha.operations.config_backup import objects, restore
from kvmha.operations.config_backup.reading import NodeConfig, collect, read
from kvmha.stack.host import host
from kvmha.stack.pacemaker import archive, pacemaker
from kvmha.stack.pillar import load, load_part
from kvmha.stack.resources import apply, desired
from tests.support.real.cluster_of_one import CONF, Inside, started

MASTER, NODE, STRANGER = (rsa.generate_private_key(65537, 2048) for _ in range(3))


def keys(own, peer) -> Keys:
    return Keys(own, peer.public_key())


def test_only_the_addressee_reads_and_only_from_the_sender():
    text = keys(NODE, MASTER).seal({"cib": "hunter2"})
    assert keys(MASTER, NODE).unseal(text) == {"cib": "hunter2"}
    forged = keys(STRANGER, MASTER).seal({})
    for own, sealed in ((STRANGER, text), (MASTER, forged), (MASTER, text[:-9]), (MASTER, "")):
        with pytest.raises(KvmhaError, match="damaged, or was sealed with another"):
            keys(own, NODE).unseal(sealed)


def test_an_order_cannot_be_replayed_later():
    master, node = keys(MASTER, NODE), keys(NODE, MASTER)
    assert node.unseal_order(master.seal_order({"only": ""})) == {"only": ""}
    with pytest.raises(KvmhaError, match="has expired"):
        node.unseal_order(master.seal_order({"only": ""}, seconds=-1))


def test_a_node_supplies_only_its_own_objects_under_names_that_unpack():
    good = ("cib", "domain/web1", "authkey/a", "lvm/vg-vms", "sbd-header/scsi-sbd")
    bad = ("cib/x", "domain", "domain/..", "lvm/a/b", "authkey/b", "pillar", "other/x")
    assert tuple(name for name in (*good, *bad) if objects.may_come_from("a", name)) == good


def test_an_empty_id_does_not_select_the_whole_cib():
    assert objects.select({"cib": "x"}, "cib/vm-a") == {"cib": "x"}
    with pytest.raises(KvmhaError, match="has no 'cib/'"):
        objects.select({"cib": "x"}, "cib/")


@pytest.fixture
def store(tmp_path) -> Store:
    return Store(tmp_path / "kvmha/alpha/backups", keys(MASTER, MASTER))


def test_a_key_comes_back_byte_for_byte(store, tmp_path):
    key = bytes(range(256)) + b"\r\n\xed\xb2\x80"
    (tmp_path / "old").write_bytes(key)
    name = store.add({"authkey/a": read(tmp_path / "old")}, "test", 10)
    files.write(tmp_path / "new", store.load(name)["authkey/a"])
    assert (tmp_path / "new").read_bytes() == key


def test_the_same_is_kept_once_and_the_oldest_goes(store):
    names = [store.add({"cib": text}, "test", 2) for text in "aabcd"]
    assert names[0] == names[1] and store.names() == names[-2:]
    assert store.find(names[-1][:10]) == names[-1] and store.find(names[-2]) == names[-2]
    for date in ("2001-01-01", "../../authkey", "yesterday"):
        with pytest.raises(KvmhaError, match="backups lists them"):
            store.find(date)


@pytest.mark.parametrize("date", ["2999-24-12", "2999-02-30", "2999-01-01T25:00"])
def test_an_impossible_date_selects_no_backup(store, date):
    store.add({"cib": ""}, "first", None)
    with pytest.raises(KvmhaError, match="is not a date"):
        store.find(date)


def test_a_damaged_backup_is_named_and_prevents_no_other(store):
    name = store.add({"cib": "a"}, "test", 10)
    (store.folder / f"{name}.json").write_text("{")
    with pytest.raises(KvmhaError, match=name):
        store.load(name)
    assert store.load(store.add({"cib": "a"}, "test", 10)) == {"cib": "a"}


def test_wrong_dates_spoil_no_later_backup(store):
    first = store.add({"cib": "a"}, "test", 1)
    for name in ("2026-12-32T10:00:00Z", "2999-01-01T00:00:00Z"):
        (store.folder / f"{name}.json").write_text("{}")
    second = store.add({"cib": "b"}, "test", None)
    assert store.names() == [first, second, "2999-01-01T00:00:00Z"]


def test_a_difference_shows_no_password():
    def backup(word: str) -> dict[str, str]:
        screen = f'<domain><devices><graphics type="vnc" passwd="{word}"/></devices></domain>'
        return {
            "domain/a": screen,
            "domain/broken": screen[:-3],
            "authkey/a": word,
            "corosync.conf/a": f"totem {{\nkey: {word}\n}}\n",
            "pillar": json.dumps({"password": word, "options": f"user=a,password={word}"}),
        }

    for old in (backup("hunter1"), {}):
        changes = objects.diff(old, backup("hunter2"))
        assert len(changes) >= 4 and "hunter" not in Plan(tuple(changes)).text()


@pytest.fixture(scope="module")
def cluster(example):
    resources = [
        {"id": name, "agent": "ocf:pacemaker:Dummy", "params": {"fake": "hunter1"}}
        for name in ("vm-a", "vm-b")
    ]
    cib = {"properties": {"stonith-enabled": False}, "resources": resources}
    cib["constraints"] = [{"id": "b-last", "kind": "order", "first": "vm-a", "then": "vm-b"}]
    with started() as pid:
        node, here = Inside(pid), NodeConfig(load(example("lab")), "ha-host1", "/none", {"fake"})
        apply.apply(node, desired.of_words(load_part({"cib": cib}).cib, unmanaged="keep"))
        pacemaker.settle(node, 120)
        yield node, here, {"cib": collect(node, here).objects["cib"]}


def by_hand(node, *commands: str) -> None:
    for command in commands:
        node.run(command.split())
    pacemaker.settle(node, 120)


def test_one_resource_comes_back_with_its_constraint_and_its_price(cluster):
    node = cluster[0]
    by_hand(
        node,
        "crm_resource -r vm-b -p fake -v hunter2",
        "crm_resource -r vm-b -p state -v /run/b",
        "crm_resource -r vm-a --meta -p priority -v 3",
        "cibadmin --delete-all --force --xpath //rsc_order",
    )
    todo = restore.plan(*cluster, "vm-b")
    assert "hunter" not in todo.text() and "priority" not in todo.text()
    with pytest.raises(Refused, match=r"resource_restart: \[b\]"):
        todo.refuse_above("reload")
    restore.apply(*cluster, "vm-b")
    left = restore.plan(*cluster).changes
    assert [change.address for change in left] == ["cib:primitive/vm-a/meta/priority"]
    restore.apply(*cluster)


@pytest.mark.slow
def test_a_resource_that_runs_is_not_dropped_and_standby_stays(cluster):
    node, new = cluster[0], '<primitive id="new" class="ocf" provider="pacemaker" type="Dummy"/>'
    node.run(["cibadmin", "--create", "--scope=resources", "--xml-pipe"], stdin=new)
    by_hand(node)
    with pytest.raises(Refused, match="does not contain new, which is running"):
        restore.plan(*cluster)
    by_hand(node, "crm_attribute -N ha-host1 -n standby -v on")
    restore.apply(*cluster)
    assert pacemaker.status(node)["nodes"]["ha-host1"]["standby"]
    assert not restore.plan(*cluster)
    by_hand(node, "crm_attribute -N ha-host1 -n standby -D")


def test_the_archive_tells_who_changed_a_value(cluster):
    node, address = cluster[0], "cib:property/batch-limit"
    folder = Path(f"/proc/{node.pid}/root{archive.FOLDER}")
    by_hand(node, "crm_attribute -n batch-limit -v 7")
    is_recorded = 'update-client="crm_attribute"' in node.run(["cibadmin", "--query"]).stdout
    eventually(lambda: "" if archive.authors([address], folder) else "not written", timeout=120)
    by_hand(node, "crm_resource -r vm-a --meta -p priority -v 4")
    known = archive.authors([address, "cib:property/batch"], folder)
    assert list(known) == [address]
    assert known[address][1].startswith(f"root{' with crm_attribute' * is_recorded} on ha-host1")


def test_an_erased_cib_comes_back_and_without_sbd_nothing_restarts(cluster):
    starts = ["grep", "-c", "Result of start operation", "/var/log/pacemaker/pacemaker.log"]
    before = cluster[0].run(starts).stdout
    cluster[0].run(["cibadmin", "--erase", "--force"])
    restore.apply(*cluster)
    assert not restore.plan(*cluster)
    assert [item["role"] for item in pacemaker.status(cluster[0])["resources"]] == ["Started"] * 2
    assert cluster[0].run(starts).stdout == before


def test_no_shorter_wait_for_fencing_than_the_pillar_needs(cluster):
    node, here, saved = cluster
    pair = '<nvpair id="t" name="stonith-timeout" value="9s"/></cluster_property_set>'
    with pytest.raises(Refused, match="unsafe with the current pillar"):
        restore.plan(node, here, {"cib": saved["cib"].replace("</cluster_property_set>", pair)})


def test_the_fence_agent_of_sles_15_does_not_come_back_on_sles_16(cluster):
    node, here, saved = cluster
    sbd = '<resources><primitive id="fencing-sbd" class="stonith" type="external/sbd"/>'
    older = {"cib": saved["cib"].replace("<resources>", sbd)}
    assert restore.plan(node, replace(here, fencing_agent="external/sbd"), older)
    with pytest.raises(Refused, match="external/sbd, which these hosts lack"):
        restore.plan(node, replace(here, fencing_agent="fence_sbd"), older)


@pytest.fixture
def vm_folder(example, changed, tmp_path, monkeypatch):
    """Return a stopped node, on which a folder stands in for the mount, and web1's folder."""
    monkeypatch.setattr(host, "mounts", lambda: {str(tmp_path): {"type": "ocfs2"}})
    spec = load(changed(example("lab"), {"storage.filesystems[0].mount": str(tmp_path)}))
    (tmp_path / "web1").mkdir()
    return NodeConfig(spec, "ha-host1", str(tmp_path / "sbd")), tmp_path / "web1"


def test_no_installer_is_armed_again(vm_folder):
    for state, count in (("started", 0), ("finished", 1)):
        saved = {"disks.json/web1": json.dumps({"install": state})}
        assert len(restore.plan(Runner(), vm_folder[0], saved).changes) == count


def test_a_stopped_node_and_a_moving_disk_get_nothing_that_does_not_fit(vm_folder):
    here, folder = vm_folder
    (folder / ".moving.json").write_text('{"target": "hda", "old": "/a", "new": "/b"}')
    saved = {"corosync.conf/ha-host1": CONF, "sbd/ha-host1": "", "domain/web1": "<domain/>"}
    with pytest.raises(Refused, match=r"(?s)node\[ha-host2\].*SBD_DEVICE.*has not finished"):
        restore.plan(Runner(), here, saved)
