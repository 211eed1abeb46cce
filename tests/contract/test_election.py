"""No change of a node makes a running Pacemaker elect a DC while a resource starts."""

from __future__ import annotations

import pytest
from lxml.builder import E

from kvmha.core.wait import eventually
from kvmha.pacemaker import system as pacemaker
from kvmha.pacemaker.cib import document as cib
from tests.contract.cluster_of_one import Inside, started

SLOW = """
<primitive id="slow" class="ocf" provider="heartbeat" type="Delay">
  <instance_attributes id="delays">
    <nvpair id="start" name="startdelay" value="10"/>
    <nvpair id="stop" name="stopdelay" value="10"/>
    <nvpair id="monitor" name="mondelay" value="0"/>
  </instance_attributes>
  <meta_attributes id="meta">
    <nvpair id="role" name="target-role" value="Stopped"/>
  </meta_attributes>
</primitive>
"""


@pytest.fixture(scope="module")
def node():
    with started() as pid:
        inside = Inside(pid)
        inside.run(["crm_attribute", "--name=stonith-enabled", "--update=false"])
        inside.run(["cibadmin", "--create", "--scope=resources", "--xml-pipe"], stdin=SLOW)
        yield inside


def doing(node):
    return pacemaker.status(node)["transitions"].get("slow", {}).get("state", "")


def begin(node, role, state):
    pacemaker.settle(node, 60)
    node.run(["crm_resource", "-r", "slow", "--meta", "-p", "target-role", "-v", role])
    eventually(lambda: "" if doing(node) == state else f"not {state}", timeout=60, interval=0.2)


def change(node, owner, tag, name):
    values = E(tag, E.nvpair(id=f"{name}-value", name=name, value="true"), id=name)
    pacemaker.edit(node, lambda root: root.find(f"configuration/{owner}").append(values))


def test_a_change_of_a_node_waits_for_a_start_but_not_for_a_stop(node):
    begin(node, "Started", "starting")
    change(node, "crm_config", "cluster_property_set", "first")
    assert doing(node) == "starting"
    change(node, "nodes/node", "instance_attributes", "second")
    assert history(node, "start") == ["0"]
    begin(node, "Stopped", "stopping")
    change(node, "nodes/node", "instance_attributes", "third")
    assert history(node, "stop") != ["0"]


def history(node, action):
    root = cib.parse(pacemaker.require_cib(node))
    return root.xpath("//lrm_resource[@id='slow']/*[@operation=$op]/@op-status", op=action)
