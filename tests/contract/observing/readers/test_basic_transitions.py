"""VMs that stop and start in a real Pacemaker; a Dummy that waits for a file is the slow guest."""

from __future__ import annotations

import time

import pytest

from kvmha.core.errors import Refused, TimedOut, texts
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.observing.facts.aspects import USUAL
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems import vms as problems_vms
from kvmha.observing.problems.status import combined
from kvmha.observing.readers import basic
from kvmha.operations.status.on_node import explained
from kvmha.operations.vm.restart import on_node as restart
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pillar import load, load_part
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources import desired
from tests.support.observed import look_at
from tests.support.real.cluster_of_one import SLOW_DUMMY, Inside, started

DISK = {"file": "disk0.raw", "size": "1GiB"}


@pytest.fixture(scope="module")
def node():
    """Yield a node on which web1 starts after db1."""
    operations = [{"name": name, "interval": "0", "timeout": "10min"} for name in ("start", "stop")]
    operations.append({"name": "monitor", "interval": "1min"})
    cib = {
        "properties": {"stonith-enabled": False},
        "resources": [
            {"id": f"vm-{name}", "agent": "ocf:pacemaker:Dummy", "ops": operations}
            for name in ("db1", "web1")
        ],
        "constraints": [{"kind": "order", "id": "order", "first": "vm-db1", "then": "vm-web1"}],
    }
    with started(first=SLOW_DUMMY) as pid:
        inside = Inside(pid)
        resources.apply(inside, desired.of_words(load_part({"cib": cib}).cib, unmanaged="keep"))
        pacemaker.settle(inside, 120)
        yield inside


@pytest.fixture
def spec(example, changed, monkeypatch, tmp_path):
    monkeypatch.setattr(basic, "COROSYNC_CONF", tmp_path / "corosync.conf")
    vms = [{"name": name, "memory": "1GiB", "disks": [DISK]} for name in ("db1", "web1")]
    return load(changed(example("lab"), {"vms": vms, "deadlines": {"check": "120s"}}))


def under_way(node, spec):
    """Return what the gates and the status say is in transition."""
    snapshot = Snapshot(time.time(), (look_at(node, spec, USUAL),))
    problems = problems_vms.places(spec, combined(spec, snapshot))
    return texts(problem for problem in problems if problem.code == "IN_TRANSITION")


def begun(node, resource, state):
    """Wait until ``resource`` is in ``state``; return since when."""

    def now():
        return pacemaker.status(node)["transitions"].get(resource, {})

    eventually(lambda: "" if now().get("state") == state else f"{now()}", timeout=120)
    return now()["since"]


def test_a_restart_is_told_from_its_scheduling_to_its_end(node, spec, tmp_path):
    assert under_way(node, spec) == []
    node.run(["touch", "/run/hold-stop", "/run/hold-start"])
    before = int(time.time())
    node.run(["crm_resource", "--resource=vm-db1", "--set-parameter=state", "-v", "/run/db1"])

    assert before <= begun(node, "vm-web1", "stopping") <= time.time()
    db1, web1 = under_way(node, spec)
    assert db1 == "db1 is about to restart"
    assert web1.startswith("web1 is stopping on ha-host1 since 20")
    assert explained(node, "web1").explanation.headline == "vm-web1 is stopping on ha-host1"
    with pytest.raises(Refused, match="web1 is stopping on ha-host1 since"):
        restart.plan(node, "web1")

    # One node cannot migrate: let crm_mon read the same pending operation as a migration.
    migrating = pacemaker.query(node).replace('operation="stop"', 'operation="migrate_to"')
    (tmp_path / "cib.xml").write_text(migrating.replace("_stop_0", "_migrate_to_0"))
    transition = pacemaker.status(Runner(), str(tmp_path / "cib.xml"))["transitions"]["vm-web1"]
    assert transition["state"] == "migrating" and transition["since"] >= before

    node.run(["rm", "/run/hold-stop"])
    begun(node, "vm-db1", "starting")
    db1, web1 = under_way(node, spec)
    assert db1.startswith("db1 is starting on ha-host1 since 20")
    assert web1 == "web1 is about to start"

    node.run(["rm", "/run/hold-start"])
    pacemaker.settle(node, 120)
    eventually(lambda: "; ".join(under_way(node, spec)), timeout=120)


def test_the_cluster_has_not_settled_while_its_last_action_runs(node, spec):
    """Pacemaker 2.1.5's `crm_resource --wait` returns then, if no monitor is to follow."""
    node.run(["touch", "/run/hold-start"])
    primitive = '<primitive id="plain" class="ocf" provider="pacemaker" type="Dummy"/>'
    node.run(["cibadmin", "--create", "--scope=resources", f"--xml-text={primitive}"])
    try:
        begun(node, "plain", "starting")
        with pytest.raises(TimedOut, match="plain"):
            pacemaker.settle(node, 0)
        look_at(node, spec, (), settle=1)  # a gate's wait ends without an error
        node.run(["sh", "-c", "(sleep 2; rm /run/hold-start) >/dev/null 2>&1 &"])
        look_at(node, spec, (), settle=120)
        assert not pacemaker.status(node)["transitions"]
    finally:
        node.run(["rm", "-f", "/run/hold-start"])
    pacemaker.settle(node, 120)
    node.run(["cibadmin", "--delete", "--scope=resources", f"--xml-text={primitive}"])
