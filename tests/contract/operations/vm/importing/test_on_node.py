"""An import with the real qemu-img, and the deployment after it."""

from __future__ import annotations

import os
import signal
import tarfile
from pathlib import Path

import pytest

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.core.values import MIB
from kvmha.operations.vm.importing import on_node, reader, source
from kvmha.operations.vm.importing.desired import Request
from kvmha.stack.host import room
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.files import images
from kvmha.stack.vms.files.tasks import lock, tasks
from tests.support.real import disks
from tests.support.real.exported_vms import (
    BOOTS_DATA,
    GENID,
    IDENTITY,
    OVF,
    UUID,
    VMX,
    Importer,
    manifest,
    ova,
    ovf_with,
    vmdk,
)

NAME = "Buro-1"


class Killed(BaseException):
    pass


@pytest.fixture(name="raw", scope="module")
def raw_disks(tmp_path_factory):
    folder = tmp_path_factory.mktemp("raw")
    for name, size in (("system", MIB), ("data", 2 * MIB + 512)):
        start = b"QFI\xfb\0\0\0\3" + os.urandom(4096)  # a guest can write any header
        (folder / name).write_bytes(start.ljust(size - 3, b"\0") + b"end")
    return [folder / "system", folder / "data"]


@pytest.fixture(name="members", scope="module")
def members_of_an_ova(raw):
    made = (vmdk(path, path.with_suffix(".vmdk")) for path in raw)
    return {"vm.ovf": OVF.encode(), **{path.name: path.read_bytes() for path in made}}


@pytest.fixture(name="node")
def importer(example, tmp_path, monkeypatch):
    return Importer.make(example("lab"), tmp_path / "store", monkeypatch)


@pytest.fixture(name="archive")
def whole_ova(node, members):
    return ova(node.inbox / "vm.ova", members | {"vm.mf": manifest(members)})


def workstation(node, raw, subformat="monolithicFlat"):
    for path in raw:
        vmdk(path, node.inbox / f"{path.name}.vmdk", subformat)
    (node.inbox / "vm.vmx").write_text(VMX, encoding="cp1252")
    return node.inbox / "vm.vmx"


def assert_same(node, raw):
    for index, path in enumerate(raw):
        copy = f"{node.store}/{NAME}/disk{index}.qcow2"
        disks.run("qemu-img", "compare", "-f", "raw", str(path), copy)


def state(folder: Path):
    return {p.name: (p.stat().st_ino, p.stat().st_mtime_ns) for p in folder.glob("*.qcow2")}


def names(folder: Path):
    return sorted(path.name for path in folder.iterdir())


def obstacles(node, path):
    return [text.partition(" (hint")[0] for text in node.survey(path).obstacles]


def test_a_deployment_takes_the_disks_of_an_ova_as_they_are(node, archive, raw):
    assert obstacles(node, archive) == []
    assert names(node.store) == ["inbox"]
    entry, folder = node.run(archive), node.store / NAME
    assert node.lines[0] == "copying system.vmdk to disk0.qcow2"
    assert [disk["size"] for disk in entry["disks"]] == ["1MiB", "2097664B", "3MiB"]
    assert not any(files.is_readable_by_others(path) for path in folder.glob("*.qcow2"))
    before = state(folder)

    done = node.deploy(entry)
    assert ([change.address for change in done.changes], done.notes) == ([f"domain:{NAME}"], ())
    assert not node.deploy(entry)
    root = domain.parse((folder / f"{NAME}.xml").read_text())
    expected = {f"vd{letter}": f"{folder}/disk{n}.qcow2" for n, letter in enumerate("abc")}
    assert domain.disk_files(root) == expected
    assert node.run(archive) == entry
    assert state(folder) == before
    assert_same(node, raw)


@pytest.mark.parametrize("kind", ["monolithicSparse", "monolithicFlat", "twoGbMaxExtentSparse"])
def test_each_kind_of_disk_beside_a_vmx(node, raw, kind):
    node.run(workstation(node, raw, kind))
    assert_same(node, raw)


def test_flat_extents_are_joined_also_in_an_archive(node, members, raw):
    data = raw[1].read_bytes()
    text = 'createType="vmfs"\r\nRW 1 FLAT "B.bin" 1\r\nRW 4096 VMFS "a.bin"\r\n'
    parts = {"data.vmdk": text.encode(), "a.bin": data[512:], "b.bin": bytes(512) + data[:512]}
    node.run(ova(node.inbox / "vm.ova", {f"./vm/{n}": d for n, d in (members | parts).items()}))
    assert_same(node, raw)


def test_a_run_that_is_killed_at_any_rename_is_continued(node, archive, raw, monkeypatch):
    rename = files.rename
    for step in range(7):
        left = iter(range(step))

        def mortal(*args, left=left):
            if next(left, None) is None:
                raise Killed
            rename(*args)

        with monkeypatch.context() as patch, pytest.raises(Killed):
            patch.setattr(files, "rename", mortal)
            node.run(archive)
        assert not (node.store / NAME).exists()
        node.lines.clear()
        node.run(archive)
        assert step > 3 or sum(line.startswith("copying") for line in node.lines) == 3 - step
        assert_same(node, raw)
        assert names(node.store) == [f".{NAME}.lock", ".tasks", NAME, "inbox"]
        assert len(names(node.store / NAME)) == 4
        files.remove_folder(node.store / NAME)


def test_no_folder_is_overwritten(node, archive, members):
    node.run(archive)
    before, other = state(node.store / NAME), ova(node.inbox / "other.ova", members)
    for name in (NAME, "inbox"):
        with pytest.raises(KvmhaError, match=f"/{name} exists already"):
            node.run(other, name=name)
    with pytest.raises(KvmhaError, match="cannot be the name of a VM"):
        node.ask(on_node.convert, Request(str(other), "../x", "vmstore"), "")
    assert state(node.store / NAME) == before


def test_files_that_change_after_the_preview_are_refused(node, archive):
    stamp = node.survey(archive).stamp
    os.utime(archive, (0, 0))
    with pytest.raises(KvmhaError, match="are changing"):
        node.ask(on_node.convert, Request(str(archive), NAME, "vmstore"), stamp)


def test_the_source_lies_on_shared_storage(node, members, tmp_path):
    path = ova(tmp_path / "vm.ova", members)
    (node.inbox / "link.ova").symlink_to(path)
    for name in (path, node.inbox / "link.ova", node.store / "../vm.ova", tmp_path / "none.ova"):
        with pytest.raises(KvmhaError, match=f"neither on a cluster filesystem .*{node.store}"):
            node.survey(name)
    node.pillar["vm_backups"] = {"directory": str(tmp_path)}
    assert obstacles(node, path) == []
    path.chmod(0o666)
    with pytest.raises(KvmhaError, match=r"writable by another user.*chmod go-w"):
        node.survey(path)


def test_all_faults_of_an_archive_are_listed(node, members):
    link = tarfile.TarInfo("data.vmdk")
    link.type, link.linkname = tarfile.SYMTYPE, "../other"
    listed = manifest({"vm.ovf": b"edited"})
    rest = {"vm.ovf": OVF.encode(), "system.vmdk": b"<html>", "../up": b"", "vm.mf": listed}
    assert obstacles(node, ova(node.inbox / "vm.ova", rest, link)) == [
        "vm.ova: '../up' names a file outside the archive",
        "vm.ova: 'data.vmdk' is a link, or not a plain file",
        "system.vmdk is not a VMDK, qcow2 or raw disk",
        "data.vmdk is missing",
        "vm.ovf does not have the checksum in the manifest",
    ]
    os.truncate(ova(node.inbox / "vm.ova", members), 30000)
    with pytest.raises(KvmhaError, match="not a whole tar archive"):
        node.survey(node.inbox / "vm.ova")


def test_the_run_verifies_large_files_first(node, members, monkeypatch):
    monkeypatch.setattr(source, "_SMALL", 10000)
    path = ova(node.inbox / "vm.ova", members | {"vm.mf": manifest({"data.vmdk": b"other"})})
    assert node.survey(path).unverified == ("data.vmdk",)
    with pytest.raises(KvmhaError, match=r"data\.vmdk does not have the checksum"):
        node.run(path)
    assert not list(node.store.rglob("*.qcow2"))


def test_a_disk_that_names_another_file_reaches_no_program(node, raw, monkeypatch):
    path, data = workstation(node, raw), node.inbox / "data.vmdk"
    (node.inbox / "system.vmdk").unlink()
    (node.inbox / "link").symlink_to(raw[1])
    other = raw[1].with_suffix(".vmdk")
    vmdk(raw[1], other)
    flat = data.read_text()
    # A sparse file without a size, which QEMU reads as a descriptor.
    disguised = (b"KDMV\1" + bytes(23) + b"\1").ljust(512, b"\0")
    disguised += flat.replace("data-flat.vmdk", str(raw[1])).encode()
    (node.inbox / "disguised").write_bytes(disguised)
    cases = [
        ("that is not beside it", flat.replace("data-flat.vmdk", str(raw[1])).encode()),
        ("is a link", flat.replace("data-flat.vmdk", "link").encode()),
        ("is not a VMDK", disguised),
        ("is not a sparse VMDK", b'RW 1 SPARSE "disguised"'),
        ("is shorter than", b'RW 4097 FLAT "data-flat.vmdk" 1'),
        ("type VMFSSPARSE", b'RW 1 VMFSSPARSE "data-flat.vmdk"'),
        ("type SESPARSE", b'RW 1 SESPARSE "data-flat.vmdk"'),
        ("type VMFSRDM", b'RW 1 VMFSRDM "data-flat.vmdk"'),
    ]
    for words, kind in (("is a snapshot", "vmdk"), ("refers to a backing file", "qcow2")):
        disks.run("qemu-img", "create", "-f", kind, "-b", str(other), "-F", "vmdk", str(data))
        cases.append((words, data.read_bytes()))
    monkeypatch.setattr(Runner, "follow", lambda *args, **_: pytest.fail(f"{args}"))
    for words, content in cases:
        data.write_bytes(content)
        with pytest.raises(KvmhaError, match=words):
            node.run(path)


def test_a_lock_of_vmware_and_a_full_filesystem_are_obstacles(node, raw, monkeypatch):
    path = workstation(node, raw)
    (node.inbox / "vm.vmx.lck").mkdir()
    monkeypatch.setattr(room, "_free_and_reserve", lambda _mount: (1024, 0))
    locked, full = obstacles(node, path)
    assert "may be running" in locked and "only 1KiB are free" in full


def test_the_quirks_of_a_vendor_s_archive(node, members):
    iso = '<File ovf:id="cd" ovf:href="media/tools.iso" ovf:compression="gzip"/></References>'
    ovf = OVF.replace("data.vmdk", "./M%C3%BCll%20disk.vmdk").replace("</References>", iso)
    listed = manifest({"/build/system.vmdk": members["system.vmdk"], "a.mf": b"", "a.nvram": b""})
    packed = {
        "./Mu\u0308ll disk.vmdk": members["data.vmdk"],
        "./system.vmdk": members["system.vmdk"],
        "./a.mf": listed,
        "./VM.OVF": f"\r\n{ovf}\0\0".encode(),
    }
    survey = node.survey(ova(node.inbox / "vm.ova", packed))
    assert not survey.obstacles
    assert survey.machine.left_out[1:] == ("the larger capacity of scsi0:2 (32MiB)",)
    packed["./system.vmdk"] = members["data.vmdk"]
    assert obstacles(node, ova(node.inbox / "vm.ova", packed)) == [
        "system.vmdk does not have the checksum in the manifest"
    ]


def test_only_the_first_import_of_a_source_gets_its_identity(node, members):
    path = ova(node.inbox / "vm.ova", members | {"vm.ovf": ovf_with(IDENTITY).encode()})
    first = node.run(path)
    assert first["domain"] == {"uuid": UUID, "genid": GENID}
    assert node.survey(path, name="b").twin == str(node.store / NAME)
    second = node.run(path, name="b")
    assert "domain" not in second
    assert node.run(path) == first
    files.remove_folder(node.store / NAME)
    assert node.run(path, name="b") == second
    node.pillar["vms"].append(first)
    assert node.survey(path, name="c").twin == NAME


def test_a_draft_that_knew_no_boot_order_is_continued(node, members, raw):
    path = ova(node.inbox / "vm.ova", members | {"vm.ovf": BOOTS_DATA.encode()})
    draft, stamp = node.store / f".{NAME}.import", node.survey(path).stamp
    files.write(draft / "import.json", f'{{"source": "{path}", "stamp": "{stamp}", "version": 1}}')
    files.write(draft / "copies/partial", "left by a killed run")
    disks.run("qemu-img", "convert", "-fraw", "-Oqcow2", str(raw[0]), f"{draft}/copies/disk0.qcow2")
    assert node.survey(path).copied == ("disk0.qcow2",)
    assert node.run(path)["disks"][0]["file"] == "disk1.qcow2"
    assert_same(node, raw)


def test_a_cut_disk_does_not_reach_virt_v2v(node, raw):
    path, data = workstation(node, raw, "monolithicSparse"), node.inbox / "data.vmdk"
    os.truncate(data, data.stat().st_size // 2)
    with pytest.raises(KvmhaError, match=r"^data\.vmdk is incomplete"):
        node.run(path, uses_v2v=True)


@pytest.mark.parametrize("end", ["are changing", "was cancelled", "its reserve", "not responded"])
def test_a_copy_that_must_end_leaves_nothing(node, archive, monkeypatch, end):
    folder, full, convert = str(node.store / NAME), node.inbox / "full", images.convert
    faults = {
        "are changing": lambda: os.truncate(archive, archive.stat().st_size + 512),
        "was cancelled": lambda: lock.ask_to_end(folder, "by a test"),
        "its reserve": full.touch,
        "not responded": signal.pause,  # a stand-in for a NAS that hangs
    }

    def disturbed(*args):
        held = {os.path.realpath(link) for link in Path("/proc/self/fd").iterdir()}
        assert {path for path in held if str(node.store) in path} == {str(archive)}
        assert args[3]["file"]["driver"] == "nbd"
        faults[end]()
        convert(*args)

    monkeypatch.setattr(images, "convert", disturbed)
    monkeypatch.setattr(tasks, "_CHECK_SECONDS", 0)
    monkeypatch.setattr(reader, "STALL_SECONDS", 2 if end == "not responded" else 600)
    monkeypatch.setattr(room, "_free_and_reserve", lambda _: (0 if full.exists() else 99 * MIB, 1))
    with pytest.raises(KvmhaError, match=end):
        node.run(archive)
    assert end in tasks.latest(folder, "import").outcome
    assert names(node.store) == [f".{NAME}.lock", ".tasks", "inbox"]


def test_a_vmx_that_has_lost_its_end_is_noticed(node, raw):
    path, first_part = workstation(node, raw), VMX.partition("scsi0:2")[0]
    path.write_text(first_part, encoding="utf-8")
    assert node.survey(path).machine.left_out == ("system.vmdk",)
    path.write_text(f"{first_part}scsi0:2.pre", encoding="utf-8")
    assert obstacles(node, path) == ["vm.vmx is incomplete: it ends within a setting"]
