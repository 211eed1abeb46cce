"""Restores with the real qemu-img, and the deployment that follows. No VM runs."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest
from lxml import etree

from kvmha.core import files
from kvmha.core.errors import KvmhaError, Refused, StalePlan
from kvmha.core.plan import Action, Disruption
from kvmha.operations.vm.restore import on_node, stop
from kvmha.operations.vm.restore.survey import Request
from kvmha.stack.host import host
from kvmha.stack.vm_backup.store import store
from kvmha.stack.vms.actions.definition import definition
from kvmha.stack.vms.actions.snapshots import snapshots
from kvmha.stack.vms.actions.snapshots.machine import Machine
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.desired import domain_uuid
from kvmha.stack.vms.domain.identity import derived_mac
from kvmha.stack.vms.files import catalogues
from kvmha.stack.vms.files.format_catalogue import Catalogue
from kvmha.stack.vms.files.vm_disks import note_install
from tests.support.real import disks
from tests.support.real.disks import MIB, run
from tests.support.real.saved_vms import Site, after_each, reseal, tree

FULL, LATER = "20261226T010000Z", "20261227T010000Z"
WEB1 = {
    "name": "web1",
    "type": "qemu",
    "memory": "160MiB",
    "heartbeat": "serial",
    "os": "windows",
    "disks": [
        {"file": "system.raw", "size": "1MiB"},
        {"file": "data.qcow2", "format": "qcow2", "size": "2MiB", "bus": "scsi"},
    ],
    "interfaces": [{"network": "lan"}, {"bridge": "br0", "mac": "52:54:00:56:02:c9"}],
}


@pytest.fixture(name="site")
def deployed(example, changed, tmp_path, monkeypatch):
    """Return a cluster whose web1 had the data 1 and 2 at its two backups, and has 3 now."""
    mount = tmp_path / "vmstore"
    for folder in (mount, tmp_path / "nas"):
        folder.mkdir()
    monkeypatch.setattr(host, "mounts", lambda: {str(mount): {"device": "x", "type": "ocfs2"}})
    monkeypatch.setattr(definition, "_runs_here", lambda *_: False)
    monkeypatch.setattr(definition.definition_offers, "gather", lambda *_: {})
    monkeypatch.setattr(stop.pacemaker, "status", lambda _: {})
    monkeypatch.setattr(stop, "guests", tuple)
    changes = {"storage.filesystems[0].mount": str(mount), "vms": [WEB1], "validate": {}}
    site = Site(changed(example("demo"), changes | {"vm_backups.directory": f"{tmp_path}/nas"}))
    site.deploy("web1")
    write(site, 1)
    site.back_up("web1", FULL)
    write(site, 2)
    site.back_up("web1", LATER, FULL)
    write(site, 3)
    return site


def write(site: Site, byte: int) -> None:
    """Let web1 write ``byte`` to block number ``byte`` of each disk, and to its firmware."""
    for path, kind in site.disks("web1").values():
        run("qemu-io", "-f", kind, "-c", f"write -P {byte} {byte * 64}k 64k", path)
    for file in ("web1_VARS.fd", "tpm/tpm2/tpm2-00.permall"):
        files.write(site.folder("web1") / file, bytes([byte]))


def data_of(site: Site, vm: str) -> set[int]:
    """Return the last write that each disk and each firmware file has, with all before it."""
    found, copy = [data[0] for data in site.firmware(vm).values()], site.folder("copy")
    assert sorted(site.firmware(vm)) == ["tpm/tpm2/tpm2-00.permall", f"{vm}_VARS.fd"]
    for path, kind in site.disks(vm).values():
        run("qemu-img", "convert", "-f", kind, path, str(copy))
        blocks = copy.read_bytes()[:: 64 * 1024].rstrip(b"\0")
        assert blocks == bytes(range(len(blocks)))
        found.append(len(blocks) - 1)
    return set(found)


def identity(site: Site, vm: str) -> list[str]:
    return site.xml(vm).xpath("uuid/text() | devices/interface/mac/@address")


def backup(site: Site, name: str) -> Path:
    return store.folder_of(site.here.cluster, "web1") / name


def take_over(site: Site, entry: dict) -> None:
    """Add ``entry`` to the pillar: the deployment has nothing to do to the VM's files."""
    site.document = site.document | {"vms": [*site.document["vms"], entry]}
    before = tree(site.folder(entry["name"]))
    assert site.deploy(entry["name"]).text() == ""
    assert tree(site.folder(entry["name"])) == before


def rebuild(site: Site, *vms: dict) -> None:
    shutil.rmtree(site.folder("web1"))
    site.document = site.document | {"cluster": {"name": "beta"}, "vms": list(vms)}


def test_in_place_all_comes_back_without_bitmaps_and_with_a_new_generation(site):
    folder = site.folder("web1")
    run("qemu-img", "bitmap", "--add", str(folder / "data.qcow2"), "kvmha-old")
    before, xml = tree(folder), site.xml("web1")
    plan = site.preview("web1")
    assert [change.disruption for change in plan.changes] == [Disruption.DATA_LOSS] * 3
    assert tree(folder) == before
    assert site.restore("web1") == {}
    assert data_of(site, "web1") == {2}
    assert "bitmap" not in run("qemu-img", "info", str(folder / "data.qcow2"))
    (folder / ".boot-cd").touch()  # would boot an installer ahead of the restored disk
    site.restore("web1", backup=FULL)
    assert data_of(site, "web1") == {1}
    assert tree(folder).keys() == {*before, ".restore.json"}
    old, new = xml.findtext("genid"), site.xml("web1").findtext("genid")
    restored = site.xml("web1")
    (record,) = restored.findall("metadata/{*}renewed")
    assert record.attrib == {"from": old.replace("-", ""), "to": new}
    record.getparent().remove(record)
    assert old != new and domain.render(restored) == domain.render(xml).replace(old, new)
    assert not site.deploy("web1")


def test_a_clone_has_a_new_identity_and_a_deployment_takes_it_over(site):
    original = tree(site.folder("web1"))
    plan = site.preview("web1", to="web2")
    assert not plan.disruption and not plan.notes
    entry = site.restore("web1", to="web2")
    assert not site.preview("web1", to="web2") and site.restore("web1", to="web2") == entry
    with pytest.raises(Refused, match=r"web2 exists already.*under vms: \{name: web2"):
        site.preview("web1", to="web2", backup=FULL)
    take_over(site, entry)
    assert data_of(site, "web2") == {2}
    macs = [derived_mac("alpha", "web2", index) for index in (0, 1)]
    assert identity(site, "web2") == [domain_uuid("alpha", "web2"), *macs]
    assert "web1" not in domain.render(site.xml("web2"))
    assert site.xml("web2").findtext("genid") not in ("", site.xml("web1").findtext("genid"))
    assert entry["heartbeat"] == "serial"
    slots = (
        "devices/*[self::disk or self::interface]/address/@bus | cpu/model/text() | os/@firmware"
    )
    assert site.xml("web2").xpath(slots) == site.xml("web1").xpath(slots)
    assert tree(site.folder("web1")) == original
    with pytest.raises(Refused, match="web2 exists already"):
        site.preview("web1", to="web2")


@pytest.mark.parametrize("pillar", ["lacks it", "has it", "is deployed"])
def test_a_rebuilt_cluster_gets_the_same_machine(site, pillar):
    was = identity(site, "web1")
    rebuild(site, *([] if pillar == "lacks it" else [WEB1]))
    if pillar == "is deployed":
        site.deploy("web1")
        assert identity(site, "web1") != was
    with pytest.raises(KvmhaError, match="add cluster=NAME for those of alpha"):
        site.preview("web1")
    assert bool(site.preview("web1", cluster="alpha").disruption) == (pillar == "is deployed")
    if entry := site.restore("web1", cluster="alpha"):
        take_over(site, entry)
    assert not site.deploy("web1")
    assert (identity(site, "web1"), data_of(site, "web1")) == (was, {2})


def test_a_larger_device_is_written_whole_but_only_after_its_deployment(site, changed, tmp_path):
    with disks.loop(disks.sparse(tmp_path / "lun", 4 * MIB)) as device:
        rebuild(site, changed(WEB1, {"disks[0]": {"device": device, "size": "1MiB"}}))
        with pytest.raises(Refused, match="is not a disk of web1 yet"):
            site.preview("web1", cluster="alpha")
        site.deploy("web1")
        disks.write(device, 3 * MIB, b"written after the backup")
        site.restore("web1", cluster="alpha")
        assert not site.deploy("web1")
        assert data_of(site, "web1") == {2}


def test_an_installation_that_was_begun_does_not_overwrite_restored_disks(site):
    rebuild(site, WEB1 | {"install": {"iso": "/srv/leap.iso"}})
    note_install(site.here.cluster, site.here.vm("web1"), "started")
    site.restore("web1", cluster="alpha")
    assert not site.deploy("web1")


def test_other_disks_than_the_backups_are_refused(site, changed):
    site.document = changed(site.document, {"vms[0].disks[2]": {"file": "new", "size": "1MiB"}})
    site.deploy("web1")
    with pytest.raises(
        Refused, match=f"has the disks vda, sda, vdb, but backup {LATER} has vda, sda"
    ):
        site.preview("web1")


def take_snapshots(site: Site, monkeypatch, *names: str) -> None:
    """Take snapshots of the stopped web1, which writes after each."""
    monkeypatch.setattr(Machine, "running", lambda _: None)
    here = site.here
    for byte, name in enumerate(names, 4):
        snapshots.create(Machine(here.runner, here.cluster, here.vm("web1"), None), name)
        write(site, byte)


def assert_restored_without_snapshots(site: Site, paths: set[str], formats: dict) -> None:
    catalogue = catalogues.read(site.here.cluster, site.here.vm("web1"))
    assert (catalogue, catalogue.last_layer) == (Catalogue(), 2)
    assert data_of(site, "web1") == {2} and site.disks("web1") == formats
    assert tree(site.folder("web1")).keys() == {*paths, ".restore.json", ".snapshots.json"}
    assert not site.deploy("web1")


@pytest.mark.parametrize("lost", ["", "system.raw", "data.qcow2.kvmha-2.qcow2"])
def test_in_place_the_snapshots_are_announced_and_discarded(site, monkeypatch, lost):
    paths, formats = {*tree(site.folder("web1"))}, site.disks("web1")
    take_snapshots(site, monkeypatch, "before", "later")
    if lost:
        (site.folder("web1") / lost).unlink()
    before = tree(site.folder("web1"))
    site.restore("web1", to="web2")
    doomed = [it for it in site.preview("web1").changes if it.action is Action.DELETE]
    assert [(it.address, it.disruption, it.hits) for it in doomed] == [
        (f"vm:web1:snapshot[{name}]", Disruption.DATA_LOSS, ("web1",))
        for name in ("before", "later")
    ]
    assert tree(site.folder("web1")) == before
    site.restore("web1")
    assert_restored_without_snapshots(site, paths, formats)


def test_snapshots_outlast_a_restore_that_did_not_announce_them_or_fails(site, monkeypatch):
    seen = site.preview("web1")
    take_snapshots(site, monkeypatch, "before")
    before = tree(site.folder("web1"))
    with pytest.raises(StalePlan):
        on_node.restore(site.here, Request("web1"), seen.digest)
    with monkeypatch.context() as patch:
        patch.setattr(stop, "_UNLOCK_SECONDS", 0)
        patch.setattr(stop, "_has_writer", lambda path: "kvmha-1" in path.name)
        with pytest.raises(Refused, match=r"a QEMU still writes to \S+kvmha-1"):
            site.restore("web1")
    disks.write(str(backup(site, FULL) / "vda.qcow2"), 330_000, b"x")
    with pytest.raises(KvmhaError, match="is damaged"):
        site.restore("web1")
    assert before.items() <= tree(site.folder("web1")).items()


def test_a_restore_that_is_killed_among_the_snapshots_is_continued(site, monkeypatch, tmp_path):
    paths, formats = {*tree(folder := site.folder("web1"))}, site.disks("web1")
    take_snapshots(site, monkeypatch, "before", "later")
    shutil.copytree(folder, tmp_path / "first")

    def kill_after(count):
        calls = iter(range(count - 1))

        def step():
            is_begun = domain.is_unfinished((folder / "web1.xml").read_text())
            if is_begun and next(calls, None) is None:
                raise KeyboardInterrupt

        return step

    for count in range(1, 10):
        shutil.rmtree(folder)
        shutil.copytree(tmp_path / "first", folder)
        with monkeypatch.context() as patch, pytest.raises(KeyboardInterrupt):
            step = kill_after(count)
            for name in ("write", "remove", "remove_folder", "rename"):
                after_each(patch, files, name, step)
            site.restore("web1")
        site.restore("web1")
        assert_restored_without_snapshots(site, paths, formats)


def test_a_damaged_or_hostile_backup_harms_nothing(site, tmp_path):
    secret, full, later = tmp_path / "secret", backup(site, FULL), backup(site, LATER)
    secret.write_bytes(bytes(MIB))
    disk, state = str(full / "vda.qcow2"), str(later / "firmware/web1_VARS.fd")
    create, on_secret = ("qemu-img", "create", "-f", "qcow2"), ("-b", str(secret), "-F", "raw")
    sums = store.manifest(later.parent, LATER).checksums
    forged = {
        "vda.qcow2 is damaged: it refers to a file outside": [
            lambda: run(*create, *on_secret, disk),
            lambda: run(*create, *on_secret, str(later / "vda.qcow2")),
            lambda: run(
                *create, "-o", f"data_file={secret}", "-b", f"../{FULL}/vda.qcow2", "-F", "qcow2",
                str(later / "vda.qcow2"),
            ),
        ],
        "is no qcow2 image": [lambda: Path(disk).write_bytes(b"# Disk DescriptorFile")],
        "VARS.fd is damaged: it refers to a backing": [lambda: run(*create, *on_secret, state)],
        "a symbolic link leads": [lambda: (Path(state).unlink(), Path(state).symlink_to(secret))],
        "describes no domain": [lambda: edit(later, "<domain", domain.unfinished("x", "y"))],
        "has no machine": [lambda: edit(later, "</devices>", "</devices><devices/>")],
    }  # fmt: skip
    damaged = {
        f"{FULL}/vda.qcow2 is damaged: its checksum": [lambda: disks.write(disk, 330_000, b"x")],
        "domain.xml is damaged: its checksum": [lambda: edit(later, "Westmere", "Penryn")],
        "it is missing": [Path(disk).unlink],
        "is not a backup": [lambda: shutil.rmtree(full)],
        "builds on no full backup": [lambda: reseal(full, disks=())],
        "describes another backup": [lambda: reseal(full, name=f"../web1/{FULL}")],
        "it has no checksum": [lambda: reseal(full, checksums={})],
        "it names the file": [
            lambda name=name: reseal(later, checksums={**sums, name: ""})
            for name in (str(secret), "firmware/tpm/tpm2/..", "firmware/web1.xml", "\x1b[2J")
        ],
    }
    before = tree(site.folder("web1"))
    shutil.copytree(full.parent, tmp_path / "intact")
    for message, ways in (forged | damaged).items():
        for spoil in ways:
            spoil()
            for folder in (full, later) if message in forged else ():
                reseal(folder)
            with pytest.raises(KvmhaError, match=message) as raised:
                site.restore("web1")
            assert str(raised.value).isprintable() and tree(site.folder("web1")) == before
            shutil.rmtree(full.parent)
            shutil.copytree(tmp_path / "intact", full.parent)
    for names in ({"to": "../web2"}, {"cluster": ".."}, {"backup": f"../web1/{FULL}"}):
        with pytest.raises(KvmhaError, match=r"is not a name|has no backup"):
            site.preview("web1", **names)


def edit(folder: Path, old: str, new: str) -> None:
    text = (folder / "domain.xml").read_text()
    assert old in text
    (folder / "domain.xml").write_text(text.replace(old, new, 1))


def test_the_saved_xml_names_nothing_of_the_host(site):
    devices = """<emulator>/secret</emulator><!-- secret --><?secret x?>
        <disk type="file"><source file="/secret"/><target dev="vdc"/></disk>
        <disk type="file"><source file="/secret"/><target dev="vda"/></disk>
        <filesystem><source dir="/secret"/><target dir="x"/></filesystem>
        <hostdev mode="capabilities" type="misc"><source><char>/secret</char></source></hostdev>
        <serial type="file"><source path="/secret"/></serial>
        <interface type="ethernet"><script path="/secret"/></interface>
        <rng model="virtio"><backend model="random">secret</backend></rng>
        <tpm><backend type="passthrough"><device path="/secret"/></backend></tpm>
        <input type="evdev"><source dev="/secret"/></input></devices>
        <q:commandline xmlns:q="http://libvirt.org/schemas/domain/qemu/1.0">
        <q:arg value="secret"/></q:commandline>
        <sysinfo type="fwcfg"><entry name="opt/x" file="secret"/></sysinfo>"""
    later = backup(site, LATER)
    edit(later, "</devices>", devices)
    edit(later, "</os>", "<kernel>secret</kernel><loader>secret</loader></os>")
    edit(later, "<nvram>", '<nvram template="/usr/share/OVMF/../../../secret.fd">/secret')
    edit(later, "</disk>", '<backingStore><source file="/secret"/></backingStore></disk>')
    edit(later, "</interface>", '<rom file="secret"/><script path="secret"/></interface>')
    edit(later, '"tpm-crb">', '"tpm-crb" x="secret&#x9b;">')
    edit(later, 'cpu="Westmere"', 'cpu="/secret"')
    reseal(later)
    (note,) = site.preview("web1", to="web2").notes
    assert all(part in note for part in ("disk[vdc]", "hostdev", "os.kernel", "os.nvram@template"))
    assert "secret" not in repr(site.restore("web1", to="web2"))
    assert b"secret" not in etree.tostring(site.xml("web2"))
