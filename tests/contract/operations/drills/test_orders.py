"""What a drill has Pacemaker do, against its own tools on a CIB in a file."""

from __future__ import annotations

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.operations.drills import orders
from kvmha.stack.node_calls import Minion
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib_document
from kvmha.stack.pillar import load
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources import desired as resources_desired

NODES = ("ha-host1", "ha-host2", "ha-host3")


@pytest.fixture(name="cib")
def a_cluster(tmp_path, monkeypatch, example):
    """Yield the CIB of a cluster on which everything runs."""
    path = tmp_path / "cib.xml"
    nodes = "".join(f'<node id="{name[-1]}" uname="{name}"/>' for name in NODES)
    text = cib_document.EMPTY.replace("<nodes/>", f"<nodes>{nodes}</nodes>")
    path.write_text(text.replace("<cib ", '<cib have-quorum="1" dc-uuid="1" '))
    resources.apply(
        Runner(), resources_desired.build(load(example("lab")), "external/sbd"), cib_file=str(path)
    )
    up = [f"--node-up={name}" for name in NODES]
    Runner().run(["crm_simulate", "--in-place", f"--xml-file={path}", *up])
    monkeypatch.setenv("CIB_file", str(path))
    return path


def value(name):
    argv = ["crm_attribute", "--type", "crm_config", "--name", name, "--query", "--quiet"]
    return Runner().run(argv, ok=None).stdout.strip()


def stopping(path):
    """Return the resources that the scheduler's next transition stops."""
    output = Runner().run(["crm_simulate", "--simulate", f"--xml-file={path}"]).stdout
    return {line.split()[2] for line in output.splitlines() if line.split()[:2] == ["*", "Stop"]}


def test_everything_stops_before_fencing_goes_and_both_come_back(cib):
    with pytest.raises(KvmhaError, match="stop-all-resources is not set"):
        orders.disable_fencing(Minion())
    assert value("stonith-enabled") == "true"

    orders.stop_all(Minion())
    assert {"vm-web1", "dlm:0", "fs-vmstore:0"} <= stopping(cib)
    orders.disable_fencing(Minion())
    assert value("stonith-enabled") == "false"

    before = Runner().run(["cibadmin", "--query", "--scope", "constraints"]).stdout
    orders.enable_fencing(Minion())
    assert value("stonith-enabled") == "true"
    assert value("stop-all-resources") == ""
    assert Runner().run(["cibadmin", "--query", "--scope", "constraints"]).stdout == before
    orders.enable_fencing(Minion())  # as often as you like


def test_configuration_is_afterwards_what_it_was(cib, example):
    def planned():
        desired = resources_desired.build(load(example("lab")), "external/sbd")
        return resources.plan(Runner(), desired, cib_file=str(cib)).changes

    assert not planned()
    orders.stop_all(Minion())
    orders.disable_fencing(Minion())
    assert planned()
    orders.enable_fencing(Minion())
    assert not planned()


def test_move_has_an_end_and_leaves_nothing(cib):
    (host,) = next(
        target["nodes"]
        for target in pacemaker.status(Runner())["resources"]
        if target["id"] == "vm-web1"
    )
    target, other = (name for name in NODES if name != host)
    orders.move(Minion(), "web1", target)
    text = cib.read_text()
    assert "cli-prefer-vm-web1" in text and "date_expression" in text
    orders.move(Minion(), "web1", other)
    assert cib.read_text().count('id="cli-prefer-vm-web1"') == 1
    orders.clear(Minion(), ["web1"])
    assert "cli-prefer" not in cib.read_text()
