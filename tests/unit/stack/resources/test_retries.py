"""Where a resource that was given up may still run, by a CIB."""

from __future__ import annotations

import pytest

from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.resources import retries
from tests.conftest import ROOT

NODES = ["ha-host1", "ha-host2", "ha-host3"]
TIMEOUT = '<nvpair id="x" name="failure-timeout" value="{}"/>'
RULE = '<rule id="r" score="0"><expression id="e" attribute="#uname" operation="defined"/></rule>'
DEFAULTS = '<meta_attributes id="d">{}</meta_attributes>'


def limits(case, defaults=""):
    text = (ROOT / "tests/cases/explain" / case / "cib.xml").read_text()
    text = text.replace("<rsc_defaults>", f"<rsc_defaults>{defaults}")
    return retries.limits(cib.parse(text), ["vm-web1"])["vm-web1"]


@pytest.mark.parametrize(
    ("case", "nodes"),
    [
        ("failed_too_often", NODES),
        ("prefers_a_host", NODES),
        ("moved_by_an_operator", NODES),
        ("kept_apart", NODES[:2]),
        ("banned_by_an_operator", NODES[2:]),
    ],
)
def test_constraints_limit_the_nodes(case, nodes):
    assert limits(case) == {"nodes": nodes, "expires": False}


@pytest.mark.parametrize(
    ("content", "expires"),
    [
        (TIMEOUT.format("10min"), True),
        (TIMEOUT.format("0s"), False),
        (RULE + TIMEOUT.format("10min"), True),
    ],
    ids=["after ten minutes", "never", "by a rule"],
)
def test_failures_expire_where_a_timeout_says_so(content, expires):
    assert limits("failed_too_often", DEFAULTS.format(content))["expires"] is expires


def test_in_a_cluster_that_opts_in_a_resource_runs_only_where_a_location_allows_it():
    text = (ROOT / "tests/cases/explain/prefers_a_host/cib.xml").read_text()
    opt_in = '<nvpair id="s" name="symmetric-cluster" value="false"/></cluster_property_set>'
    root = cib.parse(text.replace("</cluster_property_set>", opt_in))
    assert retries.limits(root, ["vm-web1"])["vm-web1"]["nodes"] == ["ha-host1", "ha-host3"]


def test_a_guest_that_is_a_node_can_run_what_is_neither_a_node_nor_a_fencer():
    text = (ROOT / "tests/cases/explain/failed_too_often/cib.xml").read_text()
    guest = """<primitive id="vm-db1" class="ocf" provider="heartbeat" type="VirtualDomain">
        <meta_attributes id="m"><nvpair id="n" name="remote-node" value="db1"/></meta_attributes>
        </primitive></resources>"""
    root = cib.parse(text.replace("</resources>", guest))
    resources = {"vm-web1": [*NODES, "db1"], "vm-db1": NODES, "db1": NODES, "fencing-sbd": NODES}
    limited = retries.limits(root, resources)
    assert {name: limit["nodes"] for name, limit in limited.items()} == resources
