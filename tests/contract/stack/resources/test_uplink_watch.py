"""The rules for uplinks: where the real scheduler puts VMs, and how a cluster gets the rules."""

from __future__ import annotations

import pytest
from lxml.builder import E

from kvmha.core.plan import Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.core.xml_text import text_of
from kvmha.operations.plans import outline
from kvmha.operations.plans.cluster_plan import CLUSTER, Line
from kvmha.stack.pacemaker import format_crm_simulate
from kvmha.stack.pacemaker.cib import document, merge
from kvmha.stack.pillar import load
from kvmha.stack.resources.desired import build
from kvmha.stack.resources.transition import steering
from kvmha.stack.resources.transition.impact import with_impact
from kvmha.stack.resources.transition.simulation import played, simulate, with_down, with_up
from kvmha.stack.resources.uplink_watch import networks
from kvmha.upgrades import cib_backups
from tests.support.real.uplink_hosts import HOSTS, A, B, C, Hosts

LINKED = "kvmha-has-uplink-eth0"


def vm(name, *prefer, bridge="eth0", **more):
    cards = [{"bridge": bridge}] if bridge else []
    return {"name": name, "memory": "1GiB", "prefer": list(prefer), "interfaces": cards, **more}


@pytest.fixture
def pillar(example):
    return lambda *vms, **more: load(example("lab") | {"vms": list(vms), "validate": {}, **more})


def deployed(spec):
    root = document.parse(document.EMPTY)
    for number, host in enumerate(HOSTS, 1):
        root.find("configuration/nodes").append(E.node(id=str(number), uname=host))
        root.find("status").append(E.node_state(id=str(number), uname=host))
    root.set("have-quorum", "1")
    text = merge.edit(text_of(root), build(spec, "fence_sbd"))[0]
    for host in HOSTS:
        text = with_up(text, host)
    return played(Runner(), text)


def marked(text, *lost):
    return with_attribute(text, LINKED, *(host for host in HOSTS if host not in lost))


def with_attribute(text, name, *hosts):
    root = document.parse(text)
    for host in hosts:
        pair = E.nvpair(id=f"{host}-{name}", name=name, value="1")
        root.find(f".//node[@uname='{host}']").append(
            E.instance_attributes(pair, id=f"{host}-{name}-set")
        )
    return text_of(root)


def moves(text):
    actions = format_crm_simulate.actions(simulate(Runner(), text))
    return {it.resource[3:]: (it.verb, it.target) for it in actions if it.resource[:3] == "vm-"}


def test_only_the_vms_of_that_network_move_and_none_stops(pillar):
    other = vm("web2", A, bridge="eth1")
    text = deployed(pillar(vm("web", A, B), vm("cold", A, C, migrate=False), other))
    lost = marked(text, A)
    assert moves(lost) == {"web": ("migrate", B), "cold": ("move", C)}
    assert moves(played(Runner(), lost).replace(f'name="{LINKED}"', 'name="healed"')) == {}
    assert moves(marked(text, *HOSTS)) == {}
    assert moves(with_down(marked(text, B), A))["web"] == ("start", C)
    assert moves(with_down(marked(text, B, C), A))["web"] == ("start", B)
    held = document.parse(with_attribute(lost, "kvmha-keep-vm-web", A))
    steering.hold(held, {"vm-cold": A}, 4e9)
    assert moves(text_of(held)) == {}


@pytest.mark.parametrize("strict", [True, False])
@pytest.mark.parametrize("bridge", ["eth0", "eth1", ""])
def test_vms_that_are_kept_apart(pillar, bridge, strict):
    apart = {"apart": [{"vms": ["one", "two"], "strict": strict}]}
    text = deployed(pillar(vm("one", A, bridge=bridge), vm("two", B), placement=apart))
    assert moves(marked(text, A)) == ({"one": ("migrate", C)} if bridge == "eth0" else {})
    assert moves(marked(text, B)) == {"two": ("migrate", C)}
    assert moves(marked(text, C)) == {}


def test_a_vm_that_stays_despite_its_wishes_leaves_for_an_uplink_and_does_not_return(pillar):
    vms = vm("one", A, migrate=False), vm("two", B, migrate=False)
    text = deployed(pillar(*vms, placement={"apart": [{"vms": ["one", "two"]}]}))
    assert moves(lost := marked(text, B, C)) == {"two": ("move", A)}
    assert moves(played(Runner(), lost).replace(f'name="{LINKED}"', 'name="healed"')) == {}


def test_vms_that_need_a_host_each_do_not_swap(pillar):
    apart = {"apart": [{"vms": ["one", "two", "three"], "strict": True}]}
    text = deployed(pillar(vm("one", A), vm("two", B), vm("three", C), placement=apart))
    assert moves(marked(text, A)) == {}


@pytest.mark.parametrize("drawing", [(), (A, B)])
@pytest.mark.parametrize(("memory", "lost"), [("2GiB", set()), ("4GiB", {A})])
def test_no_vm_is_stopped_to_make_room(pillar, example, tmp_path, *, memory, lost, drawing):
    nodes = [node | {"capacity": {"memory": memory}} for node in example("lab")["nodes"]]
    vms = vm("web", A, priority=9), vm("db", B, avoid=[A], memory="2GiB")
    spec = pillar(*vms, nodes=nodes, placement={"strategy": "utilization"})
    text = with_attribute(with_down(deployed(spec), C), LINKED, *drawing)
    (tmp_path / "cib.xml").write_text(text)
    hosts = Hosts(tmp_path)
    hosts.link(0, A)
    assert hosts.wait(80, step=20) == lost
    assert ("stop vm-db" in (tmp_path / A / "log").read_text()) == (not lost)


def test_a_cluster_gets_and_loses_the_watch_without_a_restart(pillar):
    without = pillar(vm("web", bridge=""))
    text = deployed(without)
    for spec, line in (
        (pillar(vm("web")), "uplinks: watched; a host that loses one hands its VMs over"),
        (pillar(vm("web"), vm("db"), vm("far", bridge="eth1", migrate=False)), "VM "),
        (without, ("resource uplink-watch: removed", "uplinks: list")),
    ):
        new, changes, _ = merge.edit(text, build(spec, "fence_sbd"))
        plan = with_impact(Runner(), Plan(changes), text, new, {}).plan
        assert max(change.disruption for change in plan.changes) <= Disruption.RELOAD
        lines = outline.lines([Line((CLUSTER,), change) for change in plan.changes], HOSTS, {})
        assert [each for each in lines if not each.startswith(line)] == []
        text = played(Runner(), new)
        assert not merge.edit(text, build(spec, "fence_sbd"))[1]
    assert "uplink" not in text_of(document.parse(text).find("configuration"))


def test_an_older_backup_is_restored_with_the_watch(pillar):
    old, new = (build(pillar(vm("web", bridge=name)), "fence_sbd") for name in ("", "eth0"))
    saved, current = (document.parse(merge.edit(document.EMPTY, each)[0]) for each in (old, new))
    cib_backups.upgrade(saved.find("configuration"), current.find("configuration"))
    assert not merge.edit(text_of(saved), new)[1]


@pytest.mark.parametrize(
    "keys",
    [{"libvirt": {"uplink_timeout": "0s"}}, {"cib": {"properties": {"symmetric-cluster": False}}}],
)
def test_no_rule_where_it_is_not_wanted(pillar, keys):
    assert LINKED not in text_of(build(pillar(vm("web"), **keys), "fence_sbd").tree)


def test_the_networks_of_a_vm(pillar):
    known = [
        {"name": "lan", "type": "bridge", "bridge": "br0"},
        {"name": "tap", "type": "direct", "dev": "eth1"},
        {"name": "out", "type": "nat", "dev": "eth2", "address": "192.0.2.1/24"},
        {"name": "inner", "type": "isolated", "bridge": "virbr9"},
    ]
    own = [
        {"type": "network", "mac": "52:54:00:00:00:01", "source": {"network": "old"}},
        {"type": "direct", "mac": "52:54:00:00:00:02", "source": {"dev": "eth3.7"}},
    ]
    cards = [{"network": network["name"]} for network in known]
    web = vm("web", interfaces=cards, domain={"devices": {"interfaces": own}})
    spec = pillar(web, libvirt={"networks": known})
    assert networks(spec, spec.vms[0]) == ("br0", "eth1", "eth3.7", "network:old")


def test_getting_the_rule_moves_no_vm_that_has_to_share_a_host(pillar):
    vms = [vm(name, avoid=[C]) for name in "abcd"]
    apart = {"apart": [{"vms": list("abcd"), "strict": False}]}
    old = deployed(pillar(*vms, placement=apart, libvirt={"uplink_timeout": "0s"}))
    old = played(Runner(), old)
    assert moves(old) == {}
    assert moves(merge.edit(old, build(pillar(*vms, placement=apart), "fence_sbd"))[0]) == {}


def test_a_small_negative_score_stays_a_ban(pillar):
    root = document.parse(with_down(with_down(deployed(pillar(vm("web", A))), A), B))
    assert moves(text_of(root)) == {"web": ("start", C)}
    root.find(".//constraints").append(E.rsc_location(id="own", rsc="vm-web", node=C, score="-100"))
    assert moves(text_of(root)) == {}
