"""The evidence that a guest's serial log gives. The real watch: long/test_promises_live.py."""

from __future__ import annotations

import pytest

from tests.cluster.promises import Console, Disruptions, Incidents, boots_in

A, B = "gkknmcmb", "hkbmpoia"
STOPPED = "db1 stopped or rebooted unannounced"


def boot(letters, found, last):
    writes = "".join(f"{number:010} {letters}\n" for number in range(found + 1, last + 1))
    return f"boot kvmha {found:010} {letters}\n{writes}"


def broken(console, *pieces, is_running=True, **announced):
    incidents = Incidents()
    for piece in pieces:
        console.read(piece)
    console.report(incidents, is_running=is_running)
    return list(incidents.beyond(Disruptions(**announced)))


@pytest.fixture
def console():
    made = Console("db1")
    assert broken(made, boot(A, 0, 5), boot(A, 0, 9)[50:]) == []
    return made


def test_a_reboot_is_reported_once(console):
    assert broken(console, boot(B, 9, 10)) == [STOPPED]
    assert broken(console, boot(A, 0, 9) + boot(B, 9, 11)) == []


def test_a_stop_is_reported_and_the_start_after_it_is_not(console):
    assert broken(console, is_running=False) == [STOPPED]
    assert broken(console, boot(B, 9, 10)) == []


@pytest.mark.parametrize(("vms", "left"), [(["db1"], []), (["*"], []), (["web1"], [STOPPED])])
def test_an_announcement_covers_only_its_vms(console, vms, left):
    assert broken(console, boot(B, 9, 10), vms=vms) == left


def test_one_lost_write_is_seen_although_the_log_has_lost_it_too(console):
    log = boot(A, 0, 4) + "0000\0\0\0" + boot(B, 8, 12)
    lost = f"db1 lost acknowledged writes: boot {B} found 8 of 9"
    assert broken(console, log, vms=["*"]) == [lost]
    assert broken(console, log) == []


@pytest.mark.parametrize("is_known", [True, False])
def test_the_old_log_of_a_host_to_which_the_vm_returns_is_no_loss_of_writes(is_known):
    old = boot(B, 0, 3)
    console = Console("db1", boots_in(old) if is_known else ())
    assert bool(broken(console, boot(A, 3, 9), old + boot(A, 3, 11)[-40:])) != is_known


def test_a_revert_may_lose_writes(console):
    assert broken(console, boot(B, 2, 3), reverts=["db1"]) == []


@pytest.mark.parametrize("garbled", [f"0000350003 {A}", "0000000003 gkgkknmb"])
def test_a_garbled_line_is_neither_a_write_nor_a_boot(console, garbled):
    assert broken(console, boot(A, 0, 9).replace(f"0000000003 {A}", garbled)) == []
    assert console.latest.acknowledged == 9


@pytest.mark.parametrize(
    ("line", "sentence"),
    [(f"conflict kvmha 0000000010 {B}", "db1 ran twice"), ("journal damaged", "db1 lost")],
)
def test_the_guests_own_findings_count(console, line, sentence):
    (found,) = broken(console, f"{boot(A, 0, 9)}{line}\n")
    assert found.startswith(sentence)


def test_a_host_that_is_reset_twice_counts_twice():
    incidents = Incidents(resets=["ha-host2", "ha-host2"])
    assert not list(incidents.beyond(Disruptions(hosts=2)))
    assert list(incidents.beyond(Disruptions(hosts=1)))
