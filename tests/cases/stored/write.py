"""Have this checkout write one sample of each stored file: see docs/development/recipes.md.

They land in the directory of its version, or in the one given, each under its last name.
``master.pem`` is a key that was made for these backups alone.
"""

from __future__ import annotations

import sys
import tempfile
from pathlib import Path

import yaml

import kvmha
from kvmha.core import files, records
from kvmha.core.consent import Note
from kvmha.core.plan import Action, Change, Plan
from kvmha.jobs import deployed, excuses, fencing_ledger
from kvmha.jobs.backup_store import Store
from kvmha.jobs.salt_adapter import members
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.seal import Keys
from kvmha.observing.facts.fencing_history import NodeFencing
from kvmha.operations.acceptance import record as acceptance
from kvmha.operations.cli.completion import Names
from kvmha.operations.cluster.cluster_wide import on_master as cluster_wide
from kvmha.operations.cluster.shutdown.on_master import ABSENT, Absent
from kvmha.operations.drills import store as drills_store
from kvmha.operations.drills.faults import dead_man
from kvmha.operations.host.maintenance import way_back
from kvmha.operations.status import drift
from kvmha.operations.vm.adoption import transfer
from kvmha.operations.vm.clone import on_node as clones
from kvmha.operations.vm.importing import on_node as importing
from kvmha.operations.vm.migration import on_master as migration
from kvmha.operations.vm.restore import survey as restore
from kvmha.stack.disks import blockdev
from kvmha.stack.history.failover_result import FailoverResult, fingerprint
from kvmha.stack.host.platforms import DEBIAN
from kvmha.stack.monitoring import desired as monitoring
from kvmha.stack.notifications import desired as notifications
from kvmha.stack.notifications import outbox
from kvmha.stack.pacemaker.format_crm_mon import NOT_RUNNING
from kvmha.stack.pillar.loader import load
from kvmha.stack.services import network_wait
from kvmha.stack.storage import marks
from kvmha.stack.vm_backup import desired as backup_timer
from kvmha.stack.vm_backup import format_records as backup_records
from kvmha.stack.vm_backup.store import store as vm_backups
from kvmha.stack.vm_backup.take import changes
from kvmha.stack.vms.actions import moves
from kvmha.stack.vms.actions.definition import offers
from kvmha.stack.vms.actions.usage import usage
from kvmha.stack.vms.actions.usage.readings import Counters, Reading, Readings
from kvmha.stack.vms.domain import desired as domain
from kvmha.stack.vms.domain.format import render
from kvmha.stack.vms.files import catalogues, folders, names, vm_disks
from kvmha.stack.vms.files.format_catalogue import Catalogue, Saved
from kvmha.stack.vms.files.tasks.record import TaskRecord
from kvmha.unattended.watcher import watcher
from tests.support.drill_records import interrupted

HERE = Path(__file__).parent
LUN = "/dev/disk/by-id/scsi-36001405aa11bb22cc33dd44ee55ff665"
OLD, NEW = "/srv/vmstore/web1/disk0.raw", "/srv/fast/web1/disk0.raw"
TIME = 1_798_000_000.0
KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGb0uZ1Jd0m0a9q1m8m5bq0cZ4m3m0b9n6r2o7t1u5v3"
_BY_FOLDER = {"drills": "drill.json", "backups": "backup.json", "outbox": "message.json"}


def example(name):
    return yaml.safe_load((HERE.parents[2] / f"pillar/examples/{name}.sls").read_text())["kvmha"]


class Samples:
    """The example ``lab``, whose files are written to ``out`` instead of their usual places."""

    def __init__(self, out, scratch):
        self.out, self.scratch = out, scratch
        files.write, files.read = self.write, self.read
        self.document = example("lab")
        self.spec = load(self.document)
        self.vm = self.spec.vms[0]

    def write(self, path, text, **_):
        name = _BY_FOLDER.get(Path(path).parent.name, Path(path).name)
        (self.out / name).write_bytes(text.encode() if isinstance(text, str) else text)

    def read(self, path):
        path = self.out / Path(path).name
        return path.read_text() if path.exists() else None

    def record(self, path, record):
        self.write(path, records.text_of(record))


def of_the_master(samples):
    spec, etc = samples.spec, samples.scratch / "etc"
    opts = {"__role": "master", "id": "master", "conf_file": str(etc / "master")}
    opts["pki_dir"] = str(HERE)
    master = Master(opts, {"kvmha": samples.document})
    todo = Plan((Change(Action.CREATE, "master:ssh", None, "key"),))
    members.apply(etc, spec, todo)
    migration._plan = lambda *_: (todo, {"ha-host1": {"key": KEY, "host_keys": [KEY]}})
    migration.apply(master)
    deployed.note_deployment(master)
    stop = cluster_wide._Stop(TIME, ("dlm:protocol",), ("web1",), "cluster alpha", "pillar:1")
    check = acceptance.Result("fencing-ha-host1", "Fencing", "passed", downtimes={"web1": 31.0})
    denial = acceptance.Denial("virsh_t", "var_run_t", "file", "write")
    audits = {"ha-host1": acceptance.Audit("enforcing", (denial,))}
    kept = {
        "stop.json": stop,
        cluster_wide._TIMES: {stop.kind: 142},
        "retired_ids.json": {"4": "ha-host4"},
        drift._SEEN: {"~ corosync.conf:totem.token": "2026-12-23T04:26:40Z"},
        "deleted_vms.json": {"old1": int(TIME)},
        excuses.RECORD: excuses.Excused("patch", "pillar:1", TIME, ("vm-web1",)),
        way_back.RECORD: way_back.Evacuations({"ha-host2": way_back.Evacuation(("web1",), TIME)}),
        ABSENT: Absent(("ha-host2",)),
        "names.json": Names(("web1",), ("ha-host1",), ("ha-host1",)),
        acceptance.FILE: acceptance.AcceptanceRecord(
            "alpha",
            "pillar:1",
            kvmha.__version__,
            TIME,
            (check,),
            maintenance="ha-host2",
            audits=audits,
        ),
    }
    for name, record in kept.items():
        master.keep(spec, name, record)
    store = Store(master.folder_of(spec) / "backups", Keys.of_master({"pki_dir": str(HERE)}))
    store.add({"corosync.conf/ha-host1": "totem {\n}\n"}, "before a deployment", None)
    fenced = NodeFencing("ha-host2", ("sbd",), TIME, "reboot", "ha-host1", proven={"sbd": TIME})
    fencing_ledger.write(samples.scratch / "ledger.json", {"ha-host2": fenced})
    drills_store.write(Path("drills"), interrupted())


def of_a_host(samples):
    made = dead_man.Made("isolate", {}, {"table": "kvmha"}, (dead_man.Piece("isolate", "true\n"),))
    state = dead_man.State("partition3", 912.5, "kvmha-drill-heal-31250", (made,))
    dead_man.DeadMan(None, samples.scratch)._write_state(state)

    document = samples.document | {"monitoring": {"metrics": True}}
    here = monitoring.Here(load(document), document, DEBIAN, "ha-host1")
    samples.write(monitoring.CONFIG, monitoring.files(here)[monitoring.CONFIG])
    config = backup_timer.TIMER.config
    samples.write(config, backup_timer.files(samples.document, "ha-host1")[config])

    samples.record(network_wait._SETTINGS, network_wait._settings(samples.spec, "ha-host1"))

    recipients, hook = notifications.Notifications(webhook="hook"), {"hook": "https://example.com/"}
    settings = notifications.Settings("alpha", "ha-host1", recipients, hook)
    samples.write(notifications.SETTINGS, notifications.files(settings)[notifications.SETTINGS])
    outbox.store(outbox.compose(settings, "fenced", "ha-host2 was fenced.", "webhook"), Path("/"))
    watcher.observe = lambda _: (NOT_RUNNING, "")
    watcher.Watcher(None, samples.scratch, (), lambda: TIME).watch()

    reading = Reading(3.78, Counters(0.89, 9728, 4202496, 90, 0))
    samples.record(usage.RECORD, {"web1": Readings(4633604, last=reading)})


def of_the_storage(samples):
    spec, vm = samples.spec, samples.vm
    (disk := samples.scratch / "disk").write_bytes(bytes(4 << 20))
    note = Note("of cluster alpha", "0123456789ab")
    samples.write("note", blockdev._page(str(disk), note).rstrip(b"\0"))

    proof = FailoverResult("ha-host1", "ha-host2", 31.0, 4.0, 20.0, 7.0, fingerprint(spec))
    marks._proofs = lambda *_: {"web1": "failover-web1.json"}
    marks.write_proof(spec, "web1", vars(proof))

    offers.ask = lambda *_: offers.Offer(["pc-q35-7.2"], {"kvm": ["Westmere"]})
    offers.host.type_at = lambda _: "ocfs2"
    offers.answers.require = lambda *_: None
    offers.record(None, spec, "ha-host1")

    name, saved = "20261223T042640Z", backup_records.SavedDisk("vda", 1 << 30, "raw")
    vm_backups.record_attempt(spec, vm, backup_records.BACKUP, backup_records.Attempt(TIME, name))
    manifest = backup_records.Manifest("alpha", "web1", name, TIME, (saved,), {})
    vm_backups.write(Path(vm_backups.MANIFEST), manifest)


def of_a_vm(samples):
    samples.write("web1.xml", render(domain.build(samples.spec, samples.vm)))
    catalogues.write(samples.spec, samples.vm, Catalogue((Saved("before-update", 1, TIME),)))

    spec = load(example("vm_disks"))
    vm = next(vm for vm in spec.vms if vm.disks[0].device == LUN)
    vm_disks._note(spec, vm, vm.disks[0], "finished")
    vm_disks.note_install(spec, vm, "finished")

    importing._write(Path("web1"), importing.ImportRecord("/srv/import/web1.ova", "0123456789ab"))
    folders.Copier("/srv/vmstore/web1", "/srv/vms/web1", ()).record(["web1.xml"])
    copy = transfer.Copy("vda", "/var/lib/libvirt/images/web1.raw", OLD, 1 << 30, 1 << 20, False)
    entry = {"name": "web1", "memory": "1GiB", "disks": [{"file": "a.raw", "size": "1MiB"}]}
    begun = {
        ".moving.json": moves.Move("vda", OLD, NEW),
        restore.record_path(Path()): restore.RestoreRecord(starts=True),
        "task.json": TaskRecord("web1", "merge", "ha-host1", TIME, "one", "done"),
        changes._FILE: changes.Saved("kvmha-20261223T042640Z", {"vda 8388608": ((0, 65536),)}),
        transfer.RECORD: transfer.Begun((copy,), switches=True, pauses=True),
        names.RECORD: names.Rename("app1", "web1", ("app1",), ("/srv/vmstore",), True, True),
        ".clone.json": clones.CloneRecord("web0", "", TIME, entry),
    }
    for path, record in begun.items():
        samples.record(path, record)


def main(out):
    out.mkdir(exist_ok=True)
    for old in out.iterdir():
        old.unlink()
    with tempfile.TemporaryDirectory() as scratch:
        samples = Samples(out, Path(scratch))
        for writer in (of_the_master, of_a_host, of_the_storage, of_a_vm):
            writer(samples)


if __name__ == "__main__":
    main(Path(sys.argv[1]) if sys.argv[1:] else HERE / kvmha.__version__)
