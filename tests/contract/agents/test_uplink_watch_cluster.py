"""UplinkWatch as a clone in three real Pacemakers, with real bridges and a stand-in for the VM."""

from __future__ import annotations

import pytest

from kvmha.core.xml_text import text_of
from kvmha.model.cib import Cib
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document
from kvmha.stack.pillar import load
from kvmha.stack.resources import uplink_watch
from tests.support.real.cluster_of_three import VERSIONS, cib_with, started, until
from tests.support.real.uplink_hosts import HOSTS, A, B, C

pytestmark = [pytest.mark.slow, pytest.mark.timeout(900)]

NETWORK = """mount -t sysfs sysfs /sys; ip link add br0 up type bridge
ip link add card up master br0 type veth peer name port; ip link set port up"""


@pytest.mark.parametrize("version", VERSIONS, ids="pacemaker{}".format)
def test_a_vm_goes_straight_to_the_host_with_the_link(version, example, changed, tmp_path):
    keys = {"vms[0].prefer": [A, B], "vms[0].interfaces": [{"bridge": "br0"}]}
    keys |= {"vms[0].migrate": True, "libvirt": {"uplink_timeout": "10s"}}
    spec = load(changed(example("lab"), keys))
    rules = tuple(uplink_watch.constraints(spec, ()))
    watch = document.parse(
        cib_with(Cib(resources=tuple(uplink_watch.resources(spec)), constraints=rules))
    )

    def has_changed(before, after):
        root = document.parse(pacemaker.require_cib(three.on()))
        found = set(root.xpath("status/*[.//nvpair[@name='kvmha-has-uplink-br0']]/@uname"))
        assert found in (before, after), "the hosts' attributes were not written together"
        return found == after

    with started(tmp_path, spec, version) as three:
        three.set_role("web1", "Started")
        for host in HOSTS:
            three.on(host).run(["sh", "-ec", NETWORK])
        for item in watch.xpath("//clone | //rsc_location"):
            argv = ["cibadmin", "--create", f"--scope={item.getparent().tag}", "--xml-pipe"]
            three.on().run(argv, stdin=text_of(item))
        three.settle()
        assert three.vm("web1").hosts() == [A]
        for state, hosts, *change in (
            ("down", (A, B), set(), {C}),
            ("up", (A, B), {C}, set()),
            ("down", (A,), set(), {B, C}),
            ("up", (A,), {B, C}, set()),
        ):
            for host in hosts:
                three.run(f"ip link set port {state}", host)
            until(lambda change=change: has_changed(*change), f"no verdict on {state}")
            three.settle()
            assert three.vm("web1").hosts() == [C]
        assert 'name="kvmha-no-uplink' not in pacemaker.require_cib(three.on())
        assert not pacemaker.status(three.on())["failures"]
