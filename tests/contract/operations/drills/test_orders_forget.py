"""A failed action, as a killed guest leaves one, on a running Pacemaker: seen, then forgotten."""

from __future__ import annotations

from kvmha.core.wait import eventually
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.operations.drills import orders as drill_orders
from kvmha.stack.node_calls import Minion
from kvmha.stack.pacemaker import format_crm_mon as crm_mon
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pillar import load_part
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources import desired
from tests.support.observed import flat_crm, observed
from tests.support.real.cluster_of_one import Inside, started

SPEC = {
    "cib": {
        "properties": {"stonith-enabled": False},
        "resources": [{"id": "vm-web", "agent": "ocf:pacemaker:Dummy"}],
    }
}


def test_failures_are_forgotten():
    with started() as pid:
        runner = Inside(pid)

        def failed() -> tuple[str, ...]:
            part = runner.run(["crm_mon", "--one-shot", "--inactive", "--output-as=xml"]).stdout
            status = flat_crm(crm_mon.parse(part))
            return Snapshot(0.0, (observed("ha-host1", **status),)).failed

        part = load_part(SPEC)
        resources.apply(runner, desired.of_words(part.cib, unmanaged=part.unmanaged))
        pacemaker.settle(runner, 120)
        assert failed() == ()
        runner.run(["crm_resource", "--resource", "vm-web", "--fail", "--node", "ha-host1"])
        eventually(lambda: "" if failed() == ("vm-web",) else f"{failed()}", timeout=120)
        drill_orders.cleanup(Minion(runner), ["vm-web"])
        eventually(lambda: f"{failed()}" if failed() else "", timeout=120)
