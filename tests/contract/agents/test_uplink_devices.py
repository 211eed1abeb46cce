"""UplinkWatch on real devices in a network namespace, with a veth as the card.

Many kernels for tests lack bonds and VLANs, so files stand in for their sysfs.
"""

from __future__ import annotations

import shutil
import subprocess

import pytest

from kvmha.core.runner import Runner
from kvmha.stack.host.uplinks import reported
from kvmha.unattended.watcher.uplinks import conditions
from tests.support.real.cluster_of_one import running
from tests.support.real.uplink_hosts import A, Hosts

CARDS = """
mount -t sysfs sysfs {0}/ha-host1/sys
for n in 0 1; do
    ip link add eth$n up type veth peer name port$n; ip link set port$n up
done
echo; exec sleep infinity
"""
SWITCH = """
export OVS_RUNDIR={0}
ovsdb-tool create {0}/switch.db /usr/share/openvswitch/vswitch.ovsschema
exec ovsdb-server {0}/switch.db --remote=punix:{0}/db.sock
"""
STANDIN_SYSFS = {
    "br42": {"bridge/stp_state": 0, "lower": ["bond1.42", "vnet0", "veth0"]},
    "vnet0": {"tun_flags": "0x5002"},
    "veth0": {},
    "bond1.42": {"lower": ["bond1"]},
    "bond1": {"bonding/active_slave": "eth0", "lower": ["eth0", "eth1"]},
}


@pytest.fixture
def host(tmp_path):
    site = Hosts(tmp_path, names=[A])
    argv = ["unshare", "--net", "--mount", "sh", "-ec", CARDS.format(tmp_path)]
    with running(argv, stdout=subprocess.PIPE) as process:
        assert process.stdout.readline()
        site.inside = ["nsenter", f"--target={process.pid}", "--net", "--mount", "--"]
        yield site


def down(host, script="true"):
    """Return the faults after ``script``. The kernel passes a carrier on within a second."""
    if host.inside:
        Runner().run([*host.inside, "sh", "-ec", f"{script}; sleep 1.2"])
    host.wait(180, step=60)
    return [
        f"{each.device} {each.member}{each.vm}".strip() for each in reported(host.folder / A)[A]
    ]


def test_bridges_macvtap_and_the_networks_of_libvirt(host):
    host.networks = "all=br0;inner;absent;tap1;network:lan;network:pool;network:nat"
    for name, body in {
        "lan": "<forward mode='bridge'/>\n<bridge name='br0'/>",
        "pool": "<forward dev='eth1' mode='vepa'>\n<interface dev='eth1'/>\n</forward>",
        "nat": "<forward dev='eth1' mode='nat'>\n<interface dev='eth1'/>\n</forward>",
    }.items():
        host.write(A, f"etc/libvirt/qemu/networks/{name}.xml", f"<network>\n{body}\n</network>")
    build = """ip link add br0 up type bridge; ip link set eth0 master br0
        ip link add inner up type bridge
        ip tuntap add vnet0 mode tap; ip link set vnet0 master inner up
        ip link add link eth1 name tap1 up type macvtap"""
    assert down(host, build) == []
    assert down(host, "ip link set port0 down") == ["br0", "network:lan"]
    assert down(host, "ip link set port0 up; ip link set port1 down") == ["network:pool", "tap1"]
    assert down(host, "ip link set port1 up; ip link delete eth0") == ["br0", "network:lan"]


def test_a_tap_that_has_left_its_bridge_is_reconnected_or_reported(host):
    host.networks = "br0=br0"
    ports = {"web": "", "db": "<vlan>\n<tag id='7'/>\n</vlan>", "off": "<link state='down'/>"}
    for vm, port in ports.items():
        cards = (
            f"  <interface type='bridge'>\n<source bridge='{bridge}'/>\n{port}\n"
            f"<target dev='{tap}'/>\n  </interface>"
            for bridge, tap in (("br1", f"{vm}01"), ("br0", f"{vm}0"))
        )
        host.write(A, f"run/libvirt/qemu/{vm}.xml", "\n".join(cards))
    bridge = "ip link add br0 up type bridge; ip link set eth0 master br0"
    taps = """for tap in web0 db0 off0 vpn0; do
        ip tuntap add $tap mode tap; ip link set $tap master br0 up; done"""
    assert down(host, f"{bridge}; {taps}") == []
    down(host, f"ip link delete br0; {bridge}")
    attached = Runner().run([*host.inside, "ls", f"{host.folder / A}/sys/class/net/br0/brif"])
    assert attached.stdout.split() == ["eth0", "web0"]
    assert down(host, "ip link set db0 master br0; ip link set web0 down") == []
    host.wait(5, step=5)
    status = {"resources": [{"clone": "uplink-watch-clone"}]}
    (told,) = conditions(None, host.folder / A, status)
    assert told.sentence.startswith(f"{A} lost the link between web and br0. The guest is cut off")


def test_a_restart_forgets_an_uplink_that_was_removed(tmp_path):
    host = Hosts(tmp_path, names=[A])
    host.wait(10)
    shutil.rmtree(tmp_path / A / "sys/class/net/eth0")
    assert down(host) == ["eth0"]
    host.act("stop", A)
    host.act("start", A)
    assert down(host) == []


@pytest.mark.skipif(not shutil.which("ovs-vsctl"), reason="needs openvswitch-switch")
def test_open_vswitch_with_a_bond_behind_patch_ports(host):
    host.networks = "all=ovs-vms;vlan42;inner"
    build = f"""ovs-vsctl --db=unix:{host.folder}/db.sock --retry --no-wait init \
        -- add-br ovs0 -- add-br ovs-vms -- add-br inner -- add-br vlan42 ovs0 42 \
        -- add-bond ovs0 bond1 eth0 eth1 \
        -- add-port ovs0 p0 -- set interface p0 type=patch options:peer=p1 \
        -- add-port ovs-vms p1 -- set interface p1 type=patch options:peer=p0"""
    with running(["sh", "-ec", SWITCH.format(host.folder)]):
        assert down(host, build) == []
    assert down(host, "ip link set port0 down") == ["bond1 eth0"]  # without the database
    assert down(host, "ip link set port1 down") == ["bond1 eth0", "bond1 eth1", "ovs-vms", "vlan42"]


def test_a_bridge_on_a_vlan_on_a_bond_that_always_has_a_carrier(tmp_path):
    host = Hosts(tmp_path, "br42=br42", [A])
    for device, entries in STANDIN_SYSFS.items():
        for name, value in ({"carrier": 1} | entries).items():
            host.write(A, f"sys/class/net/{device}/{name}", value)
        for lower in entries.get("lower", ()):
            (tmp_path / A / f"sys/class/net/{device}/lower_{lower}").symlink_to(f"../{lower}")
    assert down(host) == []
    host.link(0, A)
    assert down(host) == ["bond1 eth0", "br42"]
    host.write(A, "sys/class/net/bond1/bonding/active_slave", "eth1")
    assert down(host) == ["bond1 eth0"]
    host.write(A, "sys/class/net/eth1/bonding_slave/mii_status", "down")  # by ARP monitoring
    assert down(host) == ["bond1 eth0", "bond1 eth1", "br42"]
