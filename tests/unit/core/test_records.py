"""What the releases stored opens whole; a newer or damaged file is never taken for empty.

A new format needs a row in ``FORMATS`` and on the page docs/reference/stored-formats.md, and a
writer in tests/cases/stored/write.py.
"""

from __future__ import annotations

import fnmatch
import json
import os
import re
import subprocess
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from kvmha.core import files, records
from kvmha.core.consent import NO_NOTE, Note
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Disruption
from kvmha.core.runner import Runner
from kvmha.core.serialize import to_dict
from kvmha.core.values import MIB
from kvmha.jobs import deployed, excuses, fencing_ledger
from kvmha.jobs.backup_store import Store
from kvmha.jobs.job import Job
from kvmha.jobs.salt_adapter import members
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.seal import Keys
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.operations.acceptance import record as acceptance
from kvmha.operations.cli.completion import Names
from kvmha.operations.cluster.cluster_wide import on_master as cluster_wide
from kvmha.operations.cluster.shutdown.on_master import ABSENT, Absent
from kvmha.operations.drills import store
from kvmha.operations.drills.faults import faults
from kvmha.operations.drills.faults.dead_man import DeadMan, Made, State
from kvmha.operations.drills.faults.healing import Piece
from kvmha.operations.host.maintenance import way_back
from kvmha.operations.host.removal.on_master import retired_ids
from kvmha.operations.status import drift
from kvmha.operations.vm.adoption.transfer import Transfer
from kvmha.operations.vm.clone import on_node as clones
from kvmha.operations.vm.deletion import on_master as deletion
from kvmha.operations.vm.importing import on_node as importing
from kvmha.operations.vm.restore.survey import read_record
from kvmha.stack.disks import blockdev
from kvmha.stack.host import host, timer
from kvmha.stack.host.desired_timer import Settings
from kvmha.stack.monitoring.desired import MetricsSettings
from kvmha.stack.notifications import outbox
from kvmha.stack.notifications.state_file import STATE, read_state
from kvmha.stack.pillar.loader import load
from kvmha.stack.services import fast_failover_settings
from kvmha.stack.storage import marks
from kvmha.stack.vm_backup.store import store as vm_backups
from kvmha.stack.vm_backup.take import changes
from kvmha.stack.vms.actions import moves
from kvmha.stack.vms.actions.definition import offers
from kvmha.stack.vms.actions.usage import usage
from kvmha.stack.vms.domain import desired as domain
from kvmha.stack.vms.domain import format as domain_format
from kvmha.stack.vms.domain import merge
from kvmha.stack.vms.domain.format_image import Image
from kvmha.stack.vms.files import catalogues, folders, vm_disks
from kvmha.stack.vms.files import names as vms_names
from kvmha.stack.vms.files.tasks import tasks
from kvmha.unattended.watcher.watcher import Memory
from tests.conftest import ROOT

STORED = ROOT / "tests/cases/stored"
PAGE = (ROOT / "docs/reference/stored-formats.md").read_text(encoding="utf-8")
ROWS = {
    name: (int(version), rest.rpartition("| ")[2])
    for names, version, rest in re.findall(r"^\| (.+?) \| (\d+) \| (.*) \|$", PAGE, re.MULTILINE)
    for name in re.findall(r"`(.+?)`", names)
}
RELEASES = sorted(path.name for path in STORED.glob("[0-9a-f]*"))
BACKUP, VM_BACKUP = "2026-12-23T04:26:40Z", "20261223T042640Z"


class Site:
    """A master, a node and a shared filesystem below ``root``."""

    def __init__(self, root, document):
        opts = {"__role": "master", "id": "master", "conf_file": str(root / "master")}
        self.root, self.master = root, Master(opts, {"kvmha": document})
        self.spec = load(document)
        self.job = Job(self.master, "", self.spec, Snapshot(0.0, ()))
        self.vm, self.folder = self.spec.vms[0], root / "web1"

    def cached(self, name, kind):
        return self.master.cached(self.spec, name, kind)


@dataclass(frozen=True)
class Format:
    """The ``row`` on the page, the ``path`` in a site, and the product's way to ``open`` it."""

    row: str
    path: str
    open: Callable[[Site], Any]


def of_master(name, opener):
    return Format(name, f"kvmha/alpha/{name}", opener)


def of_vm(name, opener):
    return Format(name, f"web1/{name}", opener)


def backups(site):
    return Store(site.root / "backups", Keys.of_master({"pki_dir": str(STORED)}))


def memory(site):
    path = site.root / "memory.json"
    return records.parse_cache(Memory, files.read(path), path)


FORMATS = {
    "members.json": of_master("members.json", lambda s: sorted(members.read(s.root)["alpha"])),
    "ssh.json": of_master("ssh.json", lambda s: s.cached("ssh.json", dict[str, dict[str, Any]])),
    "stop.json": of_master("stop.json", lambda s: cluster_wide._record(s.job)),
    "retired_ids.json": of_master("retired_ids.json", lambda s: retired_ids(s.job)),
    "deleted_vms.json": of_master(
        "deleted_vms.json", lambda s: deletion.deleted(s.job.master, s.job.cluster)
    ),
    "excused.json": of_master("excused.json", lambda s: s.cached(excuses.RECORD, excuses.Excused)),
    way_back.RECORD: of_master(
        way_back.RECORD, lambda s: s.cached(way_back.RECORD, way_back.Evacuations)
    ),
    ABSENT: of_master(ABSENT, lambda s: s.cached(ABSENT, Absent)),
    "names.json": of_master("names.json", lambda s: s.cached("names.json", Names)),
    acceptance.FILE: of_master(
        acceptance.FILE,
        lambda s: s.master.record(s.spec, acceptance.FILE, acceptance.AcceptanceRecord),
    ),
    "outages.json": of_master("outages.json", lambda s: cluster_wide._times(s.job)),
    "deployed.json": of_master(
        "deployed.json", lambda s: s.cached(deployed.FILE, deployed.Deployed)
    ),
    "drift.json": of_master("drift.json", lambda s: s.cached(drift._SEEN, dict[str, str])),
    "backup.json": Format(
        "backups/TIME.json", f"backups/{BACKUP}.json", lambda s: backups(s)._read(BACKUP)
    ),
    "ledger.json": Format(
        "ledger/CLUSTER.json", "alpha.json", lambda s: fencing_ledger.read(s.root / "alpha.json")
    ),
    "drill.json": Format(
        "drills/ID.json", "drills/one.json", lambda s: store.read(s.root / "drills")
    ),
    "monitoring.json": Format(
        "/etc/kvmha/monitoring.json",
        "monitoring.json",
        lambda s: timer.saved(MetricsSettings, s.root / "monitoring.json", "")[1],
    ),
    "fast-failover.json": Format(
        "/var/lib/kvmha/runtime/fast-failover.json",
        "fast-failover.json",
        lambda s: fast_failover_settings.read(str(s.root / "fast-failover.json")),
    ),
    "vm-backups.json": Format(
        "/etc/kvmha/vm-backups.json",
        "vm-backups.json",
        lambda s: timer.saved(Settings, s.root / "vm-backups.json", "")[1],
    ),
    "notifications.json": Format(
        "/etc/kvmha/notifications.json",
        "etc/kvmha/notifications.json",
        lambda s: outbox.read_settings(s.root),
    ),
    "message.json": Format(
        "/var/lib/kvmha/notifications/outbox/ID.json",
        "var/lib/kvmha/notifications/outbox/one.json",
        lambda s: next(outbox.messages(s.root), None),
    ),
    "memory.json": Format("/run/kvmha-notifications/memory.json", "memory.json", memory),
    "watcher.json": Format(STATE, STATE.lstrip("/"), lambda s: read_state(s.root)),
    "state.json": Format(
        "/run/kvmha/drill/state.json", "state.json", lambda s: DeadMan(Runner(), s.root).state()
    ),
    "failover-web1.json": Format(
        "failover-VM.json", ".kvmha/failover-web1.json", lambda s: marks.read_proofs(s.spec)["web1"]
    ),
    "host-ha-host1.json": Format(
        "host-NODE.json",
        ".kvmha/host-ha-host1.json",
        lambda s: offers.gather(Runner(), s.spec, s.vm, "")["ha-host1"],
    ),
    "task.json": Format(
        "../.tasks/VM@KIND.json",
        ".tasks/web1@merge.json",
        lambda s: tasks.latest(str(s.folder), "merge"),
    ),
    "disks.json": of_vm("disks.json", lambda s: vm_disks._read_record(s.spec, s.vm)),
    ".moving.json": of_vm(".moving.json", lambda s: moves.begun(s.spec, s.vm)),
    ".relocation.json": of_vm(".relocation.json", lambda s: folders.begun(str(s.folder))),
    ".adopting.json": of_vm(".adopting.json", lambda s: Transfer(Runner(), str(s.folder)).begun()),
    ".rename.json": of_vm(".rename.json", lambda s: vms_names.read(s.folder)),
    ".snapshots.json": of_vm(".snapshots.json", lambda s: catalogues.read(s.spec, s.vm)),
    ".backups.json": of_vm(".backups.json", lambda s: vm_backups.history(s.spec, s.vm)),
    ".changes.json": of_vm(".changes.json", lambda s: changes.read(s.folder)),
    ".restore.json": of_vm(".restore.json", lambda s: read_record(s.folder)),
    ".clone.json": of_vm(".clone.json", lambda s: clones.read_record(s.folder)),
    "usage.json": Format(
        "/run/kvmha/usage.json", "usage.json", lambda s: usage.read_record(s.root / "usage.json")
    ),
    "import.json": of_vm("import.json", lambda s: importing._read(s.folder)),
    "manifest.json": Format(
        "manifest.json",
        f"{VM_BACKUP}/manifest.json",
        lambda s: vm_backups.manifest(s.root, VM_BACKUP),
    ),
}
RETIRED = {"memory.json": ("/stalls", "/lost", "/quorate_at")}  # keys of a cache
FILES = {f"{path.parent.name}/{path.name}": path for path in sorted(STORED.glob("*/*.json"))}
SAMPLES = {path.name: path.read_text() for path in FILES.values()}


@pytest.fixture(autouse=True)
def warnings_only_to_caplog(caplog, monkeypatch):
    """Salt's handler would keep them, and print them when pytest has ended."""
    monkeypatch.setattr(records.log, "propagate", False)
    monkeypatch.setattr(records.log, "handlers", [caplog.handler])


@pytest.fixture
def site(tmp_path, example, changed, monkeypatch):
    monkeypatch.setattr(host, "mounts", lambda: {str(tmp_path): {"type": "ocfs2"}})
    monkeypatch.setattr(marks.answers, "before_reading", lambda *_: None)
    return Site(tmp_path, changed(example("lab"), {"storage.filesystems[0].mount": str(tmp_path)}))


def opened(site, name, text):
    files.write(site.root / FORMATS[name].path, text)
    return FORMATS[name].open(site)


def lost(stored, read, place=""):
    """Return the places in ``stored`` whose values are not in ``read``."""
    if isinstance(stored, dict) and isinstance(read, dict):
        pairs = [(key, value, read.get(key, "missing")) for key, value in stored.items()]
    elif isinstance(stored, list) and isinstance(read, list) and len(stored) == len(read):
        pairs = zip(range(len(read)), stored, read, strict=True)
    else:
        return [] if stored == read else [place]
    return [found for key, old, new in pairs for found in lost(old, new, f"{place}/{key}")]


@pytest.mark.parametrize("file", FILES)
def test_a_file_of_a_release_opens_with_all_its_values(site, file):
    name, text = FILES[file].name, FILES[file].read_text()
    record = opened(site, name, text)
    assert {*lost(json.loads(text), to_dict(record))} <= {"/version", *RETIRED.get(name, ())}
    assert opened(site, name, records.text_of(record)) == record
    assert records.version_of(record) == ROWS[FORMATS[name].row][0]


def test_the_next_release_can_write_a_sample_of_each_format(tmp_path):
    argv = [sys.executable, "-m", "tests.cases.stored.write", str(tmp_path)]
    subprocess.run(argv, cwd=ROOT, env=os.environ | {"PYTHONPATH": "_utils"}, check=True)
    assert {path.name for path in tmp_path.iterdir()} == {*FORMATS, "note", "web1.xml"}


def variants(text):
    data = json.loads(text)
    newer = (data if isinstance(data, dict) else {"minions": data}) | {"version": 2}
    yield json.dumps(newer), "was written by a newer kvmha"
    for damaged in ("", "\n", text[: len(text) // 2], "\0" * len(text), "null", "7", "[" * 3000):
        yield damaged, "is damaged"
    if isinstance(data, dict):
        yield "[]", "is damaged"
        yield json.dumps({key: [[7]] for key in data}), "is damaged"


@pytest.mark.parametrize("name", FORMATS)
def test_a_newer_or_damaged_file_is_treated_as_the_page_says(site, name, caplog):
    path, is_error = site.root / FORMATS[name].path, ROWS[FORMATS[name].row][1].startswith("error")
    for text, words in variants(SAMPLES[name]):
        caplog.clear()
        if is_error:
            with pytest.raises(KvmhaError, match=re.escape(f"{path} {words}")) as caught:
                opened(site, name, text)
            assert caught.value.hint
        else:
            assert not opened(site, name, text)
            assert f"{path} {words}" in caplog.text


@pytest.mark.parametrize("name", ["stop.json", ".moving.json", "disks.json", ".snapshots.json"])
@pytest.mark.parametrize("text", ["{}", '{"version": 1}', '{"version": "2"}', '{"version": 0}'])
def test_a_record_without_content_is_not_nothing_in_progress(site, name, text):
    with pytest.raises(KvmhaError, match="is damaged"):
        opened(site, name, text)


@pytest.mark.parametrize(
    "name", [".moving.json", "disks.json", ".backups.json", "ledger.json", "deleted_vms.json"]
)
def test_the_command_in_the_hint_ends_the_error(site, name):
    with pytest.raises(KvmhaError) as caught:
        opened(site, name, "{")
    subprocess.run(["sh", "-c", caught.value.hint.rpartition(": ")[2]], check=True)
    assert FORMATS[name].open(site) != opened(site, name, SAMPLES[name])


def test_a_node_or_vm_may_have_the_name_version(site):
    for name, entry in (("ledger.json", {"node": "version"}), ("deleted_vms.json", 1798000000.0)):
        assert list(opened(site, name, json.dumps({"version": entry}))) == ["version"]


@pytest.mark.parametrize("file", [file for file in FILES if file.endswith("/backup.json")])
def test_a_backup_of_a_release_is_decrypted(site, file):
    opened(site, "backup.json", FILES[file].read_text())
    assert backups(site).load(BACKUP) == {"corosync.conf/ha-host1": "totem {\n}\n"}


@pytest.mark.parametrize("text", ["", "{", '{"version": 2}'])
def test_a_node_heals_whatever_its_state_file_holds(tmp_path, text):
    class WithoutSystemd(Runner):
        def run(self, argv, **options):
            return super().run(["true"] if argv[0] == "systemctl" else argv, **options)

    made = Made("isolate", {}, {}, (Piece("isolate", f"touch {tmp_path}/whole\n"),))
    DeadMan(Runner(), tmp_path).add(State("partition3", 0.0, "none"), made)
    (tmp_path / "state.json").write_text(text)
    assert str(tmp_path / "state.json") in faults.heal(WithoutSystemd(), "", tmp_path)["said"]
    assert (tmp_path / "whole").exists()
    assert faults.status(WithoutSystemd(), tmp_path)["drill"] == ""


@pytest.fixture
def disk(tmp_path):
    """Return a function that puts a note on a disk, so many bytes before its end."""

    def with_note(note, before_end=MIB):
        (tmp_path / "disk").write_bytes(bytes(4 * MIB - before_end) + note.ljust(before_end, b"\0"))
        return str(tmp_path / "disk")

    return with_note


def test_the_notes_of_the_releases(disk):
    for release in {*RELEASES} - {"6571236"}:
        path = disk((STORED / release / "note").read_bytes())
        assert blockdev.read_note(path) == Note("of cluster alpha", "0123456789ab")
    path = disk((STORED / "6571236/note").read_bytes(), before_end=4096)
    assert blockdev.read_note(path) == NO_NOTE and not blockdev.is_blank(path)


def test_a_newer_or_damaged_note_is_named_and_its_hint_erases_it(disk):
    note = (STORED / "71ad376a/note").read_text().removeprefix("kvmha: ")
    for text, words in variants(note):
        path = disk(blockdev.NOTE_PREFIX + f"{text}\n".encode())
        with pytest.raises(KvmhaError, match=f"note on {path} {words}") as caught:
            blockdev.read_note(path)
    subprocess.run(["sh", "-c", caught.value.hint.partition(": ")[2]], check=True)
    assert Path(path).read_bytes() == bytes(4 * MIB)


@pytest.mark.parametrize("release", RELEASES)
def test_the_domain_of_a_release_needs_no_restart(release):
    text = (STORED / release / "web1.xml").read_text()
    spec = load(json.loads((STORED / release / "monitoring.json").read_text())["spec"])
    images = {disk.file: Image(disk.format or "raw", disk.size) for disk in spec.vms[0].disks}
    todo = domain.plan(spec, spec.vms[0], domain.Observed("ocfs2", True, text, images=images))
    assert todo.disruption is Disruption.NONE, todo.text()
    assert "disk[hda]" in merge.owned(domain_format.parse(text))
    with pytest.raises(KvmhaError, match=r"web1\.xml was written by a newer kvmha"):
        domain_format.parse(text.replace("domain:1", "domain:2"), where="web1.xml")


def sources():
    return {
        str(path.relative_to(ROOT)).removeprefix("_utils/kvmha/"): path.read_text(encoding="utf-8")
        for folder in ("_utils", "_modules", "_runners", "_states", "_pillar", "_executors")
        for path in (ROOT / folder).rglob("*.py")
    }


def test_the_page_has_each_file_and_namespace_of_the_code_and_no_other():
    code = "\n".join(sources().values())
    patterns = {
        re.sub(r"\{.*?\}", "*", name).rpartition("/")[2]
        for name in re.findall(r'"([^"\s]+\.json|urn:kvmha:\w+:\d+)"', code)
    } - {"*Z.json", "adaptive-card.json"}  # the latter ends a URL
    listed = {row.rpartition("/")[2] for row in ROWS if re.search(r"\.json$|^urn:", row)}
    assert not [pattern for pattern in patterns if not fnmatch.filter(listed, pattern)]
    known = {name for pattern in patterns - {"*.json"} for name in fnmatch.filter(listed, pattern)}
    assert listed - known == {"CLUSTER.json", "ID.json", "TIME.json"}


def test_the_page_has_each_conversion_and_no_other():
    section = PAGE.partition("## Conversions")[2].partition("\n## ")[0]
    modules = {path.stem for path in (ROOT / "_utils/kvmha/upgrades").glob("[a-z]*")}
    assert set(re.findall(r"^\| `(\w+)`", section, re.MULTILINE)) == modules


def test_each_json_file_on_the_page_has_test_data():
    like_others = {"former.json", "/run/kvmha/drill/healed.json"}
    listed = {row for row in ROWS if row.endswith(".json")} - like_others
    assert listed == {FORMATS[name].row for name in SAMPLES}


def test_nothing_else_reads_json_but_from_programs_and_sealed_data():
    readers = {name for name, text in sources().items() if "json.load" in text}
    assert readers <= {
        "jobs/deployed.py",  # the pillar in a sealed backup
        "operations/cli/shared_overview.py",  # the output of kvmha overview
        "core/records.py",
        "_pillar/kvmha_pillar.py",  # runs without the library
        *(
            "operations/config_backup/objects.py",
            "jobs/salt_adapter/seal.py",
            "operations/status/deleted.py",
        ),
        *(
            "stack/disks/blockdev.py",
            "stack/host/link_speed.py",
            "operations/cluster/first_pillar/on_node.py",
            "stack/storage/lvm/format_report.py",
        ),
        *(
            "stack/migration/running.py",
            "stack/storage/growth/format.py",
            "stack/vms/files/images.py",
        ),
        *("operations/vm/adoption/transfer.py", "stack/vms/files/guard/guard.py"),
    }
