"""Masters that are new, cache pillars or form a master cluster, each with a real minion."""

from __future__ import annotations

import json
import os
import re
import tempfile
from pathlib import Path

import pytest
import salt.version

from kvmha.jobs.backup_store import Store
from kvmha.jobs.salt_adapter.seal import Keys
from kvmha.stack.corosync import desired, format_conf
from kvmha.stack.pillar import load
from tests.salt.own_master import NODE, Site, free_port
from tests.support.new_master_page import commands, follow

pytestmark = [pytest.mark.slow, pytest.mark.timeout(900)]
KEY = os.urandom(256)


@pytest.fixture
def site(example):
    """Yield a site whose minion has the corosync files of a node; no daemon runs yet."""
    with tempfile.TemporaryDirectory(prefix="k", dir="/tmp") as folder:  # short, for sockets
        made = Site(Path(folder))
        made.describe(example("lab"))
        conf = format_conf.render(desired.build(load(example("lab")), format_conf.parse("")))
        (made.minion.root / "etc/corosync/corosync.conf").write_text(conf)
        (made.minion.root / "etc/corosync/authkey").write_bytes(KEY)
        try:
            yield made
        finally:
            for host in made.hosts:
                host.stop()


def plan_of(site):
    """Return the changes, once the node gets its own key: then only that file's mode changes.

    A deployment would refuse these hosts, but they are planned.
    """
    output = site.master.run("salt-run kvmha.plan --out=json -l quiet", status=1)
    changes = {
        item["address"]: item["new"] for item in json.loads(output[output.index("{") :])["plan"]
    }
    assert [name for name in changes if "authkey" in name] == ["corosync:authkey@mode"]
    return changes


def take_over_by_the_hint(site):
    refusal = site.master.run("salt-run kvmha.plan --out=json", status=1)
    site.master.run(re.search(r"salt-run kvmha\.take_over [^)]*", refusal)[0])
    assert (site.master.root / "etc/salt/kvmha/alpha/authkey").read_bytes() == KEY


def backups_of(site):
    root = site.master.root
    keys = Keys.of_master({"pki_dir": str(root / "etc/salt/pki/master")})
    return Store(root / "etc/salt/kvmha/alpha/backups", keys)


@pytest.fixture
def backup(site):
    """Return the name of a backup of a master that was copied, and then lost."""
    site.start()
    name = backups_of(site).add({"cib": "<configuration/>"}, "a test", None)
    site.on_master("mkdir -p /root/ /etc/salt/master.d /var/cache/salt/master/kvmha")
    follow(site, "Keep a copy")
    site.lose_master()
    return name


def cib_in(site, backup):
    site.on_master(f"salt-run kvmha.unpack {backup} /root/unpacked")
    return (site.master.root / "root/unpacked/cib").read_text().strip()


def test_a_restored_master_has_its_minion_and_its_backups(site, backup):
    follow(site, "Restore the copy")
    site.await_minion()
    assert cib_in(site, backup) == "<configuration/>"


def test_a_master_with_another_key_takes_over_and_opens_former_backups(site, backup):
    follow(site, "Connect the nodes")
    site.await_minion()
    *steps, _plan = commands("Take over the cluster")  # that needs real hosts
    for command, _ in steps:
        site.on_master(command)
    assert (site.master.root / "etc/salt/kvmha/alpha/authkey").read_bytes() == KEY
    assert (site.minion.root / "etc/corosync/authkey").read_bytes() == KEY
    assert backup in follow(site, "Add the backups of a former master")["salt-run kvmha.backups"]
    assert cib_in(site, backup) == "<configuration/>"


def test_a_cached_pillar_is_never_used(site, example):
    site.master.settings["pillar_cache"] = True
    site.start()
    take_over_by_the_hint(site)
    plan_of(site)

    site.describe(example("lab") | {"corosync": {"token": "17s"}})
    assert plan_of(site)["corosync.conf:totem.token"] == "17000"

    site.describe(example("lab") | {"corosync": {"token": "18s"}})
    orchestrate = "salt-run state.orchestrate kvmha test=True"
    assert "outdated pillar from pillar_cache" in site.master.run(orchestrate, status=1)
    assert "the host name is" in site.master.run(orchestrate, status=1)


@pytest.mark.skipif(salt.version.__saltstack_version__.major < 3007, reason="no master clusters")
def test_one_master_of_a_cluster_takes_over_a_node_of_the_other(site):
    peer = site.new_master("peer", interface="127.0.0.2")
    shared = {"cluster_id": "masters", "cluster_pool_port": free_port()}
    shared["cluster_pki_dir"] = str(site.folder / "pki")
    site.master.settings |= shared | {"id": "127.0.0.1", "cluster_peers": ["127.0.0.2"]}
    peer.settings |= shared | {"id": "127.0.0.2", "cluster_peers": ["127.0.0.1"]}
    site.minion.settings["master"] = "127.0.0.2"
    for folder in (site.master.root / "etc/salt/kvmha", peer.root / "etc/salt"):
        folder.mkdir(parents=True)
    (peer.root / "etc/salt/kvmha").symlink_to(site.master.root / "etc/salt/kvmha")
    site.start()
    take_over_by_the_hint(site)
    plan_of(site)


def test_a_master_of_masters_refuses_the_nodes_of_its_syndic(site):
    top = site.new_master("top", order_masters=True, publish_port=free_port(), ret_port=free_port())
    top.restart()
    for command in ("plan", "status", f"adopt {NODE} test=True"):
        answer = top.run(f"salt-run kvmha.{command} --out=json", status=None)
        assert "cannot verify responses through a Salt syndic" in json.dumps(answer)
