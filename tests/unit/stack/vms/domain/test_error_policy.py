"""A failed write pauses the guest, unless somebody has chosen otherwise."""

from __future__ import annotations

import pytest

from kvmha.core.plan import Disruption
from kvmha.stack.pillar import load
from kvmha.stack.vms.domain import desired
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.live import live

DEFAULT = ' error_policy="stop" rerror_policy="report"'
RECORD = " disk[hda].driver@error_policy disk[hda].driver@rerror_policy"


@pytest.fixture
def written(example, changed):
    def write(stored=None, **entry):
        disks = {"vms[0].domain": {"devices": {"disks": [{"target": {"dev": "hda"}} | entry]}}}
        spec = load(changed(example("lab"), disks if entry else {}))
        return desired.desired_xml(spec, spec.vms[0], desired.Observed(xml=stored)) or stored

    return write


def policies(xml):
    driver = domain.parse(xml).find("devices/disk/driver")
    return driver.get("error_policy"), driver.get("rerror_policy")


def test_an_existing_vm_gets_it_at_its_next_start_without_permission(written):
    old = written().replace(DEFAULT, "").replace(RECORD, "")
    assert policies(old) == (None, None)
    new = written(old)
    assert policies(new) == ("stop", "report")
    todo = live("web1", domain.parse(old), domain.parse(new))
    assert not todo.steps
    assert [change.disruption for change in todo.rest] == [Disruption.NONE] * 2


def test_the_pillars_policy_replaces_both(written):
    assert policies(written(written(), driver={"error_policy": "enospace"})) == ("enospace", None)


def test_a_policy_that_was_set_by_hand_stays(written):
    old = written().replace(DEFAULT, ' error_policy="report"').replace(RECORD, "")
    assert policies(written(old)) == ("report", None)


def test_guests_that_share_a_disk_see_its_errors(written):
    assert policies(written(shareable=True)) == (None, None)
