"""The functions that only the master used keep their arguments, returned keys and guards."""

from __future__ import annotations

import inspect
from importlib import import_module
from unittest.mock import ANY

import pytest
from salt.exceptions import CommandExecutionError

from kvmha.core.plan import Change, Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.operations.host.patch.on_node import Updated
from kvmha.operations.host.removal.on_node import Departure
from kvmha.operations.vm.adoption.desired import Observed, Reach
from kvmha.stack.vms.domain.pillar_entry import PathFacts
from scripts.salt_functions import modules
from tests.compat.test_adapters import Functions, node, programs  # noqa: F401 - fixtures
from tests.conftest import ROOT
from tests.simulated.conftest import site_with  # noqa: F401 - a fixture
from tests.simulated.simulated_node import Node

PLAN = Plan((Change.between("a", 1, 2, Disruption.CLUSTER_STOP),), "ha-host1")
DONE = PLAN.to_dict()
INCIDENTS = {"power_cuts": {}, "failed_migrations": {}}
DISK = {"there": True, "block": True, "size": 1, "serial": "s", "stable": "/dev/a/b"}
# A command; the typed function, its arguments and its result; the released answer.
CALLS = {
    "kvmha_maintenance": [
        ("restart_vm_plan web1 b", "vm_restart.plan_restart", ["web1", "b", False], PLAN, DONE),
        ("restart_vm_apply web1 expect=d force=True", "vm_restart.restart",
         ["web1", "", True, "d"], PLAN, DONE | INCIDENTS),
        ("standby_apply b patch expect=d", "maintenance.set_standby",
         [["b"], "patch", "d"], PLAN, DONE),
        ("turns b", "maintenance.plan_turns", [["b"]], {"b": PLAN}, {"plans": [DONE]}),
        ("stop_all_plan", "shutdown.plan_stop_all", [True], PLAN, DONE),
        ("stop_all_apply False expect=d", "shutdown.stop_all", ["d", False], PLAN, DONE),
        ("stop_pacemaker confirm=alpha", "maintenance.stop_pacemaker",
         [], None, {"pacemaker": False}),
        ("hold confirm=alpha", "maintenance.hold", [], None, {"held": True}),
        ("start confirm=alpha", "maintenance.start", [True], None, {"held": False}),
        ("updates_plan", "patch.plan_updates", [], PLAN, DONE),
        ("update confirm=alpha", "patch.update",
         [], Updated(3, True), {"updated": 3, "reboot": True}),
        ("reboot confirm=alpha", "patch.reboot", [], "b", {"boot": "b"}),
        ("leave_plan alpha", "removal.plan_departure", ["alpha"], Departure(PLAN, "w", ("v",), {}),
         DONE | INCIDENTS | {"nowayout": "w", "paused": ["v"]}),
        ("leave_apply alpha d u", "removal.depart", ["alpha", "d", "u"], PLAN, DONE | INCIDENTS),
    ],
    "kvmha_cluster_wide": [
        ("plan", "cluster_wide.plan_changes", [], PLAN, DONE),
        ("storage a confirm=alpha", "cluster_wide.write_storage",
         [["a"]], None, {"addresses": ["a"]}),
        ("disks a confirm=alpha", "cluster_wide.write_disks", [["a"]], None, {"addresses": ["a"]}),
    ],
    "kvmha_backup": [
        ("collect", "on_node.sealed_objects", [], "s", {"sealed": "s"}),
        ("restore_plan s", "on_node.plan_restore", ["s"], PLAN, DONE),
        ("restore_apply s expect=d", "on_node.restore", ["s", "d"], PLAN, DONE),
        ("history a", "on_node.history", [["a"]], {"a": (1, "b")}, {"a": (1, "b")}),
    ],
    "kvmha_adopt": [
        ("observe v", "node_vm.observe", ["v"], Observed(), {"hosts": [], "placed": {}}),
        ("list_reachable [a,b] [] []", "node_vm.list_reachable", [["a", "b"]],
         Reach({"a": PathFacts(), "b": PathFacts(**DISK)}),
         {"paths": {"a": {"there": False}, "b": DISK}, "bridges": [], "networks": [], "lacks": {}}),
        ("add_resource v {} True confirm=v", "steps.add_resource",
         ["v", {}, True], (PLAN, Plan()), DONE | {"left": Plan().to_dict()}),
        ("shut_down v 9 confirm=v", "local_domain.shut_down", ["v", 9, ANY], None, {"off": "v"}),
        ("undefine v confirm=v", "local_domain.release", [ANY, "v"], None, {"released": "v"}),
        ("manage_resource v confirm=v", "local_domain.manage", ["vm-v"], None, {"managed": "v"}),
    ],
    "libvirt_disk": [("delete_apply v expect=d", "delete_files", ["v", "d"], PLAN, DONE)],
    "corosync": [
        ("rotation", "can_switch", [], True, {"live": True}),
        ("authkey_proof 12", "prove_key", ["12"], "p", {"proof": "p"}),
    ],
}  # fmt: skip


@pytest.mark.parametrize(
    ("module", "row"),
    [pytest.param(it, row, id=f"{it}.{row[0]}") for it, rows in CALLS.items() for row in rows],
)
def test_arguments_keys_and_confirmation(node, programs, monkeypatch, tmp_path, module, row):  # noqa: F811, PLR0917
    (command, path, arguments, result, released), calls = row, []
    adapters, (alias, _, name) = (
        import_module(f"kvmha.compat.{module}"),
        path.rpartition("."),
    )
    owner = getattr(adapters, alias) if alias else adapters
    signature = inspect.signature(getattr(owner, name))

    def standin(*args, **kwargs):
        calls.append(list(signature.bind(*args, **kwargs).arguments.values())[1:])
        return result

    monkeypatch.setattr(owner, name, standin)
    monkeypatch.setattr("kvmha.observing.readers.incidents.RECORDS", tmp_path)
    if "confirm" in command:
        assert "would" in node.type(f"{module}.{command} test=True")
        with pytest.raises(CommandExecutionError, match="not confirmed"):
            node.type(f"{module}.{command}x")
    answer = node.type(f"{module}.{command}")
    assert {key: answer[key] for key in answer.keys() - {"cost", "allow"}} == released
    assert calls == [arguments] and programs == []


def test_a_plan_that_disrupts_is_applied_only_by_its_digest(site_with, monkeypatch):  # noqa: F811
    site = site_with()
    host, before = site.cluster.hosts["ha-host1"], site.cluster.cib
    monkeypatch.setattr(Runner, "run", Node(site.cluster, host, {}, {}, site.keys).run)
    apply = Functions(site.document)["kvmha_maintenance.stop_all_apply"]
    with pytest.raises(CommandExecutionError, match=f"expect={apply(test=True)['digest']}"):
        apply()
    with pytest.raises(CommandExecutionError, match="changed"):
        apply(expect="another")
    assert site.cluster.cib == before


def test_a_remote_document_names_no_file(example, changed, programs, tmp_path):  # noqa: F811
    remote = Functions(example("lab"), __cli="salt-minion")
    spec = changed(example("lab"), {"storage.filesystems[0].mount": str(tmp_path)})
    with pytest.raises(CommandExecutionError, match="only in local calls"):
        remote["kvmha_backup.collect"](spec)
    with pytest.raises(CommandExecutionError, match="only in local calls"):
        remote["kvmha_job.look"](
            "operations.cluster.adoption.differences.differences", {"document": spec}
        )
    assert programs == []


def test_the_manual_names_none_of_them():
    listed = [
        f"{it.name}.{function.name}" for it in modules("_modules") for function in it.functions
    ]
    pages = [path.read_text() for path in ROOT.glob("docs/**/*.md")]
    names = [f"{module}.{row[0].split()[0]}" for module, rows in CALLS.items() for row in rows]
    assert [name for name in names if any(name in text for text in listed + pages)] == []
