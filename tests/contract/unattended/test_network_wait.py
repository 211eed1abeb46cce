"""The service kvmha-network-wait with real corosyncs and their default timeouts."""

from __future__ import annotations

import pytest

from kvmha.core.wait import pause
from tests.contract.unattended.corosync_hosts import cluster, until

LONG, ANNOUNCED = 240_000, 360_000
ANNOUNCE = "echo 999999999 > /run/kvmha/network-work"


def lose_network(hosts):
    for host in hosts:
        host.unplug()
    for host in hosts:
        host.until_state("waiting")
    until(lambda: all(host.lost_tokens() for host in hosts), lambda: "corosync has its token")


def until_normal(hosts, keys):
    """All are back, and none has left the membership meanwhile."""
    for host in hosts:
        host.plug()
    for host in hosts:
        host.until_state("watching")
        now = host.keys()
        assert not host.is_guarded()
        assert {key: now.get(key) for key in keys[host]} == keys[host]
        assert "totem.kvmha_normal" not in now


def lasting_keys(hosts):
    def of(host):
        keys = host.keys()
        counts = [key for key in keys if key.endswith(".join_count")]
        return {it: keys.get(it) for it in (*counts, "totem.consensus")}

    return {host: of(host) for host in hosts}


def until_dropped(hosts, lost):
    until(lambda: all(lost.number not in it.members() for it in hosts), hosts[0].log)


def test_an_outage_is_waited_out_and_the_guard_outlasts_a_killed_service(tmp_path):
    with cluster(tmp_path, 3) as hosts:
        first, keys = hosts[0], lasting_keys(hosts)
        assert not any((tmp_path / "disk").read_bytes()[512:]), "nothing is written without need"
        lose_network(hosts)
        assert all(host.is_guarded() and host.consensus() == LONG for host in hosts)
        first.signal_service("KILL")
        pause(8)  # longer than the normal consensus timeout
        assert first.is_guarded()
        # The others miss its reports, and shorten the timeout. The running wait stays long.
        hosts[1].until_state("restoring")
        assert hosts[1].is_guarded()
        first.start_service()
        until_normal(hosts, keys)
        assert not any((tmp_path / "disk").read_bytes()[512 : 512 * 512]), "sbd's own sectors"


@pytest.mark.slow
@pytest.mark.parametrize("totem", ["", "consensus: 7000"])
def test_links_may_flap_after_an_outage(tmp_path, totem):
    with cluster(tmp_path, 3, totem) as hosts:
        keys = lasting_keys(hosts)
        lose_network(hosts)
        until_normal(hosts, keys)
        hosts[0].unplug()
        pause(15)
        assert "while the network returns" in hosts[1].log()
        until_normal(hosts, keys)


@pytest.mark.slow
@pytest.mark.parametrize("count", [2, 3])
@pytest.mark.parametrize("fault", ["power_off", "unplug"])
def test_nobody_waits_for_a_host_that_is_dead_or_cut_off_alone(tmp_path, fault, count):
    with cluster(tmp_path, count) as hosts:
        lost, *others = hosts
        getattr(lost, fault)()
        until_dropped(others, lost)
        assert not any("[waiting]" in host.log() for host in hosts)


@pytest.mark.slow
def test_pings_may_return_briefly_while_the_token_times_out(tmp_path):
    with cluster(tmp_path, 3) as hosts:
        keys = lasting_keys(hosts)
        for host in hosts:
            host.unplug()
        pause(3.8)
        for host in hosts:
            host.plug()
        pause(1.2)
        for host in hosts:
            host.unplug()
        pause(15)
        until_normal(hosts, keys)


@pytest.mark.slow
def test_a_cluster_that_needs_an_announcement_does_not_wait_without(tmp_path):
    with cluster(tmp_path, 2) as hosts:
        for host in hosts:
            host.signal_service("KILL")
            host.start_service("announced")
            host.unplug()
        until_dropped(hosts[:1], hosts[1])
        assert "waits only if announced" in hosts[0].log()


@pytest.mark.slow
def test_two_halves_wait(tmp_path):
    """Within each half, the token is retransmitted until it times out."""
    with cluster(tmp_path, 4, token=10000) as hosts:
        keys = lasting_keys(hosts)
        for host in hosts[2:]:
            host.plug("two")
        pause(30)
        until_normal(hosts, keys)


@pytest.mark.slow
def test_one_announcement_makes_all_wait_for_a_single_host(tmp_path):
    with cluster(tmp_path, 3) as hosts:
        keys = lasting_keys(hosts)
        hosts[0].run(ANNOUNCE)
        hosts[0].unplug()
        pause(15)
        assert {host.consensus() for host in hosts} == {ANNOUNCED}
        until_normal(hosts, keys)


@pytest.mark.slow
@pytest.mark.parametrize("lack", ["a guard", "a service", "an SBD disk"])
def test_nobody_waits_if_one_host_lacks(tmp_path, lack):
    with cluster(tmp_path, 2) as hosts:
        if lack == "a guard":
            hosts[0].end_watcher()
        elif lack == "a service":
            hosts[0].signal_service("STOP")
        else:
            hosts[0].run(f"truncate -s 1M other; mount --bind other {tmp_path}/disk")
        for host in hosts:
            host.unplug()
        until_dropped(hosts[:1], hosts[1])
        until_dropped(hosts[1:], hosts[0])
        assert not any("[waiting]" in host.log() for host in hosts)
        assert lack != "an SBD disk" or not any((tmp_path / "other").read_bytes())


@pytest.mark.slow
def test_dropped_pings_are_reported_and_delay_no_failover(tmp_path):
    with cluster(tmp_path, 2) as hosts:
        for host in hosts:
            host.run("echo 1 > /proc/sys/net/ipv4/icmp_echo_ignore_all")
        until(lambda: hosts[0].run("cat /run/kvmha/unanswered-pings") == "host2\n", hosts[0].log)
        hosts[0].until_state("watching")
        assert not hosts[0].is_guarded()
        hosts[1].power_off()
        until_dropped(hosts[:1], hosts[1])
