from __future__ import annotations

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.stack.disks import reservations
from kvmha.unattended.network_wait.fast_failover import keys
from tests.unit.unattended.network_wait.fast_failover.standin_array import Array, settings

OWN, OTHER = settings().own_key, settings().key(2)
PEER = "/dev/data.9"


@pytest.fixture
def array(tmp_path, monkeypatch):
    monkeypatch.setattr(keys, "_REGISTERED", tmp_path / "registered")
    return Array(tmp_path, monkeypatch)


def registered(array, hold=60.0, withdraw=lambda: None):
    keeper, lun = keys.Keys(settings(), hold, withdraw), array.lun("data", 1, 2)
    keeper.keep(lun)
    return keeper, lun, array.units["data"]


def reserve():
    reservations.register(PEER, OTHER)
    reservations.reserve(PEER, OTHER)


def fence():
    reserve()
    reservations.preempt(PEER, OTHER, OWN)


def test_a_boot_replaces_the_keys_of_the_last_one_and_a_second_look_changes_nothing(array):
    reservations.register("/dev/data.7", OWN)
    keeper, lun, unit = registered(array)
    assert unit.keys == {"/dev/data.1": OWN, "/dev/data.2": OWN} and not unit.reservation
    generation = unit.generation
    keeper.keep(lun)
    assert unit.generation == generation


def test_keys_that_the_array_has_forgotten_return(array):
    keeper, lun, unit = registered(array)
    unit.keys.clear()
    keeper.keep(lun)
    assert list(unit.keys.values()) == [OWN, OWN]


def test_a_new_path_gets_its_key_under_a_reservation(array):
    keeper, _, unit = registered(array)
    reserve()
    keeper.keep(array.lun("data", 1, 2, 3))
    assert unit.can_write("/dev/data.3") and unit.reservation


def test_a_fenced_host_stays_out_even_with_a_restarted_service(array):
    _, lun, unit = registered(array)
    fence()
    with pytest.raises(keys.ShutOut):
        keys.Keys(settings(), 60.0, lambda: None).keep(lun)
    assert not unit.can_write("/dev/data.1")


def test_a_fencing_just_before_the_withdrawal_is_seen(array):
    keeper, _, unit = registered(array, withdraw=fence)
    with pytest.raises(keys.ShutOut):
        keeper.keep(array.lun("data", 1, 2, 3))
    assert not unit.can_write("/dev/data.3")


@pytest.mark.parametrize(("hold", "stands"), [(60.0, True), (0.0, False)])
def test_a_reservation_is_released_after_its_time(array, hold, stands):
    keeper, lun, unit = registered(array, hold)
    reserve()
    keeper.keep(lun)
    assert bool(unit.reservation) == stands and len(unit.keys) == 3


def test_another_fencing_postpones_the_release(array):
    keeper, lun, unit = registered(array, withdraw=lambda: reservations.renew(PEER, OTHER))
    reserve()
    keeper.keep(lun)
    keeper.reserved["data"] = unit.generation, float("-inf")
    keeper.keep(lun)
    assert unit.reservation


def test_a_lun_of_another_program_is_left_alone(array):
    reservations.register(PEER, 42)
    with pytest.raises(KvmhaError, match="another program"):
        registered(array)
    assert array.units["data"].keys == {PEER: 42}
