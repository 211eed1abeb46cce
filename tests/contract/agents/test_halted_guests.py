"""kvmha's agent, a real libvirt and the Linux guest: a filesystem that is full, and a panic."""

from __future__ import annotations

import os
import signal
import subprocess
import time
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from datetime import timedelta
from pathlib import Path

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.model.cluster import monitor_path, xml_path
from kvmha.model.vms.monitor import Monitor, TcpProbe
from kvmha.operations.vm.power import resume
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pillar import load
from kvmha.stack.resources import vms
from kvmha.stack.resources.agents import virtual_domain
from kvmha.stack.vms.domain import desired, desired_monitor
from kvmha.stack.vms.files import stalls
from kvmha.stack.vms.libvirt import paused
from lab import shell
from lab.guest_client import Guest
from tests.support.real import agent_guest, libvirtd

pytestmark = pytest.mark.timeout(900)
VM = f"halted{os.getpid()}"  # the agent finds QEMU by this name, among all of the machine
IO_ERROR = "paused (I/O error)"
CARD = """<commandline xmlns='http://libvirt.org/schemas/domain/qemu/1.0'><arg value='-netdev'/>
<arg value='user,id=n,restrict=on,net=192.168.56.0/24,hostfwd=tcp:127.0.0.1:80-192.168.56.201:80'/>
<arg value='-device'/><arg value='virtio-net-pci,netdev=n,mac=52:54:00:56:02:c9,addr=0x10'/>
</commandline></domain>"""
NETWORK = """mount -t sysfs sysfs /sys; ip tuntap add tap0 mode tap
for bridge in br0 br1; do ip link add $bridge up type bridge; done
ip address add 192.168.56.1/24 dev br0; ip link set tap0 master br1 up"""
# A guest that neither writes nor sends, and tells nobody of its panic.
IDLE = "module_blacklist=pvpanic rdinit=/bin/busybox -- sh -c "
IDLE += '"/bin/busybox grep -v ^exec /init > /idle; . /idle; sleep 9999"'
QUICKER = {"RETRY=30": "RETRY=1", "QUIET=60": "QUIET=2", "64 << 20": "2 << 20"}


def until(condition):
    eventually(lambda: "" if condition() else "not yet", timeout=90, interval=0.2)


class Host:
    """Runs the agent, with shorter waits, in the namespaces of the libvirtd in ``folder``."""

    def __init__(self, spec, folder, uri):
        self.folder, self.here, vm = folder, NodeContext(Runner(), spec, "h1", uri=uri), spec.vms[0]
        self.inside = ["nsenter", "-m", "-n", "-t", (folder / "pid").read_text().strip()]
        self.guest = Guest("127.0.0.1", self.run)
        self.xml, self.check = (
            Path(xml_path(spec, vm)),
            Path(monitor_path(spec, vm)),
        )
        self.xml.parent.mkdir()
        self.run(["truncate", "-s", "64M", str(self.xml.with_name("disk0.raw"))])
        text = desired.desired_xml(spec, vm, desired.Observed()).replace("</domain>", CARD)
        self.xml.write_text(text.replace(' cache="none"', "").replace(' io="native"', ""))
        self.check.touch(0o755)
        self.check.write_text(desired_monitor.script(spec, vm))
        script = virtual_domain.SCRIPT
        for old, new in QUICKER.items():
            script = script.replace(old, new)
        (folder / "agent").write_text(script)
        params = {**vms.primitive(spec, vm).params[0].values, "hypervisor": uri}
        self.env = [f"OCF_RESKEY_{name}={value}" for name, value in params.items()]
        self.env += [f"KVMHA_RUN={folder}", f"HA_RSCTMP={folder}", f"OCF_RESOURCE_INSTANCE={VM}"]

    def run(self, argv, timeout=300, check=True):
        return shell.execute([*self.inside, *argv], "here", timeout, check)

    def fails(self, action="monitor", interval=1):
        """Return the last exit reason of an action that fails, or nothing."""
        env = [*self.env, f"OCF_RESKEY_CRM_meta_interval={interval}000"]
        argv = [*self.inside, "env", *env, "bash", str(self.folder / "agent"), action]
        done = subprocess.run(argv, capture_output=True, text=True, check=False, timeout=300)
        reason = done.stderr.rpartition("ocf-exit-reason:")[2].strip()
        return (reason or "no reason") if done.returncode else ""

    def virsh(self, verb, *words):
        return self.run(["virsh", "-c", self.here.uri, verb, VM, *words]).stdout.strip()

    def state(self):
        return self.virsh("domstate", "--reason")

    def stays(self, state, interval=1):
        assert not self.fails(interval=interval)
        time.sleep(1.5)  # the agent resumes in the background
        return self.state() == state

    @contextmanager
    def full(self):
        filler = self.folder / "vmstore/filler"
        self.run(["cp", "/dev/zero", str(filler)], check=False)
        self.guest.grow(2)
        until(lambda: self.state() == IO_ERROR)
        yield
        filler.unlink()

    def boot(self):
        assert not self.fails("start")
        return self.guest.wait(timeout=200)


@pytest.fixture
def host(example, changed, tmp_path_factory, monkeypatch):
    folder = tmp_path_factory.mktemp("halted")
    vm = {"name": VM, "type": "qemu", "memory": "160MiB", "heartbeat": "serial"}
    vm["monitor"] = {"serial": {"max_age": "4s"}, "timeout": "1s"}
    vm |= {"disks": [{"file": "disk0.raw", "size": "64MiB"}], "domain": {"os": agent_guest.boot()}}
    store = folder / "vmstore"
    spec = load(changed(example("lab"), {"storage.filesystems[0].mount": str(store), "vms[0]": vm}))
    monkeypatch.setattr(stalls, "FOLDER", folder / "stalled")
    store.mkdir()
    prepare = "ip link set lo up; mkdir -p /run/libvirt/qemu $1/run/libvirt/qemu"
    prepare += "; mount --bind $1/run/libvirt/qemu /run/libvirt/qemu; virtlogd -d -p $1/logd"
    with ExitStack() as stack:
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=24m", "tmpfs", store], check=True)
        stack.callback(subprocess.run, ["umount", "--lazy", store], check=True)
        stack.callback(lambda: os.kill(int((folder / "logd").read_text()), signal.SIGKILL))
        conf = libvirtd.QEMU_CONF.replace('"file"', '"logd"')
        yield Host(spec, folder, stack.enter_context(libvirtd.private(folder, conf, prepare)))


def test_a_guest_resumes_with_every_write_and_is_restarted_after_a_panic(host):
    before = host.boot()
    with host.full():
        assert paused.by_io_error(host.folder) == (VM,)
        os.utime(host.xml.with_name("serial.log"), (0, 0))
        (host.folder / f"vms/{VM}.serial").unlink()
        assert not host.fails()
        with pytest.raises(KvmhaError, match="has paused again"):
            resume.resume(host.here, VM)
    assert not host.fails()
    until(lambda: host.state().startswith("running") and host.guest.status().grown == 2)
    after = host.guest.status()
    assert (after.boot, after.disk_errors) == (before.boot, 0)
    assert not paused.by_io_error(host.folder)

    host.virsh("inject-nmi")
    until(lambda: host.state() == "crashed (panicked)")
    until(lambda: host.fails() == f"the guest of {VM} has panicked")
    assert not host.fails("stop") and not (host.folder / "power-cut" / VM).exists()
    assert host.boot().boot != before.boot and not host.guest.losses(after)


@pytest.mark.slow
def test_only_the_pause_of_an_io_error_is_ended(host):
    host.boot()
    with host.full():
        causes = paused.io_causes(Runner(), host.here.uri, [VM])
        assert causes == {VM: "its disk vda has no space left"}
        stalls.hold(VM)
        host.virsh("suspend")
    assert host.stays(IO_ERROR), "a job holds it"
    stalls.release(VM)
    assert host.stays(IO_ERROR, interval=0), "a probe"
    assert resume.resume(host.here, VM).notes == (f"{VM} runs on h1",)
    host.virsh("suspend")
    assert host.stays("paused (user)", interval=3)
    assert "paused (user)" in paused.by_other_causes(host.folder)[VM]
    assert "resume on h1" in resume.resume(host.here, VM).text()

    with host.full():  # save and restore are the stand-in for a migration
        host.virsh("save", saved := str(host.folder / "saved"))
    host.run(["virsh", "-c", host.here.uri, "restore", saved])
    stalls.end(VM)
    assert not host.fails("migrate_from") and host.state().startswith("running")

    assert not host.fails(interval=600)
    with host.full():
        pass
    until(lambda: host.state().startswith("running") and host.guest.status().grown == 6)
    assert host.guest.status().disk_errors == 0
    host.virsh("destroy")


def test_a_paused_guest_fails_its_check_only_if_a_job_has_left_it_so(host):
    host.boot()
    host.virsh("suspend")
    host.check.write_text("#!/bin/sh\necho hung; exit 1")
    assert host.stays("paused (user)")
    stalls.hold(VM)
    assert "hung" in host.fails()
    host.virsh("destroy")


@pytest.mark.slow
def test_a_guest_whose_serial_log_cannot_grow_is_left_alone(host):
    host.run(["fallocate", "-o", "28M", "-l", "4M", str(host.xml.with_name("disk0.raw"))])
    host.boot()
    log = host.xml.with_name("serial.log")
    host.run(["sh", "-c", f"cat /dev/zero >> {log}"], check=False)
    until(lambda: time.time() > log.stat().st_mtime + 5)
    assert not host.fails()
    os.truncate(log, 100)
    until(lambda: time.time() > log.stat().st_mtime + 5)
    assert not host.fails() and (host.folder / "serial-log-closed" / VM).exists()


@pytest.mark.slow
def test_a_guest_that_reboots_is_given_its_reboot_timeout(host):
    before = host.boot()
    until(lambda: "connected'" in host.virsh("dumpxml").replace("disconnected", ""))
    assert not host.fails()
    host.check.write_text("#!/bin/sh\necho hung; exit 1")
    until(lambda: "hung" in host.fails())
    (host.folder / f"vms/{VM}.restarted").unlink()  # this test leaves the restart out

    stop = '{"execute": "guest-exec", "arguments": {"path": "/bin/busybox", "arg": %s}}'
    host.virsh("qemu-agent-command", stop % '["sh", "-c", "sleep 1; kill -9 $PPID"]')
    until(lambda: "disconnected" in host.virsh("dumpxml"))
    assert not host.fails(), "it shuts down"

    host.virsh("reset")
    assert host.guest.wait(timeout=200).boot != before.boot
    until(lambda: "connected'" in host.virsh("dumpxml").replace("disconnected", ""))
    assert not host.fails(), "it has rebooted"
    host.env.append("OCF_RESKEY_reboot_timeout=3")
    assert "hung" in host.fails()


@pytest.mark.slow
def test_a_failed_check_waits_while_the_guest_writes_much(host):
    host.boot()
    host.check.write_text("#!/bin/sh\necho hung; exit 1")
    assert not host.fails()
    host.guest.grow(3)
    until(lambda: host.guest.status().grown == 3)
    time.sleep(2)
    assert not host.fails()
    time.sleep(2)
    assert "hung" in host.fails()


@pytest.mark.slow
def test_a_silent_port_restarts_a_guest_that_hangs_but_not_a_quiet_one(host):
    """The route to the guest leads to another bridge than its own."""
    card = "<interface type='ethernet'><mac address='52:54:00:56:02:c9'/><model type='virtio'/>"
    card += "<target dev='tap0' managed='no'/><driver name='qemu'/></interface></devices>"
    text = host.xml.read_text().replace(CARD, "</domain>").replace("</devices>", card)
    host.xml.write_text(text.replace("</cmdline>", f" {IDLE}</cmdline>"))
    host.run(["sh", "-ec", NETWORK])
    assert not host.fails("start")
    until(lambda: "connected'" in host.virsh("dumpxml").replace("disconnected", ""))

    vm = host.here.cluster.vms[0]
    port = Monitor(tcp=TcpProbe(host="192.168.56.201", port=80), timeout=timedelta(seconds=1))
    host.check.write_text(desired_monitor.script(host.here.cluster, replace(vm, monitor=port)))
    for _ in range(4):  # each takes QUIET seconds or more
        assert not host.fails()
    assert "fault of the network" in (host.folder / "left-running" / VM).read_text()

    host.virsh("inject-nmi")
    until(lambda: "port 80 does not respond" in host.fails())
    assert host.state().startswith("running")


@pytest.mark.slow
def test_a_core_dump_by_libvirt_is_not_cut_short(host):
    host.xml.write_text(host.xml.read_text().replace(">preserve<", ">coredump-destroy<"))
    host.boot()
    helper = host.folder / "helper"  # a stand-in for libvirt's writer, which takes its time
    helper.touch(0o755)
    helper.write_text("#!/bin/sh\nsleep 12; exec cat > /dev/null")
    host.run(
        ["bash", "-c", f"mount --bind {helper} $(ls /usr/lib*/{{.,libvirt}}/libvirt_iohelper)"]
    )
    host.virsh("inject-nmi")
    until(lambda: host.state() == "crashed (panicked)")
    assert host.stays("crashed (panicked)")
    until(host.fails)
