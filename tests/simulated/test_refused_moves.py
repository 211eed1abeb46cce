"""A move that Pacemaker would undo is refused with the key that causes it."""

from __future__ import annotations

import pytest


@pytest.mark.parametrize(
    ("keys", "cause"),
    [
        (
            {"placement": {"apart": [{"vms": ["web1", "db1"]}]}},
            "placement.apart keeps it apart from web1",
        ),
        (
            {"vms[1].prefer": ["ha-host3"], "cib": {"rsc_defaults": {"resource-stickiness": 1}}},
            "its prefer favours ha-host3",
        ),
    ],
)
def test_the_refusal_names_the_rule(site_with, keys, cause):
    site = site_with(keys)
    (target,) = (name for name, host in site.cluster.hosts.items() if "web1" in host.domains)
    (problem,) = site.type(f"move_vm db1 to={target}").problems
    assert cause in problem and ("prefer" in problem) == ("prefer" in cause)
