"""kvmha's agent VirtualDomain with a real libvirtd and QEMU: a stop ends the VM, or fails."""

from __future__ import annotations

import os
import re
import signal
import subprocess
import sys
import uuid
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from datetime import timedelta
from pathlib import Path

import pytest

from kvmha.core import files
from kvmha.core.wait import eventually
from kvmha.model.cluster import xml_path
from kvmha.model.vms.monitor import Monitor, SerialProbe
from kvmha.stack.pacemaker import format_agent
from kvmha.stack.pillar import load
from kvmha.stack.resources import vms
from kvmha.stack.resources.agent_install import install
from kvmha.stack.resources.agents import virtual_domain
from kvmha.stack.vm_backup.take import format_libvirt
from kvmha.stack.vms.domain import desired_monitor
from kvmha.stack.vms.domain.desired import Observed, desired_xml
from kvmha.stack.vms.libvirt.desired_shutdown import ORDER
from kvmha.stack.vms.libvirt.processes import guests
from lab.guest import boot_sector
from tests.support.real.libvirtd import QEMU_CONF, private
from tests.support.real.standin_vms import DISPATCH

# The agent sees the private libvirt's socket and status files, and no daemon of the machine.
AS_SYSTEM = """mount -t tmpfs tmpfs /run && mkdir -p /run/libvirt /run/systemd/system &&
mount --bind "$0/etc/systemd" /etc/systemd && mount --bind "$0" /run/libvirt && exec "$@"
"""
SHARE_STATES = 'mkdir "$1/qemu" /run/libvirt/qemu; mount --bind "$1/qemu" /run/libvirt/qemu'
# A stand-in for a virsh that SELinux confines: the kernel puts /dev/null in the place of each
# inherited file that the policy forbids. This one forbids the agent's files, and notes them.
CONFINED_VIRSH = """for number in 0 1 2 3 4 5 6 7 8 9; do
    file=$(readlink /proc/$$/fd/$number)
    if [ -f "$file" ] && [ "${file#"$KVMHA_RUN"/}" != "$file" ]; then
        echo "$file" >> "$KVMHA_RUN.denied"
        eval "exec $number<> /dev/null"
    fi
done
echo "$*" >> "$KVMHA_RUN.calls"
"""


class Host:
    """A host with one VM, whose name no other test has: the agent finds processes by name."""

    def __init__(self, folder, spec):
        self.folder, self.spec, self.vm = folder, spec, spec.vms[0]
        self.xml = Path(xml_path(spec, self.vm))
        self.xml.parent.mkdir(parents=True)
        self.xml.write_text(desired_xml(spec, self.vm, Observed()))
        (self.xml.parent / "disk0.raw").write_bytes(boot_sector().ljust(1024**2, b"\x00"))
        self.params = {**vms.primitive(spec, self.vm).params[0].values}
        self.params |= {"CRM_meta_timeout": "60000", "CRM_meta_interval": "20000"}
        self.params |= {"reboot_timeout": "0"}  # see test_halted_guests.py
        install(folder / "agents")
        files.write(files.below(folder, ORDER), "")
        (folder / "bin").mkdir()
        self.stand_in("systemctl", f'echo "$*" >> {folder}/systemctl')
        self.stand_in("logger", f'echo "$*" >> {folder}/journal')

    def stand_in(self, program, script):
        (self.folder / "bin" / program).write_text(f"#!/bin/sh\n{script}\n")
        (self.folder / "bin" / program).chmod(0o755)

    def virsh(self, *words):
        uri = f"qemu:///system?socket={self.folder}/libvirt-sock"
        return subprocess.check_output(["virsh", "-qc", uri, *words], text=True).strip()

    def act(self, action, **params):
        values = self.params | params
        environment = {f"OCF_RESKEY_{name}": str(value) for name, value in values.items()}
        environment |= {"OCF_RESOURCE_INSTANCE": "vm", "HA_RSCTMP": str(self.folder)}
        environment |= {"KVMHA_RUN": str(self.folder / "run")}
        environment |= {"PATH": f"{self.folder}/bin:{os.environ['PATH']}"}
        alone = ["unshare", "--mount", "sh", "-c", AS_SYSTEM, self.folder]
        argv = [*alone, self.folder / "agents/VirtualDomain", action]
        with (self.folder / "errors").open("w") as errors:
            done = subprocess.run(argv, env=environment, check=False, timeout=120, stderr=errors)
        sys.stderr.write(text := (self.folder / "errors").read_text())
        self.reason = text.rpartition("ocf-exit-reason:")[2].partition("\n")[0][:128]
        return done.returncode

    @property
    def runs(self):
        return self.vm.name in guests()

    @property
    def power_was_cut(self):
        return (self.folder / "run/power-cut" / self.vm.name).exists()

    def signal_libvirtd(self, number):
        os.kill(int((self.folder / "pid").read_text()), number)

    def storage(self, file, text):
        (self.folder / "run/storage").mkdir(exist_ok=True)
        (self.folder / "run/storage" / file).write_text(f"{text}\n")


@pytest.fixture
def host(example, changed, tmp_path):
    vm = {"name": f"vm{uuid.uuid4().hex[:8]}", "type": "qemu", "memory": "32MiB"}
    vm |= {"heartbeat": "serial", "disks": [{"file": "disk0.raw", "size": "1MiB", "bus": "ide"}]}
    changes = {"storage.filesystems[0].mount": str(tmp_path / "vmstore"), "vms": [vm]}
    made = Host(tmp_path, load(changed(example("lab"), changes)))
    with private(tmp_path, QEMU_CONF, SHARE_STATES):
        assert made.act("start") == 0
        log = made.xml.parent / "serial.log"
        eventually(lambda: "" if log.read_text() else "the guest is silent", timeout=120)
        yield made
        if Path("/proc", (tmp_path / "pid").read_text().strip()).exists():
            made.signal_libvirtd(signal.SIGCONT)


@pytest.mark.parametrize("fault", ["missing", "hanging"])
def test_a_vm_is_monitored_and_shut_down_without_its_xml(host, fault):
    host.xml.unlink()
    if fault == "hanging":
        os.mkfifo(host.xml)
    assert host.act("monitor") == host.act("monitor", CRM_meta_interval=0) == 0
    assert host.act("stop") == 0
    assert (host.runs, host.power_was_cut) == (False, False)
    assert host.act("monitor") == 7


@pytest.mark.slow
@pytest.mark.parametrize("fault", [signal.SIGKILL, signal.SIGSTOP], ids=["dead", "hanging"])
def test_a_vm_is_monitored_and_powered_off_without_libvirt(host, fault):
    host.signal_libvirtd(fault)
    assert host.act("monitor", CRM_meta_timeout=8000) == 0
    assert host.act("stop", shutdown_timeout=1, CRM_meta_timeout=12000) == 0
    assert (host.runs, host.power_was_cut) == (False, True)


def test_a_failed_start_gives_the_reason_of_libvirt_or_qemu(host):
    assert host.act("stop", shutdown_timeout=0) == 0
    host.xml.write_text(re.sub("type=.raw.", "type='vdi'", host.xml.read_text()))
    assert host.act("start") == 1
    assert host.reason.startswith("Image not in VDI format")
    (host.xml.parent / "disk0.raw").unlink()
    assert host.act("start") == 1
    assert re.fullmatch("Cannot access storage .*disk0.raw.*No such file or directory", host.reason)
    host.xml.unlink()
    assert host.act("start") == 1
    assert host.reason.endswith("does not exist, or cannot be read")
    assert host.act("stop") == 0


def test_a_failed_check_restarts_only_with_evidence_and_only_while_that_helps(host):
    def act(action, status):
        host.stand_in("check", f"echo no page; exit {status}")
        return host.act(action, monitor_scripts=host.folder / "bin/check")

    def reported():
        return "".join(map(Path.read_text, host.folder.glob("run/left-running/*"))).strip()

    assert (act("monitor", 68), reported()) == (0, "guest check: no page")
    assert (act("monitor", 1), host.reason) == (1, "guest check: no page")
    assert host.act("stop", shutdown_timeout=0) == 0 and not reported()
    assert (act("start", 68), reported()) == (0, "guest check: no page")
    assert act("monitor", 1) == 0 and reported().endswith("a restart has not helped")

    assert (act("monitor", 0), reported(), act("monitor", 1)) == (0, "", 1)
    assert act("monitor", 0) == act("monitor", 1) == 0
    assert reported().endswith("2 restarts have not helped for long")
    (host.folder / f"run/vms/{host.vm.name}.restarted").write_text("2 -600\n")
    assert (act("monitor", 0), act("monitor", 1)) == (0, 1)


@pytest.mark.slow
def test_a_start_waits_for_a_guest_that_fails_its_check_and_then_succeeds(host):
    host.stand_in("check", "echo no page; exit 1")
    assert host.act("stop", shutdown_timeout=0) == 0
    assert host.act("start", monitor_scripts=host.folder / "bin/check", CRM_meta_timeout=30000) == 0
    assert host.runs and "[booting]" in (host.folder / "journal").read_text()
    assert (host.folder / "run/left-running" / host.vm.name).read_text() == "guest check: no page\n"


def test_a_stop_ends_a_hung_libvirt_only_if_that_may_still_start_the_vm(host):
    assert host.act("stop") == 0
    daemon = Path("/proc", (host.folder / "pid").read_text().strip(), "exe")
    host.signal_libvirtd(signal.SIGSTOP)
    assert host.act("start", CRM_meta_timeout=6000) == 1
    assert host.reason == "this host cannot start VMs: libvirt does not respond"
    assert host.act("stop", CRM_meta_timeout=6000) == 0
    assert daemon.exists()
    (host.folder / f"run/vms/{host.vm.name}.starting").touch()  # as by a start that timed out
    assert host.act("monitor", CRM_meta_interval=0, CRM_meta_timeout=6000) == 1
    assert host.act("stop", CRM_meta_timeout=15000) == 0
    assert not daemon.exists()


def test_a_sick_host_keeps_its_vm_and_starts_none_and_a_trace_shows_why(host):
    files.write(host.folder / "run/host/no-starts", "virtlockd hangs\n")
    assert host.act("monitor") == host.act("start") == host.act("stop") == 0
    assert host.act("start", trace_ra=1, trace_dir=host.folder) == 1
    assert not host.runs
    journal = (host.folder / "journal").read_text()
    assert journal.endswith("vm start: [failed] this host cannot start VMs: virtlockd hangs\n")
    (trace,) = host.folder.glob("VirtualDomain/vm.start.*")
    assert re.search(r" start:\d+: fail .*virtlockd hangs", trace.read_text())


@pytest.mark.slow
def test_a_stop_ends_qemu_although_no_program_can_be_run(host):
    for program in ("pgrep", "virsh", "timeout"):
        host.stand_in(program, "exit 126")
    assert host.act("monitor", monitor_scripts="/bin/true") == 0
    assert host.act("stop", shutdown_timeout=1) == 0
    assert not host.runs


@pytest.mark.slow
def test_a_step_of_the_clock_does_not_shorten_a_shutdown(host):
    """A pause stands in for a slow shutdown. The clock gains an hour at each look."""
    looks = host.folder / "looks"
    host.stand_in("date", f'echo >> {looks}; exec /bin/date -d "$(wc -l < {looks}) hours" "$@"')
    host.virsh("suspend", host.vm.name)
    assert host.act("stop", shutdown_timeout=10) == 0
    assert host.power_was_cut, "something else has ended it before its time"


@pytest.mark.slow
def test_a_guest_that_kvm_has_halted_fails_and_is_stopped_at_once(host):
    """Emulation has no internal errors, so a stand-in rewords QEMU's answer."""
    host.virsh("qemu-monitor-command", "--hmp", host.vm.name, "stop")
    assert host.virsh("domstate", "--reason", host.vm.name) == "paused (unknown)"
    assert host.act("monitor") == 0
    host.stand_in("virsh", '/usr/bin/virsh "$@" | sed "s/VM status: paused/& (internal-error)/"')
    assert host.act("monitor") == 1
    assert host.reason.startswith("KVM has halted")
    assert host.act("stop") == 0
    assert (host.runs, host.power_was_cut) == (False, False)


@pytest.mark.slow
def test_no_migration_switches_to_post_copy(host):
    calls = host.folder / "calls"
    host.stand_in("virsh", f'echo "$*" | grep " migrate " > {calls}.$$ || exec /usr/bin/virsh "$@"')
    options = "--postcopy --postcopy-bandwidth 9 --compressed --postcopy-after-precopy"
    assert host.act("migrate_to", migrate_options=options, CRM_meta_migrate_target="b") == 0
    assert "--live --compressed vm" in "".join(map(Path.read_text, host.folder.glob("calls.*")))


def test_a_failed_migration_has_its_reason_with_a_stand_in_for_a_confined_virsh(host):
    host.stand_in("virsh", f'{CONFINED_VIRSH} exec /usr/bin/virsh "$@"')
    target = {"CRM_meta_migrate_target": "b", "migrate_options": "--no-such-option"}
    assert host.act("migrate_to", **target) == 1
    assert "doesn't support option --no-such-option" in host.reason
    assert not (host.folder / "run.denied").exists()


def test_a_child_that_keeps_the_pipe_does_not_delay_a_failed_migration(host):
    child = host.folder / "child"
    refusal = f"sleep 600 & echo $! > {child}; echo error: no way >&2; exit 1"
    host.stand_in("virsh", f'case "$*" in *" migrate "*) {refusal};; esac; /usr/bin/virsh "$@"')
    try:
        assert host.act("migrate_to", CRM_meta_migrate_target="b") == 1
    finally:
        os.kill(int(child.read_text()), signal.SIGKILL)
    assert host.reason == "no way"


def test_a_stand_in_for_a_confined_virsh_inherits_no_lock_when_it_resumes_a_guest(host):
    """Edits of the status file and of virsh's answer stand in for the I/O error."""
    host.virsh("suspend", host.vm.name)
    status = host.folder / f"qemu/{host.vm.name}.xml"
    status.write_text(status.read_text().replace("reason='user'", "reason='ioerror'"))
    host.stand_in("virsh", f'{CONFINED_VIRSH} /usr/bin/virsh "$@" | sed "s,(user),(I/O error),"')
    assert host.act("monitor") == 0
    calls = host.folder / "run.calls"
    eventually(lambda: "" if " resume " in (files.read(calls) or "") else "paused", timeout=60)
    assert not (host.folder / "run.denied").exists()


def test_a_stop_fails_while_qemu_cannot_be_ended(host, tmp_path):
    """A signal that has no effect stands in for a process that is blocked in the kernel."""
    agent = tmp_path / "agents/VirtualDomain"
    agent.write_text(agent.read_text().replace(DISPATCH, "kill() { :; }" + DISPATCH))
    host.signal_libvirtd(signal.SIGSTOP)
    assert host.act("stop", shutdown_timeout=0, CRM_meta_timeout=6000) == 1
    assert host.runs


def test_no_migration_begins_with_a_dynamic_label_on_gfs2(host):
    """A comment in the status file stands in for the label, and a script for the mount."""
    agent, status = host.folder / "agents/VirtualDomain", host.folder / f"qemu/{host.vm.name}.xml"
    agent.write_text(agent.read_text().replace('"$stock" migrate_to', "true"))
    host.stand_in("getenforce", "echo Enforcing")
    host.stand_in("findmnt", f"echo {host.folder}/vmstore rw,seclabel")
    assert host.act("migrate_to") == 0
    status.write_text(f"{status.read_text()}<!-- <seclabel type='dynamic' model='selinux'> -->")
    host.stand_in("findmnt", "true")
    assert host.act("migrate_to") == 0
    host.stand_in("findmnt", f"echo {host.folder}/vmstore rw,seclabel")
    assert host.act("migrate_to") == 1
    assert "static SELinux label" in host.reason and host.runs


def test_a_vm_that_has_lost_its_storage_does_not_migrate_and_is_powered_off(host):
    host.storage("unreachable", "lost fs-vmstore 31")
    assert host.act("migrate_to", CRM_meta_migrate_target="elsewhere") == 1
    assert host.act("stop") == 0
    assert (host.runs, host.power_was_cut) == (False, True)


@pytest.mark.slow
@pytest.mark.parametrize("job", ["backup", "commit"])
def test_a_migration_aborts_what_libvirt_would_refuse_it_for(host, job):
    def virsh(verb, *arguments):
        return host.virsh(verb, host.vm.name, *arguments)

    if job == "backup":
        xml = format_libvirt.backup(["hda"], f"{host.folder}/nbd", str(host.folder), "", ())
        (host.folder / "backup.xml").write_text(xml)
        virsh("backup-begin", host.folder / "backup.xml")
    else:
        virsh("snapshot-create-as", "--disk-only", "--no-metadata")
        virsh("blockcommit", "hda", "--active", "--wait")
    disks = virsh("domblklist")
    agent = host.folder / "agents/VirtualDomain"
    agent.write_text(agent.read_text().replace('"$stock" migrate_to', "false"))
    assert host.act("migrate_to") == 1
    assert (virsh("domjobinfo").split()[-1], virsh("blockjob", "hda", "--raw")) == ("None", "")
    assert virsh("domblklist") == disks


@pytest.mark.slow
def test_a_vm_that_has_died_since_it_arrived_is_not_waited_for(host):
    assert host.act("migrate_from", CRM_meta_migrate_source="elsewhere") == 0
    assert host.act("stop", shutdown_timeout=0) == 0
    assert host.act("migrate_from", CRM_meta_migrate_source="elsewhere") == 1
    assert (host.folder / "run/failed-migration" / host.vm.name).exists()


@pytest.mark.slow
def test_a_guest_that_fails_its_check_on_arrival_is_left_to_the_monitor(host):
    assert host.act("migrate_from", monitor_scripts="/bin/false", CRM_meta_timeout=6000) == 0


def test_a_connection_that_libvirt_cuts_is_no_failure_of_the_vm(host):
    """A stand-in for virsh answers once as the real one does when the daemon restarts under it."""
    waiting = host.folder / "asks"
    host.stand_in(
        "virsh",
        f'[ -e {waiting} ] && exec /usr/bin/virsh "$@"\n'
        f": > {waiting}; echo \"error: failed to get domain '{host.vm.name}'\" >&2; exit 1",
    )
    (host.folder / "qemu/driver.pid").touch()  # as by the new daemon
    assert host.act("monitor") == 0
    assert waiting.exists()


def test_libvirt_is_asked_only_if_its_files_leave_a_doubt(host):
    asked = host.folder / "asked"
    host.stand_in("virsh", f": > {asked}; echo 'error: failed to get domain' >&2; exit 1")
    assert host.act("monitor") == host.act("migrate_from") == 0
    assert host.act("monitor", config=f"/{host.vm.name[:-1]}.xml", CRM_meta_interval=0) == 7
    assert not asked.exists()

    (status := host.folder / f"qemu/{host.vm.name}.xml").rename(hidden := host.folder / "hidden")
    assert host.act("monitor", CRM_meta_interval=0, CRM_meta_timeout=12000) == 1
    assert host.reason.endswith("but libvirt does not know it")
    hidden.rename(status)

    host.signal_libvirtd(signal.SIGSTOP)  # so its files still say that the VM runs
    os.kill(int(status.with_suffix(".pid").read_text()), signal.SIGKILL)
    eventually(lambda: "QEMU lives" if host.runs else "", timeout=60, interval=0.1)
    assert host.act("monitor") == 7


@pytest.mark.slow
def test_no_start_reloads_systemd_and_each_keeps_the_order_at_shutdown(host):
    """The stand-in for cat tells the stock agent that systemd runs."""
    host.stand_in("cat", '[ "$1" = /proc/1/comm ] && echo systemd || exec /bin/cat "$@"')
    assert host.act("start", monitor_scripts="/bin/false") == 0, "it runs already"
    assert host.act("stop", shutdown_timeout=0) == 0
    assert host.act("start", start_resources="true") == 0
    assert host.act("migrate_from", start_resources="true") == 0
    calls = (host.folder / "systemctl").read_text().splitlines()
    assert calls == ["start --no-block virt-guest-shutdown.target"] * 4


def test_the_stock_agent_orders_the_shutdown_while_libvirt_is_as_found(host):
    host.stand_in("cat", '[ "$1" = /proc/1/comm ] && echo systemd || exec /bin/cat "$@"')
    files.below(host.folder, ORDER).unlink()
    assert host.act("stop", shutdown_timeout=0) == 0
    for action in ("start", "migrate_from"):
        (calls := host.folder / "systemctl").unlink()
        assert host.act(action) == 0
        assert "daemon-reload" in calls.read_text()


@pytest.mark.slow
def test_a_start_waits_for_libvirt_and_removes_a_definition(host):
    assert host.act("stop", shutdown_timeout=0) == 0
    (other := host.folder / "other.xml").write_text(re.sub("<uuid>.*", "", host.xml.read_text()))
    host.virsh("define", other)
    host.stand_in("virsh", 'rm "$0"; exec /usr/bin/virsh -c "qemu:///system?socket=$0" list')
    assert host.act("start") == 0
    assert host.virsh("list", "--transient", "--name") == host.vm.name


@pytest.mark.slow
def test_the_loss_of_other_storage_changes_nothing(host):
    host.storage("unreachable", "lost fs-vmstore2 31\nstalled fs-vmstore 5")
    assert host.act("stop") == 0
    assert not host.power_was_cut


def test_a_silent_guest_is_no_failure_while_its_storage_stalls(host):
    uptime = int(float(Path("/proc/uptime").read_text().split()[0]))
    host.storage("stalls", f"fs-vmstore {uptime - 130}\nlun-other {uptime}")
    assert host.act("monitor", monitor_scripts="/bin/false") == 1
    (work := host.folder / "run/network-wait").write_text(f"{uptime - 10}\n")
    assert host.act("monitor", monitor_scripts="/bin/false") == 0
    work.unlink()
    host.storage("stalls", f"fs-vmstore {uptime}")
    assert host.act("monitor", monitor_scripts="/bin/false") == 0


@pytest.mark.slow
def test_a_start_does_not_take_output_of_the_last_run_for_the_new_guests(host):
    monitor = Monitor(
        serial=SerialProbe(max_age=timedelta(minutes=5)), timeout=timedelta(seconds=1)
    )
    script, statuses = host.folder / "monitor", host.folder / "statuses"
    text = desired_monitor.script(host.spec, replace(host.vm, monitor=monitor))
    script.write_text(text.replace("\n", f"\ntrap 'echo $? >> {statuses}' EXIT\n", 1))
    script.chmod(0o755)
    statuses.touch()
    assert host.act("stop") == 0
    (host.xml.parent / "disk0.raw").write_bytes(bytes(1024**2))  # a guest that says nothing

    with ThreadPoolExecutor() as pool:
        start = pool.submit(host.act, "start", monitor_scripts=script)
        eventually(lambda: "" if statuses.read_text() else "the guest is not checked", timeout=120)
        with (host.xml.parent / "serial.log").open("a") as log:
            log.write("booted\n")
        assert start.result() == 0
    assert statuses.read_text().split()[0] == "1"


def test_the_metadata_is_the_stock_agents_with_ours(tmp_path):
    install(tmp_path)
    stock = Path("/usr/lib/ocf/resource.d/heartbeat/VirtualDomain")
    ours, theirs = (
        format_agent.parse(
            subprocess.check_output(
                [agent, "meta-data"], text=True, env={"OCF_ROOT": "/usr/lib/ocf"}
            )
        ).parameters
        for agent in (tmp_path / "VirtualDomain", stock)
    )
    assert set(ours) == {*theirs, *virtual_domain.OWN_PARAMS}
