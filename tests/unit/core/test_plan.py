"""Plans: order, digest, price, and the way to Salt and back."""

from __future__ import annotations

import json
import shlex
from dataclasses import replace

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from kvmha.core.errors import KvmhaError, Refused, StalePlan
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.stack.pillar import load

UPDATE = Change(Action.UPDATE, "corosync.conf:totem.token", "1000", "5000", Disruption.RELOAD)
STOP = Change(Action.UPDATE, "corosync.conf:totem.cluster_name", "a", "b", Disruption.CLUSTER_STOP)
CREATE = Change(Action.CREATE, "cib:primitive/vm-web1", None, "VirtualDomain")
PLAN = Plan((UPDATE, CREATE), base="sha-of-what-was-seen", notes=("read me",))

scalars = st.one_of(st.none(), st.booleans(), st.integers(), st.text())
changes = st.builds(
    Change,
    st.sampled_from(Action),
    st.text(min_size=1),
    scalars,
    scalars,
    st.sampled_from(Disruption),
)
plans = st.builds(
    Plan, st.lists(changes, max_size=4).map(tuple), st.text(), st.lists(st.text()).map(tuple)
)


def test_digest_is_the_same_in_every_process():
    assert PLAN.digest == "22374cd68a5cf76c"


def test_digest_follows_base_and_changes_and_their_order_but_not_notes():
    others = [
        replace(PLAN, base="else"),
        replace(PLAN, changes=(CREATE, UPDATE)),
        replace(PLAN, changes=(UPDATE,)),
        replace(PLAN, changes=(replace(UPDATE, new="6000"), CREATE)),
        replace(PLAN, changes=(replace(UPDATE, disruption=Disruption.NONE), CREATE)),
    ]
    assert len({plan.digest for plan in [PLAN, *others]}) == 1 + len(others)
    assert replace(PLAN, notes=()).digest == PLAN.digest


@given(plans)
def test_a_plan_survives_salts_transport(plan):
    back = Plan.from_dict(json.loads(json.dumps(plan.to_dict())))
    assert back == plan
    assert back.digest == plan.digest
    assert back.notes == plan.notes


def test_a_plan_is_true_when_it_changes_something():
    assert PLAN
    assert not Plan(base="seen", notes=("nothing to do",))


def test_only_the_plan_that_was_shown_is_carried_out_and_an_empty_one_never():
    calls = []
    for plan, expect in [(PLAN, None), (PLAN, PLAN.digest), (Plan(), PLAN.digest)]:
        assert plan.carry_out(expect, lambda plan=plan: calls.append(plan)) is plan
    with pytest.raises(StalePlan):
        PLAN.carry_out("0123456789abcdef", lambda: calls.append("stale"))
    assert calls == [PLAN, PLAN]


def test_a_plan_costs_what_its_worst_change_costs():
    assert PLAN.disruption is Disruption.RELOAD
    assert Plan().disruption is Disruption.NONE
    assert Plan((CREATE, STOP, UPDATE)).disruption is Disruption.CLUSTER_STOP


def refusal(*changes: Change, impact: tuple[str, ...] = ()) -> str:
    with pytest.raises(Refused) as caught:
        Plan(changes, impact=impact).refuse_above("reload")
    return str(caught.value)


def test_refusal_names_only_what_is_above_and_whom_it_hits():
    text = refusal(UPDATE, STOP, impact=("ha-host1 is fenced",))
    assert STOP.text() in text and "ha-host1 is fenced" in text
    assert UPDATE.address not in text


def test_what_a_refusal_says_to_type_permits_it(example, changed):
    """``tests/salt/test_allow.py`` goes on from here to the states of a node."""
    memory = Change(Action.UPDATE, "domain:web1:memory", "1", "2", Disruption.RESOURCE_RESTART)
    for change in (STOP, memory):
        arguments = shlex.split(refusal(change).partition("salt-run kvmha.deploy allow=")[2])
        Plan((change,)).refuse_above(yaml.safe_load(arguments[0].rstrip(";")))
        line = refusal(change).rpartition("allow: ")[2].rstrip(")")
        permitted = load(changed(example("lab"), {"allow": yaml.safe_load(line)})).allowed
        Plan((change,)).refuse_above(permitted)


def test_what_is_allowed_for_one_vm_is_allowed_for_no_other():
    mine, other = (
        Change(Action.UPDATE, f"domain:{name}:memory", "1", "2", Disruption.RESOURCE_RESTART)
        for name in ("db1", "db10")
    )
    allowed = {"db1": "resource_restart"}
    Plan((mine,)).refuse_above(allowed)
    with pytest.raises(Refused, match=r"allow='{resource_restart: \[db10\]}'"):
        Plan((mine, other)).refuse_above(allowed)


def test_a_vm_called_like_a_part_of_an_address_permits_nothing_of_others():
    change = Change(Action.UPDATE, "domain:db1:memory", "1", "2", Disruption.RESOURCE_RESTART)
    with pytest.raises(Refused):
        Plan((change,)).refuse_above({"memory": "resource_restart"})


def test_everyone_who_is_hit_as_badly_has_to_be_allowed():
    change = CREATE.hitting("a", Disruption.RELOAD)
    change = change.hitting("b", Disruption.RESOURCE_RESTART).hitting("a", Disruption.RELOAD)
    assert (change.disruption, change.hits) == (Disruption.RESOURCE_RESTART, ("b",))
    both = change.hitting("a", Disruption.RESOURCE_RESTART)
    Plan((both,)).refuse_above({"a": "resource_restart", "b": "resource_restart"})
    with pytest.raises(Refused, match=r"allow='{resource_restart: \[a, b\]}'"):
        Plan((both,)).refuse_above({"a": "resource_restart"})


@pytest.mark.parametrize("allow", ["cluster_stop", "DATA_LOSS", Disruption.CLUSTER_STOP])
def test_nothing_is_refused_up_to_what_is_allowed(allow):
    Plan((UPDATE, STOP)).refuse_above(allow)


def test_an_unknown_level_lists_the_known_ones():
    with pytest.raises(KvmhaError, match="none, reload, resource_restart, cluster_stop, data_loss"):
        PLAN.refuse_above("everything")


def test_text_shows_each_change_on_a_line_and_notes_last():
    run = Change(Action.RUN, "sbd:/dev/x", new="create header", disruption=Disruption.DATA_LOSS)
    gone = Change(Action.DELETE, "cib:tag", "old")
    plan = Plan((CREATE, UPDATE, gone, run), notes=("note",), impact=("web1 stops",))
    assert plan.text().splitlines() == [
        "+ cib:primitive/vm-web1 = VirtualDomain",
        "~ corosync.conf:totem.token: 1000 -> 5000  [reload]",
        "- cib:tag (was old)",
        "! sbd:/dev/x: create header  [data_loss]",
        "=> web1 stops",
        "# note",
    ]


def test_salt_sees_old_and_new_at_each_address():
    assert PLAN.salt_changes()["corosync.conf:totem.token"] == {"old": "1000", "new": "5000"}


def test_joined_plans_keep_order_and_tell_their_bases_apart():
    first, other = Plan((UPDATE,), "x", ("a",)), Plan((CREATE,), "y", ("b",))
    joined = Plan.joined(plan for plan in (first, other))
    assert joined.changes == (UPDATE, CREATE)
    assert joined.notes == ("a", "b")
    assert joined.digest != Plan.joined([Plan((UPDATE,), "y"), Plan((CREATE,), "x")]).digest
