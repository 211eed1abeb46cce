"""What has failed in a running Pacemaker and runs well again is no trouble of now."""

from __future__ import annotations

import pytest

from kvmha.core.wait import eventually
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems import vms
from kvmha.observing.problems.status import Status
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pillar import load, load_part
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources import desired
from tests.support.observed import flat_crm, observed
from tests.support.real.cluster_of_one import Inside, started

# In the place of a plugin of cluster-glue: its status fails as often as /run/failures has lines.
AGENT = """
cat > /run/agent <<'END'
#!/bin/sh
case "$1" in
    getconfignames) echo hostlist ;;
    gethosts) echo ha-host1 ;;
    status) test ! -s /run/failures || { sed -i 1d /run/failures; exit 1; } ;;
    getinfo-xml) echo '<parameters/>' ;;
    getinfo-*) echo test ;;
esac
END
chmod 755 /run/agent
mount --bind /run/agent /usr/lib/stonith/plugins/external/ssh
"""
FENCER = {
    "id": "fencing-x",
    "agent": "stonith:external/ssh",
    "params": {"hostlist": "ha-host1", "pcmk_monitor_retries": 1},
    "ops": [{"name": "monitor", "interval": "1s", "timeout": "20s"}],
}
CIB = {"properties": {"stonith-enabled": True}, "resources": [FENCER]}


def judged(spec, status):
    """Return what the status of a cluster says of this one: problems and notes."""
    node = observed("ha-host1", corosync=True, members=("ha-host1",), **flat_crm(status))
    whole = Status("alpha", Snapshot(0.0, (node,)), failures=node.crm.failures)
    return list(vms.resources(spec, whole)), list(vms.past_failures(whole))


@pytest.mark.slow
def test_fencer_that_failed_and_runs_again_is_a_note_with_the_command_that_clears_it(example):
    spec = load(example("lab"))
    with started(first=AGENT) as pid:
        node = Inside(pid)

        def fail(times, until):
            """Have the agent fail; return the status when its resource has the role ``until``."""
            node.run(["sh", "-c", f"yes | head -n {times} > /run/failures"])

            def missing():
                status = pacemaker.status(node)
                (resource,) = status["resources"]
                is_there = (resource["role"], resource["failed"]) == (until, False)
                return "" if is_there and status["failures"] else str(status)

            eventually(missing, timeout=120)
            return pacemaker.status(node)

        resources.apply(node, desired.of_words(load_part({"cib": CIB}).cib, unmanaged="keep"))
        pacemaker.settle(node, 120)
        past = fail(1, until="Started")
        problems, (note,) = judged(spec, past)
        assert problems == []
        assert note.message.startswith(
            "fencing-x is running, but failed earlier: fencing-x_monitor"
        )
        node.run(note.hint.partition("on a node: ")[2].split())
        eventually(lambda: str(pacemaker.status(node)["failures"] or ""), timeout=120)
        present = fail(99, until="Stopped")
        problems, notes = judged(spec, present)
        assert notes == []
        assert problems[0].message.startswith("failed: fencing-x_start_0 on ha-host1")
