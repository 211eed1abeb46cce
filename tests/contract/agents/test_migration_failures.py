"""A migration that fails costs the guest nothing, on three Pacemakers of each version."""
# ruff: noqa: F811 - the fixtures are imported

from __future__ import annotations

import time

import pytest

from kvmha.core.errors import KvmhaError, Refused
from kvmha.operations.vm.move import on_node as vm_move
from kvmha.stack import vm_power
from kvmha.stack.notifications.events import Memory
from kvmha.stack.notifications.look import Look
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import history
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources.transition.outcome import MigrationFailed
from tests.conftest import slow
from tests.support.real.cluster_of_three import until
from tests.support.real.commands_on_three import location, site, spec, three  # noqa: F401

pytestmark = pytest.mark.timeout(900)

TRIED_ONCE = ["migrate_to ha-host1"]
FAILED = "db1 did not migrate from ha-host1 to ha-host2: "
ABORTED, SEARCHED = "migrating aborting failed pinned", "migrating failed searching"
BY_HAND = "crm_resource -r vm-db1 --move --node ha-host2"
STANDBY = "crm_attribute --node ha-host1 --name standby --update on"


def until_pinned(site):
    until(lambda: history.failed_migrations(site.cib()), "no failure is recorded")


def held_move(site, action="migrate_to"):
    site.db1.hold(action)
    move = site.background(site.move, "db1", "ha-host2")
    site.db1.until_begun("migrate_to")
    site.until_shown("migrating")
    return move


def stayed(site, command, reason, phases="migrating failed pinned"):
    with pytest.raises(MigrationFailed, match=f"{FAILED}{reason}(?s:.*)db1 runs on ha-host1"):
        command.result()
    site.until_protected("db1", "ha-host1")
    assert site.db1.log() == TRIED_ONCE
    site.db1.went_through(f"{phases} unblocking")


def test_a_maintenance_stops_with_its_host_in_service_and_can_be_repeated(site):
    site.db1.fail("migrate_to")
    stayed(site, site.background(site.maintenance, "ha-host1"), "the test has made")
    assert not site.is_in_standby("ha-host1") and not site.leftovers()
    site.three.release_all()
    assert site.maintenance("ha-host1").notes == ("db1 runs on ha-host2",)
    assert (site.db1.starts(), site.leftovers()) == ([], [])


def test_pacemakers_own_move_is_tried_once_and_the_vm_is_monitored_again(site):
    began = time.time() - 1
    site.db1.fail("migrate_to")
    site.run(f'cibadmin -M -X \'<op id="{op_id(site, "monitor")}" interval="2s"/>\'')
    site.run(BY_HAND)
    until_pinned(site)
    site.until_protected("db1", "ha-host1")
    assert site.db1.log() == TRIED_ONCE
    reason = f"{FAILED}the test has made migrate_to fail"
    notes = {mark["code"]: mark["text"] for mark in resources.marks(site.runner, None)}
    assert notes["MIGRATION_FAILED"].startswith(reason)
    memory, look = Memory(began), Look.of(time.time(), pacemaker.status(site.runner), "")
    assert [event.sentence for event in (*memory.see(look), *memory.see(look))] == [f"{reason}."]
    site.db1.crash()
    site.db1.until_begun("start")
    assert not history.pins(site.cib())
    site.db1.went_through("migrating failed pinned unblocking")


def op_id(site, name):
    return site.cib().xpath(f"string(//primitive[@id='vm-db1']//op[@name='{name}']/@id)")


def test_a_migration_shows_its_progress_and_can_be_cancelled(site):
    move = held_move(site)
    until(lambda: any(": 40 % (to cancel" in line for line in site.told), "no progress")
    assert vm_move.cancel(site.here, ("db1", "ap1")).notes == (
        "db1 stays on ha-host1",
        "ap1 is not migrating",
    )
    stayed(site, move, "it was cancelled", ABORTED)


@pytest.mark.slow
def test_a_migration_is_aborted_before_its_timeout(site):
    site.run(f'cibadmin -M -X \'<op id="{op_id(site, "migrate_to")}" timeout="20s"/>\'')
    stayed(site, held_move(site), "it did not finish in 10 s", ABORTED)


@pytest.mark.slow
def test_the_agent_may_be_killed(site):
    move = held_move(site)
    site.three.run("kill -KILL -$(head -1 /run/kvmha/vms/db1.migrating)", "ha-host1")
    stayed(site, move, "the resource agent was killed")


@pytest.mark.slow
@pytest.mark.parametrize("dc", ["ha-host1", "ha-host2"])
def test_the_target_dies(site, dc):
    site.three.elect(dc)
    move = held_move(site)
    site.three.power_off("ha-host2")
    stayed(site, move, "ha-host2 has failed", ABORTED)


@pytest.mark.slow
@pytest.mark.parametrize("moment", ["migrate_to", "hand_over"])
@pytest.mark.parametrize("wish", ["stays", "is gone", "is a stop"])
def test_an_election_makes_pacemaker_forget_the_migration(site, moment, wish):
    """The new DC queues a second migration, a monitor or a stop behind it."""
    site.db1.hold(moment)
    site.run(BY_HAND)
    site.until_shown("migrating")
    until(lambda: moment == "migrate_to" or site.db1.hosts() == ["ha-host2"], "no hand-over")
    if wish != "stays":
        site.run("crm_resource -r vm-db1 --clear")
    if wish == "is a stop":
        site.three.set_role("db1", "Stopped")
    key = "//node_state[@uname='ha-host1']//*[@op-status='-1']/@transition-key"
    first = site.cib().xpath(key)
    site.three.weaken_dc()
    site.three.call_election()
    until(lambda: site.cib().xpath(key) != first, "the migration is not forgotten")
    until(lambda: site.three.is_dc_at("S_TRANSITION_ENGINE", "S_IDLE"), "no DC")
    site.db1.release("hand_over")
    if wish == "is a stop":
        until(lambda: not site.db1.hosts(), "db1 runs on")
    elif (moment, wish) == ("migrate_to", "stays"):
        site.db1.fail("migrate_to")
        site.db1.release("migrate_to")
    if wish != "is a stop":
        until(lambda: moment == "hand_over" or history.failed_migrations(site.cib()), "it goes on")
        site.until_protected("db1", "ha-host1" if moment == "migrate_to" else "ha-host2")
    assert not site.db1.starts()
    site.db1.went_through(
        "migrating failed" if moment == "migrate_to" else "migrating arrived|failed"
    )


@pytest.mark.slow
def test_the_target_goes_into_standby(site):
    move = held_move(site)
    site.run(STANDBY.replace("ha-host1", "ha-host2"))
    stayed(site, move, "ha-host2 has failed, or is going out of service", ABORTED)


@pytest.mark.slow
@pytest.mark.parametrize("dc", ["ha-host1", "ha-host3"])
@pytest.mark.parametrize("moment", ["migrate_to", "hand_over"])
def test_the_source_dies_and_the_vm_fails_over(site, moment, dc):
    site.three.elect(dc)
    site.db1.hold(moment)
    site.run(BY_HAND.replace("ha-host2", "ha-host3"))
    site.db1.until_begun("migrate_to")  # Pacemaker shows the action before the agent runs
    site.until_shown("migrating")
    until(lambda: moment == "migrate_to" or site.db1.hosts() == ["ha-host3"], "no hand-over")
    site.run("crm_resource -r vm-db1 --clear")  # now it prefers a third host
    site.three.power_off("ha-host1")
    site.until_protected("db1", site.db1.until_begun("start"))
    site.db1.went_through("migrating")


@pytest.mark.slow
def test_a_vm_that_has_arrived_despite_an_error_is_found_there(site):
    site.db1.fail("hand_over")
    assert site.move("db1", "ha-host2").notes == ("db1 runs on ha-host2",)
    site.until_protected("db1", "ha-host2")
    assert site.db1.log() == TRIED_ONCE
    site.db1.went_through(f"{SEARCHED} unblocking recovered")


@pytest.mark.slow
@pytest.mark.parametrize("action", ["migrate_to", "migrate_from"])
def test_a_vm_that_dies_on_its_way_is_restarted_and_the_command_says_so(site, action):
    move = held_move(site, action)
    site.db1.until_begun(action)
    site.db1.crash()
    site.db1.release(action)
    with pytest.raises(KvmhaError, match="db1 was restarted"):
        move.result()
    assert site.db1.starts() == site.db1.hosts() == ["ha-host2"]
    site.db1.went_through(SEARCHED if action == "migrate_to" else "migrating arrived failed")


def test_a_new_choice_of_pacemaker_does_not_restart_a_migrating_vm(site):
    site.db1.hold("migrate_to")
    site.run(BY_HAND.replace("ha-host2", "ha-host3"))
    site.until_shown("migrating")
    site.run("crm_resource -r vm-db1 --clear")
    site.db1.release("migrate_to")
    site.until_protected("db1", "ha-host3")
    assert (site.db1.starts(), site.leftovers()) == ([], [])
    site.db1.went_through("migrating pinning arrived")


@pytest.mark.slow
@pytest.mark.parametrize("crashed", ["on arrival", "later"])
def test_nor_does_it_restart_one_that_has_failed_on_its_source_before(site, crashed):
    if crashed == "on arrival":
        move = held_move(site, "migrate_from")
        site.db1.until_begun("migrate_from")
        site.db1.crash()
        site.db1.release("migrate_from")
        with pytest.raises(KvmhaError, match="db1 was restarted"):
            move.result()
    else:
        site.move("db1", "ha-host2")
        site.move("db1", "ha-host1")
        site.db1.crash()
        until(site.db1.starts, "db1 is not restarted")
    source = "ha-host2" if crashed == "on arrival" else "ha-host1"
    site.until_protected("db1", source)
    site.db1.hold("migrate_to")
    site.run(BY_HAND.replace("ha-host2", "ha-host3"))
    site.until_shown("migrating")
    site.run("crm_resource -r vm-db1 --clear")
    site.db1.release("migrate_to")
    site.until_protected("db1", "ha-host3")
    assert (site.db1.starts(), site.leftovers()) == ([source], [])


@pytest.mark.parametrize("then", ["online", *map(slow, ("move", "stop", "crash", "host dies"))])
def test_a_vm_that_cannot_leave_a_standby_by_hand_runs_on(site, then):
    site.db1.fail("migrate_to")
    site.run(STANDBY)
    until_pinned(site)
    assert not site.deploy()  # waits until the agent has decided
    site.db1.went_through("migrating failed pinned blocked")
    assert (site.db1.log(), site.db1.hosts()) == (TRIED_ONCE, ["ha-host1"])
    site.three.run("crm_resource -r vm-db1 --force-check", "ha-host1")
    site.three.release_all()
    if then == "online":
        site.maintenance("ha-host1", end=True)
    elif then == "move":
        site.move("db1", "ha-host2")
    elif then == "crash":
        site.db1.crash()
    elif then == "host dies":
        site.three.power_off("ha-host1")
    else:
        assert vm_power.stop(site.here, ("db1",)).notes == ("db1 is stopped",)
        assert not site.db1.hosts()
        return
    site.until_protected("db1", "ha-host1" if then == "online" else "ha-host2")
    assert bool(site.db1.starts()) is (then in ("crash", "host dies"))
    assert then == "online" or not site.leftovers()


@pytest.mark.slow
def test_a_host_that_shuts_down_falls_back_to_a_restart(site):
    site.db1.hold("migrate_to")
    site.db1.fail("migrate_to")
    site.three.run("pacemakerd --shutdown > /dev/null 2>&1 &", "ha-host1")
    site.until_shown("migrating")
    with pytest.raises(Refused, match="ha-host1, which is shutting down"):
        vm_move.cancel(site.here, ("db1",))
    site.db1.release("migrate_to")
    until(lambda: "ha-host1" not in site.three.powered(), "ha-host1 has not shut down")
    site.until_protected("db1", "ha-host2")
    log = site.three.run("cat /var/log/pacemaker/pacemaker.log", "ha-host2")
    assert "cannot stay: the test has made migrate_to fail" in log
    site.db1.went_through("migrating restarting failed")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("rule", "is_written"),
    [(location("db1", "ha-host1", "-INFINITY"), False), (location("db1", "ha-host2", "999"), True)],
    ids=["ban", "wish"],
)
def test_a_deployment_writes_no_ban_that_the_vm_cannot_obey(site, rule, is_written):
    site.db1.fail("migrate_to")
    stayed(site, site.background(site.deploy, constraints=[rule]), "the test has made")
    assert bool(site.cib().xpath("//*[@id=$id]", id=rule["id"])) is is_written
    site.three.release_all()
    site.deploy(constraints=[rule])
    site.move("db1", "ha-host2")
    assert (site.db1.starts(), site.leftovers()) == ([], [])


@pytest.mark.slow
@pytest.mark.parametrize("first", ["db1", "ap1"])
@pytest.mark.parametrize("arrives", ["before", "replanned", "after"])
def test_a_vm_that_belongs_with_it_is_not_restarted_either(site, first, arrives):
    site.start_ap1()
    pair = {"with_rsc": f"vm-{first}", "rsc": "vm-ap1" if first == "db1" else "vm-db1"}
    site.deploy(constraints=[{"kind": "colocation", "id": "together", "score": "INFINITY", **pair}])
    site.db1.fail("migrate_to")
    early, later = (site.db1, site.ap1) if arrives == "after" else (site.ap1, site.db1)
    early.hold("migrate_to")
    later.hold("migrate_to")
    command = site.background(site.maintenance, "ha-host1")
    early.until_begun("migrate_to")
    if arrives == "replanned":
        site.run(f"attrd_updater --name weather --update {first}")
        until(lambda: site.cib().xpath(f"//*[@name='weather'][@value='{first}']"), "no attribute")
    early.release("migrate_to")
    if arrives == "before":
        # If Pacemaker has planned again meanwhile, the agent has it probe in place of a stop.
        probed = "//*[@id='vm-ap1']/*[@operation='migrate_to'][@rc-code=1]"
        until(lambda: "stop ha-host1" in early.log() or site.cib().xpath(probed), "ap1 migrates")
    until(lambda: site.cib().xpath("//*[@operation='migrate_to'][@call-id > 0]"), "it goes on")
    later.release("migrate_to")
    assert FAILED in str(command.exception())
    site.until_protected("db1", "ha-host1")
    site.until_protected("ap1", "ha-host1")
    assert site.db1.starts() == site.ap1.starts() == []
    site.db1.went_through("migrating failed pinned unblocking")


@pytest.mark.slow
def test_a_vm_that_keeps_apart_does_not_flee_to_the_host_that_is_emptied(site):
    site.start_ap1()
    apart = {"kind": "colocation", "id": "apart", "rsc": "vm-ap1", "with_rsc": "vm-db1"}
    site.maintenance("ha-host3")
    site.move("ap1", "ha-host2")
    site.deploy(constraints=[apart | {"score": "-1000"}])
    before = site.ap1.log()
    site.maintenance("ha-host1")
    assert (site.ap1.log(), site.db1.hosts(), site.leftovers()) == (before, ["ha-host2"], [])
    site.db1.went_through("migrating arrived")


@pytest.mark.slow
def test_a_qemu_that_lingers_on_the_target_is_waited_for(site):
    move = held_move(site)
    (lingering := site.three.shared / "ha-host2/active/db1").touch()
    (site.three.shared / "ha-host1/active/db1").write_text("running (migration canceled)")
    site.db1.fail("migrate_to")
    site.db1.release("migrate_to")
    found = "//node_state[@uname='ha-host2']//*[@id='vm-db1']/*[@operation='monitor'][@rc-code=0]"
    until(lambda: site.cib().xpath(found + "[@interval=0]"), "the target is not probed")
    lingering.unlink()
    stayed(site, move, "the test has made", SEARCHED)


@pytest.mark.slow
def test_a_block_that_nobody_ends_holds_up_no_other_vm(site):
    site.db1.hold("migrate_to")
    site.run(BY_HAND)
    site.db1.until_begun("migrate_to")
    site.three.run("kill -KILL $(tail -1 /run/kvmha/vms/db1.migrating)", "ha-host1")
    site.db1.fail("migrate_to")
    site.db1.release("migrate_to")
    site.until_shown("blocked")
    assert vm_power.start(site.here, ("ap1",)).notes == ("ap1 runs on ha-host1",)
    site.run("crm_resource -r vm-db1 --clear; crm_resource --refresh --resource vm-db1")
    site.until_protected("db1", "ha-host1")
    assert site.db1.log() == TRIED_ONCE
    site.db1.went_through("migrating failed")


@pytest.mark.slow
def test_a_long_migration_gives_way_to_the_recovery_from_a_failed_one(site):
    site.start_ap1()
    site.ap1.hold("migrate_to")
    site.db1.hold("migrate_to")
    site.db1.fail("migrate_to")
    command = site.background(site.maintenance, "ha-host1")
    site.ap1.until_begun("migrate_to")
    site.db1.release("migrate_to")

    def shown():
        return pacemaker.status(site.runner)["transitions"].get("vm-db1", {}).get("state")

    until(lambda: shown() == "being checked after a failed migration", "db1 seems to be stopped")
    stayed(site, command, "the test has made")
    assert "it gave way" in str(command.exception())
    assert site.ap1.log() == TRIED_ONCE


@pytest.mark.slow
def test_a_host_without_its_storage_falls_back_to_a_restart(site):
    storage = site.cib().xpath("string(//*[@id='vm-db1']//*[@name='storage']/@value)").split()[0]
    lose = f"mkdir -p /run/kvmha/storage; echo lost {storage} > /run/kvmha/storage/unreachable"
    site.three.run(lose, "ha-host1")
    try:
        site.run("crm_resource -r vm-db1 --ban --node ha-host1")
        site.until_protected("db1", "ha-host2")
    finally:
        site.three.run("rm /run/kvmha/storage/unreachable", "ha-host1")
    assert site.db1.starts() == ["ha-host2"]
    site.db1.went_through("restarting failed")


@pytest.mark.slow
def test_a_guest_that_was_paused_for_the_hand_over_is_resumed(site):
    move = held_move(site)
    (state := site.three.shared / "ha-host1/active/db1").write_text("paused (migrating)")
    site.db1.fail("migrate_to")
    site.db1.release("migrate_to")
    stayed(site, move, "the test has made", SEARCHED)
    assert state.read_text() == "running (unpaused)\n"
