"""Commands that meet a slow or failing action of a VM, on three Pacemakers of each version."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor

import pytest

from kvmha.core.errors import KvmhaError, Refused
from kvmha.jobs.system_node_calls import Here
from kvmha.operations.maintenance import system_standby as standby
from kvmha.operations.vm_move import system_node as vm_move
from kvmha.pacemaker import system as pacemaker
from kvmha.pillar import load
from tests.contract.cluster_of_three import PATIENCE, VERSIONS, started, until

pytestmark = pytest.mark.timeout(900)

COMMANDS_ON = "ha-host3"


@pytest.fixture(scope="module")
def spec(example, changed, tmp_path_factory):
    """Return a cluster with one VM, db1, which migrates live and prefers the hosts in order."""
    pillar, store = example("lab"), tmp_path_factory.mktemp("vmstore")
    (store / "db1").mkdir()
    db1 = pillar["vms"][0] | {"name": "db1", "migrate": True, "prefer": ["ha-host1", "ha-host2"]}
    return load(changed(pillar, {"vms": [db1], "storage.filesystems[0].mount": str(store)}))


@pytest.fixture(scope="module", params=VERSIONS, ids="pacemaker{}".format)
def three(request, spec, tmp_path_factory):
    with started(tmp_path_factory.mktemp("three"), spec, request.param) as cluster:
        yield cluster


@pytest.fixture
def db1(three):
    """Yield the VM, which runs on ha-host1."""
    three.reset("db1")
    vm = three.vm("db1")
    assert vm.hosts() == ["ha-host1"]
    yield vm
    assert not vm.ran_twice(), vm.log()


@pytest.fixture
def here(three, spec, db1):
    return Here(three.on(COMMANDS_ON), spec, COMMANDS_ON)


@pytest.fixture
def background(three, db1):
    """Yield a function that begins a command and returns its future."""
    with ThreadPoolExecutor() as pool:
        yield pool.submit
        three.release_all()


def maintenance(here, host, *, end=False, on_progress=print):
    switches = standby.standby([host], "" if end else "maintenance")
    return standby.apply(here.runner, switches, PATIENCE, None, on_progress)


def until_pacemaker_shows(here, state):
    def now():
        return pacemaker.status(here.runner)["transitions"].get("vm-db1", {}).get("state")

    until(lambda: now() == state, f"db1 is not {state}")


def is_in_standby(here, host):
    return pacemaker.status(here.runner)["nodes"][host]["standby"]


def test_the_end_of_a_maintenance_does_not_start_a_starting_vm_again(three, here, db1, background):
    """A new DC would not know of the start, and choose the preferred host."""
    three.set_role("db1", "Stopped")
    three.settle()
    maintenance(here, "ha-host1")
    db1.hold("start")
    three.set_role("db1", "Started")
    until_pacemaker_shows(here, "starting")
    three.weaken_dc()
    lines = []
    command = background(maintenance, here, "ha-host1", end=True, on_progress=lines.append)
    until(lambda: lines or db1.ran_twice() or command.done(), "the command reports no wait")
    assert db1.hosts() == ["ha-host2"]
    db1.release("start")
    command.result()
    assert db1.starts() == db1.hosts() == ["ha-host2"]
    assert lines[0].startswith("waiting: vm-db1 is starting on ha-host2")
    assert not is_in_standby(here, "ha-host1")


def test_a_stopping_vm_forbids_the_maintenance_even_of_another_host(three, here, db1):
    """A known fault: the plan takes a VM that is meant to stop for one that finds no host."""
    db1.hold("stop")
    three.set_role("db1", "Stopped")
    db1.until_begun("stop")
    with pytest.raises(Refused, match="no other node can take db1"):
        maintenance(here, "ha-host2")
    db1.release("stop")
    three.settle()
    assert standby.plan(here.runner, standby.standby(["ha-host2"], "maintenance"))
    assert db1.log() == ["stop ha-host1"]


def test_a_migration_is_not_diverted_and_holds_up_a_maintenance(here, db1, background):
    db1.hold("migrate_to")
    move = background(vm_move.move, here, ("db1",), "ha-host3")
    assert db1.until_begun("migrate_to") == "ha-host1"
    until_pacemaker_shows(here, "migrating")
    with pytest.raises(Refused, match="db1 is still migrating to ha-host3"):
        maintenance(here, "ha-host3")
    lines = []
    command = background(maintenance, here, "ha-host2", on_progress=lines.append)
    until(lambda: lines or command.done() or is_in_standby(here, "ha-host2"), "no wait")
    assert not is_in_standby(here, "ha-host2")
    db1.release("migrate_to")
    command.result()
    assert lines[0].startswith("waiting: vm-db1 is migrating")
    assert move.result().notes == ("db1 runs on ha-host3",)
    assert (db1.starts(), db1.hosts()) == ([], ["ha-host3"])


def test_a_failed_migration_restarts_the_vm_on_the_target(three, here, db1):
    db1.fail("migrate_to")
    maintenance(here, "ha-host1")
    three.settle()
    assert db1.log()[0] == "migrate_to ha-host1"
    assert db1.starts() == db1.hosts() == ["ha-host2"]


def test_a_move_fails_if_the_vm_neither_arrives_nor_starts_on_the_target(here, db1):
    db1.fail("migrate_from")
    db1.fail("start", "ha-host2")
    with pytest.raises(KvmhaError, match="db1 did not arrive on ha-host2: it runs on ha-host1"):
        vm_move.move(here, ("db1",), "ha-host2")
    assert db1.starts() == ["ha-host2", "ha-host1"]


def test_a_failed_stop_fences_the_host_that_a_maintenance_empties(three, here, db1):
    db1.fail("stop", "ha-host1")
    maintenance(here, "ha-host1")
    until(lambda: three.powered() == ["ha-host2", "ha-host3"], "ha-host1 is not fenced")
    three.settle()
    assert db1.hosts() == ["ha-host2"]
