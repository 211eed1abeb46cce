"""The leases move under two real pairs of libvirtd and virtlockd.

Two folders stand in for the filesystems, a text for the CIB, and a loop of a shell for systemd.
"""

from __future__ import annotations

import os
import re
import signal
import subprocess
from contextlib import ExitStack
from pathlib import Path

import pytest

from kvmha.core import files, xml_text
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.stack.pacemaker.cib import document, merge
from kvmha.stack.pillar import load
from kvmha.stack.resources import ties
from kvmha.stack.resources.agents.virtual_domain import SCRIPT
from kvmha.stack.resources.desired import build
from kvmha.stack.vms.actions.leases import leases
from kvmha.stack.vms.files.tasks.lock import vm_lock
from kvmha.stack.vms.libvirt import desired, virtlockd
from kvmha.stack.vms.libvirt.blocks import Blocks
from tests.contract.stack.vms.libvirt.test_virtlockd import VIRTLOCKD, domain
from tests.support.real.libvirtd import QEMU_CONF, _unreachable, private

DAEMONS = f"""
mkdir "$1/run" && mount --bind "$1/run" /run/libvirt
{VIRTLOCKD}
while cp "$1/qemu-lockd.conf" /etc/libvirt/; do
    setpriv --pdeathsig KILL libvirtd -f "$1/libvirtd.conf" -p "$1/pid" || true
done
"""


class Killed(BaseException):
    pass


def killed(*_):
    raise Killed


class Site:
    """Hosts 0 and 1, whose leases are on ``old``."""

    def __init__(self, folder, pillar, patch, stack):
        self.folder, self.pillar, self.patch, self.hosts = folder, pillar, patch, []
        self.choose("old")
        self.cib = merge.edit(document.EMPTY, build(self.spec, "fence_sbd"))[0]
        conf = QEMU_CONF + desired.desired_qemu_conf(self.spec, desired.Observed())
        for home in (folder / "0", folder / "1"):
            text = desired.desired_lockd_conf(self.spec, desired.Observed())
            files.write(home / "qemu-lockd.conf", text)
            self.hosts.append(Blocks(Runner(), stack.enter_context(private(home, conf, DAEMONS))))
        patch.setattr(leases.host, "type_at", lambda _: "ocfs2")
        patch.setattr(leases.pacemaker, "settle", lambda *_: None)
        patch.setattr(leases.pacemaker, "require_cib", lambda _: self.cib)
        patch.setattr(leases.pacemaker, "query", lambda _: self.cib)
        patch.setattr(ties.apply, "apply", lambda _, wanted, **__: self.merge(wanted))
        patch.setattr(ties, "plain", lambda _, __, edit: edit)
        patch.setattr(ties, "transition", self._edit)
        patch.setattr(leases.configuration, "restart", self._restart)

    def choose(self, name):
        self.spec = load(self.pillar | {"libvirt": {"locking": "virtlockd", "lockspace": name}})

    def merge(self, wanted):
        self.cib = merge.edit(self.cib, wanted)[0]

    def _edit(self, _, edit):
        edit(root := document.parse(self.cib))
        self.cib = xml_text.text_of(root)

    def _restart(self, *_):
        pid = int(Path(desired.QEMU_CONF).with_name("pid").read_text())
        os.kill(pid, signal.SIGKILL)
        eventually(lambda: _unreachable(leases.SYSTEM), timeout=120, interval=0.2)

    def on(self, number):
        """Let the library act on this host; return its node's name."""
        home = self.folder / str(number)
        daemon = Path("/proc", (home / "virtlockd.pid").read_text().strip())
        self.patch.setattr(desired, "QEMU_CONF", str(home / "qemu.conf"))
        self.patch.setattr(desired, "LOCKD_CONF", str(home / "qemu-lockd.conf"))
        self.patch.setattr(leases, "SYSTEM", self.hosts[number].uri)
        self.patch.setattr(virtlockd, "RUN", home / "run")
        self.patch.setattr(virtlockd, "processes", lambda: [daemon])
        return self.spec.nodes[number].name

    def follow(self, number):
        assert "VMs keep running" in leases.plan_host(self.spec, self.on(number)).text()
        leases.apply_host(Runner(), self.spec, self.on(number), "libvirtd")
        assert not leases.plan_host(self.spec, self.on(number))
        assert {path.parts[-3] for path in virtlockd.held()} <= {self.spec.lockspace.name}

    def start(self, number, vm):
        (self.folder / vm).unlink(missing_ok=True)  # as on a LUN, QEMU's own lock does not object
        self.hosts[number].run("create", "/dev/stdin", xml=domain(vm, self.folder / vm))

    def refuses(self, number, vm):
        with pytest.raises(KvmhaError, match=r"Lockspace resource .* is locked"):
            self.start(number, vm)

    def mend_as_the_agent_does(self):
        function = re.search(r"(?ms)^complete_lockspace_move.*?^}.*?$", SCRIPT)[0]
        script = function.replace("/etc/libvirt", str(self.folder / "1"))
        subprocess.run(["bash", "-c", f"{script}\ncomplete_lockspace_move"], check=True)


@pytest.fixture
def site(example, changed, tmp_path_factory, monkeypatch, append_only):
    folder, lab = tmp_path_factory.mktemp("m"), example("lab")
    filesystems = [
        {"name": name, "device": f"/dev/disk/by-id/scsi-{name}", "mount": str(folder / name)}
        for name in ("old", "new")
    ]
    changes = {"storage.filesystems": filesystems, "nodes": lab["nodes"][:2], "unmanaged": "remove"}
    with ExitStack() as stack:
        yield Site(folder, changed(lab, changes | {"vms[0].filesystem": "old"}), monkeypatch, stack)


def test_at_each_step_a_guest_runs_once_and_can_change_its_host(site):
    first, second = site.hosts
    site.start(0, "a")
    site.start(1, "b")
    assert "append-only" in leases.plan_lockspace(site.spec).text()
    leases.apply_lockspace(Runner(), site.spec)
    first.run("suspend", "a")
    assert len(list((site.folder / "old/.virtlockd").iterdir())) == 2
    first.run("resume", "a")
    before = desired.desired_lockd_conf(site.spec, desired.Observed())
    site.choose("new")
    observed = desired.Observed('lock_manager = "lockd"\n', before)
    assert desired.desired_lockd_conf(site.spec, observed) is None, "no host goes first"
    with pytest.raises(KvmhaError, match="has not moved"):
        site.follow(0)
    leases.apply_lockspace(Runner(), site.spec)
    assert not leases.plan_lockspace(site.spec)
    site.refuses(1, "a")

    site.follow(0)
    site.refuses(1, "a")
    site.refuses(0, "b")
    first.run("suspend", "a")  # as at the end of a migration
    site.start(1, "a")
    first.run("destroy", "a")
    site.refuses(0, "a")
    site.merge(build(site.spec, "fence_sbd"))
    assert "order-leases-old-vm-web1" in site.cib and "order-leases-new-vm-web1" in site.cib

    site.follow(1)
    assert "-leases-" not in site.cib and not leases.plan_host(site.spec, site.on(0))
    assert files.is_append_only(site.folder / "new/.virtlockd")
    files.remove_folder(site.folder / "old")
    site.refuses(0, "b")
    assert second.run("domstate", "b", "--reason").strip() == "running (booted)"
    second.run("destroy", "b")
    eventually(lambda: "held" * (site.on(1) and len(virtlockd.held()) > 1), timeout=60)
    site.start(0, "b")


@pytest.mark.slow
def test_a_host_does_not_follow_while_a_job_may_pause_one_of_its_guests(site, monkeypatch):
    monkeypatch.setattr("kvmha.stack.vms.files.tasks.lock._WAIT_SECONDS", 0)
    site.start(0, "web1")
    site.choose("new")
    leases.apply_lockspace(Runner(), site.spec)
    files.make_folder(folder := site.spec.folder_of(site.spec.vms[0]))
    with vm_lock(folder, "a snapshot"):
        with pytest.raises(Refused, match="web1 is busy with a snapshot"):
            leases.plan_host(site.spec, site.on(0))
        with pytest.raises(Refused, match="web1 is busy with a snapshot"):
            leases.apply_host(Runner(), site.spec, site.on(0), "libvirtd")
        site.follow(1)
    site.follow(0)


@pytest.mark.slow
def test_a_move_survives_kills_and_a_dead_host_and_can_be_undone(site, monkeypatch):
    first, second = site.hosts
    for number, vm in ((0, "a"), (0, "paused"), (1, "b"), (1, "stays-off")):
        site.start(number, vm)
    first.mirror("a", "vda", str(site.folder / "copy"), print)
    site.choose("new")
    rename = files.rename
    with monkeypatch.context() as patch, pytest.raises(Killed):
        patch.setattr(files, "rename", lambda *paths: killed(rename(*paths)))
        leases.apply_lockspace(Runner(), site.spec)
    assert leases.plan_lockspace(site.spec)
    site.mend_as_the_agent_does()
    site.refuses(1, "a")

    with monkeypatch.context() as patch, pytest.raises(Killed):
        patch.setattr(virtlockd, "retake", killed)
        site.follow(0)
    site.refuses(1, "a")
    first.run("suspend", "paused")  # which cannot release its lease now
    site.follow(0)
    first.run("resume", "paused")
    site.refuses(1, "copy")

    site.choose("old")
    with pytest.raises(Refused, match=r"libvirt\.lockspace: new"):
        leases.plan_lockspace(site.spec)
    site.choose("new")

    os.kill(int((site.folder / "1/virtlockd.pid").read_text()), signal.SIGKILL)
    second.run("destroy b; destroy stays-off")
    site.start(0, "b")  # by the link that the dead host has left
    site.follow(0)
    assert "order-leases-old-vm-web1" in site.cib
    assert not any(path.is_symlink() for path in (site.folder / "new/.virtlockd").iterdir())

    object.__setattr__(site.spec, "nodes", site.spec.nodes[:1])  # it never returns
    site.follow(0)
    assert "-leases-" not in site.cib
    site.choose("old")
    leases.apply_lockspace(Runner(), site.spec)
    site.follow(0)
    assert len(virtlockd.held()) == 4
