"""A master that has lost its records, or has old ones, on a simulated cluster."""

from __future__ import annotations

import base64
import json
import re
import shutil

import pytest

from tests.simulated.simulated_world import SURVEY, Killed, SimulatedWorld


class World(SimulatedWorld):
    """The master may lack the key. Nodes have ``leases`` or not."""

    leases = False

    def fresh_pillar(self):
        path = self.folder / "authkey"
        keys = [base64.b64encode(path.read_bytes()).decode()] if path.exists() else []
        return {"kvmha": self.document} | dict(zip(["kvmha_authkey"], keys, strict=False))

    def _reply(self, name, function, kwargs):
        reply = super()._reply(name, function, kwargs)
        if kwargs.get("name") == SURVEY:
            return reply | {"ret": {"result": reply["ret"]["result"] | {"leases": self.leases}}}
        return reply


def typed(site, command, *, leases=False, kill_after=None):
    world = World(site.cluster, site.document, site.pillars, site.folder, site.keys, kill_after)
    world.leases = leases
    return site.type(command, world)


def records(site):
    found = site.world().records()
    return {name: json.loads(data) if ".json" in name else data for name, data in found.items()}


def lose_records(site):
    shutil.rmtree(site.folder)
    site.folder.mkdir()


def follow_refusal(site, command):
    before = records(site), list(site.cluster.log)
    refused = typed(site, command)
    assert refused.status == 1 and (records(site), site.cluster.log) == before
    hint = re.search(r"salt-run kvmha\.(take_over [^)]*)", refused.problems[0])
    assert typed(site, hint[1]).status == 0


@pytest.mark.parametrize(
    "command", ["plan", "deploy allow=cluster_stop", "rotate_key confirm=alpha"]
)
@pytest.mark.parametrize("key", [None, b"1" * 256], ids=["no key", "an old key"])
def test_the_key_is_not_replaced_and_the_hint_fetches_it(site_with, command, key):
    site = site_with()
    before = records(site)
    if key:
        (site.folder / "authkey").write_bytes(key)
    else:
        lose_records(site)
    follow_refusal(site, command)
    assert records(site) == before
    assert typed(site, "plan").answer["changes"] == 0
    assert not typed(site, "take_over confirm=alpha").answer["changes"]


def test_a_copy_from_between_two_rotations_does_not_bring_its_key_back(site_with):
    site = site_with()
    assert site.type("stop_vm web1,db1 confirm=web1,db1").status == 0
    assert site.type("rotate_key live=True confirm=alpha").status == 0
    copy = site.world().records()
    assert site.type("rotate_key live=True confirm=alpha").status == 0
    for name, data in copy.items():
        (site.folder / name).write_bytes(data)
    follow_refusal(site, "plan")
    assert records(site)["authkey"] == site.cluster.hosts["ha-host1"].running.key


@pytest.mark.parametrize("command", ["take_over test=True", "take_over"])
def test_nothing_is_stored_without_confirmation(site_with, command):
    site = site_with()
    lose_records(site)
    assert "confirm=alpha" in str(typed(site, command))
    assert not records(site)


@pytest.mark.parametrize("kill_after", [1, 2])
def test_a_killed_takeover_is_continued(site_with, kill_after):
    site = site_with()
    before = records(site)
    lose_records(site)
    with pytest.raises(Killed):
        typed(site, "take_over confirm=alpha", leases=True, kill_after=kill_after)
    assert typed(site, "take_over confirm=alpha", leases=True).status == 0
    assert records(site) == before | {"locking": b"virtlockd\n"}


def test_leases_that_no_node_has_are_not_switched_on(site_with):
    site = site_with()
    (site.folder / "locking").write_text("virtlockd\n")  # as for a form on a new server
    assert typed(site, "take_over confirm=alpha").status == 0
    assert "locking" not in records(site)


def test_the_first_node_may_be_dead(site_with):
    site = site_with()
    before = records(site)
    site.fault("power_off", "ha-host1")
    lose_records(site)
    outcome = typed(site, "take_over confirm=alpha")
    assert outcome.status == 0 and "ha-host1" in outcome.answer["notes"][0]
    del before["ssh.json"]["ha-host1"]
    assert records(site) == before


def test_the_key_of_another_cluster_with_the_same_name_stays(site_with):
    site = site_with()
    (site.folder / "authkey").write_bytes(b"1" * 256)
    (site.folder / "members.json").write_text('["b1", "b2"]')
    before = records(site)
    outcome = typed(site, "take_over confirm=alpha")
    assert "they may be a different cluster" in outcome.problems[0]
    assert records(site) == before
