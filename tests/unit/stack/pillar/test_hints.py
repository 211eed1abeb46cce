"""A hint leads on: doing what it says is accepted.

Hints of the rules have their own test: ``cure.yaml`` in tests/cases/spec. That what a hint names
exists: tests/checkout/test_hint_names.py.
"""

from __future__ import annotations

import re

import pytest

from kvmha.core.errors import InvalidInput
from kvmha.model.cluster import ClusterSpec
from kvmha.model.schema.places import places
from kvmha.stack.pillar import doubts, load
from tests.support.check_all import check_all
from tests.unit.stack.pillar.test_loader import SHAPES


def problems(data):
    with pytest.raises(InvalidInput) as caught:
        load(data)
    return caught.value.problems


COROSYNC = ("totem", "quorum", "logging", "interfaces[0]", "quorum.device")


def test_a_key_of_corosync_in_the_wrong_section_leads_to_its_own(example, changed):
    """As corosync.conf(5) is read: the right word, a few lines off."""
    wrong = []
    own = {
        name: [place for place in listed if place.startswith("corosync.")]
        for name, listed in places(ClusterSpec).items()
    }
    data = changed(example("minimal"), {"corosync": {"interfaces": [{"linknumber": 0}]}})
    for section in COROSYNC:
        at = re.sub(r"\d", "", f"corosync.{section}")
        foreign = {
            name: "x" for name, listed in own.items() if listed and f"{at}.{name}" not in listed
        }
        given = {f"corosync.{section}.{name}": value for name, value in foreign.items()}
        unknown = [
            problem for problem in problems(changed(data, given)) if problem.code == "UNKNOWN_KEY"
        ]
        assert len(unknown) == len(foreign)
        for problem in unknown:
            target = problem.hint.removeprefix("move it to ")
            if target not in own[problem.place.rpartition(".")[2]] and "did you mean" not in target:
                wrong.append(str(problem))
    assert not wrong, "\n".join(wrong)


@check_all(
    ("place", "value", "hint"),
    [
        (
            "corosync.totem.knet_ping_interval",
            "180ms",
            "move it to corosync.interfaces[].knet_ping_interval",
        ),
        ("cluster.token", "5s", "move it to corosync.token"),
        ("vms[0].consent", {}, "put consent directly under kvmha, next to vms"),
        (
            "kvmha_secrets",
            {"ipmi1": "x"},
            "move it out of kvmha: kvmha_secrets is a top-level pillar key",
        ),
        ("vms[0].domain.memory", "2GiB", "move it to vms[].memory"),
        ("fencing.watchdog_timeout", "15s", "move it to fencing.sbd.watchdog_timeout"),
        ("nodes[0].link", "192.168.56.101", "did you mean 'links'?"),
        ("vms[0].interfaces", [{"bridge": "br0", "tag": 10}], "did you mean 'vlan'?"),
        ("vms[0].interfaces", [{"bridge": "br0", "tags": [10]}], "did you mean 'vlan'?"),
        ("vms[0].interfaces", [{"bridge": "br0", "VID": 10}], "did you mean 'vlan'?"),
        ("vms[0].interfaces", [{"bridge": "br0", "hwaddr": "x"}], "did you mean 'mac'?"),
        ("vms[0].tag", "prod", "did you mean 'tags'?"),
        ("corosync.tokn", "5s", "did you mean 'token'?"),
        ("cluster.colour", "red", "valid keys: name, former_names"),
    ],
)
def test_an_unknown_key_leads_to_the_one_that_was_meant(place, value, hint, example, changed):
    listed = problems(changed(example("lab"), {place: value}))
    assert [problem.hint for problem in listed if problem.code == "UNKNOWN_KEY"] == [hint]


def test_allow_for_one_vm_is_not_widened_to_the_cluster(example, changed):
    """``allow='{web1: ...}'`` is how ``kvmha.deploy`` takes it."""
    data = example("lab")
    (problem,) = problems(changed(data, {"allow": {"web1": "resource_restart"}}))
    assert problem.hint == "write allow: resource_restart in the item web1 of vms"
    cured = load(changed(data, {"vms[0].allow": "resource_restart"}))
    assert cured.allowed == {"all": "none", "web1": "resource_restart"}


def test_an_empty_key_is_told_with_what_it_means(example, changed):
    data = example("three_node")
    data["fencing"]["sbd"]["devices"] = data["corosync"] = None
    disks, corosync = sorted(doubts(data), key=lambda problem: problem.place, reverse=True)
    assert str(disks) == (
        "fencing.sbd.devices: is empty, which means none: SBD uses only the watchdog (hint:"
        " write devices: [] if that is intended, otherwise add items,"
        " for example /dev/disk/by-id/scsi-sbd) [LEFT_EMPTY]"
    )
    assert str(corosync).startswith("corosync: is empty, and is ignored")
    assert not doubts(changed(data, {"fencing.sbd.devices": [], "corosync": None}))


# What somebody types who reads the hint of a case of SHAPES.
CURES = {
    "unknown key": {"corosync": {"token": "5s"}},
    "unknown key like nothing": {"cluster": {"name": "alpha"}},
    "misspelt required key is one mistake": {
        "nodes[0]": {"name": "a", "id": 1, "links": ["192.168.56.101"]}
    },
    "missing": {"nodes[0].id": 1},
    "empty required list": {"nodes[1].links": ["192.168.56.102"]},
    "empty required text": {"cluster.name": "alpha"},
    "blank in a list": {"fencing.sbd.devices[1]": None},
    "text for a list": {"nodes[0].links": ["192.168.56.101"]},
    "mapping for a list": {"fencing.sbd.devices": ["/dev/disk/by-id/b"]},
    "nothing but braces for a list": {"vms": []},
    "text for a mapping": {"cluster": {"name": "alpha"}},
    "number for text": {"cluster.name": "7"},
    "fraction for a number": {"nodes[0].id": 1},
    "boolean for a number": {"nodes[0].id": 1},
    "number too small": {"nodes[0].id": 1},
    "choice": {"corosync.transport": "knet"},
    "duration without unit": {"corosync.token": "5s"},
    "duration that is none": {"corosync.token": "5s"},
    "duration of nothing": {"corosync.token": "5s"},
    "size without unit": {"vms": []},
    "address with prefix": {"nodes[0].links": ["192.168.56.101"]},
    "host name for an address": {"nodes[0].links": ["192.168.56.101"]},
    "relative device": {"fencing.sbd.devices": ["/dev/disk/by-id/scsi-sbd"]},
    "name with a blank": {"nodes[0].name": "ha-host1"},
    "boolean that is none": {"validate.failover": False},
    "list among scalars": {"libvirt.qemu_conf": {"security_driver": "none"}},
}


def test_every_hint_of_the_loader_leads_on(example, changed):
    assert set(CURES) == set(SHAPES)
    for name, cure in CURES.items():
        broken = changed(example("minimal"), SHAPES[name][0])
        assert isinstance(load(changed(broken, cure)), ClusterSpec), name
