"""A migration beside another fault, on three Pacemakers of each version."""
# ruff: noqa: F811 - the fixtures are imported

from __future__ import annotations

import pytest

from kvmha.operations.vm.move import on_node as vm_move
from kvmha.stack.agents.state import HAS_UPLINK, NO_STARTS, NO_UPLINK
from kvmha.stack.resources.transition.outcome import MigrationFailed
from kvmha.stack.resources.uplink_watch import BONUS
from tests.contract.agents.test_migration_failures import ABORTED, BY_HAND, held_move, op_id, stayed
from tests.support.real.commands_on_three import site, spec, three  # noqa: F401

pytestmark = [pytest.mark.timeout(900), pytest.mark.slow]

UPLINK_RULE = f"""<rsc_location id="location-uplink-br0" rsc-pattern="^vm-(ap1|db1)$">
<rule id="bonus" score="{BONUS}">
<expression id="linked" attribute="{HAS_UPLINK}br0" operation="defined"/></rule></rsc_location>"""


def test_it_gives_way_to_the_restart_of_a_crashed_vm(site):
    monitor = op_id(site, "monitor").replace("db1", "ap1")
    site.run(f'cibadmin -M -X \'<op id="{monitor}" interval="2s"/>\'')
    site.start_ap1()
    move = held_move(site)
    site.ap1.crash()
    site.ap1.until_begun("start")
    stayed(site, move, "it gave way", ABORTED)


def test_it_ends_if_the_target_takes_no_memory(site):
    site.run(f'cibadmin -M -X \'<op id="{op_id(site, "migrate_to")}" timeout="200s"/>\'')
    site.db1.hold("first_byte")
    stayed(site, held_move(site), "it did not begin", ABORTED)


def test_it_does_not_begin_without_libvirt(site):
    site.db1.fail("libvirt")
    with pytest.raises(MigrationFailed, match="libvirt on ha-host1 does not respond"):
        site.move("db1", "ha-host2")
    site.until_protected("db1", "ha-host1")
    assert not site.db1.log()


def test_no_wish_moves_a_vm_to_a_sick_host(site):
    refusal = f"attrd_updater --name {NO_STARTS} --node ha-host2"
    try:
        site.run(f"{refusal} --update 1; {BY_HAND}")
        site.db1.went_through("failed pinned unblocking")
    finally:
        site.run(f"{refusal} --delete")
    site.until_protected("db1", "ha-host1")
    assert not site.db1.log()


def test_it_can_be_cancelled_without_libvirt(site):
    move = held_move(site)
    site.db1.fail("libvirt")
    site.background(vm_move.cancel, site.here, ("db1",))
    site.db1.went_through("aborting failed searching")
    site.three.release_all()
    stayed(site, move, "it was cancelled", "searching")


def test_a_vm_is_protected_again_when_run_has_space(site):
    fill = "mkdir -p $F; mount -t tmpfs -o size=4k full $F; ! cat /dev/zero > $F/filler"
    site.db1.fail("migrate_to")
    site.three.run(f"F=/run/kvmha/vms; {fill}", "ha-host1")
    try:
        move = site.background(site.move, "db1", "ha-host2")
        site.until_shown("blocked")
    finally:
        site.three.run("umount --lazy /run/kvmha/vms", "ha-host1")
    site.until_protected("db1", "ha-host1")
    assert "is full or read-only" in str(move.exception())
    site.db1.went_through("failed pinned unblocking recovered")


@pytest.mark.parametrize("was_pinned", [False, True])
def test_a_vm_without_its_uplink_restarts_elsewhere_if_it_cannot_migrate(site, was_pinned):
    """The test sets what UplinkWatch would."""
    site.run(f'cibadmin -M -X \'<op id="{op_id(site, "monitor")}" interval="2s"/>\'')
    site.run(f"cibadmin --create --scope constraints -X '{UPLINK_RULE}'")
    site.db1.fail("migrate_to")
    if was_pinned:
        site.run(BY_HAND)
        site.db1.went_through("pinned recovered")
        site.run("crm_resource -r vm-db1 --clear")
    verdict = f"attrd_updater --name {NO_UPLINK}br0 --node ha-host1 --private"
    bonus = f"attrd_updater --name {HAS_UPLINK}br0 --node ha-host2"
    report = "mkdir -p /run/kvmha/uplinks; echo 1,lost:br0 > /run/kvmha/uplinks/reports"
    site.three.run(f"{report}; {verdict} -U 1; {bonus} -U 1", "ha-host1")
    try:
        site.until_protected("db1", "ha-host2")
    finally:
        site.three.run(f"rm -r /run/kvmha/uplinks; {verdict} -D; {bonus} -D", "ha-host1")
    assert site.db1.starts() == ["ha-host2"]
    site.db1.went_through("unpinning restarting" if was_pinned else "restarting")
