"""What a deployment reports of the changes that it made while the cluster was stopped."""

from __future__ import annotations


def test_a_change_of_the_nodes_is_reported_under_their_names(site_with, changed) -> None:
    site = site_with()
    edits = {"corosync.crypto_cipher": "aes128", "corosync.system.priority": "max"}
    site.document = changed(site.document, edits)
    lines = site.type("deploy allow=cluster_stop").answer["changed"]
    places = {line.partition(": ")[0] for line in lines if "system.priority" in line}
    assert places == {"ha-host1, ha-host2, ha-host3"}, lines
    assert sum(line.startswith("cluster: ~ corosync.conf:totem.crypto") for line in lines) == 1
