"""Every command against every state of a VM, on three Pacemakers of each version.

db1 is in the state, and the command changes ap1, or db1 itself. Both begin on ha-host1.
"""
# ruff: noqa: F811 - the fixtures are imported

from __future__ import annotations

import pytest
from lxml.builder import E

from kvmha.core import xml_text
from kvmha.core.errors import KvmhaError, Refused, StalePlan
from kvmha.operations.config_backup import reading, restore
from kvmha.operations.vm.restart import on_node as vm_restart
from kvmha.stack import vm_power
from kvmha.stack.resources import standby
from tests.support.real.cluster_of_three import PATIENCE, until
from tests.support.real.commands_on_three import location, site, spec, three  # noqa: F401

pytestmark = pytest.mark.timeout(900)

SLOW = pytest.mark.slow


def stopped(site, vm):
    site.three.set_role(vm, "Stopped")
    until(lambda: not site.three.vm(vm).hosts(), f"{vm} has not stopped")
    site.three.settle()
    (site.three.shared / "log" / vm).unlink()


def starting(site):
    stopped(site, "db1")
    site.db1.hold("start")
    site.three.set_role("db1", "Started")
    site.until_shown("starting")


def stopping(site):
    site.db1.hold("stop")
    site.three.set_role("db1", "Stopped")
    site.until_shown("stopping")


def migrating(site):
    """To the host that it likes least, and for a reason that is gone."""
    site.db1.hold("migrate_to")
    site.run("crm_resource -r vm-db1 --move --node ha-host3")
    site.until_shown("migrating")
    site.run("crm_resource -r vm-db1 --clear")


def failing(site):
    site.db1.fail("migrate_to")
    migrating(site)


def election(site):
    """It lasts until the frozen controller votes."""
    site.three.signal_controller("ha-host2", "STOP")
    site.three.call_election()


def deploy(site, vm):
    return site.deploy(constraints=[location(vm, "ha-host1", "-INFINITY")])


def maintenance(site, _vm):
    return site.maintenance("ha-host1")


def patch(site, _vm):
    """A host's turn, without its packages."""
    done = standby.apply(site.runner, standby.standby(["ha-host1"], "patch"), None, site.here.tell)
    site.maintenance("ha-host1", end=True)
    return done


def restore_ban(site, vm):
    saved = site.cib().find("configuration")
    ban = E.rsc_location(id="saved", rsc=f"vm-{vm}", node="ha-host1", score="-INFINITY")
    saved.find("constraints").append(ban)
    here, objects = (
        reading.NodeConfig(site.here.cluster, "ha-host3", ""),
        {"cib": xml_text.text_of(saved)},
    )
    return restore.apply(site.runner, here, objects, "saved", on_progress=site.here.tell)


def move_vm(site, vm):
    return site.move(vm, "ha-host2")


def stop_vm(site, vm):
    return vm_power.stop(site.here, (vm,))


def start_vm(site, vm):
    return vm_power.start(site.here, (vm,))


def restart_vm(site, vm):
    todo = vm_restart.plan(site.runner, vm)
    return vm_restart.apply(site.runner, vm, todo, PATIENCE, tell=site.here.tell)


STATES = (starting, stopping, migrating, failing, election)
FAILS, BUSY = "did not migrate from ha-host1", "db1 is (starting|stopping|migrating)"
# For each state: the number of db1's host in the end, 0 for none, or the command's error.
ON_DB1 = {
    deploy: (2, 0, 3, FAILS, 2),
    maintenance: (2, 0, 3, FAILS, 2),
    patch: (2, 0, 3, FAILS, 2),
    restore_ban: (2, 0, 3, FAILS, 2),
    move_vm: (2, "would not run db1", 2, FAILS, 2),
    stop_vm: (0, 0, 0, 0, 0),
    start_vm: (1, 1, 3, 1, 1),
    restart_vm: (BUSY, BUSY, BUSY, BUSY, 1),
}
ON_AP1 = {deploy: 2, restore_ban: 2, move_vm: 2, stop_vm: 0, start_vm: 1, restart_vm: 1}
LEFT_ALONE = dict(zip(STATES, (1, 0, 3, 1, 1), strict=True))
QUICK = {(deploy, starting), (maintenance, stopping), (restore_ban, migrating), (stop_vm, failing)}


def hosts(number):
    return [f"ha-host{number}"] if number else []


def race(site, command, state, vm):
    """Begin ``command`` in ``state``, end that once they have met, and return the future."""
    try:
        state(site)
        epoch = site.cib().get("epoch")
        running = site.background(command, site, vm)

        def have_met():
            return site.told or running.done() or site.cib().get("epoch") != epoch

        until(have_met, "the command neither waits nor writes")
    finally:
        site.three.signal_controller("ha-host2", "CONT")
    for action in ("start", "stop", "migrate_to"):
        site.db1.release(action)
    running.exception()
    return running


def check_result(site, done):
    """The result is true at once, and stays true."""
    places = {name: list(after) for name, (_, after) in done.placement.items() if "vm-" in name}
    site.three.settle()
    assert places == {name: site.three.vm(name.removeprefix("vm-")).hosts() for name in places}


@pytest.mark.parametrize(
    ("command", "state"),
    [
        pytest.param(command, state, marks=() if (command, state) in QUICK else SLOW)
        for command in ON_DB1
        for state in STATES
    ],
)
def test_a_command_on_the_busy_vm(site, command, state):
    end, running = ON_DB1[command][STATES.index(state)], race(site, command, state, "db1")
    if isinstance(end, str):
        with pytest.raises(KvmhaError, match=end):
            running.result()
        end = LEFT_ALONE[state]
        assert not site.is_in_standby("ha-host1")
    else:
        check_result(site, running.result())
    site.until_protected("db1", *hosts(end)) if end else site.three.settle()
    is_asked = state is starting or (command, state) in (
        (start_vm, stopping),
        (restart_vm, election),
    )
    assert (site.db1.hosts(), len(site.db1.starts())) == (hosts(end), int(is_asked))
    assert not [item for item in site.leftovers() if state is not failing or "kvmha-" in item]


@SLOW
@pytest.mark.parametrize("state", STATES)
@pytest.mark.parametrize("command", ON_AP1)
def test_a_command_on_another_vm(site, command, state):
    if command is not start_vm:
        site.start_ap1()
    done = race(site, command, state, "ap1").result()
    assert list(done.placement["vm-ap1"][1]) == site.ap1.hosts() == hosts(ON_AP1[command])
    check_result(site, done)
    assert len(site.ap1.starts()) == int(command in (start_vm, restart_vm))
    assert site.db1.hosts() == hosts(LEFT_ALONE[state])
    assert len(site.db1.starts()) == int(state is starting)


def test_the_end_of_a_maintenance_does_not_start_a_starting_vm_again(site):
    """A new DC would not know of the start, and choose the preferred host."""
    site.maintenance("ha-host1")
    starting(site)
    site.three.weaken_dc()
    site.told.clear()
    command = site.background(site.maintenance, "ha-host1", end=True)
    until(lambda: site.told or site.db1.ran_twice() or command.done(), "no wait is reported")
    site.db1.release("start")
    command.result()
    assert site.db1.starts() == site.db1.hosts() == ["ha-host2"]
    assert site.told[0] == "waiting: db1 is starting on ha-host2"
    assert not site.is_in_standby("ha-host1")


@SLOW
def test_a_restore_is_refused_if_its_price_rises_while_it_waits(site):
    """ap1 is stopped in the plan, and by the time of the write it would have to restart."""
    site.run("crm_resource -r vm-ap1 --meta -p allow-migrate -v false")
    migrating(site)
    command = site.background(restore_ban, site, "ap1")
    until(lambda: site.told, "no wait is reported")
    site.db1.hold("migrate_from")
    site.three.set_role("ap1", "Started")
    site.db1.release("migrate_to")
    site.ap1.until_begun("start")
    site.db1.release("migrate_from")
    with pytest.raises(StalePlan, match="ap1 is down until"):
        command.result()
    assert site.ap1.log() == ["start ha-host1"]


@SLOW
def test_a_vm_without_another_host_forbids_the_maintenance(site):
    site.deploy(constraints=[location("db1", f"ha-host{n}", "-INFINITY") for n in (2, 3)])
    with pytest.raises(Refused, match="no other node can take db1"):
        site.maintenance("ha-host1")


@SLOW
def test_a_restart_by_a_fencing_during_the_migration_is_reported(site):
    site.three.elect("ha-host3")  # a DC that is fenced itself does not get as far as the restart
    site.db1.fail("stop", "ha-host1")
    with pytest.raises(KvmhaError, match="db1 was restarted"):
        site.maintenance("ha-host1")
    assert (site.three.powered(), site.db1.hosts()) == (["ha-host2", "ha-host3"], ["ha-host2"])
