"""Fencing by reservations and the fast failover, on LIO. web1 is a Linux guest that writes."""

from __future__ import annotations

import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import pytest

from kvmha.core.wait import pause
from kvmha.stack.host.desired_runtime import FOLDER
from kvmha.stack.services.network_wait import UNIT
from lab import array
from lab.array import Array
from tests.cluster import fast_failover as fast
from tests.cluster.drilling import acceptance_test, assert_nothing_left
from tests.cluster.network_outage import cut_all, cut_off, on_members, until_all, waited_out
from tests.cluster.storage_loss import boots, recover, reset_since
from tests.long.day_two import edited, run
from tests.pieces import pillars

pytestmark = pytest.mark.lab

VM = "web1"
SECOND_PATH = f"iscsiadm --mode node --portal {array.ADDRESSES[1]}:3260"
# Each write of the host's own puts a line in the first block of a file, which exists already.
WRITER = "while :; do date +%s.%N | dd of={0} bs=4k conv=sync,notrunc oflag=direct; done"
DROP_IN = f"/run/systemd/system/{UNIT}.d"
NO_RESTART = (
    f"mkdir -p {DROP_IN}; printf '[Service]\\nRestart=no\\n' > {DROP_IN}/no.conf;"
    " systemctl daemon-reload"
)
CONFLICT = "dmesg | grep ':[1-9]: reservation conflict'"  # LUN 0 has those of the proof
QEMU_STATE = "ps -o state= -C qemu-system-x86"


@contextmanager
def host_of_the_guest(story):
    """Yield the host that the block fences; the guest must go on elsewhere with all it wrote."""
    fast.until_ready(story)
    guest, host, before, began = story.guest(VM), story.host_of(VM), boots(story), time.time()
    last = guest.wait()
    try:
        yield host
        guest.wait(after=last)
        assert guest.losses(last) == []
        story.until(lambda: reset_since(story, before))
        assert reset_since(story, before) == [host]
    finally:
        fast.print_journals(story, fast.others(story, host), began)
        story.lab.heal()
    recover(story)


@contextmanager
def unharmed(story):
    """Expect that the block costs the guest no error, and each host its membership."""
    fast.until_ready(story)
    guest, daemons = story.guest(VM), story.daemons()
    before = guest.wait()
    yield
    fast.until_ready(story)
    now = guest.status()
    story.until(lambda: guest.status().acknowledged > now.acknowledged)
    assert (now.boot, now.disk_errors) == (before.boot, before.disk_errors)
    assert all({*daemons[host]} <= {*running} for host, running in story.daemons().items())


def until_fenced(story, host, since):
    survivors = fast.others(story, host)
    story.until(lambda: fast.logged(story, survivors, since, f"targeting {host} .*: OK"))


def cut_off_wholly(story, host):
    """The array first, since a write that is under way must not get through."""
    story.lab.cut(host, "nas")
    cut_off(story, host)


def paths_with_keys(story, lun="vmstore"):
    """The key of an earlier iSCSI session stays until its host boots."""
    keys = fast.keys(story, lun)
    return all(keys.count(node["id"]) >= len(array.ADDRESSES) for node in story.spec["nodes"])


def test_each_path_has_a_key_and_nothing_is_reserved(story):
    fast.until_ready(story)
    assert paths_with_keys(story) and fast.keys(story, "sbd") == []
    proofs = on_members(story, f"journalctl -u {UNIT} | grep -c 'proven on /dev/mapper/sbd'")
    assert all(int(count) for count in proofs.values())
    assert all(story.succeeds(it, "stonith_admin --query fencing-reservation") for it in proofs)


@pytest.mark.disrupts(hosts=1)
def test_a_power_loss_and_a_new_path_under_the_reservation(story):
    spare = fast.others(story, story.host_of(VM))
    fast.until_ready(story)
    for name in spare:
        story.lab.node(name).run(f"{SECOND_PATH} --logout")
    pause(3)
    with host_of_the_guest(story) as host:
        died = time.time()
        story.lab.off(host)
        print(phases := fast.phases(story, host, VM, died))
        assert phases.by_reservation
        for name in spare:
            story.lab.node(name).run(f"{SECOND_PATH} --login")
        assert fast.is_reserved(story), "the path came too late to prove anything"
    fast.until_ready(story)
    assert story.guest(VM).status().disk_errors == 0
    for name in spare:
        assert not story.succeeds(name, CONFLICT)


@pytest.mark.disrupts(hosts=1)
@pytest.mark.parametrize("service", ["running", "frozen"])
def test_a_host_that_freezes_and_thaws_writes_nothing(story, service):
    with host_of_the_guest(story) as host:
        if service == "frozen":  # too shortly before for the others to notice
            story.lab.node(host).run("pkill -STOP -f '^[^ ]*python.*network_wait'")
        died = time.time()
        story.lab.freeze(host)
        try:
            print(phases := fast.phases(story, host, VM, died))
        finally:
            story.lab.thaw(host)
        assert phases.by_reservation


@pytest.mark.disrupts(hosts=1)
def test_a_host_without_network_and_san_halts_its_guests_and_its_late_write_fails(story):
    probe = "/srv/vmstore/probe"
    with host_of_the_guest(story) as host:
        node, peer = story.lab.node(host), story.lab.node(fast.others(story, host)[0])
        node.run(f"dd if=/dev/zero of={probe} bs=4k count=1 oflag=direct")
        node.run(f"({WRITER.format(probe)}) < /dev/null &> /dev/null &")
        died = time.time()
        cut_off_wholly(story, host)
        until_fenced(story, host, died)
        assert set(node.run(QEMU_STATE).stdout.split()) <= {"T", "D"}
        halted = fast.logged(story, [host], died, "halting the guests")
        peer.run(f"echo later | dd of={probe} bs=4k conv=sync,notrunc oflag=direct")
        story.lab.heal()
        cut_off(story, host)
        print(f"# halted after {halted} s;", phases := fast.phases(story, host, VM, died))
        assert phases.by_reservation and halted < phases.fenced
    assert peer.run(f"dd if={probe} bs=4k iflag=direct").stdout.startswith("later\n")


@pytest.mark.disrupts(hosts=1)
@pytest.mark.parametrize(("whose", "signal"), [("own", "STOP"), ("other", "STOP"), ("all", "KILL")])
def test_without_a_service_sbd_fences(story, whose, signal):
    with host_of_the_guest(story) as host:
        names = {"own": [host], "other": fast.others(story, host)[:1]}.get(whose, boots(story))
        for name in names:
            story.lab.node(name).run(f"{NO_RESTART}; systemctl kill --signal={signal} {UNIT}")
        pause(3)
        died = time.time()
        cut_off_wholly(story, host)
        print(phases := fast.phases(story, host, VM, died))
        assert not phases.by_reservation
    again = f"rm -rf {DROP_IN}; systemctl daemon-reload"
    on_members(story, f"{again}; systemctl kill --signal=KILL {UNIT}; systemctl start {UNIT}")


def test_a_stalled_corosync_a_lost_path_and_a_lost_network_fence_nobody(story):
    host = story.lab.node(story.host_of(VM))
    with unharmed(story):
        host.run("pkill -STOP -x corosync; sleep 8; pkill -CONT -x corosync")
        with Array(story.lab).without_second_portal():
            pause(30)
        fast.until_ready(story)
        with waited_out(story) as ask_for_locks:
            cut_all(story)
            ask_for_locks()
            pause(40)


def test_a_short_loss_of_network_and_san_by_all_hosts_costs_a_pause(story):
    began = time.time()
    with unharmed(story):
        for node in story.nodes:
            story.lab.cut(node.name, "nas")
        cut_all(story)
        pause(4)
        story.lab.heal()
    fast.print_journals(story, [host := story.host_of(VM)], began)
    assert fast.logged(story, [host], began, "the guests continue")


@pytest.mark.disrupts(hosts=2)
def test_a_host_that_reboots_during_an_outage_is_not_shut_out(story):
    with host_of_the_guest(story) as host:
        began = time.time()
        cut_all(story)
        until_all(story, "waiting")
        story.lab.kill(host)
        pause(10)
        story.lab.on(host)
        story.lab.heal()
    assert not fast.logged(story, fast.others(story, host), began, "count as dead")


@pytest.mark.parametrize("forgetting", [False, True])
def test_a_rebooted_array_costs_no_write(story, forgetting):
    with unharmed(story):
        Array(story.lab).reboot(forgetting=forgetting)
        story.until(lambda: paths_with_keys(story))


def test_a_new_lun_is_covered_before_its_guest_starts(story):
    with unharmed(story):
        Array(story.lab).export(["raw"])
        with edited(story) as pillar:
            new = pillars.on_array(3, "gfs", "raw")["kvmha"]
            pillar |= {key: new[key] for key in ("storage", "vms")}
        story.deploy("allow=data_loss")
        assert paths_with_keys(story, "raw")


def test_an_array_that_fails_the_proof_keeps_sbd_and_the_deployment_says_why(story):
    with unharmed(story):
        with Array(story.lab).without_reservations("sbd"):
            on_members(story, f"rm {FOLDER}/proven-luns; systemctl restart {UNIT}")
            with edited(story) as pillar:
                pillar["vms"][0]["tags"] = ["changed"]
            output = run(story, "deploy")
            assert "fails the proof of reservations" in output and "is proven" not in output
            assert "takes SBD's time" in run(story, "status")
        on_members(story, f"systemctl restart {UNIT}")


def test_two_hosts_turn_it_off_and_on_without_a_restart(story):
    with unharmed(story):
        for is_on in (False, True):
            with edited(story) as pillar:
                pillar["fencing"]["fast_failover"] = is_on
            story.deploy()
            assert story.succeeds("ha-host1", "crm_resource -r fencing-reservation -W") == is_on
        assert not story.deploy()["changes"]


@pytest.mark.disrupts(hosts=1)
def test_two_hosts_fail_over_fast(story):
    with host_of_the_guest(story) as host:
        died = time.time()
        story.lab.off(host)
        print(phases := fast.phases(story, host, VM, died))
        assert phases.by_reservation


@pytest.mark.disrupts(hosts=1)
def test_two_hosts_race_and_the_array_picks_one(story):
    """No fault makes each take the other for dead, so both are made to preempt at one moment."""
    fast.until_ready(story)
    before, moment = boots(story), int(time.time()) + 5
    race = (
        "own=$(sg_persist -nk /dev/mapper/vmstore | grep -m1 -o '0x.*0000000{own}$');"
        " other=${{own%?}}{other}; out='sg_persist -n --out -T 7 -d /dev/mapper/vmstore';"
        f" while (( $(date +%s) < {moment} )); do :; done;"
        " $out --reserve -K $own; $out --preempt-abort -K $own -S $other"
    )

    def wins(own):
        command = race.format(own=own, other=3 - own)
        return story.lab.node(f"ha-host{own}").run(command, check=False).returncode == 0

    with ThreadPoolExecutor() as pool:
        results = list(pool.map(wins, (1, 2)))
    assert sorted(results) == [False, True]
    story.until(lambda: reset_since(story, before))
    story.guest(VM).wait()
    recover(story)
    assert reset_since(story, before) == [f"ha-host{results.index(False) + 1}"]


@pytest.mark.disrupts(hosts=4, vms=["*"])
def test_two_hosts_pass_the_acceptance_test_with_the_lost_network_and_the_fast_failover(story):
    fast.until_ready(story)
    answer = acceptance_test(story, "allow=resource_restart", "confirm=alpha")
    assert answer["retcode"] == 0
    assert {"lose_network", "fast_failover"} <= {*answer["passed"]}
    recover(story)
    assert_nothing_left(story)
