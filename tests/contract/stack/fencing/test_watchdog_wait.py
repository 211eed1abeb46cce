"""A real Pacemaker beside a watchdog that got longer while the cluster was stopped."""

from __future__ import annotations

from pathlib import Path

import pytest

from kvmha.core.runner import Runner
from kvmha.stack.fencing import desired_sbd as sbd
from kvmha.stack.fencing import watchdog_wait
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pillar import load
from kvmha.stack.services.restarts import outstanding
from tests.support.real.cluster_of_one import CIB, Inside, started

# All that Pacemaker asks of sbd: a process of that name, which it can see, and its setting.
SBD = """
cp /bin/sleep /run/sbd
mount --bind /run/sbd /usr/sbin/sbd
setpriv --reuid=hacluster --regid=haclient --clear-groups /usr/sbin/sbd 1000 &
export SBD_WATCHDOG_TIMEOUT=35
"""
PAIR = '<nvpair id="w" name="stonith-watchdog-timeout" value="30s"/></cluster_property_set>'


def test_only_what_a_running_cluster_has_not_read_takes_a_restart(example):
    spec = load(example("diskless"))
    running = sbd.settings(spec) | {"SBD_WATCHDOG_TIMEOUT": "35"}
    with started(first="".join(f"export {key}={value}\n" for key, value in running.items())) as pid:
        changes = outstanding(Inside(pid), spec, Path(f"/proc/{pid}/root"))
    assert [change.text() for change in changes] == [
        "~ running:SBD_WATCHDOG_TIMEOUT: 35 -> 15  [cluster_stop]"
    ]


@pytest.mark.slow
def test_pacemaker_starts_with_a_longer_watchdog(tmp_path, example, changed):
    stopped = tmp_path / watchdog_wait.STOPPED
    stopped.parent.mkdir(parents=True)
    stopped.write_text(CIB.replace("</cluster_property_set>", PAIR))
    with (
        pytest.raises(AssertionError, match="the node has ended"),
        started(cib=stopped.read_text(), first=SBD),
    ):
        pass
    longer = {"fencing.sbd.watchdog_timeout": "35s"}
    watchdog_wait.apply(Runner(), load(changed(example("diskless"), longer)), tmp_path)
    with started(cib=stopped.read_text(), first=SBD) as pid:
        assert pacemaker.status(Inside(pid))["dc"] == "ha-host1"
