"""The command ``kvmha`` with real Pacemakers; systemd, libvirt and the power are stand-ins."""
# ruff: noqa: F811 - the fixtures are imported

from __future__ import annotations

import os
import signal
import time
from functools import partial

import pytest

from kvmha.core.errors import KvmhaError, Refused
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pillar import load_part
from kvmha.stack.vms.files.tasks import tasks
from kvmha.stack.vms.files.tasks.lock import vm_lock
from kvmha.unattended import poweroff_request
from kvmha.unattended.command import cluster, vms
from kvmha.unattended.command import poweroff as command
from tests.support.real import cluster_of_one
from tests.support.real.cluster_of_three import HOSTS, PATIENCE, cib_with, until
from tests.support.real.commands_on_three import site, spec, three  # noqa: F401
from tests.support.standin_power import StandinHost

pytestmark = pytest.mark.timeout(900)
STOP = "systemctl stop pacemaker"
# The host's first process would end it with Pacemaker, so that is held.
_STOP_PACEMAKER = "pacemakerd --shutdown; while cibadmin --query > /dev/null; do sleep 0.5; done"


@pytest.mark.slow
def test_list_start_and_stop(site, spec):
    def rows():
        return [line.split() for line in vms.listing(site.runner, "ha-host3")[1:]]

    start = partial(vms.start, site.runner, "ha-host3", tell=print)
    assert rows() == [["ap1", "stopped", "-"], ["db1", "started", "ha-host1"]]
    with pytest.raises(Refused, match="ap1"):
        start("ap2")
    folder = spec.folder_of(site.here.vm("ap1"))
    with vm_lock(folder, "a restore"), pytest.raises(Refused, match="busy with a restore"):
        start("ap1")
    print(*start("ap1"))
    assert rows()[0] == ["ap1", "started", "ha-host1"]
    stop = partial(vms.stop, site.runner, "ha-host3", tell=print, test=False)
    assert "shut down on ha-host1" in stop("ap1", test=True)[0] and site.ap1.hosts()
    stop("ap1")
    assert not site.ap1.hosts() and stop("ap1") == ["ap1 is stopped already"]


@pytest.mark.slow
def test_all_hosts_power_off_in_order_during_a_migration(site, tmp_path, monkeypatch):
    three, events = site.three, []
    monkeypatch.setattr(command.log, "propagate", False)  # Salt's handler prints it after pytest
    monkeypatch.setattr(tasks, "_LEAVING", tmp_path / "leaving")
    monkeypatch.setattr(command, "pause", lambda seconds: time.sleep(min(seconds, 2)))
    site.start_ap1()
    site.db1.hold("migrate_to")
    site.run("crm_resource -r vm-db1 --move --node ha-host3")
    site.until_shown("migrating")

    def stop_pacemaker(name):
        assert not site.db1.hosts() and not site.ap1.hosts()
        assert "standby" not in three.run("cibadmin --query --scope=configuration", name)
        time.sleep(8 if name == "ha-host3" else 0)
        events.append("pacemaker")
        os.kill(three.on(name).pid, signal.SIGSTOP)
        three.run(_STOP_PACEMAKER, name)

    def live(name):
        host, root = StandinHost(three.on(name)), tmp_path / name
        host.effects[STOP] = partial(stop_pacemaker, name)
        host.effects["systemctl poweroff"] = partial(events.append, "off")
        shutdown = "virsh --quiet --connect qemu:///system shutdown --domain db1"
        host.effects[shutdown] = site.db1.crash
        if name != "ha-host1":
            command.begin(host, root, name, PATIENCE)
        while not host.count("systemd-run"):
            time.sleep(1)
            poweroff_request.follow(host, root, name, pacemaker.status(host))

        def guests():
            return [(vm.name, 4711) for vm in (site.db1, site.ap1) if name in vm.hosts()]

        command.Shutdown(host, root, name, poweroff_request.accepted(root), guests).run()

    try:
        for future in [site.background(live, name) for name in HOSTS]:
            future.result(PATIENCE)
        assert events == ["pacemaker"] * 3 + ["off"] * 3
        assert site.ap1.log() == ["stop ha-host1"] and not site.db1.starts()
        assert three.powered() == list(HOSTS)
    finally:
        for name in three.powered():
            three.power_off(name)


_PEER = "nodelist {\nnode {\nring0_addr: 127.0.0.2\nname: ha-host2\nnodeid: 2\n}\n"
_STANDIN_FENCER = """\
cat > /run/fencer <<'END'
#!/bin/sh
case $(grep ^action=) in
    *data) echo '<resource-agent name="fence_legacy"><parameters/><actions/></resource-agent>' ;;
    *reboot | *off) sleep 1; rm /run/peer-can-be-fenced ;;
esac
END
chmod +x /run/fencer
mount --bind /run/fencer /usr/sbin/fence_legacy
"""


@pytest.mark.parametrize("can_fence", [True, pytest.param(False, marks=pytest.mark.slow)])
def test_one_of_two_continues_a_stopped_cluster(can_fence):
    conf = cluster_of_one.CONF.replace("nodelist {\n", _PEER)
    conf = conf.replace("quorum {\n", "quorum {\ntwo_node: 1\n")
    properties = {"startup-fencing": True, "stop-all-resources": True}
    text = cib_with(load_part({"cib": {"properties": properties}}).cib)
    # The cluster has run before. Pacemaker 3's fencer ignores all devices until it knows its node.
    assert "<nodes/>" in text
    text = text.replace("<nodes/>", '<nodes><node id="1" uname="ha-host1"/></nodes>')
    first = _STANDIN_FENCER + ("touch /run/peer-can-be-fenced" if can_fence else "")
    with cluster_of_one.started(conf, text, first) as pid:
        host = StandinHost(cluster_of_one.Inside(pid))
        go_on = partial(cluster.continue_without, host, "ha-host1", tell=print, is_off=False)
        until(lambda: "ha-host2" in pacemaker.status(host)["nodes"], "the peer is unknown")
        assert "kvmha continue-without ha-host2" in vms.listing(host, "ha-host1")[-1]
        for wrong in ("ha-host1", "ha-host9"):
            with pytest.raises(Refused):
                go_on([wrong])
        if not can_fence:
            with pytest.raises(KvmhaError, match="continue-without ha-host2 --is-off"):
                go_on(["ha-host2"])
        go_on(["ha-host2"], is_off=not can_fence)
        host.inside.run(["test", "!", "-e", "/run/peer-can-be-fenced"])
        assert not pacemaker.status(host)["nodes"]["ha-host2"]["unclean"]
        assert "kvmha start --yes" in vms.listing(host, "ha-host1")[-1]
        cluster.start(host, "ha-host1", print)
        assert host.count("systemctl unmask") and len(vms.listing(host, "ha-host1")) == 1
