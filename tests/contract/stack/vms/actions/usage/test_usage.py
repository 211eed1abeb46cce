"""The usage of a VM in a real libvirt and QEMU, by virsh and by the binding."""

from __future__ import annotations

import os
import signal
from pathlib import Path

import pytest

from kvmha.core import serialize
from kvmha.core.runner import Runner
from kvmha.observing.facts.aspects import Hypervisor
from kvmha.operations.vm.listing.on_node import Overview, overview
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pillar import load
from kvmha.stack.vms.actions.usage import usage
from kvmha.stack.vms.libvirt import processes
from kvmha.stack.vms.libvirt.binding import Binding
from kvmha.stack.vms.libvirt.client import BINDING, VIRSH, Libvirt
from kvmha.stack.vms.libvirt.virsh import Virsh
from tests.support.real.libvirtd import QEMU_CONF, private

MIB = 1024**2
DOMAIN = """<domain type='qemu'><name>web1</name><memory unit='MiB'>32</memory>
<os><type arch='x86_64'>hvm</type></os><devices>
<disk type='file'><driver type='raw' cache='none'/><source file='{}'/><target dev='vda'/></disk>
<interface type='ethernet'><model type='virtio'/><rom enabled='no'/></interface>
</devices></domain>"""


@pytest.fixture(scope="module")
def uri(tmp_path_factory):
    folder = tmp_path_factory.mktemp("u")
    (folder / "disk").write_bytes(bytes(8 * MIB))
    with private(folder, QEMU_CONF, "true") as uri, pytest.MonkeyPatch.context() as patch:
        Virsh(Runner(), uri).run(
            "create", "/dev/stdin", "--paused", xml=DOMAIN.format(folder / "disk")
        )
        inside = f"/proc/{(folder / 'pid').read_text().strip()}/root/run/libvirt/qemu/web1.pid"
        (folder / "web1.pid").write_text(Path(inside).read_text())
        patch.setattr(processes, "_LIBVIRTS", folder)
        patch.setattr(usage, "RECORD", folder / "usage.json")
        yield uri


def test_rates_cover_the_period_since_the_last_reading_of_the_same_process(uri, monkeypatch):
    monkeypatch.setattr("kvmha.stack.vms.actions.usage.readings._SHORTEST_PERIOD", 0.0)
    first = usage.of_host(Runner(), uri)["web1"]
    command = 'qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend "write 0 4M"'
    Virsh(Runner(), uri).run("qemu-monitor-command", "web1", "--hmp", command)
    second = usage.of_host(Runner(), uri)["web1"]
    assert second.period == pytest.approx(second.seconds_on_host - first.seconds_on_host)
    assert second.rates.disk_written * second.period == pytest.approx(4 * MIB, rel=0.05)
    assert abs(second.start_time - usage.RECORD.with_name("web1.pid").stat().st_mtime) < 120

    usage.RECORD.write_text(usage.RECORD.read_text().replace('"started": ', '"started": 1'))
    other = usage.of_host(Runner(), uri)["web1"]
    assert other.period == other.seconds_on_host


@pytest.mark.parametrize("backend", [VIRSH, BINDING])
def test_a_qemu_that_hangs_delays_nothing(uri, backend):
    if backend == BINDING:
        pytest.importorskip("libvirt")
    qemu = int(processes.process_of("web1").name)
    os.kill(qemu, signal.SIGSTOP)
    try:
        found = usage.measure(Libvirt(Runner(), uri, backend).domains(traffic=True).values())
        assert Libvirt(Runner(), uri, backend).is_active("web1") and usage.cpu_time("web1") > 0
    finally:
        os.kill(qemu, signal.SIGCONT)
    totals = found["web1"].totals
    assert totals.cpu > 0 and totals.network_sent == 0 and found["web1"].host_memory > 8 * MIB


def test_the_list_gets_it_from_the_call_that_tells_the_states(uri, example, monkeypatch):
    verbs = []

    def run(virsh, command, *more, real=Virsh.run, **options):
        verbs.append(command.split()[0])
        return real(virsh, command, *more, **options)

    monkeypatch.setattr(Binding, "is_here", lambda: False)
    monkeypatch.setattr(Virsh, "run", run)
    answer = overview(NodeContext(Runner(), load(example("lab")), "ha-host1", uri=uri))
    received = serialize.from_dict(Overview, serialize.to_dict(answer))
    assert received.node.require(Hypervisor).usage["web1"].host_memory
    assert verbs == ["domstats", "domifaddr"]
