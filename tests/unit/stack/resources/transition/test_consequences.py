"""What crm_simulate and crm_mon say, turned into sentences, costs and plain data."""

from __future__ import annotations

import pytest
from lxml import etree

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Action, Change, Disruption
from kvmha.stack.pacemaker import format_crm_mon as crm_mon
from kvmha.stack.pacemaker import format_crm_simulate as crm_simulate
from kvmha.stack.resources.transition import consequences, services
from kvmha.stack.resources.transition.services import Service

VM = Change(Action.UPDATE, "cib:primitive/vm-a/param/config", "/a", "/b")
ABOUT = {"vm-a": {"vm-a"}}
OPTION = Change(Action.UPDATE, "cib:property/stonith-timeout", "60s", "70s")

# Each form in which Pacemaker writes an action: its element, what we say, and what it costs.
RSC, NODE = "<rsc_action action=", "<node_action task="
FORMS = [
    (f'{RSC}"start" resource="a" node="h1"/>', "a starts on h1", "none"),
    (
        f'{RSC}"start" resource="a" role="Stopped" next-role="Unpromoted" dest="h1"/>',
        "a starts on h1 as Unpromoted",
        "none",
    ),
    (
        f'{RSC}"promote" resource="a:0" role="Stopped" next-role="Promoted" dest="h1"/>',
        "a starts on h1 and is promoted",
        "none",
    ),
    (
        f'{RSC}"promote" resource="a:0" role="Unpromoted" next-role="Promoted" source="h1"/>',
        "a is promoted on h1",
        "none",
    ),
    (
        f'{RSC}"demote" resource="a:0" role="Promoted" next-role="Unpromoted" source="h1"/>',
        "a is demoted on h1",
        "resource_restart",
    ),
    (
        f'{RSC}"re-promote" resource="a:0" role="Promoted" source="h1"/>',
        "a is demoted and promoted again on h1",
        "resource_restart",
    ),
    (f'{RSC}"stop" resource="a" node="h1"/>', "a stops on h1", "resource_restart"),
    (
        f'{RSC}"stop" resource="a:1" role="Promoted" node="h1" reason="node availability"/>',
        "a stops on h1 (no node may run it)",
        "resource_restart",
    ),
    (
        f'{RSC}"restart" resource="a" source="h1" reason="required dlm:0 start"/>',
        "a restarts on h1 (it depends on dlm)",
        "resource_restart",
    ),
    (
        f'{RSC}"restart" resource="a" role="Slave" next-role="Master" source="h1"/>',
        "a restarts on h1 as Master",
        "resource_restart",
    ),
    (
        f'{RSC}"move" resource="a" source="h1" dest="h2"/>',
        "a stops on h1 and starts on h2",
        "resource_restart",
    ),
    (
        f'{RSC}"move" resource="a" role="Promoted" next-role="Unpromoted" source="h1" dest="h2"/>',
        "a stops on h1 and starts on h2 as Unpromoted",
        "resource_restart",
    ),
    (
        f'{RSC}"migrate" resource="a" source="h1" dest="h2"/>',
        "a migrates live from h1 to h2",
        "reload",
    ),
    (f'{RSC}"reload" resource="a" source="h1"/>', "a reloads its parameters on h1", "reload"),
    (f'{RSC}"recover" resource="a" node="h1"/>', "a has failed on h1 and restarts there", "none"),
    (
        f'{RSC}"recover" resource="a" source="h1" dest="h2"/>',
        "a has failed on h1 and starts again on h2",
        "none",
    ),
    (
        f'{RSC}"pirouette" resource="a" source="h1"/>',
        "a: Pacemaker plans 'pirouette' on h1",
        "resource_restart",
    ),
    (
        f'{NODE}"Fence (reboot)" node="h2" reason="peer is gone"/>',
        "h2 is fenced: its power is cut, then it boots (peer is gone)",
        "cluster_stop",
    ),
    (
        f'{NODE}"Fence (off)" node="h2" reason="x"/>',
        "h2 is fenced: its power is cut and stays off (x)",
        "cluster_stop",
    ),
    (
        f'{NODE}"Fence (on)" node="h2" reason="x"/>',
        "h2 is unfenced: it gets access to shared devices, its power is not touched (x)",
        "none",
    ),
    (
        f'{NODE}"Fence (reboot)" node="g1 (resource: vm-g1)" reason="guest is unclean"/>',
        "guest node g1 is fenced: vm-g1 is stopped (guest is unclean)",
        "resource_restart",
    ),
    (
        f'{NODE}"Shutdown" node="h2" reason="x"/>',
        "h2 leaves the cluster as requested (x)",
        "none",
    ),
    (f'{NODE}"Nap" node="h2" reason="x"/>', "h2: Pacemaker plans 'nap' (x)", "none"),
]


def actions(*elements):
    inner = "".join(elements)
    root = crm_simulate.parse(f"<pacemaker-result><actions>{inner}</actions></pacemaker-result>")
    return crm_simulate.actions(root)


def caused(*elements):
    return consequences.compare(actions(*elements), ())


def test_every_form_of_an_action_is_a_sentence_with_a_price():
    read = []
    for element, _, _ in FORMS:
        (consequence,) = caused(element)
        read.append((element, *consequences.lines([consequence]), consequence.cost.pillar_name))
    assert read == FORMS


def test_impact_names_fenced_hosts_and_vms_that_are_away():
    expected = caused(
        '<node_action task="Fence (reboot)" node="h1" reason="peer is gone"/>',
        '<rsc_action action="restart" resource="vm-web1" node="h2"/>',
        '<rsc_action action="stop" resource="vm-db1" node="h2"/>',
        '<rsc_action action="migrate" resource="vm-ap1" source="h1" dest="h2"/>',
        '<rsc_action action="restart" resource="vip" node="h2"/>',
    )
    known = {f"vm-{name}": Service(name, True, 120, 4) for name in ("web1", "db1", "ap1")}
    assert consequences.impact(expected, known | {"vip": Service("address vip", False, 20, 1)}) == (
        "h1 is fenced: its power is cut, then it boots (peer is gone)",
        "web1 is down until it has started on h2"
        " (shutdown up to 120 s, then its power is cut; start about 4 s; then the guest boots)",
        "db1 stops (shutdown up to 120 s, then its power is cut)",
        "ap1 migrates live from h1 to h2",
        "address vip is down until it has started on h2 (start about 1 s)",
    )


@pytest.mark.parametrize(
    ("name", "value", "text"),
    [
        ("config", "/x", "shutdown up to 240 s, then its power is cut"),
        ("shutdown_timeout", "180", "shutdown up to 180 s, then its power is cut"),
        ("force_stop", "true", "its power is cut without a shutdown"),
    ],
)
def test_a_preview_says_when_the_guest_loses_its_power(name, value, text):
    root = etree.fromstring(
        f"""<cib><configuration><resources><primitive id="vm-web1" type="VirtualDomain">
        <instance_attributes><nvpair name="{name}" value="{value}"/></instance_attributes>
        <operations><op name="stop" timeout="4min"/></operations>
        </primitive></resources></configuration></cib>"""
    )
    assert services.of_cib(root)["vm-web1"].stops() == f"web1 stops ({text})"


def test_what_is_blocked_is_no_consequence():
    blocked = '<rsc_action action="start" resource="a" node="h1" blocked="true"/>'
    assert caused(blocked) == ()


@pytest.mark.parametrize("text", ["", "crm_simulate: Aborted", "<pacemaker-result/>"])
def test_what_is_no_simulation_is_an_error(text):
    with pytest.raises(KvmhaError, match=r"crm_simulate (printed no actions|is not valid XML)"):
        crm_simulate.parse(text)


def test_a_restart_is_borne_by_the_change_that_names_the_resource():
    restart = caused('<rsc_action action="restart" resource="vm-a" source="h1"/>')
    changes = consequences.with_costs([VM, OPTION], restart, ABOUT, {})
    costs = [change.disruption for change in changes]
    assert costs == [Disruption.RESOURCE_RESTART, Disruption.NONE]


def test_what_no_change_names_is_borne_by_all():
    stop = caused('<rsc_action action="stop" resource="vm-ab" node="h1"/>')
    costs = {change.disruption for change in consequences.with_costs([VM, OPTION], stop, ABOUT, {})}
    assert costs == {Disruption.RESOURCE_RESTART}


def test_what_comes_anyway_costs_nothing_and_is_told_last():
    stop = '<rsc_action action="stop" resource="vm-a" node="h1" reason="{}"/>'
    start = '<rsc_action action="start" resource="vm-b" node="h1"/>'
    expected = consequences.compare(
        actions(stop.format("no quorum"), start), actions(stop.format("node availability"))
    )
    assert consequences.with_costs([VM], expected, ABOUT, {}) == (VM,)
    assert consequences.lines(expected) == (
        "vm-b starts on h1",
        "would happen anyway: vm-a stops on h1 (there is no quorum)",
    )


def test_of_two_instances_only_the_one_that_comes_anyway_is_free():
    stops = [f'<rsc_action action="stop" resource="ip:{n}" node="h1"/>' for n in (0, 1)]
    expected = consequences.compare(actions(*stops), actions(stops[1]))
    assert sorted(consequence.anyway for consequence in expected) == [False, True]


def test_the_worst_is_told_first_and_instances_of_a_clone_are_one_sentence():
    lines = consequences.lines(
        caused(
            *(f'<rsc_action action="start" resource="dlm:{n}" node="h{n}"/>' for n in (1, 2, 3)),
            '<rsc_action action="stop" resource="vm-a" node="h1"/>',
            '<node_action task="Fence (reboot)" node="h2" reason="x"/>',
        )
    )
    assert [sentence.partition(" ")[0] for sentence in lines] == ["h2", "vm-a", "dlm"]
    assert lines[-1] == "dlm starts on h1, h2, h3"


def test_status_keeps_fencing_history_and_groups():
    status = crm_mon.parse(
        '<pacemaker-result><summary><current_dc present="false"/></summary><nodes/>'
        '<resources><clone id="c"><group id="g"><resource id="r" resource_agent="ocf:x:y" '
        'role="Stopped" managed="true" active="false"/></group></clone></resources>'
        '<fence_history><fence_event action="reboot" target="h2" status="success"/>'
        "</fence_history></pacemaker-result>"
    )
    assert (status["dc"], status["quorate"]) == (None, False)
    (resource,) = status["resources"]
    assert (resource["clone"], resource["group"], resource["managed"]) == ("c", "g", True)
    assert status["fencing_history"] == [{"action": "reboot", "target": "h2", "status": "success"}]
