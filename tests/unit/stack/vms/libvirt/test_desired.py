"""What libvirt on a node needs, and what is left alone."""

from __future__ import annotations

import os
import time
from dataclasses import replace
from functools import partial

import pytest

from kvmha.core.plan import Disruption
from kvmha.core.runner import Result
from kvmha.stack.pillar import load
from kvmha.stack.vms.libvirt import desired, desired_restarts, desired_shutdown
from kvmha.stack.vms.libvirt import desired_tcp as libvirt_tcp
from kvmha.stack.vms.libvirt.client import domains_of
from kvmha.stack.vms.libvirt.configuration import Host, apply_host, observe_host
from kvmha.stack.vms.libvirt.format_virsh import domstats


def drop_ins(service):
    return desired_shutdown.order(service) | desired_restarts.drop_ins(service)


# A node that has its drop-ins already.
Observed = partial(desired.Observed, drop_ins=drop_ins("libvirtd"))


@pytest.fixture(name="spec")
def lab_spec(example, changed):
    return load(
        changed(example("lab"), {"libvirt": {"qemu_conf": {"user": "root", "group": "root"}}})
    )


def test_a_bare_node_gets_every_setting(spec):
    plan = desired.plan(spec, "libvirtd", Observed())
    assert [change.address for change in plan.changes] == ["qemu.conf:user", "qemu.conf:group"]
    assert plan.disruption is Disruption.RELOAD


def test_what_was_written_leaves_nothing_to_change(spec):
    text = desired.desired_qemu_conf(spec, Observed())
    observed = Observed(qemu_conf=text, drop_ins=drop_ins("virtqemud"))
    assert desired.plan(spec, "virtqemud", observed).text() == ""
    assert desired.desired_qemu_conf(spec, observed) is None


def test_modular_libvirt_stops_after_the_cluster(spec):
    text = desired.desired_qemu_conf(spec, Observed())
    plan = desired.plan(spec, "virtqemud", Observed(qemu_conf=text))
    assert "After=virtqemud.service" in plan.text()
    assert desired.plan(spec, "libvirtd", Observed(qemu_conf=text)).text() == ""


def test_a_restart_that_a_killed_run_owes_is_planned(spec):
    text = desired.desired_qemu_conf(spec, Observed())
    plan = desired.plan(spec, "libvirtd", Observed(qemu_conf=text, active=True, stale=True))
    assert plan.text().startswith("! service:libvirtd: restart to load the current qemu.conf")


def test_autostart_of_our_vms_ends_and_that_of_others_is_only_told(spec):
    text = desired.desired_qemu_conf(spec, Observed())
    observed = Observed(qemu_conf=text, autostart=("printer", "web1"))
    assert desired.plan(spec, "libvirtd", observed).text().splitlines() == [
        "~ domain:web1:autostart: yes -> no",
        "# printer has libvirt autostart enabled but is not in the pillar: left unchanged",
    ]


def test_domains_are_read_with_their_state():
    stats = domstats(
        "Domain: 'web1'\n  state.state=1\n  state.reason=1\n\n"
        "Domain: 'it's'\n  state.state=5\n  state.reason=2\n\n"
    )
    domains = domains_of(stats)
    assert {name: (domain.state, domain.active) for name, domain in domains.items()} == {
        "web1": ("running", True),
        "it's": ("shut off", False),
    }
    assert domstats("") == {}


class Systemctl:
    """Answers ``systemctl show`` for a daemon that started ``ago`` seconds ago."""

    def __init__(self, state, ago):
        began = int((time.clock_gettime(time.CLOCK_MONOTONIC) - ago) * 1e6)
        output = f"ActiveState={state}\nExecMainStartTimestampMonotonic={began}\n"
        self.answer = Result((), 0, output, "", 0.0)

    def run(self, *_argv, **_options):
        return self.answer


@pytest.mark.parametrize(
    ("answer", "written_ago", "expected"),
    [
        (("active", 100), 50, (True, True)),
        (("active", 50), 100, (True, False)),
        (("active", 50), -100, (True, False)),
        (("inactive", 0), 100, (False, False)),
    ],
)
def test_a_daemon_is_stale_when_its_file_is_newer(
    tmp_path, monkeypatch, answer, written_ago, expected
):
    conf = tmp_path / "qemu.conf"
    conf.write_text("")
    os.utime(conf, (time.time() - written_ago,) * 2)
    monkeypatch.setattr(desired, "QEMU_CONF", str(conf))
    observed = observe_host(Systemctl(*answer), "libvirtd")
    assert (observed.active, observed.stale) == expected


# --- migration and locks -----------------------------------------------------------------------

MOVING = {"vms[0].migrate": True}


def planned(spec, observed, service="libvirtd"):
    return desired.plan(spec, service, observed, "ha-host2")


def test_memory_of_guests_keeps_to_a_link_and_its_ports(example, changed):
    changes = {"libvirt.migration": {"link": 0, "port_min": 50000, "port_max": 50009}}
    spec = load(changed(example("lab"), MOVING | changes))
    assert desired.desired_qemu_conf(spec, Observed(), "ha-host2").splitlines() == [
        'migration_address = "192.168.56.102"',
        'migration_host = "192.168.56.102"',
        "migration_port_min = 50000",
        "migration_port_max = 50009",
    ]


def test_leases_are_on_the_shared_filesystem_and_taken_back_on_request(example, changed):
    spec = load(changed(example("lab"), {"libvirt": {"locking": "virtlockd"}}))
    text = desired.desired_qemu_conf(spec, Observed(), "ha-host2")
    leases = desired.desired_lockd_conf(spec, Observed())
    assert text == 'lock_manager = "lockd"\n'
    assert 'file_lockspace_dir = "/srv/vmstore/.virtlockd"' in leases
    observed = Observed(qemu_conf=text, lockd_conf=leases)
    assert planned(spec, observed).text() == "! service:virtlockd.socket: enable and start"
    assert planned(spec, replace(observed, virtlockd=True)).text() == ""
    unsaid = planned(load(changed(example("lab"), {"libvirt": {}})), observed)
    assert not unsaid.changes and "a new node would get none" in unsaid.text()
    back = load(changed(example("lab"), {"libvirt": {"locking": "none"}}))
    assert planned(back, observed).text() == "~ qemu.conf:lock_manager: lockd -> nop  [reload]"


def test_qemu_can_enter_the_mount_point_of_the_lockspace(example, changed, tmp_path, monkeypatch):
    mount = tmp_path / "data/vmstore"
    changes = {"libvirt": {"locking": "virtlockd"}, "storage.filesystems[0].mount": str(mount)}
    spec, observed = load(changed(example("lab"), changes)), Observed(virtlockd=True)
    monkeypatch.setattr(desired, "QEMU_CONF", str(tmp_path / "qemu.conf"))
    monkeypatch.setattr(desired, "LOCKD_CONF", str(tmp_path / "qemu-lockd.conf"))
    apply_host(None, spec, Host("libvirtd", "ha-host1"), observed, planned(spec, observed))
    assert {path.stat().st_mode & 0o777 for path in (mount, mount.parent)} == {0o755}


def test_running_guests_outlast_the_cluster_and_needless_limits_go(spec, tmp_path, monkeypatch):
    order, limit, calls = tmp_path / "target.d/order.conf", tmp_path / "limit.conf", []
    limit.write_text("old")
    monkeypatch.setattr(desired_shutdown, "ORDER", str(order))
    monkeypatch.setattr(desired, "DROP_INS", (str(order), str(limit)))

    class StandInSystemctl:
        def run(self, argv, **_options):
            calls.append(" ".join(argv[1:]))

    text = desired.desired_qemu_conf(spec, Observed())
    observed = Observed(qemu_conf=text, running=("web1",), drop_ins={str(limit): "old"})
    host = Host("libvirtd", "ha-host2")
    apply_host(StandInSystemctl(), spec, host, observed, planned(spec, observed))
    assert calls == ["start virt-guest-shutdown.target", "daemon-reload"]
    assert "blk-availability.service" in order.read_text() and not limit.exists()


def test_another_lock_manager_is_not_ours_to_take_back(example, changed):
    spec = load(changed(example("lab"), {"libvirt": {"locking": "none"}}))
    assert planned(spec, Observed(qemu_conf='lock_manager = "sanlock"\n')).text() == ""


def test_running_vms_get_leases_at_once_but_lose_them_only_at_a_restart(example, changed):
    on, off = (
        load(changed(example("lab"), {"libvirt": {"locking": it}})) for it in ("virtlockd", "none")
    )
    plan = planned(on, Observed(virtlockd=True, running=("web1",)))
    assert (plan.disruption, plan.pending) == (Disruption.RELOAD, ())
    plan = planned(on, Observed(virtlockd=True, running=("old1",)))
    assert plan.disruption is Disruption.RESOURCE_RESTART and "first adopt them" in plan.text()
    plan = planned(off, Observed(qemu_conf='lock_manager = "lockd"\n', running=("web1",)))
    assert plan.disruption is Disruption.RESOURCE_RESTART
    assert "VMs on this node (web1) keep their current locking" in plan.text()


@pytest.mark.parametrize(
    ("service", "daemon"), [("libvirtd", "libvirtd"), ("virtqemud", "virtproxyd")]
)
def test_tcp_listens_on_the_cluster_alone_and_says_that_it_is_open(
    example, changed, service, daemon
):
    changes = MOVING | {"libvirt.migration": {"transport": "tcp"}}
    spec = load(changed(example("lab"), changes))
    plan = planned(spec, Observed(drop_ins=drop_ins(service)), service)
    assert [change.address for change in plan.changes] == [
        f"{daemon}.conf:auth_tcp",
        f"file:/etc/systemd/system/{daemon}-tcp.socket.d/kvmha.conf",
        f"service:{daemon}-tcp.socket",
    ]
    assert "NOT ENCRYPTED AND WITHOUT A PASSWORD" in plan.text()
    drop_in = libvirt_tcp.drop_in(spec, "ha-host2").splitlines()
    assert drop_in[1:3] == ["ListenStream=", "ListenStream=192.168.56.102:16509"]
    assert "IPAddressDeny=any" in drop_in


def test_tcp_is_closed_and_its_password_asked_again_when_it_is_unsaid(example, changed):
    listening = load(changed(example("lab"), MOVING | {"libvirt.migration": {"transport": "tcp"}}))
    drop_in = libvirt_tcp.drop_in(listening, "ha-host2")
    observed = libvirt_tcp.Observed('auth_tcp = "none"\n', drop_in, True)
    assert planned(listening, Observed(tcp=observed)).changes == ()
    spec = load(changed(example("lab"), MOVING))
    plan = planned(spec, Observed(tcp=observed))
    assert [change.text().splitlines()[0] for change in plan.changes] == [
        "~ libvirtd.conf:auth_tcp: none -> sasl  [reload]",
        "- file:/etc/systemd/system/libvirtd-tcp.socket.d/kvmha.conf (was [Socket]",
    ]


def test_a_socket_that_is_not_ours_is_left_alone(example, changed):
    spec = load(changed(example("lab"), MOVING))
    observed = libvirt_tcp.Observed('auth_tcp = "none"\n', None, True)
    assert planned(spec, Observed(tcp=observed)).text() == ""


def test_ipv6_is_written_in_brackets(example, changed):
    changes = {f"nodes[{n}].links": [f"fd00::{n + 1}"] for n in range(3)}
    spec = load(
        changed(example("lab"), MOVING | changes | {"libvirt.migration": {"transport": "tcp"}})
    )
    assert "ListenStream=[fd00::2]:16509" in libvirt_tcp.drop_in(spec, "ha-host2")
