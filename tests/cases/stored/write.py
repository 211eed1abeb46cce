"""Have a release write its files into the directory of its name: ``python write.py COMMIT``.

The release's own code is taken from Git. Only the place changes: each file that it writes lands
here under its last name. ``master.pem`` is a key that was made for these backups alone.
"""

from __future__ import annotations

import importlib
import subprocess
import sys
import tempfile
from pathlib import Path

import yaml

HERE = Path(__file__).parent
LUN = "/dev/disk/by-id/scsi-36001405aa11bb22cc33dd44ee55ff665"
OLD, NEW = "/srv/vmstore/web1/disk0.raw", "/srv/fast/web1/disk0.raw"
TIME = 1_798_000_000.0
KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGb0uZ1Jd0m0a9q1m8m5bq0cZ4m3m0b9n6r2o7t1u5v3"
SSH = {"ha-host1": {"key": KEY, "host_keys": [KEY]}}


def library(*names):
    """Return the first of these modules that the release has."""
    for name in names[:-1]:
        try:
            return importlib.import_module(f"kvmha.{name}")
        except ModuleNotFoundError:
            continue
    return importlib.import_module(f"kvmha.{names[-1]}")


class Release:
    def __init__(self, commit, tree):
        self.tree, self.out = tree, HERE / commit
        self.out.mkdir(exist_ok=True)
        for old in self.out.iterdir():
            old.unlink()
        files = library("tools.files", "core.files")
        files.write, files.read = self.write, self.read
        self.document = self.example("lab")
        self.load = library("pillar.loader", "spec.load").load
        self.spec = self.load(self.document)
        self.vm = self.spec.vms[0]

    def example(self, name):
        return yaml.safe_load((self.tree / f"pillar/examples/{name}.sls").read_text())["kvmha"]

    def write(self, path, text, **_):
        name = Path(path).name
        name = {"drills": "drill.json", "backups": "backup.json", "outbox": "message.json"}.get(
            Path(path).parent.name, name
        )
        (self.out / name).write_bytes(text.encode() if isinstance(text, str) else text)

    def read(self, path):
        path = self.out / Path(path).name
        return path.read_text() if path.exists() else None

    def disk(self):
        path = self.tree / "disk"
        path.write_bytes(bytes(4 << 20))
        return path

    def master(self):
        module = library("master.system_salt", "salt_adapter.system_salt_master")
        opts = {"__role": "master", "id": "master", "conf_file": str(self.tree / "etc/master")}
        return module.Master(opts, {"kvmha": self.document})


def unit_arguments(release) -> tuple[str, ...]:
    """Return the Python and the library, for a release whose units name them."""
    return () if any(release.tree.rglob("desired_runtime.py")) else ("python3", "lib")


def of_all(release):
    spec = release.load(release.example("vm_disks"))
    vm = next(vm for vm in spec.vms if vm.disks[0].device == LUN)
    disks = library("tools.vm_disks", "vms.system_disks")
    disks._note(spec, vm, vm.disks[0], "finished")
    disks.note_install(spec, vm, "finished")

    history = library("view.ledger", "health.fencing_history", "observing.facts.fencing_history")
    kind = getattr(history, "NodeFencing", None) or history.Proof
    fenced = kind("ha-host2", ("sbd",), TIME, "reboot", "ha-host1", proven={"sbd": TIME})
    ledger = library(
        "tools.ledger", "health.system_fencing_history", "observing.views.system_fencing_history"
    )
    ledger.write(release.tree / "ledger.json", {"ha-host2": fenced})

    result = library("proof", "health.failover_result", "observing.facts.failover_result")
    kind = getattr(result, "FailoverResult", None) or result.Proof
    proof = kind("ha-host1", "ha-host2", 31.0, 4.0, 20.0, 7.0, result.fingerprint(release.spec))
    marks = library("tools.marks", "storage.system_marks")
    marks._proof = lambda _, name: Path(f"failover-{name}.json")
    marks._proofs = lambda *_: {"web1": "failover-web1.json"}
    marks.write_proof(release.spec, "web1", vars(proof))

    record = importlib.import_module("tests.support.drill_records").interrupted()
    library("tools.drill_records", "drills.system_records").write(Path("drills"), record)

    faults = library("tools.faults.dead_man", "drills.faults.system_dead_man")
    made = faults.Made("isolate", {}, {"table": "kvmha"}, (faults.Piece("isolate", "true\n"),))
    state = faults.State("partition3", 912.5, "kvmha-drill-heal-31250", (made,))
    faults.DeadMan(None, release.tree)._write_state(state)

    monitoring = library("build.monitoring", "monitoring.desired")
    document = release.document | {"monitoring": {"metrics": True}}
    platform = library("platforms", "host.platforms").DEBIAN
    here = monitoring.Here(
        release.load(document), document, platform, "ha-host1", *unit_arguments(release)
    )
    release.write(monitoring.CONFIG, monitoring.files(here)[monitoring.CONFIG])

    domain = library("build.domain", "vms.domain.desired")
    render = library("documents.domain", "vms.domain.format").render
    release.write("web1.xml", render(domain.build(release.spec, release.vm)))


def only_6571236(release):
    module, plan = importlib.import_module("_modules.kvmha_migration"), library("plan")
    todo = plan.Plan((plan.Change(plan.Action.CREATE, "master:ssh", None, "key"),))
    module.__opts__ = {"conf_file": str(release.tree / "etc/master")}
    module._keys = lambda *_: (todo, SSH)
    module.keys_apply.__wrapped__(release.document)

    disk = release.disk()
    library("tools.blockdev").write_note(str(disk), "disk of web1")
    release.write("note", disk.read_bytes()[-4096:].rstrip(b"\0"))


def since_71ad376a(release):
    master, spec, plan = release.master(), release.spec, library("core.plan")
    todo = plan.Plan((plan.Change(plan.Action.CREATE, "master:ssh", None, "key"),))
    library("deployment.system_members", "salt_adapter.system_members").apply(
        release.tree / "etc", spec, todo
    )
    migration = library("master.system_migration", "migration.system_master")
    migration._plan = lambda *_: (todo, SSH)
    migration.apply(master)

    wide = library("master.system_cluster_wide", "operations.cluster_wide.system_master")
    stop = wide._Stop(TIME, ("dlm:protocol",), ("web1",), "cluster alpha", "pillar:1")
    master.keep(spec, "stop.json", library("core.serialize").to_dict(stop))
    master.keep(spec, wide._TIMES, {stop.kind: 142})
    master.keep(spec, "retired_ids.json", {"4": "ha-host4"})
    drift = library("master.system_drift", "status.system_drift", "observing.views.system_drift")
    drift.note_deployment(master)
    master.keep(spec, drift._SEEN, {"~ corosync.conf:totem.token": "2026-12-23T04:26:40Z"})

    keys = library("backup.system_seal", "config_backup.system_seal").Keys.of_master(
        {"pki_dir": str(HERE)}
    )
    store = library("backup.system_store", "config_backup.system_store").Store(
        master.folder_of(spec) / "backups", keys
    )
    store.add({"corosync.conf/ha-host1": "totem {\n}\n"}, "before a deployment", None)

    blockdev = library("disks.system_blockdev", "disks.system")
    note = library("core.consent").Note("of cluster alpha", "0123456789ab")
    release.write("note", blockdev._page(str(release.disk()), note).rstrip(b"\0"))
    killed_move(release)


def killed_move(release):
    """The run ends right after it has written the record."""

    class Unpaused:
        def is_paused(self, _):
            return False

    def write_and_end(*args):
        release.write(*args)
        raise SystemExit

    moves = library("vms.system_move")
    block = moves.Block("vda", OLD, 1 << 30)
    moves._mount_of, moves.refuse_unfit = lambda *_: "/srv/fast", lambda *_: None
    moves.files.write = write_and_end
    given = {"new": NEW, "on_percent": None}
    if hasattr(moves, "Copy"):
        given = {"copy": moves.Copy(None, None, NEW, "raw"), "task": moves.Task}
    try:
        moves.move(Unpaused(), release.spec, release.vm, block, **given, runner=None)
    except SystemExit:
        moves.files.write = release.write


def since_2c047a10(release):
    spec, vm, records = release.spec, release.vm, library("core.records")
    release.master().keep(spec, "deleted_vms.json", {"old1": int(TIME)})

    offers = library("vms.domain.system_offers")
    offers.ask = lambda _: offers.Offer(["pc-q35-7.2"], {"kvm": ["Westmere"]})
    offers.host.type_at, offers.answers.require = lambda _: "ocfs2", lambda *_: None
    offers.record(None, spec, "ha-host1")

    snapshots = library("vms.snapshots.format_catalogue")
    catalogue = snapshots.Catalogue((snapshots.Saved("before-update", 1, TIME),))
    library("vms.snapshots.system_catalogue").write(spec, vm, catalogue)

    kinds, store = (
        library("vm_backup.format_records"),
        library("vm_backup.system_store", "vm_backup.store.system"),
    )
    name, disk = "20261223T042640Z", kinds.SavedDisk("vda", 1 << 30, "raw")
    store.record_attempt(spec, vm, kinds.BACKUP, kinds.Attempt(TIME, name))
    store.write(Path(store.MANIFEST), kinds.Manifest("alpha", "web1", name, TIME, (disk,), {}))
    timer = library("vm_backup.desired")
    texts = timer.files(release.document, "ha-host1", *unit_arguments(release))
    release.write(timer.TIMER.config, texts[timer.TIMER.config])

    imports = library("operations.vm_import.system_node")
    imports._write(Path("web1"), imports.Record("/srv/import/web1.ova", "0123456789ab"))
    restore = library("operations.vm_restore.system_survey", "vm_backup.restore.system_survey")
    release.write(restore.record_path(Path()), records.text_of(restore.Record(starts=True)))

    desired, outbox = library("notifications.desired"), library("notifications.system_outbox")
    recipients = desired.Notifications(webhook="hook")
    settings = desired.Settings("alpha", "ha-host1", recipients, {"hook": "https://example.com/"})
    release.write(
        desired.SETTINGS, desired.files(settings, *unit_arguments(release))[desired.SETTINGS]
    )
    outbox.store(outbox.compose(settings, "fenced", "ha-host2 was fenced.", "webhook"), Path("/"))
    watcher = library("notifications.system_watcher")
    if hasattr(watcher, "Watcher"):
        watcher.observe = lambda _: (watcher.pacemaker.crm_mon.NOT_RUNNING, "")
        watcher.Watcher(None, Path("/"), ()).watch()
    else:
        watcher.observe = lambda _: None
        watcher.watch(None, Path("/"))


def since_a41c84b5(release):
    master, records = release.master(), library("core.records")
    excused = library("jobs.run_record").Excused("patch", "pillar:1", TIME, ("vm-web1",))
    master.keep(release.spec, "excused.json", excused)
    shutdown = library("operations.shutdown.system_master")
    master.keep(release.spec, shutdown.ABSENT, shutdown.Absent(("ha-host2",)))

    task = library("vms.tasks.record").Record("web1", "merge", "ha-host1", TIME, "one", "done")
    release.write("task.json", records.text_of(task))
    changes = library("vm_backup.take.system_changes")
    saved = changes.Saved("kvmha-20261223T042640Z", {"vda 8388608": ((0, 65536),)})
    release.write(changes._FILE, records.text_of(saved))
    library("vms.system_folder").Copier("/srv/vmstore/web1", "/srv/vms/web1", ()).record(
        ["web1.xml"]
    )


WRITERS = {
    "6571236": (of_all, only_6571236),
    "71ad376a": (of_all, since_71ad376a),
    "2c047a10": (of_all, since_71ad376a, since_2c047a10),
    "a41c84b5": (of_all, since_71ad376a, since_2c047a10, since_a41c84b5),
}


def main(commit):
    with tempfile.TemporaryDirectory() as folder:
        archive = subprocess.check_output(["git", "-C", HERE.parents[2], "archive", commit])
        subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
        sys.path[:0] = [f"{folder}/_utils", folder]
        release = Release(commit, Path(folder))
        assert sys.modules["kvmha"].__file__.startswith(folder)
        for writer in WRITERS[commit]:
            writer(release)


if __name__ == "__main__":
    main(sys.argv[1])
