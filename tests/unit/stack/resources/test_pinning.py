"""What follows from ``pinned_to`` without a cluster."""

from __future__ import annotations

import pytest

from kvmha.core.errors import InvalidInput
from kvmha.observing.problems import capacity
from kvmha.operations.vm.migration import joining
from kvmha.stack.migration.offers import Fit, Offer
from kvmha.stack.pacemaker.cib import merge
from kvmha.stack.pacemaker.cib.document import EMPTY
from kvmha.stack.pillar import load
from kvmha.stack.resources import desired
from kvmha.stack.vms.domain.desired import build
from kvmha.stack.vms.domain.needs import needs

PIN = {"pinned_to": "ha-host1"}


@pytest.fixture
def spec(example):
    def make(*vms, **keys):
        named = [{"name": f"vm{n}", "memory": "8GiB"} | vm for n, vm in enumerate(vms)]
        return load(example("lab") | {"vms": named, "validate": {}} | keys)

    return make


def deployed(spec, text=EMPTY):
    return merge.merge(text, desired.build(spec, "external/sbd"))


def test_avoid_of_all_others_is_the_same_and_both_leave_nothing_behind(spec):
    text = deployed(spec({"avoid": ["ha-host2", "ha-host3"]})).text
    assert not deployed(spec(PIN), text).changes
    assert "location-vm-vm0" in text and "location-vm-vm0" not in deployed(spec({}), text).text


def test_it_needs_no_room_elsewhere_but_takes_room_on_its_host(spec):
    memory = {"ha-host1": 14 << 30, "ha-host2": 14 << 30, "ha-host3": 4 << 30}
    (note,) = capacity.notes(spec({}, PIN), memory)
    assert "if ha-host2 fails, there may not be enough memory for vm0" in note.text()


@pytest.mark.parametrize("keys", [PIN, {}])
def test_a_host_without_its_device_can_join(spec, keys):
    usb = {"mode": "subsystem", "type": "usb", "source": {"vendor": "0x0529", "product": "0x0001"}}
    cluster = spec(keys | {"domain": {"devices": {"hostdevs": [usb]}}})
    wanted = needs(build(cluster, cluster.vms[0]))
    fit = Fit(wanted, {"usb": dict.fromkeys(wanted.things["usb"], False)})
    problems = joining.check(cluster, [], {"ha-host3": Offer(0, {}, fits={"vm0": fit})})
    assert bool(problems) is (not keys)


def test_bad_pins_are_refused(spec, example):
    with pytest.raises(InvalidInput, match=r"vms\[0\].pinned_to: expected"):
        spec({"pinned_to": ["ha-host1"]})
    together = {"together": [{"vms": ["vm0", "vm1"], "strict": True}]}
    with pytest.raises(InvalidInput, match="COLOCATION"):
        spec(PIN, {"pinned_to": "ha-host2"}, placement=together)
    small = [node | {"capacity": {"memory": "4GiB"}} for node in example("lab")["nodes"]]
    with pytest.raises(InvalidInput, match="does not fit on its only node"):
        spec(PIN, nodes=small, placement={"strategy": "balanced"})
