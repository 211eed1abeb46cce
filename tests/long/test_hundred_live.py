"""A hundred VMs on three hosts in namespaces, with kvmha's default timeouts.

``KVMHA_VMS`` sets another number. ``build/hundred.log`` gets each command, its output and its time.
The fixture ``promises`` fails a test in which a VM ran twice, or another guest stopped or rebooted.
"""

from __future__ import annotations

import json
import os

import pytest

from tests.cluster.many_vms import ManyVms

pytestmark = [pytest.mark.lab, pytest.mark.sequence]
COUNT = int(os.environ.get("KVMHA_VMS", "100"))


@pytest.fixture
def many(story):
    return ManyVms(story)


def assert_all_run(many):
    hosts = many.hosts()
    assert len(hosts) == COUNT
    listed = json.loads(many.run("vms --out=json").stdout)["vms"]
    shown = {name: (vm["state"], vm["hosts"]) for name, vm in listed.items()}
    assert shown == {name: ("running", [host]) for name, host in hosts.items()}
    assert many.failures() == []


def staying(many, host):
    return {(vm, where) for vm, where in many.hosts().items() if where != host}


def test_they_are_created_and_listed(many):
    many.deploy(COUNT)
    assert_all_run(many)


def test_a_host_is_emptied_and_comes_back(many):
    host, _ = many.fullest()
    others = staying(many, host)
    many.run(f"maintenance {host} confirm={host}")
    assert host not in many.hosts().values()
    many.run(f"maintenance {host} end=True confirm={host}")
    assert many.story.is_whole()
    assert others <= many.hosts().items()
    assert_all_run(many)


@pytest.mark.disrupts(hosts=1)
def test_a_host_is_fenced_and_only_its_vms_restart(many):
    host, _ = many.fullest()
    others = staying(many, host)
    many.lose(host)
    assert_all_run(many)
    many.power_on(host)
    assert others <= many.hosts().items()
    assert_all_run(many)
