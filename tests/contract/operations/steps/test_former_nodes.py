"""A node that is gone leaves corosync, Pacemaker and SBD's disk."""

from __future__ import annotations

import re
from concurrent.futures import ThreadPoolExecutor, wait
from dataclasses import replace
from datetime import timedelta

import pytest
import yaml

from kvmha.core.errors import Refused
from kvmha.core.plan import Plan
from kvmha.model.fencing import Sbd
from kvmha.operations.steps import former_nodes
from kvmha.stack.corosync import corosync, desired, diff
from kvmha.stack.fencing import sbd
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pillar import load, load_part
from tests.conftest import ROOT
from tests.support.real import cluster_of_one, disks

MANUAL = (ROOT / "docs/how-to/nodes.md").read_text(encoding="utf-8")
REMOVE = MANUAL[MANUAL.index("## Remove a node") :]
GONE = (
    "    node {\n        ring0_addr: 127.0.0.2\n        name: ha-host4\n        nodeid: 4\n    }\n"
)
# The node that is left has quorum alone, as two of three would have.
BEFORE = cluster_of_one.CONF.replace("nodelist {\n", f"nodelist {{\n{GONE}").replace(
    "quorum {\n", "quorum {\n    two_node: 1\n    wait_for_all: 0\n"
)


def test_allowing_it_for_the_node_alone_is_enough(example, changed):
    node = {"name": "ha-host4", "id": 4, "links": ["192.168.56.104", "10.0.56.104"]}
    before = load(changed(example("three_node"), {"nodes[3]": node}))
    old = desired.build(before, None)
    new = desired.build(load(example("three_node")), old)
    plan = Plan(diff.diff(old, new, running=True))
    with pytest.raises(Refused):
        plan.refuse_above("reload")
    plan.refuse_above(yaml.safe_load(re.search("--allow '(.*)'", REMOVE)[1]))


@pytest.fixture
def node():
    with cluster_of_one.started(BEFORE) as pid:
        yield cluster_of_one.Inside(pid)


@pytest.mark.slow
def test_pacemaker_and_sbd_forget_it_while_they_run(node, example, tmp_path):

    spec = load(example("lab"))
    with disks.loop(disks.sparse(tmp_path / "sbd")) as device:
        spec = replace(spec, fencing=replace(spec.fencing, sbd=Sbd(devices=(device,))))
        node.run(["sbd", "-d", device, "create"])
        for name in ("ha-host4", "ha-host1"):
            node.run(["sbd", "-d", device, "allocate", name])
        with pytest.raises(Refused, match="ha-host4 is not known to be down"):
            former_nodes.forget(
                node,
                replace(spec, deadlines=replace(spec.deadlines, membership=timedelta(seconds=1))),
            )
        node.run(["tee", "/etc/corosync/corosync.conf"], stdin=cluster_of_one.CONF)
        node.run(corosync.RELOAD)
        todo = former_nodes.plan_forget(node, spec)
        with ThreadPoolExecutor() as pool:
            forgetting = pool.submit(former_nodes.forget, node, spec)
            assert wait([forgetting], 5).not_done, "it waits for the fencing"
            node.run(["stonith_admin", "--confirm=ha-host4"])
            forgetting.result()
        is_kept = "ha-host4" in node.run(["crm_node", "--list"]).stdout
        done = former_nodes.as_done(node, todo).text()
        assert ("SBD slot of it stays" in done, "slot[ha-host4]" in done) == (is_kept, not is_kept)
        assert not is_kept or "ha-host4" in sbd.read_header(device)[1]
        sbd.free_slot(device, "ha-host4")
        assert node.run(["sbd", "-d", device, "list"]).stdout.split() == ["1", "ha-host1", "clear"]
    assert list(pacemaker.status(node)["nodes"]) == ["ha-host1"]
    assert corosync.quorum(node).expected_votes == 1


class Dying(cluster_of_one.Inside):
    """Dies right before corosync would reload."""

    def run(self, argv, **options):
        if argv == corosync.RELOAD:
            raise SystemExit
        return super().run(argv, **options)


def test_a_reload_that_a_killed_run_has_missed_is_planned(node, tmp_path):
    path, part = tmp_path / "corosync.conf", load_part({"corosync": {"token": "2s"}})
    path.write_text(BEFORE.replace("127.0.0.2", "192.0.2.4"))  # else a package's placeholder
    with pytest.raises(SystemExit):
        corosync.apply_conf(Dying(node.pid), part, path=path)
    (change,) = corosync.apply_conf(node, part, path=path).changes
    assert change.address == "corosync:reload"
    assert not corosync.plan_conf(node, part, path)
