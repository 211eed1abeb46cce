"""Three Pacemakers with real mounts and the real Filesystem agents; the VMs are stand-ins."""

from __future__ import annotations

from dataclasses import replace
from functools import partial

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Disruption
from kvmha.core.xml_text import text_of
from kvmha.model.cib import Cib
from kvmha.model.storage import Filesystem
from kvmha.stack.pacemaker import live_cib, pacemaker
from kvmha.stack.pacemaker.cib.document import parse
from kvmha.stack.pillar import load
from kvmha.stack.resources import agent_switch, apply, storage
from kvmha.stack.resources.agent_install import FOLDER
from kvmha.stack.resources.agents import switch
from kvmha.stack.resources.agents.filesystem import AGENT, SCRIPT, STOCK
from kvmha.stack.resources.desired import of_words
from kvmha.stack.resources.parts import after, clone, op, values
from tests.support.real import mounts
from tests.support.real.cluster_of_three import HOSTS, VERSIONS, started, until

pytestmark = [pytest.mark.slow, pytest.mark.timeout(900)]

VMS = dict(zip(("web1", "web2", "db1"), HOSTS, strict=True))
SINGLE = "/dev/shm/single"


def desired(agent):
    """Return a clone below all VMs, and a single mount. On one kernel, hosts can share ext4."""

    def primitive(name, device):
        mount = Filesystem(name=name, device=device, mount=f"/run/{name}", type="ext4")
        ours = storage.resource(mount)
        params = values({**ours.params[0].values, "force_clones": "true"})
        ops = (*ours.ops[:2], op("monitor", "60s", interval="3s"))
        return replace(ours, agent=agent, params=params, ops=ops)

    resources = clone(primitive("vmstore", mounts.DISK)), primitive("single", SINGLE)
    ties = [tie for vm in VMS for tie in after(f"vm-{vm}", "fs-vmstore-clone", "store")]
    ties += after("vm-web1", "fs-single", "single")
    return of_words(Cib(resources=resources, constraints=tuple(ties)), unmanaged="keep")


def deploy(three, agent):
    wanted = desired(agent)
    agents = partial(agent_switch.apply, three.on(), wanted, print)
    done, left = apply.apply(three.on(), wanted, allow="reload", switch_agents=agents)
    three.settle()
    assert not left
    return done


@pytest.fixture(params=VERSIONS, ids="pacemaker{}".format)
def three(request, example, changed, tmp_path, monkeypatch):
    """Yield hosts with a VM each, on filesystems that the stock agent has mounted."""
    monkeypatch.setenv("PATH", mounts.search_path(tmp_path))
    pillar = example("lab")
    vms = [pillar["vms"][0] | {"name": vm, "prefer": [host]} for vm, host in VMS.items()]
    with (
        mounts.disk(tmp_path / "shared.img") as shared,
        mounts.disk(tmp_path / "single.img") as single,
        started(tmp_path, load(changed(pillar, {"vms": vms})), request.param) as three,
    ):
        for host in HOSTS:
            three.run(f"{mounts.attach(shared)}; cp -a {single} {SINGLE}", host)
        deploy(three, STOCK)
        for vm in VMS:
            three.set_role(vm, "Started")
        three.settle()
        assert all(three.vm(vm).hosts() for vm in VMS), three.run("crm_mon -1r")
        yield three


def install(three, host):
    """Install the agent, with a line that logs its actions."""
    script = SCRIPT.replace("\n", '\necho "$1:$OCF_RESOURCE_INSTANCE" >> /run/actions\n', 1)
    three.on(host).run(
        ["sh", "-c", 'cat > "$0"; chmod +x "$0"', f"{FOLDER}/Filesystem"], stdin=script
    )


def actions(three, host):
    return three.run("cat /run/actions", host).split()


def assert_switched_and_undisturbed(three):
    for host in HOSTS:
        three.run("echo now >> /run/actions", host)

    def monitors(host):
        seen = actions(three, host)
        return seen[seen.index("now") :].count("monitor:fs-vmstore")

    until(lambda: all(monitors(host) > 1 for host in HOSTS), "a host runs no monitor")
    three.settle()
    root = parse(pacemaker.require_cib(three.on()))
    assert root.xpath("//lrm_resource[starts-with(@id, 'fs-')]/@provider") == ["kvmha"] * 6
    assert not switch.leftovers(root)
    assert not pacemaker.status(three.on())["failures"]
    assert [len(three.vm(vm).log()) for vm in VMS] == [1, 1, 1]
    done = {line.partition(":")[0] for host in HOSTS for line in actions(three, host)}
    assert not done & {"start", "stop"}


@pytest.mark.parametrize("three", [3], indirect=True)
def test_with_the_stock_agent_of_debian_13_one_host_stops_all_vms(three):
    three.run(mounts.RENAME, "ha-host2")
    until(lambda: not any(three.vm(vm).hosts() for vm in VMS), "a VM still runs")
    three.settle()
    assert 'rc-code="6"' in pacemaker.require_cib(three.on())
    mounted = [host for host in HOSTS if mounts.MOUNT in three.run("cat /proc/mounts", host)]
    assert mounted == ["ha-host2"]


def test_mounts_switch_once_all_hosts_have_the_agent_and_then_outlast_their_disks_names(three):
    install(three, "ha-host1")
    install(three, "ha-host2")
    with pytest.raises(KvmhaError, match="agent is missing on ha-host3"):
        deploy(three, AGENT)
    assert not apply.plan(three.on(), desired(STOCK))

    install(three, "ha-host3")
    done = deploy(three, AGENT)
    assert (done.disruption, done.impact) == (Disruption.NONE, ())
    three.run(mounts.RENAME, "ha-host2")
    three.run(mounts.VANISH, "ha-host3")
    assert_switched_and_undisturbed(three)


def test_the_next_deployment_finishes_an_interrupted_switch(three):
    for host in HOSTS:
        install(three, host)
    base = pacemaker.require_cib(three.on())
    switch.begin(root := parse(base), switch.edit(base, desired(AGENT)), 2**31)
    assert live_cib.send(three.on(), base, text_of(root))
    assert "interrupted" in deploy(three, AGENT).text()
    assert_switched_and_undisturbed(three)


def test_mounts_switch_beside_a_host_that_is_off(three):
    three.run("crm_attribute --node ha-host3 --name standby --update on")
    three.settle()
    three.power_off("ha-host3")
    until(lambda: "OFFLINE" in three.run("crm_mon -1"), "ha-host3 is still a member")
    three.settle()
    before = [three.vm(vm).log() for vm in VMS]
    for host in three.powered():
        install(three, host)
    deploy(three, AGENT)
    assert [three.vm(vm).log() for vm in VMS] == before
    assert not pacemaker.status(three.on())["failures"]
