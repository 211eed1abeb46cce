"""A real Pacemaker switches a running VM to kvmha's agent, and changes its parameters.

A script that logs its actions stands in for the distribution's VirtualDomain; it has the real one's
metadata. kvmha's agent is the real one.
"""

from __future__ import annotations

import subprocess
import sys
from functools import partial
from pathlib import Path

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Disruption
from kvmha.core.wait import eventually
from kvmha.core.xml_text import text_of
from kvmha.model.cib import Cib
from kvmha.stack.pacemaker import live_cib, pacemaker
from kvmha.stack.pacemaker.cib.document import parse
from kvmha.stack.pillar import load, load_part
from kvmha.stack.resources import agent_switch, apply, retries, storage
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources.agent_install import install
from kvmha.stack.resources.agents import switch
from kvmha.stack.resources.agents.virtual_domain import AGENT, STOCK
from kvmha.stack.resources.desired import of_words
from kvmha.stack.resources.parts import clone
from tests.conftest import ROOT
from tests.pieces.pillars import one_vm
from tests.support.real.cluster_of_one import Inside, inside, started

AGENTS = Path("/usr/lib/ocf/resource.d")
STAND_IN = """#!/bin/sh
echo "$1" >> /run/actions
case $1 in
    meta-data) exec "$(dirname "$0")/Real" meta-data ;;
    start) touch "/run/$OCF_RESOURCE_INSTANCE" ;;
    stop) rm -f "/run/$OCF_RESOURCE_INSTANCE" ;;
    monitor) while [ -e /run/slow ]; do sleep 0.2; done
        [ -e "/run/$OCF_RESOURCE_INSTANCE" ] || exit 7 ;;
esac
"""


def desired(agent, **params):
    vm = {"id": "vm-switched", "agent": agent, "params": {"config": "/switched.xml", **params}}
    behind = {"id": "behind", "agent": "ocf:pacemaker:Dummy", "params": {"state": "/run/behind"}}
    ops = [{"name": "monitor", "interval": "20s", "timeout": "60s"}]
    order = {"id": "order", "kind": "order", "first": "vm-switched", "then": "behind"}
    cib = {"properties": {"stonith-enabled": False}, "constraints": [order]}
    cib["resources"] = [vm | {"ops": ops}, behind]
    return of_words(load_part({"cib": cib}).cib, unmanaged="keep")


def deploy(node, wanted):
    agents = partial(agent_switch.apply, node, wanted, print)
    done, left = resources.apply(node, wanted, allow="reload", switch_agents=agents)
    pacemaker.settle(node, 120)
    assert not left
    return done


@pytest.fixture
def node(tmp_path):
    subprocess.run(["cp", "-a", AGENTS, tmp_path], check=True)
    stock = tmp_path / "resource.d/heartbeat/VirtualDomain"
    stock.rename(stock.with_name("Real"))
    stock.write_text(STAND_IN)
    stock.chmod(0o755)
    stock.with_name("Real").write_text(
        stock.with_name("Real").read_text().replace("ocf_rarun $*", "VirtualDomain_meta_data")
    )
    install(tmp_path / "resource.d/kvmha")
    with started(first=f"mount --bind {tmp_path}/resource.d {AGENTS}") as pid:
        node = Inside(pid)
        deploy(node, desired(STOCK))
        node.run(["sh", "-c", "echo same > /run/behind"])
        yield node


def assert_never_stopped(node):
    actions = node.run(["cat", "/run/actions"]).stdout.split()
    assert (actions.count("start"), actions.count("stop")) == (1, 0)
    assert node.run(["cat", "/run/behind"]).stdout == "same\n"
    assert retries.hosts(pacemaker.status(node), "vm-switched")


def agents_in_use(node):
    return parse(pacemaker.query(node)).xpath("//lrm_resource[@id='vm-switched']/@provider")


@pytest.mark.slow
def test_dlm_gets_its_agent_and_a_faster_monitor_without_a_restart(node, tmp_path):
    stock = tmp_path / "resource.d/pacemaker/controld"
    stock.rename(stock.with_name("Real"))
    stock.write_text(STAND_IN.replace("/run/actions", "/run/dlm-actions"))
    stock.chmod(0o755)
    wanted = clone(storage.dlm(load(one_vm()["kvmha"])))
    cib = of_words(Cib(resources=(wanted,)), unmanaged="keep")
    released = of_words(Cib(resources=(wanted,)), unmanaged="keep")
    released.tree.find(".//primitive").set("provider", "pacemaker")
    released.tree.find(".//op[@name='monitor']").set("interval", "60s")
    deploy(node, released)
    assert deploy(node, cib).disruption is Disruption.NONE
    history = "//lrm_resource[@id='dlm'][@provider='kvmha']/*[@interval='10000'][@rc-code='0']"
    assert parse(pacemaker.query(node)).xpath(history)
    actions = node.run(["cat", "/run/dlm-actions"]).stdout.split()
    assert (actions.count("start"), actions.count("stop")) == (1, 0)


@pytest.mark.slow
def test_agent_and_settings_change_without_a_restart(node):
    wanted = desired(AGENT, shutdown_timeout=180, migration_transport="ssh")
    plan = resources.plan(node, wanted)
    assert (plan.disruption, plan.impact) == (Disruption.NONE, ())
    assert "without a restart" in plan.text()
    assert deploy(node, wanted).changes == plan.changes
    assert agents_in_use(node) == ["kvmha"]
    assert switch.PREFIX not in node.run(["cibadmin", "--query", "--scope=resources"]).stdout
    assert not resources.plan(node, wanted)

    wanted = desired(AGENT, migration_transport="tcp", monitor_scripts="/bin/true")
    assert deploy(node, wanted).disruption is Disruption.NONE
    assert_never_stopped(node)

    elsewhere = desired(AGENT, hypervisor="qemu:///session")
    assert resources.plan(node, elsewhere).disruption is Disruption.RESOURCE_RESTART


@pytest.mark.slow
def test_a_switch_does_not_hide_a_change_that_needs_a_restart(node):
    plan = resources.plan(node, desired(AGENT, hypervisor="qemu:///session"))
    assert plan.disruption is Disruption.RESOURCE_RESTART


@pytest.mark.slow
def test_nothing_is_switched_while_a_node_lacks_the_agent(node):
    node.run(["rm", "-r", f"{AGENTS}/kvmha"])
    with pytest.raises(KvmhaError, match="agent is missing on ha-host1"):
        deploy(node, desired(AGENT))
    assert not resources.plan(node, desired(STOCK))
    assert_never_stopped(node)


@pytest.mark.slow
def test_a_switch_ends_by_itself_when_its_job_is_killed(node):
    job = (
        "from kvmha.core.runner import Runner\n"
        f"from {__name__} import AGENT, desired, agent_switch\n"
        "agent_switch.run(Runner(), desired(AGENT))"
    )
    node.run(["touch", "/run/slow"])
    library = f"PYTHONPATH={ROOT}:{ROOT}/_utils"
    with subprocess.Popen([*inside(node.pid), "env", library, sys.executable, "-c", job]):
        held = lambda: "" if apply.marks(node, None) else "not held yet"  # noqa: E731
        eventually(held, timeout=120, interval=0.2)
        node.run(["pkill", "-KILL", "-f", "agent_switch.run"])
    (mark,) = apply.marks(node, None)
    assert "set unmanaged by a deployment" in mark["text"]
    node.run(["rm", "/run/slow"])
    eventually(lambda: str(apply.marks(node, None) or ""), timeout=120)
    pacemaker.settle(node, 120)
    assert agents_in_use(node) == ["kvmha"]
    assert_never_stopped(node)


def begin(node, edited, until):
    base = pacemaker.query(node)
    switch.begin(root := parse(base), edited, until)
    assert live_cib.send(node, base, text_of(root))


def test_the_next_run_continues_a_switch_whose_host_died(node):
    edited = switch.edit(pacemaker.query(node), desired(AGENT))
    begin(node, edited, 2**31)
    plan = resources.plan(node, desired(AGENT))
    assert "finish the interrupted change" in plan.text()
    deploy(node, desired(AGENT))
    assert (agents_in_use(node), apply.marks(node, None)) == (["kvmha"], [])
    assert_never_stopped(node)


@pytest.mark.slow
def test_holds_expire(node):
    managed = lambda: all(item["managed"] for item in pacemaker.status(node)["resources"])  # noqa: E731
    now = float(node.run(["date", "+%s"]).stdout)
    unchanged = switch.edit(pacemaker.query(node), desired(STOCK))
    begin(node, unchanged, now + 15)
    assert not managed()
    node.run(["crm_resource", "-r", "behind", "--meta", "-p", "target-role", "-v", "Stopped"])
    stopped = lambda: node.run(["ls", "/run/behind"], ok=None).stdout  # noqa: E731
    eventually(stopped, timeout=120)


@pytest.mark.slow
def test_a_hold_cancels_the_monitor_and_its_end_starts_it_again(node):
    monitors = "//lrm_resource[@id='vm-switched']/*[@interval='20000']"
    deploy(node, desired(AGENT))
    wanted = desired(AGENT, shutdown_timeout=20)
    edited = switch.edit(pacemaker.query(node), wanted)
    begin(node, edited, 2**31)
    pacemaker.settle(node, 120)
    assert not parse(pacemaker.query(node)).xpath(monitors)
    deploy(node, wanted)
    assert parse(pacemaker.query(node)).xpath(f"{monitors}/@rc-code") == ["0"]
    assert_never_stopped(node)
