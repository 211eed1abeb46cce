"""The agent Retry on three Pacemakers of each version, with seconds for its minute."""
# ruff: noqa: F811 - the fixtures are imported

from __future__ import annotations

import time

import pytest

from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.resources import retries
from kvmha.stack.resources.agents.retry import AGENT
from kvmha.stack.resources.retry_status import status_and_limits
from tests.support.real.cluster_of_three import HOSTS, until
from tests.support.real.commands_on_three import site, spec, three  # noqa: F401

pytestmark = pytest.mark.timeout(900)

REPORTED_TO_A_NEW_DC = "[@crm-debug-origin='build_active_RAs']"
# Its start ends with the code in the file /run/RESOURCE.code.
STANDIN_STORAGE = """#!/bin/sh
[ "$1" = start ] && code=$(cat "/run/$OCF_RESOURCE_INSTANCE.code") && exit "$code"
exec /usr/lib/ocf/resource.d/pacemaker/Dummy "$@"
"""


def clone(name, agent, **more):
    member = {"id": name, "agent": agent, **more}
    meta = {"interleave": True}
    return {"id": f"{name}-clone", "kind": "clone", "meta": meta, "members": [member]}


def retry():
    ops = [{"name": "monitor", "interval": "3s", "timeout": "60s"}]
    return clone("kvmha-retry", AGENT, params={"pause": 3}, ops=ops)


def beside(resource, base):
    words = {"rsc": resource, "with_rsc": base, "score": "INFINITY"}
    return {"kind": "colocation", "id": f"with-{resource}", **words}


def after(resource, base):
    order = {"kind": "order", "id": f"after-{resource}", "first": base, "then": resource}
    return [order, beside(resource, base)]


def banned(site, resource):
    return sorted(pacemaker.status(site.runner)["given_up"].get(resource, ()))


def one_round(site, memory=3600):
    """Run the agent by hand, without a pause."""
    settings = f"OCF_RESKEY_pause=0 OCF_RESKEY_memory={memory} OCF_RESKEY_CRM_meta_on_node=ha-host3"
    agent = f"KVMHA_RUN=/run/by-hand {settings} /usr/lib/ocf/resource.d/kvmha/Retry"
    site.run(f"{agent} start; {agent} round; true")


def fail_everywhere(site):
    site.ap1.fail("start")
    site.three.set_role("ap1", "Started")
    until(lambda: banned(site, "vm-ap1") == list(HOSTS), "ap1 has not failed on all hosts")
    site.three.settle()


def test_a_vm_starts_when_the_cause_has_ended_and_drags_no_partner_along(site):
    fail_everywhere(site)
    assert status_and_limits(site.runner)["retried"] == []
    before = len(site.ap1.starts())
    site.deploy(resources=[retry()], constraints=[beside("vm-ap1", "vm-db1")])
    until(lambda: len(site.ap1.starts()) > before + 2, "ap1 is not tried again")
    assert status_and_limits(site.runner)["retried"] == ["vm-ap1"]
    assert site.db1.log() == []
    site.three.release_all()
    until(lambda: not banned(site, "vm-ap1"), "bans remain")
    site.until_protected("ap1", "ha-host1")
    until(lambda: len(pacemaker.status(site.runner)["failures"]) == 1, "other hosts keep failures")
    assert not site.cib().xpath(f"//*[@id='vm-ap1_last_failure_0']{REPORTED_TO_A_NEW_DC}")
    assert site.db1.log() == []


@pytest.mark.slow
def test_a_volume_and_its_mount_return_to_a_host_and_no_vm_notices(site):
    for host in HOSTS:
        argv = ["sh", "-c", "cat > $0; chmod 755 $0", "/usr/lib/ocf/resource.d/kvmha/Standin"]
        site.three.on(host).run(argv, stdin=STANDIN_STORAGE)
    site.run("echo 1 > /run/lv-a.code; echo 5 > /run/fs-a.code")
    storage = [clone(name, "ocf:kvmha:Standin") for name in ("lv-a", "fs-a")]
    site.deploy(resources=storage, constraints=after("fs-a-clone", "lv-a-clone"))
    until(lambda: banned(site, "lv-a"), "the volume has not failed")
    site.three.settle()
    site.deploy(resources=[retry()], constraints=after("vm-db1", "fs-a-clone"))
    site.run("rm /run/lv-a.code")
    until(lambda: banned(site, "fs-a"), "the mount has not failed")
    site.run("rm /run/fs-a.code")
    until(
        lambda: "ha-host3" in retries.hosts(pacemaker.status(site.runner), "fs-a"),
        "it is not mounted",
    )
    site.three.settle()
    assert site.db1.log() == []


@pytest.mark.slow
def test_a_vm_that_keeps_dying_moves_and_stays_when_its_ban_ends(site):
    def die():
        starts = len(site.db1.starts())
        site.db1.crash()
        until(lambda: len(site.db1.starts()) > starts, "db1 is not restarted")
        site.three.settle()

    site.run("crm_resource -r vm-db1 --meta -p migration-threshold -v 2")
    die()
    one_round(site, memory=0)
    die()
    assert site.db1.hosts() == ["ha-host1"]
    one_round(site)
    die()
    assert (site.db1.hosts(), banned(site, "vm-db1")) == (["ha-host2"], ["ha-host1"])
    log = site.db1.log()
    one_round(site)
    until(lambda: not banned(site, "vm-db1"), "the ban has not ended")
    site.three.settle()
    assert site.db1.log() == log


@pytest.mark.slow
def test_a_slow_start_gets_one_host_in_a_round_unless_a_failure_timeout_is_set(site):
    site.ap1.hold("start", "ha-host1")
    failing = site.background(fail_everywhere, site)
    site.ap1.until_begun("start")
    time.sleep(31)  # makes it a slow one
    site.ap1.release("start")
    failing.result()
    site.three.release_all()
    site.run("crm_attribute --type rsc_defaults --name failure-timeout --update 0")
    one_round(site)
    assert banned(site, "vm-ap1") == list(HOSTS)
    site.run("crm_attribute --type rsc_defaults --name failure-timeout --delete")
    one_round(site)
    site.until_protected("ap1", "ha-host1")
    assert banned(site, "vm-ap1") == ["ha-host2", "ha-host3"]


@pytest.mark.slow
def test_a_failed_stop_is_not_forgotten_while_fencing_fails(site):
    site.three.break_fencing()
    site.db1.fail("stop")
    site.three.set_role("db1", "Stopped")
    until(lambda: banned(site, "vm-db1"), "the stop has not failed")
    one_round(site, memory=0)
    status = pacemaker.status(site.runner)
    assert status["nodes"]["ha-host1"]["unclean"] and banned(site, "vm-db1") == ["ha-host1"]
    site.three.mend_fencing()
    site.three.set_role("ap1", "Started")  # in case that Pacemaker has given up fencing
    until(lambda: "ha-host1" not in site.three.powered(), "ha-host1 is not fenced")
