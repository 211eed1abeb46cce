"""What the agent's migrations put on the links between two hosts with real libvirt and QEMU."""

from __future__ import annotations

import pytest

from kvmha.core.errors import CommandFailed
from kvmha.stack.agents.state import TLS_NAME
from tests.support.real.migrating_hosts import MARKER, deploy, pillar, started

pytestmark = pytest.mark.timeout(900)

SIZE = 4 * 2**20
MEMORY = MARKER * (SIZE // len(MARKER))


@pytest.fixture(scope="module")
def hosts():
    """The guest is on the first host. Its QEMU is older than any certificate."""
    with started(MEMORY) as made:
        yield made


def migrate(hosts, document):
    """Move the guest; return the link that has carried it, and whether the marker was seen."""
    source, target = hosts
    with target.listening() as seen:
        source.migrate(document, target)
    hosts.reverse()
    target.run(
        "virsh qemu-monitor-command web1 --hmp 'pmemsave 0x1000000 4096 \"/run/dumps/page\"'"
    )
    assert (target.root / "run/dumps/page").read_bytes() == MEMORY[:4096]
    (link,) = [name for name in seen if seen[name]["bytes"] > SIZE]
    return link, any(it["markers"] for it in seen.values())


def test_guest_memory_is_readable_only_on_request(hosts):
    known = deploy(hosts, pillar())
    assert migrate(hosts, pillar()) == ("link1", False)
    hosts[0].set_up(pillar(encrypt=False), known)
    assert migrate(hosts, pillar(encrypt=False)) == ("link1", True)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("options", "link"),
    [
        ("--p2p --tunnelled --compressed", "link0"),
        ("--p2p --postcopy --postcopy-after-precopy", "link1"),
        ("--parallel --parallel-connections 2", "link1"),
        ("--tls --compressed --migrateuri=tcp://%n", "link0"),
    ],
)
def test_a_pillars_own_options_still_work(hosts, options, link):
    deploy(hosts, pillar(options=options))
    assert migrate(hosts, pillar(options=options)) == (link, False)


@pytest.mark.slow
def test_without_the_second_link_it_takes_a_share_of_the_first(hosts):
    """The links' speed is unknown, so 50 migrations share 80 % of 1 Gbit/s."""
    document = pillar(limit=50)
    deploy(hosts, document)
    hosts[1].run("ip link set link1 down")
    try:
        assert migrate(hosts, document) == ("link0", False)
    finally:
        for host in hosts:
            host.run("ip link set link1 up")
    assert hosts[0].last_rate() < 12  # MiB/s. QEMU sends two packets in 100 ms, whatever its limit.


@pytest.mark.slow
def test_two_migrations_leave_a_fifth_of_a_gigabit_link():
    with started(MEMORY * 64) as hosts:
        deploy(hosts, pillar(links=1))
        hosts[0].migrate(pillar(links=1), hosts[1])
        assert 2 * hosts[1].last_rate() * 2**20 * 8 < 0.8e9  # load can only lower it


@pytest.mark.slow
@pytest.mark.parametrize("renewed", [0, 1], ids=["source", "target"])
def test_a_certificate_counts_once_the_other_host_has_it(hosts, renewed):
    known = deploy(hosts, pillar())
    hosts[renewed].run("rm -r /etc/pki/qemu")
    hosts[renewed].set_up(pillar(), known)
    # By hand: after a failure, the agent would wait for a Pacemaker.
    options = f"--live --tls --tls-destination {TLS_NAME} --parallel"
    there = hosts[1].name
    with hosts[1].listening() as seen, pytest.raises(CommandFailed, match="migration out"):
        hosts[0].run(f"virsh migrate {options} web1 qemu+ssh://{there}/system tcp://{there}")
    assert hosts[0].has_guest() and all(it["bytes"] < SIZE for it in seen.values())
    deploy(hosts, pillar())
    assert migrate(hosts, pillar()) == ("link1", False)
