"""What earlier migrations and jobs have left in the CIB harms no VM, on three Pacemakers."""
# ruff: noqa: F811 - the fixtures are imported

from __future__ import annotations

import time

import pytest

from kvmha.core import xml_text
from kvmha.core.errors import KvmhaError
from kvmha.core.wait import pause
from kvmha.stack.resources.transition import steering
from kvmha.stack.resources.transition.outcome import MigrationFailed
from tests.contract.agents import test_migration_failures as failures
from tests.support.real.cluster_of_three import until
from tests.support.real.commands_on_three import site, spec, three  # noqa: F401

pytestmark = pytest.mark.timeout(900)


@pytest.mark.slow
def test_earlier_migrations_on_the_same_way_do_not_confuse_pacemaker(site):
    for host in ("ha-host2", "ha-host1", "ha-host2", "ha-host1"):
        site.move("db1", host)
    site.db1.fail("migrate_to")
    with pytest.raises(MigrationFailed):
        site.move("db1", "ha-host2")
    site.three.release_all()
    for host in ("ha-host3", "ha-host1"):
        site.move("db1", host)
    failures.test_a_new_choice_of_pacemaker_does_not_restart_a_migrating_vm(site)


@pytest.mark.slow
def test_a_failure_from_before_an_upgrade_blocks_nothing(site):
    change = f'cibadmin -M -X \'<op id="{failures.op_id(site, "migrate_to")}" on-fail="%s"/>\''
    site.run(change % "restart")
    site.db1.fail("migrate_to")
    with pytest.raises(KvmhaError, match="db1 was restarted"):
        site.move("db1", "ha-host2")
    site.three.release_all()
    site.run(change % "block")
    until(site.db1.starts, "db1 has not started")
    (restarted,) = site.db1.starts()  # on any host: the command has stopped steering it
    site.until_protected("db1", restarted)
    for host in ("ha-host1", "ha-host2", "ha-host1")[restarted == "ha-host1" :]:
        site.move("db1", host)
    assert site.db1.starts() == [restarted]


@pytest.mark.slow
def test_the_target_of_a_killed_job_draws_no_vm_back_after_a_failure(site):
    steering.send(root := site.cib(), {"vm-db1": "ha-host1"}, time.time() + 3600)
    (rule,) = steering.leftovers(root, "vm-db1")
    site.run(f"cibadmin --create --scope constraints -X '{xml_text.text_of(rule)}'")
    site.db1.fail("start", "ha-host1")
    site.db1.crash()
    site.run("crm_resource --fail --resource vm-db1 --node ha-host1")
    site.until_protected("db1", "ha-host2")
    assert not steering.leftovers(site.cib(), "vm-db1")


def migrate_beside_a_start(site):
    """After earlier migrations, begin one of db1 and a start of ap1, and hold both."""
    for host in ("ha-host2", "ha-host1", "ha-host2", "ha-host1"):
        site.move("db1", host)
    site.ap1.hold("start")
    site.db1.hold("migrate_to")
    site.run("crm_attribute --name maintenance-mode --update true")  # both in one transition
    site.three.set_role("ap1", "Started")
    site.run(f"{failures.BY_HAND}; crm_attribute --name maintenance-mode --delete")
    site.until_shown("starting")
    site.until_shown("migrating")


@pytest.mark.slow
def test_a_vm_is_pinned_to_its_target_while_their_deletion_waits(site):
    """Else the source's fencing, here as DLM asks for it, erases all that tells where it runs."""
    site.three.elect("ha-host3")
    site.run("crm_resource -r vm-ap1 --move --node ha-host3")
    migrate_beside_a_start(site)
    wish = '<rsc_location id="cli-prefer-vm-db1" node="ha-host3" score="999"/>'
    site.run(f"cibadmin -M -X '{wish}'")
    site.db1.release("migrate_to")
    site.db1.went_through("pinning waiting")
    site.run("stonith_admin --reboot ha-host1")
    site.ap1.release("start")
    assert site.db1.until_begun("start") == "ha-host2"
    site.until_protected("db1", "ha-host2")


@pytest.mark.slow
def test_a_start_that_outlasts_the_migration_is_not_forgotten_either(site):
    site.run(f'cibadmin -M -X \'<op id="{failures.op_id(site, "migrate_to")}" timeout="45s"/>\'')
    migrate_beside_a_start(site)
    site.db1.fail("migrate_to")
    deletions = site.db1.journal().count("deleting earlier")
    site.db1.release("migrate_to")
    site.db1.went_through("waiting failed")
    assert site.db1.journal().count("deleting earlier") == deletions
    site.ap1.release("start")
    site.until_protected("db1", "ha-host1")
    assert (site.db1.starts(), len(site.ap1.starts())) == ([], 1)


@pytest.mark.slow
def test_their_deletion_makes_pacemaker_forget_no_start(site):
    migrate_beside_a_start(site)
    site.db1.fail("migrate_to")
    start = "//*[@id='vm-ap1']/*[@op-status='-1']/@transition-key"
    first = site.cib().xpath(start)
    site.three.weaken_dc()
    site.db1.release("migrate_to")
    pause(10)  # in which an election would end
    assert site.cib().xpath(start) == first
    site.ap1.release("start")
    failures.until_pinned(site)
    site.until_protected("db1", "ha-host1")
    assert (site.db1.starts(), len(site.ap1.starts())) == ([], 1)


@pytest.mark.slow
def test_a_guest_that_a_killed_job_holds_does_not_leave_its_hold_behind(site):
    hold = "/run/kvmha/stalled/.db1.held"
    site.three.run(f"mkdir -p /run/kvmha/stalled; echo held > {hold}", "ha-host1")
    (site.three.shared / "ha-host1/active/db1").write_text("paused (I/O error)")
    try:
        with pytest.raises(MigrationFailed, match="an unfinished job"):
            site.move("db1", "ha-host2")
        site.until_protected("db1", "ha-host1")
    finally:
        site.three.run(f"rm -f {hold}", "ha-host1")
    assert not site.db1.log()
