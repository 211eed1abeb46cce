"""Networks, pools and volumes on a real libvirtd, both ways to it, by the states themselves."""

from __future__ import annotations

import contextlib
from pathlib import Path

import pytest
import salt.config
import salt.loader
from lxml import etree

from kvmha.core.errors import CommandFailed, KvmhaError
from kvmha.core.runner import Runner
from kvmha.stack.pillar import load
from kvmha.stack.vms.libvirt import desired_objects, format_objects
from kvmha.stack.vms.libvirt import objects as libvirt_objects
from kvmha.stack.vms.libvirt.client import BINDING, VIRSH, Libvirt, Standing
from tests.conftest import ROOT
from tests.contract.stack.vms.libvirt.test_client_ways import DOMAIN, TEST, uri
from tests.support.real import disks

__all__ = ["uri"]  # a fixture

GRAINS = {"os_family": "Debian", "os": "Debian", "osmajorrelease": 12, "kernel": "Linux"}
HOOKED = "<devices><interface type='network'><source network='lan'/></interface></devices>"
NETWORKS = [
    {"name": "lan", "type": "bridge", "bridge": "br9"},
    {"name": "direct", "type": "direct", "dev": "br9", "mode": "vepa"},
    {"name": "between", "type": "isolated", "bridge": "virbr8"},
    {"name": "some", "type": "isolated", "address": "fd00:0:0::1/64"},
    {
        "name": "out", "type": "nat", "dev": "br9", "address": "192.168.77.1/24",
        "dhcp_start": "192.168.77.10", "dhcp_end": "192.168.77.20",
    },
    {"name": "routed", "type": "route", "address": "192.168.78.1/24"},
]  # fmt: skip
POOLS = [
    {"name": "images", "type": "dir", "path": "/nowhere"},
    {"name": "local", "type": "logical", "group": "vg-local"},
    {"name": "far", "type": "iscsi", "iqn": "iqn.2026-11.com.example:x", "portal": "192.168.9.9"},
]
VOLUMES = [
    {"name": "plain.raw", "size": "1MiB"},
    {"name": "one.qcow2", "size": "2MiB", "format": "qcow2"},
]


@pytest.fixture(name="pillar")
def pillar_of(example, changed, tmp_path):
    pool = {"name": "images", "type": "dir", "path": f"{tmp_path}/a/pool", "volumes": VOLUMES}
    objects = {"networks": [NETWORKS[0]], "pools": [pool]}
    return changed(example("three_node"), {"libvirt": objects})


@pytest.fixture(params=[BINDING, VIRSH])
def libvirt(uri, request, monkeypatch) -> Libvirt:
    """Return the private daemon, which is also that of the states."""
    monkeypatch.setattr(Libvirt.__init__, "__defaults__", (uri, request.param))
    connection = Libvirt(Runner())
    yield connection
    for name, standing in connection.domains().items():
        if standing.active:
            connection.destroy(name)
    for kind in ("network", "pool"):
        for name, standing in connection.standing(kind).items():
            if standing.active:
                connection.destroy(name, kind)
            with contextlib.suppress(CommandFailed):  # it was transient
                connection.undefine(name, kind)


@pytest.fixture(name="loaded", scope="module")
def loaded_states(tmp_path_factory):
    """Return Salt's states by test mode, loaded from the checkout."""

    def load_states(test):
        opts = dict(salt.config.minion_config(None)) | {
            "id": "ha-host1", "test": test, "file_client": "local", "module_dirs": [str(ROOT)],
            "cachedir": str(tmp_path_factory.mktemp("cache")), "grains": GRAINS, "pillar": {},
            "extension_modules": "", "__cli": "salt-call",
        }  # fmt: skip
        utils = salt.loader.utils(opts)
        return salt.loader.states(opts, salt.loader.minion_mods(opts, utils=utils), utils, {})

    return {test: load_states(test) for test in (True, False)}


@pytest.fixture(name="state")
def state_function(loaded, pillar):
    """Return a function that calls a state."""

    def call(function, name, *, document=None, test=False, **more):
        function_of_salt = loaded[test][f"libvirt_domain.{function}"]
        return function_of_salt(name, spec=document or pillar, **more)

    return call


def settled(state, function, name, **more):
    """Call a state in test mode, for real, and again; return what the second said."""
    preview = state(function, name, test=True, **more)
    assert preview["result"] is None, preview["comment"]
    done = state(function, name, **more)
    assert done["result"] is True, done["comment"]
    assert done["changes"] == preview["changes"]
    for test in (True, False):
        again = state(function, name, test=test, **more)
        assert (again["result"], again["changes"]) == (True, {}), again["comment"]
    return done


def words(libvirt, name, kind):
    return format_objects.read(libvirt.xml(name, kind, inactive=True))


def test_libvirt_gives_back_the_words_it_was_told(libvirt, example, changed):
    """So that what it adds by itself is no drift: nothing differs after a definition."""
    changes = {"libvirt": {"networks": NETWORKS, "pools": POOLS}}
    spec = load(changed(example("three_node"), changes))
    objects = [desired_objects.network(spec, network.name) for network in spec.libvirt.networks]
    objects += [desired_objects.pool(spec, network.name) for network in spec.libvirt.pools]
    for desired in objects:
        libvirt.define(
            desired_objects.desired_xml(desired, desired_objects.Observed()), desired.kind
        )
        observed = libvirt_objects.observe(libvirt, desired)
        left = [change.address for change in desired_objects.plan(desired, observed).changes]
        assert [
            network for network in left if network.endswith(("autostart", "start", "build"))
        ] == left
        again = desired_objects.desired_xml(desired, observed)
        assert format_objects.read(again) == format_objects.read(observed.defined)
        assert "<uuid>" in again


@pytest.mark.parametrize("backend", [BINDING, VIRSH])
def test_objects_of_the_test_driver_are_planned_and_keep_their_uuid(backend, example, changed):
    """It gives no XML of the next start, and keeps nothing between connections: it is only read."""
    connection = Libvirt(Runner(), TEST, backend)
    changes = {
        "networks": [{"name": "default", "type": "bridge", "bridge": "br0"}],
        "pools": [{"name": "default-pool", "type": "dir", "path": "/default-pool"}],
    }
    spec = load(changed(example("three_node"), {"libvirt": changes}))
    text = connection.xml("default", "network")
    desired = desired_objects.network(spec, "default")
    observed = desired_objects.Observed(defined=text, live=text, autostart=True)
    lines = desired_objects.plan(desired, observed).text()
    assert "~ network:default:type: nat -> bridge" in lines
    assert "! network:default:restart: restart to apply" in lines
    before, after = (
        etree.fromstring(xml) for xml in (text, desired_objects.desired_xml(desired, observed))
    )
    assert after.findtext("uuid") == before.findtext("uuid")
    assert after.find("ip") is None
    text = connection.xml("default-pool", "pool")
    observed = desired_objects.Observed(defined=text, live=text, autostart=True)
    assert not desired_objects.plan(desired_objects.pool(spec, "default-pool"), observed)


def test_a_network_comes_is_kept_and_goes(libvirt, state):
    done = settled(state, "network_defined", "lan")
    assert list(done["changes"]) == ["network:lan", "network:lan:autostart", "network:lan:start"]
    assert libvirt.standing("network") == {"lan": Standing(active=True, autostart=True)}
    assert words(libvirt, "lan", "network") == {"type": "bridge", "bridge": "br9"}
    settled(state, "network_absent", "lan")
    assert libvirt.standing("network") == {}


def test_what_somebody_added_to_a_network_stays(libvirt, state, pillar, changed):
    libvirt.define(
        "<network><name>lan</name><forward mode='bridge'/><bridge name='br8'/>"
        "<portgroup name='slow' default='yes'><bandwidth><inbound average='8'/></bandwidth>"
        "</portgroup></network>",
        "network",
    )
    done = settled(state, "network_defined", "lan")
    assert done["changes"]["network:lan:bridge"] == {"old": "br8", "new": "br9"}
    root = etree.fromstring(libvirt.xml("lan", "network"))
    assert root.find("portgroup/bandwidth/inbound").get("average") == "8"
    assert root.find("bridge").get("name") == "br9"


def test_a_network_that_runs_without_a_definition_gets_one(libvirt, state):
    libvirt.define(
        "<network><name>lan</name><forward mode='bridge'/><bridge name='br9'/></network>", "network"
    )
    libvirt.start("lan", "network")
    libvirt.undefine("lan", "network")
    assert libvirt.standing("network")["lan"].active
    done = settled(state, "network_defined", "lan")
    assert list(done["changes"]) == ["network:lan:autostart"]


@pytest.mark.slow
def test_a_network_in_use_is_not_restarted_or_removed(libvirt, state, pillar, changed):
    settled(state, "network_defined", "lan")
    xml = DOMAIN.format(name="guest").replace("</domain>", f"{HOOKED}</domain>")
    libvirt.create(xml)
    for test in (True, False):
        ret = state("network_absent", "lan", test=test)
        assert ret["result"] is False
        assert "network lan is in use: guest" in ret["comment"]
    other = changed(pillar, {"libvirt.networks[0].type": "direct", "libvirt.networks[0].dev": "br9",
                             "libvirt.networks[0].bridge": None})  # fmt: skip
    for test in (True, False):
        ret = state("network_defined", "lan", document=other, test=test)
        assert ret["result"] is False
        assert "[resource_restart]" in ret["comment"]
    assert words(libvirt, "lan", "network")["type"] == "bridge"
    allowed = state("network_defined", "lan", document=other, allow="resource_restart")
    assert allowed["result"] is True, allowed["comment"]
    assert "lan is in use: guest" in allowed["comment"]
    assert format_objects.read(libvirt.xml("lan", "network"))["type"] == "direct"
    libvirt.destroy("guest")
    settled(state, "network_absent", "lan", document=other)


def test_a_pool_and_its_volumes_come_and_go(libvirt, state, pillar, changed, tmp_path):
    folder = tmp_path / "a" / "pool"
    first = state("volume_present", "images/plain.raw", test=True)
    assert first["result"] is None
    assert "pool images is still absent on this node" in first["comment"]
    done = settled(state, "pool_defined", "images")
    assert f"mkdir {folder}" in done["comment"]
    assert folder.is_dir()
    settled(state, "volume_present", "images/plain.raw")
    settled(state, "volume_present", "images/one.qcow2")
    assert (folder / "plain.raw").stat().st_size == 1 << 20
    assert (folder / "plain.raw").stat().st_blocks == 0
    assert (folder / "one.qcow2").read_bytes()[:4] == b"QFI\xfb"

    gone = changed(pillar, {"libvirt.pools[0].volumes[0].state": "absent"})
    for test in (True, False):
        ret = state("volume_absent", "images/plain.raw", document=gone, test=test)
        assert ret["result"] is False
        assert f"{folder}/plain.raw contains a volume of 1MiB" in ret["comment"]
        assert "consent: {overwrite" in ret["comment"]
    preview = state("volume_absent", "images/one.qcow2", document=gone)
    assert "volume images/one.qcow2 is present in the pillar" in preview["comment"]
    agreed = changed(gone, {"consent": {"overwrite": disks.consent(ret["comment"])}})
    settled(state, "volume_absent", "images/plain.raw", document=agreed)
    assert sorted(path.name for path in folder.iterdir()) == ["one.qcow2"]

    settled(state, "pool_absent", "images")
    assert libvirt.standing("pool") == {}
    assert (folder / "one.qcow2").exists()


def test_a_folder_with_foreign_files_is_taken_as_it_is(libvirt, state, tmp_path):
    folder = tmp_path / "a" / "pool"
    folder.mkdir(parents=True, mode=0o750)
    (folder / "plain.raw").write_bytes(b"somebody's" * 100)
    done = settled(state, "pool_defined", "images")
    assert "pool:images:build" not in done["changes"]
    assert folder.stat().st_mode & 0o777 == 0o750
    ret = state("volume_present", "images/plain.raw")
    assert (ret["result"], ret["changes"]) == (True, {}), ret["comment"]
    assert "existing volumes are not resized" in ret["comment"]
    assert (folder / "plain.raw").read_bytes() == b"somebody's" * 100


@pytest.mark.slow
@pytest.mark.parametrize("how", ["file", "volume"])
def test_a_pool_or_volume_in_use_is_not_removed(how, libvirt, state, pillar, changed):
    path = Path(pillar["libvirt"]["pools"][0]["path"], "plain.raw")
    settled(state, "pool_defined", "images")
    settled(state, "volume_present", "images/plain.raw")
    source = {"file": f"file='{path}'", "volume": "pool='images' volume='plain.raw'"}[how]
    disk = (
        f"<devices><disk type='{how}'><driver name='qemu' type='raw'/><source {source}/>"
        "<target dev='hda'/></disk></devices>"
    )
    libvirt.create(DOMAIN.format(name="guest").replace("</domain>", f"{disk}</domain>"))
    agreed = changed(pillar, {"libvirt.pools[0].volumes[0].state": "absent",
                              "consent": {"overwrite": [str(path)]}})  # fmt: skip
    for test in (True, False):
        ret = state("volume_absent", "images/plain.raw", document=agreed, test=test)
        assert ret["result"] is False
        assert "volume images/plain.raw is in use: guest" in ret["comment"]
        ret = state("pool_absent", "images", document=agreed, test=test)
        assert ret["result"] is False
        assert "pool images is in use: guest" in ret["comment"]
    libvirt.destroy("guest")
    refused = state("volume_absent", "images/plain.raw", document=agreed)
    agreed["consent"]["overwrite"] = disks.consent(refused["comment"])
    settled(state, "volume_absent", "images/plain.raw", document=agreed)


def test_an_inactive_pool_hides_no_volume_that_is_to_go(libvirt, state, pillar, changed):
    settled(state, "pool_defined", "images")
    libvirt.destroy("images", "pool")
    gone = changed(pillar, {"libvirt.pools[0].volumes[0].state": "absent"})
    ret = state("volume_absent", "images/plain.raw", document=gone)
    assert ret["result"] is False
    assert "pool images is inactive" in ret["comment"]
    done = settled(state, "pool_defined", "images")
    assert list(done["changes"]) == ["pool:images:start"]


def test_where_libvirt_is_away_it_is_woken_and_looked_at_again(libvirt, pillar, tmp_path):
    """Before the cluster was first started nothing listens: a plan can be made all the same."""
    desired = desired_objects.network(load(pillar), "lan")
    away = Libvirt(Runner(), f"qemu:///system?socket={tmp_path}/no-sock", libvirt.backend)
    shown = libvirt_objects.plan(away, desired)
    assert shown.notes == (desired_objects.UNKNOWN,)
    assert [change.action.value for change in shown.changes] == ["create", "update", "run"]
    with pytest.raises(KvmhaError, match="Failed to connect socket"):
        libvirt_objects.apply(away, desired, shown.digest, lambda: None)
    woken = []

    def wake():
        woken.append(True)
        away._backend = libvirt._backend

    done = libvirt_objects.apply(away, desired, shown.digest, wake)
    assert (woken, [change.action.value for change in done.changes]) == (
        [True], ["create", "update", "run"],
    )  # fmt: skip
    assert libvirt.standing("network")["lan"].active


def test_what_is_to_be_forgotten_is_looked_for_when_libvirt_wakes(libvirt, tmp_path):
    away = Libvirt(Runner(), f"qemu:///system?socket={tmp_path}/no-sock", libvirt.backend)
    shown = libvirt_objects.plan_absent(away, "pool", "old")
    assert [change.address for change in shown.changes] == ["pool:old:look"]
    done = libvirt_objects.apply_absent(
        away, "pool", "old", shown.digest, lambda: setattr(away, "_backend", libvirt._backend)
    )
    assert done.changes == ()


def test_a_pool_moves_to_a_folder_that_is_made_for_it(libvirt, state, pillar, changed, tmp_path):
    settled(state, "pool_defined", "images")
    moved = changed(pillar, {"libvirt.pools[0].path": f"{tmp_path}/b"})
    done = settled(state, "pool_defined", "images", document=moved)
    assert list(done["changes"]) == ["pool:images:path", "pool:images:build", "pool:images:restart"]
    settled(state, "volume_present", "images/plain.raw", document=moved)
    assert (tmp_path / "b" / "plain.raw").exists()
