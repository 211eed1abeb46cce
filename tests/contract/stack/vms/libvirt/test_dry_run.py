"""A real libvirtd decides which XML is written, and which VM may be stopped for a restart."""

from __future__ import annotations

import os
import re
import signal
from dataclasses import replace
from pathlib import Path

import pytest

from benchmarks.vms_inside import document
from kvmha.core import files
from kvmha.core.errors import CommandFailed, KvmhaError, Refused
from kvmha.core.memo import query_cache
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.core.serialize import from_dict, to_dict
from kvmha.model.cluster import xml_path
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.operations.config_backup import restore as config_restore
from kvmha.operations.config_backup.reading import NodeConfig
from kvmha.operations.vm.migration.starts import failing_failovers
from kvmha.operations.vm.restore import on_node as restore
from kvmha.operations.vm.restore.survey import Request
from kvmha.operations.vm.snapshot import on_node as snapshots
from kvmha.stack.host import format_fstab
from kvmha.stack.migration.offers import Offer
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pillar import load
from kvmha.stack.storage import answers
from kvmha.stack.vms.actions.definition import definition
from kvmha.stack.vms.actions.snapshots.machine import Machine
from kvmha.stack.vms.domain import desired
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.libvirt import binding
from kvmha.stack.vms.libvirt.client import BINDING, VIRSH, Libvirt
from kvmha.stack.vms.libvirt.dry_run import refusal, refusals
from tests.contract.stack.vms.domain.test_desired import CASES, definable
from tests.support.observed import observed
from tests.support.real import saved_vms
from tests.support.real.libvirtd import QEMU_CONF, private
from tests.support.real.saved_vms import MINION

DOMAIN = """<domain type='qemu'><name>probe</name><memory unit='MiB'>32</memory>{top}
<os><type machine='{machine}'>hvm</type><boot dev='hd'/></os>
<devices>{devices}</devices></domain>"""
CARD = "<interface type='bridge'><source bridge='absent'/>{}</interface>"
DISK = "<disk type='{}'>{}<target dev='sda' bus='sata'/></disk>"
SECRET = "<encryption format='luks'><secret type='passphrase' usage='absent'/></encryption>"
ABSENT_DEVICES = [
    DISK.format("file", "<source file='/absent'/>"),
    DISK.format("block", "<source dev='/dev/absent'/>"),
    DISK.format("volume", "<source pool='absent' volume='a'/>"),
    DISK.format("file", f"<source file='/absent'>{SECRET}</source>"),
    CARD.format(""),
    "<interface type='network'><source network='absent'/></interface>",
    "<interface type='hostdev'><source><address type='pci' bus='9' slot='1'/></source></interface>",
    "<hostdev type='pci'><source><address bus='9' slot='1'/></source></hostdev>",
    "<hostdev type='usb'><source><vendor id='0x1050'/><product id='0x0407'/></source></hostdev>",
    "<tpm><backend type='passthrough'><device path='/dev/tpm9'/></backend></tpm>",
    "<graphics type='vnc'><listen type='network' network='absent'/></graphics>",
]
ABSENT_MEMORY = (
    "<memoryBacking><hugepages/></memoryBacking><numatune><memory nodeset='9'/></numatune>"
)
BOOT_ORDER = {"devices": {"disks": [{"target": {"dev": "vda"}, "boot": {"order": 1}}]}}
BOTH_ORDERS = BOOT_ORDER | {"os": {"boot": ["cdrom", "hd"]}}
CONFLICT = "per-device boot elements cannot be used together with os/boot elements"


def root_of(devices="", top="", machine="q35"):
    return domain.parse(DOMAIN.format(devices=devices, top=top, machine=machine))


@pytest.fixture(scope="module")
def daemon(tmp_path_factory):
    folder = tmp_path_factory.mktemp("starts")
    # With this variable, a use of freed memory ends the daemon each time.
    with private(folder, QEMU_CONF, "ip link set lo up; export MALLOC_PERTURB_=165") as uri:
        Runner().run(["virsh", "-c", uri, "capabilities"], timeout=300)
        yield uri, int((folder / "pid").read_text()), folder / "log"


@pytest.fixture(params=[BINDING, VIRSH])
def libvirt(daemon, request):
    return Libvirt(Runner(), daemon[0], request.param)


def test_what_does_not_exist_yet_is_no_reason_and_hides_none(libvirt):
    good = {it: root_of(it, ABSENT_MEMORY) for it in ABSENT_DEVICES}
    bad = {f"bad {it}": root_of(it + CARD.format("<boot order='1'/>")) for it in ABSENT_DEVICES}
    expected = dict.fromkeys(bad, f"unsupported configuration: {CONFLICT}")
    assert (
        refusals(libvirt, dict(sorted((bad | good).items(), key=lambda it: len(it[0])))) == expected
    )
    assert libvirt._runner.started <= 2
    assert "machine type 'pc-i440fx-0.3'" in refusal(libvirt, root_of(machine="pc-i440fx-0.3"))


def test_qemu_decides_on_the_model_of_a_card(libvirt, monkeypatch):
    models = ("virtio", "virtio-transitional", "E1000", "e1000-82540em", "e1000x", "virtio2")
    roots = {it: root_of(CARD.format(f"<model type='{it}'/>")) for it in models}
    assert refusals(libvirt, roots).keys() == {"e1000x", "virtio2"}
    assert libvirt._runner.started <= 3
    monkeypatch.setattr(libvirt, "qemu_devices", lambda _: Runner().run(["false"]))
    assert not refusals(libvirt, roots)


def test_real_domains_are_refused_only_if_they_cannot_be_defined(daemon):
    libvirt, undefinable = Libvirt(Runner(), daemon[0], BINDING), set()
    texts = {it.name: definable((it / "domain.xml").read_text()) for it in CASES.iterdir()}
    roots = {name: domain.parse(text) for name, text in texts.items() if "x86_64" in text}
    refused = refusals(libvirt, roots)
    for name, root in roots.items():
        try:
            libvirt.define(texts[name])
        except CommandFailed:
            undefinable.add(name)
        else:
            Runner().run(["virsh", "-c", daemon[0], "undefine", "--nvram", root.findtext("name")])
    assert not {name: it for name, it in refused.items() if name not in undefinable}
    assert refused and roots.keys() - undefinable


def test_the_question_leaves_no_trace_beside_a_running_domain_of_that_name(libvirt, daemon):
    _, pid, log = daemon

    def next_link() -> int:
        script = "ip link add probe type bridge; ip -o link show probe; ip link del probe"
        printed = Runner().run(["nsenter", "-n", "-t", str(pid), "sh", "-c", script]).stdout
        return int(printed.partition(":")[0])

    def traces():
        tops = (Path(f"/proc/{pid}/root", it, "libvirt") for it in ("etc", "run", "var/lib"))
        paths = {path: path.lstat().st_mtime_ns for top in tops for path in top.rglob("*")}
        return paths, libvirt.xml("probe"), log.read_text()

    libvirt.create(domain.render(root_of()))
    try:
        uuid = domain.parse(libvirt.xml("probe")).findtext("uuid")
        link, before = next_link(), traces()
        assert not refusal(libvirt, root_of(CARD.format(""), f"<uuid>{uuid}</uuid>"))
        assert traces() == before
        assert next_link() == link + 1, "a tap device has existed for a moment"
    finally:
        libvirt.destroy("probe")
    assert "probe" not in libvirt.domains()


@pytest.mark.parametrize("way", [BINDING, VIRSH])
def test_a_daemon_that_is_off_refuses_nothing(way, tmp_path):
    off = Libvirt(Runner(), f"qemu:///system?socket={tmp_path}/none", way)
    assert not refusal(off, root_of()) and not refusals(off, {"a": root_of(), "b": root_of()})


def test_a_daemon_that_hangs_accepts_nothing(daemon, monkeypatch):
    monkeypatch.setattr(binding, "TIMEOUT", 0.3)
    os.kill(daemon[1], signal.SIGSTOP)
    try:
        with pytest.raises(CommandFailed, match="timed out"):
            refusal(Libvirt(Runner(), daemon[0], BINDING), root_of())
    finally:
        os.kill(daemon[1], signal.SIGCONT)


class Site:
    """The VM app1 on ha-host1. One libvirtd answers for all hosts."""

    def __init__(self, uri, mount):
        self.uri, self.runner, self.data = uri, Runner(), document(0, str(mount))
        self.libvirt, self.xml = Libvirt(self.runner, uri, VIRSH), mount / "app1/app1.xml"

    def edit(self, **keys):
        vm = {"name": "app1", "memory": "64MiB", "type": "qemu"}
        vm["disks"] = [{"file": "os.raw", "size": "1MiB"}]
        self.spec = load(self.data | {"vms": [vm | keys]})
        return self.runner, MINION, self.spec, self.spec.vms[0]

    def plan(self, **keys):
        return definition.plan(*self.edit(**keys), live=False)

    def deploy(self, **keys):
        return definition.apply(*self.edit(**keys), None, live=False)

    def start(self):
        self.runner.run(["virsh", "-c", self.uri, "create", "--paused", str(self.xml)], timeout=300)

    def spoil(self, pattern, text):
        self.xml.write_text(re.sub(pattern, text, self.xml.read_text()))

    def here(self, node="ha-host1"):
        return NodeContext(self.runner, self.spec, node, uri=self.uri)

    def try_each(self, nodes, function, question):
        offers = {it: from_dict(Offer, to_dict(function(self.here(it), question))) for it in nodes}
        return offers | {it: replace(offers[it], other_disks={}) for it in nodes[1:]}

    def status(self, silent=""):
        names = tuple(node.name for node in self.spec.nodes)
        seen = {"corosync": True, "quorate": True, "members": names}
        first = observed(names[0], **seen, domains={"app1": "running"})
        snapshot = Snapshot(0, (first, *(observed(it, **seen) for it in names[1:] if it != silent)))
        return {it.code: str(it) for it in failing_failovers(self, self.spec, snapshot, ["app1"])}


@pytest.fixture
def site(daemon, tmp_path, monkeypatch):
    site = Site(daemon[0], tmp_path)
    table = {str(tmp_path): {"device": "none", "type": "ocfs2"}}
    monkeypatch.setattr(format_fstab, "mounts", lambda _text: table)
    monkeypatch.setattr(definition.definition_offers, "SYSTEM", site.uri)
    monkeypatch.setattr(desired, "QEMU_LOGS", str(tmp_path))
    for module in (definition, config_restore):
        monkeypatch.setattr(module, "Libvirt", lambda _runner: site.libvirt)
    yield site
    site.runner.run(["virsh", "-c", site.uri, "destroy", "app1"], ok=None)


def cd(path, **source):
    drive = {"type": "file", "device": "cdrom", "target": {"dev": "sdf", "bus": "sata"}}
    return {"devices": {"disks": [drive | {"source": {"file": str(path), **source}}]}}


def card(model):
    return {"devices": {"raw": [CARD.format(f"<model type='{model}'/>")]}}


def usb(vendor, product):
    device = {"type": "usb", "source": {"vendor": vendor, "product": product}}
    return {"devices": {"hostdevs": [device]}}


@pytest.mark.parametrize(
    ("keys", "reason"),
    [
        ({"domain": BOTH_ORDERS}, CONFLICT),
        ({"domain": BOTH_ORDERS, "avoid": ["ha-host1"]}, CONFLICT),
        ({"machine": "pc-q35-99.0"}, "does not support machine type"),
        ({"domain": {"cpu": {"model": "Pentium9"}}}, "CPU model Pentium9"),
        ({"domain": usb("1050", "0407")}, 'as "0x0407"'),
        ({"domain": cd("/srv/absent.iso")}, "there is no /srv/absent.iso"),
        ({"domain": {"os": {"kernel": "/boot/absent"}}}, "there is no /boot/absent"),
        ({"domain": card("e1000x")}, "card model e1000x"),
    ],
)
def test_refused_xml_replaces_none(site, keys, reason):
    site.deploy(domain=BOOT_ORDER)
    before = site.xml.read_text()
    for step in (site.plan, site.deploy):
        with pytest.raises(Refused, match=reason):
            step(**keys)
    assert site.xml.read_text() == before


def test_what_has_worked_is_not_refused(site):
    assert "1921 means 0x0781" in "".join(site.deploy(domain=usb(0x0781, 0x5567)).advice)
    assert site.deploy(machine="pc-q35-99.0", avoid=["ha-host1"])
    assert site.deploy(machine="pc-q35-99.0", vcpus=2), "no worse than before"


def test_a_file_is_not_missing_if_it_is_optional_or_may_yet_come(site):
    site.deploy()
    assert site.plan(domain=cd("/srv/absent.iso", more={"startupPolicy": "optional"}))
    disks = [{"file": name, "size": "1MiB"} for name in ("os.raw", "data.raw")]
    assert site.plan(disks=disks, seed={"user_data": "#cloud-config"})
    filesystems = site.data["storage"]["filesystems"]
    filesystems.append(
        filesystems[0] | {"name": "new", "mount": "/srv/new", "device": "/dev/mapper/new"}
    )
    assert site.plan(domain=cd("/srv/new/absent.iso"))
    params = {"device": "nas:/iso", "directory": "/srv/nas", "fstype": "nfs"}
    mount = {"id": "nas", "agent": "ocf:heartbeat:Filesystem", "params": params}
    site.data["cib"] = {"resources": [mount]}
    assert site.plan(domain=cd("/srv/nas/absent.iso"))


def test_a_host_that_the_vm_avoids_judges_only_shared_files(site, tmp_path):
    site.deploy()
    with pytest.raises(Refused, match="there is no"):
        site.plan(domain=cd(tmp_path / "absent.iso"), avoid=["ha-host1"])
    assert site.plan(domain=card("newer"), avoid=["ha-host1"])
    assert site.deploy(domain=cd("/srv/absent.iso"), avoid=["ha-host1"])
    assert site.deploy(domain=cd("/srv/absent.iso"), vcpus=2), "no worse than before"


def test_firmware_is_judged_once_the_packages_are_there(site):
    site.deploy()
    before, tpm = site.xml.read_text(), "<tpm><backend type='emulator' version='3.0'/></tpm>"
    assert site.plan(domain={"os": {"firmware": "efi"}, "devices": {"raw": [tpm]}})
    with pytest.raises(Refused, match="libvirt refuses"):
        site.deploy(domain={"devices": {"raw": [tpm]}})
    assert site.xml.read_text() == before


def test_a_new_vm_gets_no_files_and_holds_up_no_other(site):
    assert site.plan(os="windows")
    with pytest.raises(KvmhaError, match=CONFLICT) as raised:
        site.deploy(domain=BOTH_ORDERS)
    assert not isinstance(raised.value, Refused) and not site.xml.parent.exists()


def test_a_boot_order_for_another_drive_starts_and_can_be_undone(site, tmp_path):
    drive = {"type": "file", "device": "cdrom", "target": {"dev": "sdf", "bus": "sata"}}
    drive |= {"source": {"file": f"{tmp_path}/rescue.iso"}, "boot": {"order": 1}}
    disks = [{"target": {"dev": "vda"}, "boot": {"order": 2}}, drive]
    (tmp_path / "rescue.iso").write_bytes(bytes(2048))
    site.deploy(domain=BOOT_ORDER)
    site.deploy(domain={"devices": {"disks": disks}})
    site.start()
    assert domain.parse(site.libvirt.xml("app1")).xpath("//disk[boot/@order=1]/@device") == [
        "cdrom"
    ]
    site.deploy(domain=BOOT_ORDER)
    assert "rescue.iso" not in site.xml.read_text()


def test_of_300_vms_only_a_changed_one_costs_a_call(site, tmp_path):
    data = document(300, str(tmp_path))
    for vm in data["vms"]:
        vm |= {"type": "qemu", "disks": []}
    for vm in (spec := load(data)).vms:
        xml = desired.desired_xml(spec, vm, desired.Observed())
        files.write(xml_path(spec, vm), xml, mode=0o600)

    def changed_and_programs():
        spec = load(data)
        with query_cache():
            plans = [definition.plan(site.runner, MINION, spec, vm, live=False) for vm in spec.vms]
        return sum(map(bool, plans)), site.runner.started

    assert changed_and_programs() == (0, 0)
    data["vms"][7]["vcpus"] = 2
    assert changed_and_programs() == (1, 2), "the dry run, and the list of running domains"


def test_old_xml_from_a_backup_is_judged_too(site):
    site.deploy(domain=BOOT_ORDER, driver_disk="/srv/deleted.iso")
    saved = site.xml.read_text().replace("</os>", "<boot dev='hd'/></os>")
    with pytest.raises(Refused, match=CONFLICT):
        config_restore.plan(
            site.runner, NodeConfig(site.spec, "ha-host1", "/absent"), {"domain/app1": saved}
        )


def test_a_revert_or_restore_that_would_not_start_needs_a_stopped_vm(site, tmp_path, monkeypatch):
    monkeypatch.setattr(answers, "before_reading", lambda *_: None)
    monkeypatch.setattr(Machine, "running", lambda _: None)
    monkeypatch.setattr(Machine, "is_kept_stopped", lambda _: True)
    (backups := Path(f"{tmp_path}-backups")).mkdir()
    site.data["vm_backups"] = {"directory": str(backups)}
    site.deploy(domain=BOOT_ORDER)
    site.spoil("</os>", "<boot dev='hd'/></os>")
    stop = Change(Action.RUN, "vm:app1", None, "stop", Disruption.RESOURCE_RESTART)

    def check(module, name, preview):
        monkeypatch.setattr(module, name, lambda *_, **__: Plan((stop,)))
        with pytest.raises(Refused, match=f"{CONFLICT}.*stop_vm app1"):
            preview()
        monkeypatch.setattr(module, name, lambda *_, **__: Plan())
        assert CONFLICT in "".join(preview().notes)

    saved_vms.Site(site.data).back_up("app1", "20260101T000000Z")
    check(restore.stop, "plan", lambda: restore.preview(site.here(), Request("app1")).plan)
    snapshots.create(site.here(), "app1", "old")
    site.spoil("<boot dev=.hd./>", "")
    check(
        snapshots.vm_power, "plan_stop", lambda: snapshots.plan_revert(site.here(), "app1", "old")
    )


def test_the_status_names_a_vm_that_no_other_host_could_start(site):
    site.deploy(domain=BOOT_ORDER, driver_disk="/srv/deleted.iso")
    site.start()
    assert site.status() == {}, "the medium is optional"
    site.spoil("</os>", "<boot dev='hd'/></os>")
    assert re.search(f"on ha-host2, ha-host3: .*{CONFLICT}", site.status()["VM_STRANDED"])
    assert site.status(silent="ha-host3") == {}
    site.spoil("<boot dev='hd'/>", "")
    site.spoil(r"pc-q35-[\d.]+", "pc-q35-1.0")
    assert "machine to a newer type" in site.status()["VM_STRANDED"]
    site.deploy(domain=BOOT_ORDER, machine="pc-q35-7.2")
    assert site.status() == {}


def test_the_status_names_a_vm_that_runs_on_other_disks(site):
    site.deploy(disks=[{"file": name, "size": "1MiB"} for name in ("os.raw", "data.raw")])
    site.start()
    site.deploy()
    assert site.status() == {}, "a planned removal"
    site.xml.with_name("link.raw").symlink_to("os.raw")
    site.spoil("os.raw", "link.raw")
    assert site.status() == {}
    site.xml.with_name("copy.raw").touch()
    site.spoil("link.raw", "copy.raw")
    assert re.search(
        r"vda is \S+os.raw .* \S+copy.raw in its XML", site.status()["VM_DISKS_DIFFER"]
    )
