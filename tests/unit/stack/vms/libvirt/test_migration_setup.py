"""The certificates and routes of each node, as a cluster is built, upgraded and changed."""

from __future__ import annotations

import json
import shutil
from dataclasses import replace
from subprocess import CompletedProcess

import pytest
from cryptography import x509

from kvmha.core import files
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.runner import Runner
from kvmha.stack.pillar import load
from kvmha.stack.vms.libvirt import desired_migration, format_x509, migration_setup, openssh
from kvmha.stack.vms.libvirt.migration_routes import parse
from kvmha.stack.vms.libvirt.migration_setup import Setup
from tests.support.real.migrating_hosts import NAMES, pillar

ONE, TWO = NAMES
FIRST, SECOND = "192.0.2.2", "198.51.100.2"


class Addresses(Runner):
    """Link 0 of each host is on br0, and link 1 on eth1."""

    def attempt(self, argv, **_):
        devices = [
            {"ifname": name, "addr_info": [{"local": f"{net}.{n}"} for n in (1, 2)]}
            for name, net in (("br0", "192.0.2"), ("eth1", "198.51.100"))
        ]
        return CompletedProcess(argv, 0, json.dumps(devices))


class Site:
    def __init__(self, folder, monkeypatch):
        self.folder, self.patch, self.document, self.known = folder, monkeypatch, pillar(), {}

    def node(self, name):
        root = self.folder / name
        files.write(root / "ssh_host_ed25519_key.pub", self.host_key)
        self.patch.setattr(migration_setup, "ROOT", root)
        self.patch.setattr(openssh, "HOST_KEYS", str(root))
        self.patch.setattr(openssh, "_home", lambda _: str(root))
        self.patch.setattr(desired_migration, "KNOWN_HOSTS", str(root / "known_hosts"))
        return Setup(Addresses(), load(self.document), name)

    host_key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ0dRkbVxZxhEQbUTkSFTVKLcSIOWyI5n0JwAcWvmyZT"

    def apply(self, *names):
        for name in names:
            self.node(name).apply(self.known)
            assert not self.node(name).plan(self.known)

    def deploy(self, *names):
        self.apply(*names)
        self.known |= {name: self.node(name).identity() for name in names}
        self.apply(*names)

    def routes(self, name=ONE):
        return parse((self.folder / name / "etc/kvmha/migration-routes").read_text())

    def encryption(self):
        return [self.routes(name)[0].encryption for name in NAMES]

    def cards(self, name, **speeds):
        """eth0 and eth2 are a bond, with a VLAN in br0, which also has a guest's port."""
        net = self.folder / name / "sys/class/net"
        below = ("br0/lower_vlan", "br0/lower_vnet0", "vlan/lower_bond", "bond/lower_eth0")
        for path in (*below, "bond/lower_eth2", *(f"{card}/device" for card in speeds)):
            (net / path).mkdir(parents=True)
        for device, speed in {"vnet0": 10, "bond": 50000, **speeds}.items():
            files.write(net / device / "speed", f"{speed}\n")

    def as_before_certificates(self):
        self.deploy(ONE, TWO)
        for name in NAMES:
            shutil.rmtree(self.folder / name / "etc")
            self.known[name] = replace(self.known[name], certificate="", speeds=())


@pytest.fixture
def site(tmp_path, monkeypatch):
    return Site(tmp_path, monkeypatch)


def test_a_new_cluster_never_has_a_route_in_clear_text(site):
    site.apply(ONE, TWO)
    assert site.encryption() == ["tls", "tls"]
    site.deploy(ONE, TWO)
    one, two = (site.node(name).tls_trust() for name in NAMES)
    assert one.accepts(two) and two.accepts(one) and one.targets == (TWO,)


def test_a_certificate_is_valid_whatever_the_clock_says(site):
    for block in format_x509.blocks(format_x509.issue())[1:]:
        made = x509.load_pem_x509_certificate(block.encode())
        assert (made.not_valid_before_utc.year, made.not_valid_after_utc.year) == (1970, 9999)


def test_an_existing_cluster_migrates_at_each_step_of_its_upgrade(site):
    site.as_before_certificates()
    assert "encrypted once both nodes" in site.node(ONE).plan(site.known).text()
    site.deploy(ONE)
    assert site.routes()[0].encryption == "plain"
    assert "not encrypted yet" in site.node(ONE).plan(site.known).notes[0]
    site.deploy(TWO, ONE)
    assert site.encryption() == ["tls", "tls"]


def test_without_published_keys_all_stays_as_it_is(site):
    site.as_before_certificates()
    site.known = {}
    site.apply(ONE, TWO)
    assert site.encryption() == ["plain", "plain"]
    site.deploy(ONE, TWO)
    assert not site.node(ONE).plan({})


def test_a_node_cannot_go_back_to_clear_text_by_publishing_no_certificate(site):
    site.deploy(ONE, TWO)
    site.known[TWO] = replace(site.known[TWO], certificate="")
    site.apply(ONE)
    assert site.encryption() == ["tls", "tls"]


def test_a_reinstalled_host_replaces_its_former_certificate(site):
    site.deploy(ONE, TWO)
    former = site.node(TWO).tls_trust()
    shutil.rmtree(site.folder / TWO)
    site.deploy(TWO, ONE)
    one = site.node(ONE).tls_trust()
    assert one.accepts(site.node(TWO).tls_trust()) and not one.accepts(former)


def test_a_host_that_leaves_keeps_no_key(site):
    site.apply(ONE)
    migration_setup.remove_certificates_and_routes()
    assert not [path for path in (site.folder / ONE).glob("etc/**/*") if path.is_file()]


@pytest.mark.parametrize("damage", [lambda it: it.unlink(), lambda it: it.chmod(0o644)])
@pytest.mark.parametrize("name", ["server-key.pem", "ca-cert.pem"])
def test_a_damaged_file_is_repaired_with_the_same_certificate(site, name, damage):
    site.deploy(ONE, TWO)
    damage(site.folder / ONE / "etc/pki/qemu" / name)
    assert not site.node(ONE).tls_trust().own
    site.apply(ONE)
    assert site.node(ONE).identity() == site.known[ONE]


@pytest.mark.parametrize(
    ("libvirt", "encryption"),
    [
        ({"migration": {"options": "--tls --parallel"}}, "plain"),
        ({"migration": {"encrypt": False}}, "plain"),
        ({"qemu_conf": {"migrate_tls_x509_cert_dir": "/etc/pki/qemu/migration"}}, "tls"),
    ],
)
def test_other_certificates_are_refused_with_steps_that_keep_them(site, libvirt, encryption):
    files.write(theirs := site.folder / ONE / "etc/pki/qemu/ca-cert.pem", "theirs")
    with pytest.raises(Refused, match="/etc/pki/qemu on ha-host1 has certificates that kvmha"):
        site.node(ONE).plan({})
    site.document["libvirt"] = libvirt
    site.deploy(ONE, TWO)
    assert (theirs.read_text(), site.routes()[0].encryption) == ("theirs", encryption)


def test_a_python_without_cryptography_is_refused_by_the_plan(site, monkeypatch):
    monkeypatch.setattr(format_x509, "can_issue", lambda: False)
    with pytest.raises(Refused, match="lacks the package cryptography"):
        site.node(ONE).plan({})


def test_what_is_no_certificate_is_refused(site):
    with pytest.raises(KvmhaError, match="kvmha_ssh of ha-host2: not a certificate"):
        desired_migration.identities({TWO: {"key": site.host_key, "certificate": "MII\n# node"}})


TEN = {"eth0": 10000, "eth1": 25000, "eth2": 10000}
PREFERS_SECOND = {"corosync": {"interfaces": [{"linknumber": 1, "knet_link_priority": 5}]}}


@pytest.mark.parametrize(
    ("document", "theirs", "routes"),
    [
        (pillar(), TEN, [(SECOND, 2384), (FIRST, 953)]),
        (pillar(), {"eth0": 10000, "eth1": 1000, "eth2": 1000}, [(SECOND, 95), (FIRST, 95)]),
        (pillar(1), TEN | {"eth2": -1}, [(FIRST, 953)]),
        (pillar(1), {"eth0": -1}, [(FIRST, 95)]),
        (pillar(link=0), TEN, [(FIRST, 953)]),
        (pillar(bandwidth=5000), TEN, [(SECOND, 0), (FIRST, 0)]),
        (pillar(link=1, options="--p2p --tunnelled"), TEN, [(SECOND, 2384), (FIRST, 953)]),
        (pillar() | PREFERS_SECOND, TEN, [(FIRST, 953), (SECOND, 2384)]),
    ],
    ids=["two links", "slower", "card down", "unknown", "link", "bandwidth", "tunnel", "priority"],
)
def test_the_slower_end_sets_the_limit_and_corosyncs_link_is_last(site, document, theirs, routes):
    site.document = document
    site.cards(ONE, **TEN)
    site.cards(TWO, **theirs)
    site.deploy(ONE, TWO)
    assert [(it.address, it.limit) for it in site.routes()] == routes


@pytest.mark.parametrize(("own", "address"), [("192.0.2.1", FIRST), ("203.0.113.1", "-")])
def test_an_address_in_qemu_conf_wins(site, own, address):
    files.write(site.folder / ONE / "etc/libvirt/qemu.conf", f'migration_address = "{own}"\n')
    site.apply(ONE)
    assert [it.address for it in site.routes()] == [address]
