"""The steps of one VM are planned and applied by node calls, without a state run."""

from __future__ import annotations

import pytest
from salt.exceptions import CommandExecutionError

from kvmha.core.errors import Refused
from kvmha.core.runner import Runner
from kvmha.operations.steps.on_node import apply_step, plan_step
from kvmha.stack import node_calls
from kvmha.stack.handlers import StepContext
from kvmha.stack.handlers.domain import Domain
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.stages import node_steps
from tests.contract.stack.vms.libvirt.test_states import (
    GRAINS,
    OWNER,
    lab_pillar,
    loaded_states,
    mounted_filesystem,
    no_log_kept_for_later,
)

__all__ = ["lab_pillar", "loaded_states", "mounted_filesystem", "no_log_kept_for_later"]
WEB1 = node_steps.domain("web1").id


@pytest.fixture
def ask(states, pillar):
    """Return a function that makes a node call through ``kvmha_job``. The pillar has two VMs."""
    pillar["vms"].append(
        {"name": "db1", "memory": "1GiB", "disks": [{"file": "a", "size": "1MiB"}]}
    )
    pillar["agents"] = "report"  # they are not installed here
    modules = states(False, "modules")

    def call(function, *arguments):
        entry, request = node_calls.request(function, *arguments)
        request |= {} if node_calls.is_look(function) else {"confirm": "alpha"}
        return node_calls.result(function, modules[entry](**request))

    return call


def test_one_vm_gets_its_files_as_planned_and_only_once(ask, mounted):
    todo = ask(plan_step, WEB1)
    assert "domain:web1" in [change.address for change in todo.changes]
    with pytest.raises(CommandExecutionError, match="the plan has changed"):
        ask(apply_step, WEB1, "another", {})
    assert not (mounted / "web1").exists()
    assert ask(apply_step, WEB1, todo.digest, {}).changes == todo.changes
    assert (mounted / "web1/web1.xml").exists() and not (mounted / "db1").exists()
    assert not ask(plan_step, WEB1) and not ask(apply_step, WEB1, todo.digest, {})


def test_a_disruption_needs_permission_or_a_reviewed_plan(ask, mounted, pillar):
    ask(apply_step, WEB1, ask(plan_step, WEB1).digest, {})
    (disk := mounted / "web1/disk0.raw").unlink()
    digest = ask(plan_step, WEB1).digest
    with pytest.raises(CommandExecutionError, match="needs permission"):
        ask(apply_step, WEB1, digest, {"db1": "data_loss"})
    minion = node_calls.Minion(Runner(), {"id": OWNER}, {"kvmha": pillar}, GRAINS)
    with pytest.raises(Refused, match=f"expect={digest}"):
        Domain(StepContext(minion), "web1").apply_guarded()
    assert not disk.exists()
    ask(apply_step, WEB1, digest, {"web1": "data_loss"})
    assert disk.exists()


def test_the_vm_gets_its_resource(ask, mounted, pillar, tmp_path, monkeypatch):
    (path := tmp_path / "cib.xml").write_text(cib.EMPTY)
    monkeypatch.setenv("CIB_file", str(path))
    for step in (WEB1, node_steps.domain("db1").id, node_steps.VMS_RUN):
        ask(apply_step, step, ask(plan_step, step).digest, {})
    assert 'id="vm-web1"' in path.read_text()


def test_an_unknown_step_is_named(ask):
    with pytest.raises(CommandExecutionError, match="has no step 'VM web2 is"):
        ask(plan_step, node_steps.domain("web2").id)
