"""A healthy cluster and right hosts, as their nodes see them."""

from __future__ import annotations

import copy

import pytest

import kvmha
from kvmha.stack.pillar import load
from tests.support.seen import NAMES, SBD, STORE


@pytest.fixture
def spec(example):
    return load(example("lab"))


@pytest.fixture
def healthy():
    """Return what three nodes of a healthy cluster see: ``ObservedNode`` as plain data."""
    disk = {"kind": "block", "size": 1}
    answer = {
        "answered": True,
        "corosync": True,
        "members": NAMES,
        "quorate": True,
        "votes": 3,
        "expected_votes": 3,
        "pacemaker": True,
        "dc": "ha-host1",
        "online": NAMES,
        "resources": {"fencing-sbd": ["ha-host2"], "vm-web1": ["ha-host1"]},
        "domains": {},
        "mounts": ["/srv/vmstore"],
        "sbd": True,
        "slots": {SBD: dict.fromkeys(NAMES, "clear")},
        "disks": {SBD: disk, STORE: disk},
        "errors": {},
        "flags": {},
        "test_files": {"vmstore": dict.fromkeys(NAMES, "aa")},
        "files": {"/etc/corosync/corosync.conf": "11"},
        "faults": {},
    }
    answers = {name: copy.deepcopy(answer) for name in NAMES}
    answers["ha-host1"] |= {"domains": {"web1": "running"}, "heartbeats": {"web1": 17}}
    return answers


@pytest.fixture
def facts(spec):
    """Return what three right hosts say of themselves."""
    disk = {"kind": "block", "size": 1 << 30, "serial": "", "wwid": ""}
    return {
        node.name: {
            "version": kvmha.__version__,
            "platform": "Debian",
            "corosync": 3,
            "hostname": node.name,
            "time": 1000.0,
            "kvm": False,
            "memory": 4 << 30,
            "in_use": [],
            "was_node": True,
            "watchdog_device": "/dev/watchdog",
            "watchdog": False,
            "watchdog_module": True,
            "devices": {SBD: dict(disk), STORE: dict(disk)},
            "addresses": list(node.links),
        }
        for node in spec.nodes
    }
