"""Both ways to libvirt give the same: the test driver, and a real libvirtd of the test's own."""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import sys
from collections.abc import Iterator

import pytest
from lxml import etree

from benchmarks.vms_inside import deploy, document
from kvmha.core.errors import CommandFailed
from kvmha.core.in_parallel import at_once
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.stack.pillar import load
from kvmha.stack.vms.actions.definition import live_changes
from kvmha.stack.vms.domain.format import NAMESPACE
from kvmha.stack.vms.libvirt.client import BINDING, VIRSH, Libvirt, Standing
from tests.conftest import ROOT
from tests.support.real.libvirtd import QEMU_CONF, private

TEST = "test:///default"
WAYS = pytest.mark.parametrize("way", [BINDING, VIRSH])

DOMAIN = """
<domain type="qemu">
  <name>{name}</name><memory unit="MiB">64</memory><vcpu>1</vcpu>
  <os><type arch="x86_64">hvm</type></os>
</domain>
"""
CONTROLLER = '<controller type="scsi" index="0" model="virtio-scsi"/>'
NETWORK = "<network><name>lan</name><forward mode='bridge'/><bridge name='br9'/></network>"


@pytest.fixture(scope="module")
def uri(tmp_path_factory) -> Iterator[str]:
    """Yield the URI of a libvirtd that shares nothing with the machine's."""
    folder = tmp_path_factory.mktemp("libvirtd")
    network = "ip link set lo up; ip link add br9 type bridge"
    with private(folder, QEMU_CONF, network) as own:
        yield own


@pytest.fixture(params=[BINDING, VIRSH])
def libvirt(uri, request) -> Libvirt:
    return Libvirt(Runner(), uri, request.param)


def both(ask):
    """Return what ``ask`` gets by each way; the text of the error where it raises one."""
    answers = []
    for backend in (BINDING, VIRSH):
        try:
            answers.append(ask(Libvirt(Runner(), TEST, backend)))
        except CommandFailed as error:
            answers.append(str(error))
    return answers


ASKED = {
    "domains": lambda it: it.domains(),
    "domain": lambda it: it.standing("domain"),
    "network": lambda it: it.standing("network"),
    "pool": lambda it: it.standing("pool"),
    "domain_xml": lambda it: etree.tostring(etree.fromstring(it.xml("test")), method="c14n"),
    "network_xml": lambda it: it.xml("default", "network").strip(),
    "pool_xml": lambda it: it.xml("default-pool", "pool").strip(),
    "volumes": lambda it: it.volumes("default-pool"),
    "no_domain": lambda it: it.xml("nope"),
    "no_network": lambda it: it.start("nope", "network"),
    "no_pool": lambda it: it.volumes("nope"),
    "no_xml": lambda it: it.define("<domain><name>x</name></domain>"),
    "memory": lambda it: it.change("test", "setmem", str(1 << 20)),
    "too_many_vcpus": lambda it: it.change("test", "setvcpus", "99"),
    "autostart": lambda it: it.set_autostart("test", True),
}


@pytest.mark.parametrize("asked", ASKED)
def test_both_ways_answer_the_same_and_fail_in_the_same_words(asked):
    binding, virsh = both(ASKED[asked])
    assert binding == virsh
    if asked.startswith("no_"):
        assert "hint: check that the libvirt daemon is running" in virsh


@WAYS
def test_a_daemon_that_is_away_is_an_error_and_not_an_empty_host(way, tmp_path):
    away = Libvirt(Runner(), f"qemu:///system?socket={tmp_path}/no-sock", way)
    with pytest.raises(
        CommandFailed, match=r"Failed to connect socket.*hint: check that the libvirt"
    ):
        away.domains()


def test_the_binding_starts_no_program_and_virsh_one():
    for backend, count in ((BINDING, 0), (VIRSH, 1)):
        runner = Runner()
        assert list(Libvirt(runner, TEST, backend).domains()) == ["test"]
        assert runner.started == count


def test_the_binding_is_taken_where_it_can_be_imported():
    assert Libvirt(Runner(), TEST).backend == BINDING


def test_virsh_is_taken_where_it_cannot():
    """In a process that has the library and lxml, and no binding: SUSE's bundle, for one."""
    code = (
        "import sys; sys.modules['libvirt'] = None;"  # an import of it fails
        "from kvmha.stack.vms.libvirt.client import Libvirt; from kvmha.core.runner import Runner;"
        f"it = Libvirt(Runner(), {TEST!r}); print(it.backend, *it.domains())"
    )
    library = str(ROOT / "_utils")
    environment = {**os.environ, "PYTHONPATH": library}
    argv = [sys.executable, "-c", code]
    done = subprocess.run(argv, capture_output=True, text=True, check=True, env=environment)
    assert done.stdout.split() == ["virsh", "test"]


def test_a_domain_is_defined_and_forgotten(libvirt):
    name = f"vm-{libvirt.backend}"
    libvirt.define(DOMAIN.format(name=name))
    try:
        assert libvirt.domains()[name].state == "shut off"
        libvirt.set_autostart(name, True)
        assert libvirt.standing("domain")[name] == Standing(active=False, autostart=True)
        libvirt.set_autostart(name, False)
        assert libvirt.standing("domain")[name] == Standing(active=False, autostart=False)
    finally:
        libvirt.undefine(name)
    assert name not in libvirt.domains()


@pytest.mark.slow
def test_a_domain_runs_gets_less_memory_and_is_stopped(libvirt):
    name = f"run-{libvirt.backend}"
    libvirt.create(DOMAIN.format(name=name))
    try:
        assert libvirt.domains()[name].active
        # The guest has no balloon: taken, not waited for.
        libvirt.change(name, "setmem", str(48 << 10))
    finally:
        with contextlib.suppress(CommandFailed):
            libvirt.destroy(name)
    assert name not in libvirt.domains()


@pytest.mark.slow
def test_a_busy_domain_hides_no_domain(libvirt, uri):
    """libvirt lets a query wait 30 s for a domain whose QEMU is starting, or does not answer."""
    name, virsh = f"busy-{os.getpid()}", ["virsh", "-q", "-c", uri]
    libvirt.create(DOMAIN.format(name=name))
    qemu = int(subprocess.check_output(["pgrep", "--full", f"guest={name},"]))
    os.kill(qemu, signal.SIGSTOP)

    def is_free() -> str:
        control = subprocess.check_output([*virsh, "domcontrol", name], text=True)
        return "" if "occupied" in control else control

    with subprocess.Popen([*virsh, "suspend", name]):
        try:
            eventually(is_free, timeout=120, interval=0.1)
            seen, errors = at_once({"domains": libvirt.domains}, 25)
        finally:
            os.kill(qemu, signal.SIGCONT)
    libvirt.destroy(name)
    assert errors == {}
    assert seen["domains"][name].state == "running"
    assert seen["domains"][name].active


def test_a_running_domain_is_changed_and_its_definition_is_not(libvirt, tmp_path):
    name = f"live-{libvirt.backend}"
    disk = tmp_path / "disk.raw"
    disk.write_bytes(bytes(1024**2))
    device = (
        f'<disk type="file"><driver name="qemu" type="raw"/><source file="{disk}"/>'
        '<target dev="sda" bus="scsi"/></disk>'
    )
    libvirt.define(
        DOMAIN.format(name=name)
        .replace("<vcpu>1<", '<vcpu current="1">3<')
        .replace("</domain>", f"<devices>{CONTROLLER}</devices></domain>")
    )
    try:
        before = libvirt.xml(name, inactive=True)
        libvirt.start(name)
        libvirt.change(name, "setmem", str(48 << 10))
        libvirt.change(name, "setvcpus", "2")
        libvirt.change(name, "attach-device", xml=device)
        libvirt.change(name, "metadata", xml=f'<spec xmlns="{NAMESPACE}" asked="1"/>')
        running = etree.fromstring(libvirt.xml(name))
        assert running.find("vcpu").get("current") == "2"
        assert running.find("devices/disk/source").get("file") == str(disk)
        assert running.find(f"metadata/{{{NAMESPACE}}}spec").get("asked") == "1"
        libvirt.change(name, "detach-device", xml=device)  # a SCSI disk goes without the guest
        gone = lambda: "disk" if "<disk" in libvirt.xml(name) else ""  # noqa: E731
        eventually(gone, timeout=120, interval=0.1)
        assert libvirt.xml(name, inactive=True) == before
    finally:
        with contextlib.suppress(CommandFailed):
            libvirt.destroy(name)
        libvirt.undefine(name)


def test_a_network_is_defined_started_and_forgotten(libvirt):
    libvirt.define(NETWORK, "network")
    try:
        libvirt.set_autostart("lan", True, "network")
        libvirt.start("lan", "network")
        assert libvirt.standing("network") == {"lan": Standing(active=True, autostart=True)}
        assert etree.fromstring(libvirt.xml("lan", "network")).find("bridge").get("name") == "br9"
        libvirt.destroy("lan", "network")
    finally:
        libvirt.undefine("lan", "network")
    assert libvirt.standing("network") == {}


def test_a_pool_and_a_volume_come_and_go(libvirt, tmp_path):
    folder = tmp_path / "pool"
    xml = f"<pool type='dir'><name>p1</name><target><path>{folder}</path></target></pool>"
    libvirt.define(xml, "pool")
    try:
        libvirt.build_pool("p1")
        libvirt.start("p1", "pool")
        assert libvirt.volumes("p1") == {}
        libvirt.create_volume(
            "p1", "<volume><name>a disk.raw</name><capacity>1048576</capacity></volume>"
        )
        assert libvirt.volumes("p1") == {"a disk.raw": f"{folder}/a disk.raw"}
        root = etree.fromstring(libvirt.volume_xml("p1", "a disk.raw"))
        assert root.findtext("capacity") == "1048576"
        libvirt.delete_volume("p1", "a disk.raw")
        assert libvirt.volumes("p1") == {}
        libvirt.destroy("p1", "pool")
    finally:
        libvirt.undefine("p1", "pool")


def test_one_virsh_reads_the_xml_of_many_domains_and_hides_no_error(tmp_path):
    names = ["web1", "it's; two", "db1"]
    domains = (DOMAIN.format(name=name).replace("qemu", "test") for name in names)
    (tmp_path / "host.xml").write_text(f"<node>{''.join(domains)}</node>".replace("x86_64", "i686"))
    libvirt = Libvirt(runner := Runner(), f"test://{tmp_path}/host.xml", VIRSH)
    read = libvirt.xmls(names)
    assert [etree.fromstring(read[name]).findtext("name") for name in names] == names
    assert runner.started == 1
    with pytest.raises(CommandFailed, match="gone"):
        libvirt.xmls(["web1", "gone", "db1"])


def test_a_plan_of_live_changes_starts_no_program_for_each_vm(tmp_path):
    deploy(data := document(3, str(tmp_path)), tmp_path / "cib.xml")
    spec = load(data)
    domains = (DOMAIN.format(name=vm.name).replace("qemu", "test") for vm in spec.vms)
    (tmp_path / "host.xml").write_text(f"<node>{''.join(domains)}</node>".replace("x86_64", "i686"))
    libvirt = Libvirt(runner := Runner(), f"test://{tmp_path}/host.xml", VIRSH)
    assert len(live_changes.plan(libvirt, spec).pending) == 3
    assert runner.started == 2  # one lists the domains, and one prints all their XML
