"""The parsers to fuzz: how each is called, what must hold for its result, and its samples.

Samples are the files in ``tests/cases/parsers/NAME``, findings among them, and those of other cases
that a target names. A new parser needs a function here, and one sample.
"""

from __future__ import annotations

from contextlib import suppress
from datetime import datetime

from kvmha.core import marked_block, typed_values, values
from kvmha.core.address import Address
from kvmha.core.errors import KvmhaError
from kvmha.operations.cluster.pillar_check.pillar_check import check_files
from kvmha.operations.drills.faults import format_packet_filter
from kvmha.operations.vm.console import format_screenshot, format_state
from kvmha.operations.vm.importing import format_ovf, format_vmdk, format_vmx
from kvmha.stack.corosync import format_cmap, format_tools
from kvmha.stack.corosync import format_conf as corosync_conf
from kvmha.stack.corosync.corosync import export_conf
from kvmha.stack.disks import format_layout, format_sbd
from kvmha.stack.fencing.format_tools import devices, events
from kvmha.stack.host import format_fstab, format_hosts, format_sysconfig
from kvmha.stack.pacemaker import (
    desired_xml,
    format_agent,
    format_crm_mon,
    format_crm_simulate,
    format_crm_verify,
    format_scores,
)
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.format_tools import reports
from kvmha.stack.storage import format_gfs2 as gfs2
from kvmha.stack.storage import format_health
from kvmha.stack.storage.growth import format as growth
from kvmha.stack.storage.iscsi import format as iscsi
from kvmha.stack.storage.lvm import format_conf as lvm_conf
from kvmha.stack.storage.lvm import format_filter, format_report
from kvmha.stack.storage.multipath import format as multipath
from kvmha.stack.storage.ocfs2 import format as ocfs2
from kvmha.stack.storage.ocfs2 import format_o2cb
from kvmha.stack.vm_backup.take import format_libvirt
from kvmha.stack.vm_backup.transfer import format_qcow2
from kvmha.stack.vm_backup.transfer.clusters import CLUSTER, Clusters
from kvmha.stack.vms.domain import desired_xml as domain_xml
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import format_grub, format_image
from kvmha.stack.vms.libvirt import (
    format_conf,
    format_objects,
    format_openssh,
    format_virsh,
    format_x509,
)
from tests.fuzz.target import DISK_SIZE, Target, disk, file, output, saved

TARGETS: dict[str, Target] = {}
_NAMES = {"1": "ha-host1", "2": "ha-host2"}


def target(name, given_as, *patterns):
    """Register a function that takes what ``given_as`` makes of the bytes of an input."""

    def register(read):
        TARGETS[name] = Target(name, lambda data: read(given_as(data)), patterns)
        return read

    return register


def comments(text: str) -> list[str]:
    return [line for line in text.split("\n") if line.startswith("#")]


def edit_holds(text, parse, edit, settings):
    """The settings are read back, all others stay, and a second edit changes nothing."""
    new = edit(text, settings)
    expected = {**parse(text), **settings}
    try:
        assert parse(new) == expected
    except KvmhaError as error:
        raise AssertionError("the edit has damaged the file") from error
    assert edit(new, settings) == new
    return new


# -- files that kvmha edits ----------------------------------------------------------------------


@target("corosync.conf", bytes, "corosync_export/*/corosync.conf", "corosync/*/observed.conf")
def _corosync_conf(data):
    document = corosync_conf.parse(file(data))
    again = corosync_conf.parse(corosync_conf.render(document))
    assert corosync_conf.flatten(again) == corosync_conf.flatten(document)
    with saved(data) as path:
        export_conf(path)


@target("multipath.conf", file, "multipath/*/*.conf")
def _multipath_conf(text):
    disks = {"3600140500000": {"alias": "vmstore"}}
    desired = multipath.DesiredConf({"find_multipaths": "strict"}, (("devnode", "^vd"),), disks)
    multipath.overridden(text, desired)
    new = multipath.edit(text, desired)
    assert not multipath.diff(new, desired)
    assert multipath.edit(new, desired) == new


@target("lvm.conf", file)
def _lvm_conf(text):
    settings = {"global/use_lvmlockd": "1", "devices/global_filter": '[ "r|sdb|" ]'}
    new = edit_holds(text, lvm_conf.parse, lvm_conf.edit, settings)
    assert not settings.keys() & lvm_conf.parse(lvm_conf.edit(new, dict.fromkeys(settings)))


@target("lvm_filter", file)
def _lvm_filter(text):
    format_filter.accepts(format_filter.parse(text), ["/dev/sdb", "/dev/mapper/store"])
    format_filter.with_ours(text, [format_filter.hiding("/dev/sdc")])


@target("sysconfig", file, "sysconfig/*/before", "sysconfig/*/after")
def _sysconfig(text):
    def edit(old, settings):
        return format_sysconfig.edit(old, "sbd", format_sysconfig.diff("sbd", old, settings))

    edit_holds(text, format_sysconfig.parse, edit, {"SBD_DEVICE": "/dev/a;/dev/b", "NEW": "1"})


@target("qemu.conf", file)
def _qemu_conf(text):
    settings = {"user": "qemu", "max_queued": 5, "cgroup_device_acl": "x"}
    new = edit_holds(text, format_conf.parse, format_conf.edit, settings)
    assert not format_conf.diff(new, settings)


@target("iscsi_record", file)
def _iscsi_record(text):
    settings = {"node.startup": "automatic", "node.session.auth.username": "a"}
    assert comments(edit_holds(text, iscsi.parse, iscsi.edit, settings)) == comments(text)


@target("cluster.conf", file, "o2cb/*/*.conf")
def _cluster_conf(text):
    desired = format_o2cb.DesiredCluster("alpha", {"ha-host1": {"number": "1"}})
    new = format_o2cb.render(format_o2cb.changed(format_o2cb.parse(text), desired))
    assert not format_o2cb.diff(format_o2cb.parse(new), desired)
    assert comments(new) == comments(text)


@target("hosts", file)
def _hosts(text):
    desired = {"ha-host1": "192.0.2.1"}
    block = format_hosts.block(desired)
    format_hosts.contradictions(text, desired)
    new = marked_block.replace(text, block)
    assert marked_block.lines_of(new) == block
    assert marked_block.replace(new, block) == new
    assert new.startswith(text.partition(marked_block.BEGIN)[0])


@target("fstab", file)
def _fstab(text):
    line = "/dev/mapper/new /srv/vmstore ocfs2 _netdev 0 0"
    new = format_fstab.changed(text, "/srv/vmstore", line)
    assert not format_fstab.diff(new, "/srv/vmstore", line)
    assert comments(new) == comments(text)


# -- files that people bring ---------------------------------------------------------------------


@target("pillar", bytes, "../../pillar/examples/*.sls")
def _pillar(data):
    with saved(data) as path:
        check_files([str(path)])


@target("cib", bytes, "cib_words/*/*.xml")
def _cib(data):
    desired_xml.export(cib.parse(data))


@target("domain", file, "domain_export/*/*.xml")
def _domain(text):
    root = domain.parse(text)
    assert domain.values(domain.parse(domain.render(root))).keys() == domain.values(root).keys()
    format_libvirt.disks(root)
    domain_xml.export(root)


@target("ovf", bytes, "import/*.ovf")
def _ovf(data):
    format_ovf.parse(data, "vm.ovf")


@target("ovf_manifest", bytes)
def _ovf_manifest(data):
    format_ovf.checksums(data, "vm.mf")


@target("vmx", bytes, "import/*.vmx")
def _vmx(data):
    format_vmx.parse(data, "vm.vmx")


@target("vmdk_descriptor", bytes)
def _vmdk_descriptor(data):
    read = format_vmdk.descriptor(data, "disk.vmdk")
    if not read.obstacles:
        again = format_vmdk.descriptor(format_vmdk.render(read.extents).encode(), "disk.vmdk")
        assert [(it.file, it.size) for it in again.extents] == [
            (it.file, it.size) for it in read.extents
        ]


@target("ssh_key", file)
def _ssh_key(text):
    key = format_openssh.public_key(text)
    assert format_openssh.public_key(key) == key
    format_openssh.fingerprint(key)


@target("ca-cert.pem", file)
def _authorities(text):
    found = format_x509.parse_bundle(text)
    assert format_x509.parse_bundle(format_x509.bundle(found)) == found
    for line in found.values():
        format_x509.fingerprint(format_x509.certificate(line))


@target("value", file)
def _values(text):
    readers = (typed_values.parse_duration, typed_values.score, values.size_bytes, values.boolean)
    for line in text.split("\n"):
        values.timestamp(line)
        assert values.canonical(values.canonical(line)) == values.canonical(line)
        for read in readers:
            with suppress(ValueError):  # their contract: the caller knows the place
                read(line)


@target("address", output, "domain/*/plan.txt", "corosync/*/plan.txt", "cib/*/plan.txt")
def _addresses(text):
    for word in text.split():
        address = Address.parse(word)
        assert word.startswith(address.system)
        assert all(part in word for part in (address.name, address.element, address.label))


# -- disks ---------------------------------------------------------------------------------------


@target("disk_layout", bytes)
def _disk_layout(data):
    with disk(data) as read:
        assert all(0 <= edge < DISK_SIZE for edge in format_layout.edges(read, DISK_SIZE))


@target("sbd", bytes)
def _sbd(data):
    with disk(data) as read:
        if header := format_sbd.parse(read(0, 4096)):
            format_sbd.parse_slots(read(0, header.length), header)


@target("gfs2", bytes)
def _gfs2(data):
    with disk(data) as read, suppress(ValueError):  # the caller names the device
        gfs2.read(read)
        gfs2.end(read)


@target("geometry", bytes)
def _geometry(data):
    with suppress(ValueError):  # the caller names the device
        growth.ocfs2(data)
    for parse in (growth.xfs, growth.ext4, lambda text: growth.physical_volumes(text, "vg")):
        with suppress(KvmhaError):
            parse(output(data))


@target("backup_layer", bytes)
def _backup_layer(data):
    reader, length = format_qcow2.Reader(8 * CLUSTER, DISK_SIZE, "", Clusters()), 8 * CLUSTER
    with disk(data) as read:
        runs = [run for _ in range(3) for run in reader.feed(0, read(0, length))]
    assert reader.is_done
    assert all(0 <= offset < offset + len(part) <= DISK_SIZE for offset, part in runs)


@target("image", bytes)
def _image(data):
    with disk(data) as read:
        format_image.identify(read(0, format_image.HEADER), DISK_SIZE)
        format_image.qcow2_header(read)
        format_image.is_whole_qcow2(read, DISK_SIZE)
        format_vmdk.is_whole(read, DISK_SIZE)


# -- what programs print -------------------------------------------------------------------------


@target("corosync_tools", output, "program_output/corosync-*/*/output.txt")
def _corosync_tools(text):
    corosync_conf.flatten(format_cmap.parse(text))
    format_tools.links(text, _NAMES)
    format_tools.quorum(text, _NAMES)


@target("crm_simulate", output)
def _crm_simulate(text):
    root = format_crm_simulate.parse(text)
    for action in format_crm_simulate.actions(root):
        action.plain_reason()
    format_crm_simulate.placement(root)
    format_crm_simulate.expected_of(root, ("ocf:",))
    format_scores.parse(root)


@target("agent_metadata", output, "agents/*/metadata.xml")
def _agent_metadata(text):
    metadata = format_agent.parse(text)
    params = dict.fromkeys([*metadata.parameters, "other"], "5s")
    format_agent.problems(metadata, params, "params")
    format_agent.unique_problems(metadata, [("a", params), ("b", params)])
    format_agent.short_timeouts(metadata, [("monitor", {"timeout": "1s"})], "ops")


@target("fencing_log", output)
def _fencing_log(text):
    list(events(text.splitlines(), datetime(2027, 1, 2)))


@target("lvm_report", output, "program_output/lvm/*/output.txt")
def _lvm_report(text):
    format_report.locks(text)
    format_report.parse(text)


@target("storage_health", output)
def _storage_health(text):
    format_health.unreachable(text)
    format_health.paths(text)


@target("mounts", file)
def _mounts(text):
    for point in format_fstab.mounts(text):
        format_fstab.options(text, point)
    format_fstab.mountinfo(text)


@target("virsh", output, "program_output/virsh/*/output.txt")
def _virsh(text):
    format_virsh.domstats(text)
    format_virsh.addresses(text)
    format_virsh.volumes(text)
    format_virsh.info(text)
    format_virsh.blocks(text)
    format_state.is_settled(text)


@target("packet_filter", output, "faults/*/rules.*")
def _packet_filter(text):
    peers = [format_packet_filter.peer("192.0.2.1:3260")]
    format_packet_filter.nft_holds(text, peers)
    format_packet_filter.iptables_holds(text, peers)


target("crm_mon", output, "notifications/*.xml", "program_output/crm_mon/*/output.txt")(
    format_crm_mon.parse
)
target("crm_verify", output, "program_output/crm_verify/*/output.txt")(format_crm_verify.errors)
target("stonith_admin", output, "program_output/stonith*/*/output.txt")(devices)
target("debugfs.ocfs2", output, "program_output/debugfs.ocfs2/*/output.txt")(ocfs2.parse)
target("libvirt_object", output, "libvirt_objects/*/defined.xml")(format_objects.read)
target("grub.cfg", output)(format_grub.first_linux)
target("screenshot", bytes)(format_screenshot.as_png)
target("attrd", output)(reports)
