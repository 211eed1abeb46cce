"""No change of a node makes a running Pacemaker elect a DC while a resource starts."""

from __future__ import annotations

import pytest
from lxml.builder import E

from kvmha.core import xml_text
from kvmha.core.errors import CommandFailed, Refused, StalePlan, TimedOut
from kvmha.core.wait import eventually
from kvmha.operations.config_backup import restore
from kvmha.operations.config_backup.reading import NodeConfig
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib.document import parse
from kvmha.stack.pillar import load, load_part
from kvmha.stack.resources import apply, standby
from kvmha.stack.resources import desired as resources_desired
from kvmha.stack.resources.transition import steering, transition
from kvmha.stack.resources.transition.proposal import Proposal
from tests.support.real.cluster_of_one import SLOW_DUMMY, Inside, started

OPERATIONS = [{"name": name, "interval": "0", "timeout": "10min"} for name in ("start", "stop")]
DB1 = """
<primitive id="vm-db1" class="ocf" provider="kvmha" type="VirtualDomain"><operations>
  <op id="start" name="start" interval="0" timeout="10min"/>
  <op id="stop" name="stop" interval="0" timeout="10min"/>
</operations></primitive>
"""


def desired(**cib):
    return resources_desired.of_words(load_part({"cib": cib}).cib, unmanaged="keep")


@pytest.fixture(scope="module")
def cluster():
    """Yield a node on which the slow Dummy stands in for the agent of VMs."""
    with started(first=f"{SLOW_DUMMY}cp /run/slow $AGENTS/VirtualDomain") as pid:
        inside = Inside(pid)
        apply.apply(inside, desired(properties={"stonith-enabled": False}))
        inside.run(["cibadmin", "--create", "--scope=resources", "--xml-pipe"], stdin=DB1)
        yield inside


@pytest.fixture
def node(cluster):
    """Return the node with db1 stopped."""
    cluster.run(["rm", "-f", "/run/hold-start", "/run/hold-stop"])
    set_role(cluster, "Stopped")
    pacemaker.settle(cluster, 120)
    return cluster


def set_role(node, role, resource="vm-db1"):
    node.run(["crm_resource", "-r", resource, "--meta", "-p", "target-role", "-v", role])


def until(node, state, resource="vm-db1"):
    def now():
        return pacemaker.status(node)["transitions"].get(resource, {}).get("state")

    eventually(lambda: "" if now() == state else f"not {state}", timeout=120, interval=0.2)


def run_with_slow_stop(node):
    set_role(node, "Started")
    pacemaker.settle(node, 120)
    node.run(["touch", "/run/hold-stop"])


class WaitingError(Exception):
    """Ends a change as soon as it reports a wait."""


def give_up(line):
    raise WaitingError(line)


def add(runner, name, owner="nodes/node", tag="instance_attributes"):
    values = E(tag, E.nvpair(id=f"{name}-value", name=name, value="true"), id=name)

    def edit(base):
        root = parse(base)
        root.find(f"configuration/{owner}").append(values)
        return Proposal(xml_text.text_of(root))

    transition.transition(runner, edit, tell=give_up)
    assert f'id="{name}"' in pacemaker.require_cib(runner)


def refusal(runner):
    with pytest.raises(WaitingError, match="waiting: ") as raised:
        add(runner, "refused")
    assert 'id="refused"' not in pacemaker.require_cib(runner)
    return str(raised.value)


def test_a_start_holds_up_a_change_of_a_node_and_no_other(node):
    node.run(["touch", "/run/hold-start"])
    set_role(node, "Started")
    until(node, "starting")
    add(node, "property", "crm_config", "cluster_property_set")
    assert "db1 is starting on ha-host1" in refusal(node)


def test_a_stop_holds_up_nothing(node):
    run_with_slow_stop(node)
    set_role(node, "Stopped")
    until(node, "stopping")
    add(node, "stopping")


def test_a_start_that_has_not_begun_holds_it_up(node):
    run_with_slow_stop(node)
    node.run(["crm_resource", "-r", "vm-db1", "--set-parameter=state", "-v", "/run/db1"])
    until(node, "stopping")
    assert "db1 is about to" in refusal(node)


def test_a_start_is_noticed_when_the_scheduler_does_not_respond(node):
    """The start comes from no change of the configuration, which alone would fail the patch."""
    set_role(node, "Started")
    pacemaker.settle(node, 120)

    class Busy(Inside):
        def run(self, argv, **options):
            if argv[0] == "crm_simulate":
                node.run(["touch", "/run/hold-start"])
                node.run(["crm_resource", "-r", "vm-db1", "--fail", "--node=ha-host1"])
                until(node, "starting")
                raise CommandFailed(argv, None, "")
            return super().run(argv, **options)

    assert "db1 is starting" in refusal(Busy(node.pid))


def test_a_start_that_never_ends_is_given_up(node, monkeypatch):
    monkeypatch.setattr(transition, "BUSY_SECONDS", 1)
    monkeypatch.setattr(steering, "seconds", lambda *_: 0)
    node.run(["touch", "/run/hold-start"])
    set_role(node, "Started")
    until(node, "starting")
    with pytest.raises(TimedOut, match=r"not changed.*db1 is starting"):
        apply.apply(node, desired(nodes=[{"name": "ha-host1", "attributes": {"rack": "b"}}]))


def by_pillar(node, spec, on_progress):
    wanted = desired(nodes=[{"name": "ha-host1", "attributes": {"standby": "on"}}])
    apply.apply(node, wanted, allow={"resource_restart": ["first"]}, on_progress=on_progress)


def by_maintenance(node, spec, on_progress):
    standby.apply(node, standby.standby(["ha-host1"], "maintenance"), None, on_progress)


def by_restore(node, spec, on_progress):
    here = NodeConfig(spec, "ha-host1", "/none")
    saved = here.configuration(pacemaker.require_cib(node))
    for owner, name, value in [
        ("node", "rack", "a"),
        ("primitive[@id='vm-db1']", "state", "/run/b"),
    ]:
        values = E.instance_attributes(E.nvpair(id=f"{name}-1", name=name, value=value), id=name)
        values.set("score", "1")
        saved.find(f"*/{owner}").insert(0, values)
    restore.apply(node, here, {"cib": xml_text.text_of(saved)}, on_progress=on_progress)


@pytest.mark.parametrize(
    ("change", "error"), [(by_pillar, Refused), (by_maintenance, Refused), (by_restore, StalePlan)]
)
def test_a_change_is_planned_again_after_the_wait(node, example, change, error):
    """The change interrupts no VM while db1 waits for its turn, but does when db1 runs."""
    first = {"id": "first", "agent": "ocf:pacemaker:Dummy", "ops": OPERATIONS}
    order = {"kind": "order", "id": "order", "first": "first", "then": "vm-db1"}
    apply.apply(node, desired(resources=[first], constraints=[order]))
    set_role(node, "Stopped", "first")
    pacemaker.settle(node, 120)
    node.run(["touch", "/run/hold-start"])
    set_role(node, "Started", "first")
    set_role(node, "Started")
    until(node, "starting", "first")
    lines = []

    def release(line):
        lines.append(line)
        node.run(["rm", "-f", "/run/hold-start"])

    with pytest.raises(error, match="db1"):
        change(node, load(example("lab")), release)
    assert lines[0].startswith("waiting: first is starting")
