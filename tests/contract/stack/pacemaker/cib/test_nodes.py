"""An entry of ``cib.nodes`` changes the node that it names, and never another."""

from __future__ import annotations

import pytest

from kvmha.core.errors import InvalidInput
from kvmha.core.runner import Runner
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pillar import load
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources import desired

NODES = '<nodes><node id="1" uname="ha-host1"/><node id="2" uname="ha-host2"/></nodes>'


@pytest.fixture
def apply(example, changed, tmp_path):
    """Return a function that gives one node a rack; ha-host3 of the pillar is yet to join."""
    path = tmp_path / "cib.xml"
    path.write_text(cib.EMPTY.replace("<nodes/>", NODES))

    def run(node):
        nodes = [node | {"attributes": {"rack": "b"}}]
        spec = load(changed(example("lab"), {"cib": {"nodes": nodes}}))
        resources.apply(Runner(), desired.build(spec, "external/sbd"), cib_file=str(path))
        found = cib.parse(path.read_text()).iterfind("configuration/nodes/node")
        return {item.get("uname"): (item.get("id"), *item.xpath("*/*/@value")) for item in found}

    return run


@pytest.mark.parametrize(
    "node", [{"name": "ha-host9"}, {"name": "HA-host2"}, {"name": "far", "type": "remote"}, {}]
)
def test_an_unknown_node_is_refused(apply, node):
    cause = f"there is no node '{node['name']}'" if node else "an entry has no name"
    with pytest.raises(InvalidInput, match=f"{cause} .* ha-host1, ha-host2[;)]"):
        apply(node)


@pytest.mark.parametrize(
    ("node", "expected"),
    [
        ({"name": "ha-host2"}, {"ha-host2": ("2", "b")}),
        ({"name": "ha-host3"}, {"ha-host3": ("3", "b")}),
        ({"name": "far", "id": "far", "type": "remote"}, {"far": ("far", "b")}),
    ],
)
def test_the_other_nodes_keep_their_names(apply, node, expected):
    assert apply(node) == {"ha-host1": ("1",), "ha-host2": ("2",)} | expected


def test_a_new_node_cannot_have_the_id_of_another(apply):
    with pytest.raises(InvalidInput, match="'ha-host9' cannot have the id 2 of 'ha-host2'"):
        apply({"name": "ha-host9", "id": "2"})


def test_a_node_that_was_renamed_by_hand_blocks_no_change(apply, tmp_path):
    former = NODES.replace("</nodes>", '<node id="2" uname="former"/></nodes>')
    (tmp_path / "cib.xml").write_text(cib.EMPTY.replace("<nodes/>", former))
    assert apply({"name": "ha-host1"})["ha-host1"] == ("1", "b")
