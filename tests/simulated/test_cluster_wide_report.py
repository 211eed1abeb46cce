"""What a deployment plans and reports of the changes that need a stop of the cluster."""

from __future__ import annotations

from kvmha.core.plan import Action, Change, Disruption, Plan
from tests.simulated.simulated_node import Node, state_result


def test_a_change_of_the_nodes_is_reported_under_their_names(site_with, changed) -> None:
    site = site_with()
    edits = {"corosync.crypto_cipher": "aes128", "corosync.system.priority": "max"}
    site.document = changed(site.document, edits)
    lines = site.type("deploy allow=cluster_stop").answer["changed"]
    places = {line.partition(": ")[0] for line in lines if "system.priority" in line}
    assert places == {"ha-host1, ha-host2, ha-host3"}, lines
    assert sum(line.startswith("cluster: ~ corosync.conf:totem.crypto") for line in lines) == 1


def test_a_file_that_differs_by_node_has_a_line_for_each(site_with, changed, monkeypatch) -> None:
    configure = Node.sls_configured

    def with_a_file(node: Node):
        own = Change(Action.UPDATE, "file:/etc/own", "old", f"of {node.host.name}")
        return configure(node) | state_result("own", Plan((own,)).to_dict())

    site = site_with()
    site.document = changed(site.document, {"corosync.crypto_cipher": "aes128"})
    monkeypatch.setattr(Node, "sls_configured", with_a_file)
    lines = site.type("deploy allow=cluster_stop").answer["changed"]
    found = {(line.partition(": ")[0], line.split()[-1]) for line in lines if "/etc/own" in line}
    assert found == {(name, name) for name in ("ha-host1", "ha-host2", "ha-host3")}, lines


def test_a_filesystem_that_gets_a_new_cluster_name_needs_no_sbd_slots(site_with, monkeypatch):
    address = "gfs2:/dev/disk/by-id/scsi-lab-gfs:cluster"
    change = Change(Action.UPDATE, address, "old", "alpha", Disruption.CLUSTER_STOP)
    site = site_with()
    monkeypatch.setattr(Node, "steps__plan_changes", lambda _: Plan((change,)))
    outcome = site.type("deploy allow=cluster_stop test=True")
    assert not outcome.problems and address in str(outcome.answer)


def test_a_refused_rename_hides_the_refusals_that_follow_from_it(site_with, monkeypatch):
    plan = Node.kvmha_observe__plan

    def refused(node):
        answer = plan(node) | {"cluster_wide": {"error": "it runs in old", "is_refused": True}}
        answer["plans"][0] = {"error": "unmount it on every node", "is_refused": True}
        return answer

    site = site_with()
    monkeypatch.setattr(Node, "kvmha_observe__plan", refused)
    problems = str(site.type("plan").answer["problems"])
    assert "it runs in old" in problems and "unmount" not in problems
