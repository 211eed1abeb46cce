"""The cluster never waits less for a lost node's watchdog than that may still take."""

from __future__ import annotations

from dataclasses import replace

import pytest

from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import merge as cib_merge
from kvmha.stack.pacemaker.cib import watchdog_wait
from kvmha.stack.pillar import load
from kvmha.stack.resources import desired

NAMES = ("stonith-watchdog-timeout", "fencing-watchdog-timeout")


def standing(name, value):
    pair = f'<nvpair id="w" name="{name}" value="{value}"/>'
    return cib.EMPTY.replace(
        "<crm_config/>",
        f'<crm_config><cluster_property_set id="o">{pair}</cluster_property_set></crm_config>',
    )


@pytest.fixture(name="wanted")
def wanted_wait(example, changed):
    def wanted(watchdog):
        data = changed(example("diskless"), {"fencing.sbd.watchdog_timeout": watchdog})
        return desired.build(load(data), "external/sbd", "fencing")

    return wanted


@pytest.mark.parametrize("name", NAMES)
def test_it_waits_longer_at_once_and_less_only_on_request(name, wanted):
    longer, _, _ = cib_merge.edit(standing(name, "30s"), wanted("35s"))
    assert watchdog_wait.seconds(longer) == 70
    unchanged, changes, notes = cib_merge.edit(longer, wanted("15s"))
    assert watchdog_wait.seconds(unchanged) == 70
    assert not [change for change in changes if "70s" in str(change.old)]
    assert any("stays 70s, not 30s" in note for note in notes)
    shorter, _, _ = cib_merge.edit(longer, replace(wanted("15s"), shorten_wait=True))
    assert watchdog_wait.seconds(shorter) == 30


@pytest.mark.parametrize("value", ["0", "-1", "", "rubbish"])
def test_what_is_no_time_to_wait_is_replaced(value, wanted):
    assert watchdog_wait.seconds(standing(NAMES[0], value)) == 0
    new, _, _ = cib_merge.edit(standing(NAMES[0], value), wanted("15s"))
    assert watchdog_wait.seconds(new) == 30
