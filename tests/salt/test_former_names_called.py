"""What scripts and a master of an earlier release call goes on working."""

from __future__ import annotations

import pytest
import salt.exceptions
import salt.loader

FORMER = {
    "filesystem.write_test_files": "kvmha_view.observe",  # it wrote them when given a ``mark``
    "kvmha_adopt.list_reachable": "kvmha_adopt.reach",
    "kvmha_adopt.manage_resource": "kvmha_adopt.manage",
    "kvmha_adopt.observe": "kvmha_adopt.look",
    "kvmha_adopt.other_changes": "kvmha_adopt.pending",
    "kvmha_adopt.undefine": "kvmha_adopt.release",
    "kvmha_adopt.write_xml": "kvmha_adopt.place",
    "kvmha_drill_cluster.arm": "kvmha_orders.arm",
    "kvmha_drill_cluster.cleanup": "kvmha_orders.forget",
    "kvmha_drill_cluster.clear": "kvmha_orders.unmove",
    "kvmha_drill_cluster.disable_fencing": "kvmha_orders.fencing_off",
    "kvmha_drill_cluster.disarm": "kvmha_orders.disarm",
    "kvmha_drill_cluster.enable_fencing": "kvmha_orders.resume",
    "kvmha_drill_cluster.move": "kvmha_orders.move",
    "kvmha_drill_cluster.prove_failover": "kvmha_view.drill",
    "kvmha_drill_cluster.stop_all": "kvmha_orders.stop_all",
    "kvmha_drill_cluster.write_failover_result": "kvmha_view.proof_write",
    "kvmha_observe.explain": "kvmha_view.explain",
    "kvmha_observe.node": "kvmha_view.look",
    "kvmha_observe.plan": "kvmha_view.preflight",
    "kvmha_observe.readiness": "kvmha_view.readiness",
    "kvmha_observe.versions": "kvmha_view.versions",
}


@pytest.fixture
def functions(modules, example):
    return modules("ha-host1", {"kvmha": example("lab")})


def test_each_former_name_is_there_and_so_is_the_present_one(functions):
    assert [name for pair in FORMER.items() for name in pair if name not in functions] == []


@pytest.fixture
def run(functions, make_opts):
    """Return Salt's state ``module.run``, in the form that names the function first."""
    states = salt.loader.states(make_opts("ha-host1", {}, test=False), functions, {}, None)
    states.pack["__low__"] = {"__id__": "it"}
    return lambda name, **arguments: states["module.run"](name=name, **arguments)


@pytest.mark.parametrize("name", ["kvmha_view.look", "kvmha_observe.node"])
def test_an_sls_file_gives_arguments_to_both_names(run, name):
    assert run(name, light=True)["changes"]["ret"]["heartbeats"] == {}


@pytest.mark.parametrize("name", ["kvmha_orders.unmove", "kvmha_drill_cluster.clear"])
def test_an_sls_file_can_ask_what_would_be(run, name):
    answer = run(name, vms=["web1"], confirm="alpha", test=True)["changes"]["ret"]
    assert (
        answer["would"]
        == "clears the move constraints of ['web1']: the cluster may move them immediately"
    )


def test_name_of_a_look_fences_nobody(functions):
    with pytest.raises(salt.exceptions.CommandExecutionError, match=r"renamed to .*prove_failover"):
        functions["kvmha_view.drill"](vm="web1", node="ha-host2", confirm="ha-host2")
