"""Three real Pacemakers of each version carry the history from host to host."""
# ruff: noqa: F811 - the fixtures are imported

from __future__ import annotations

import itertools
import secrets

import pytest

from kvmha.stack.agents.state import HISTORY_NOTICE
from kvmha.stack.history.entry import Entry
from kvmha.stack.history.exchange import Exchange, take_from_master
from kvmha.stack.history.store import Store
from tests.support.real.cluster_of_three import HOSTS, until
from tests.support.real.commands_on_three import spec, three  # noqa: F401

pytestmark = pytest.mark.timeout(900)


def add(store, count):
    store.add(*(Entry(secrets.token_hex(), 1, "h", "backup", 'a "b"') for _ in range(count)))


def test_every_host_gets_every_entry_and_the_cib_gets_none(three, tmp_path):
    first, second, third = HOSTS
    stores, clock = {host: Store(tmp_path / host) for host in HOSTS}, itertools.count(step=20)
    sides = {host: Exchange(three.on(host), stores[host]) for host in HOSTS}

    def exchange(count, hosts=HOSTS):
        def is_complete():
            now = next(clock)
            for host in hosts:
                sides[host].step(host, now)
            return all(len([*stores[host].entries()]) == count for host in hosts)

        until(is_complete, f"not all have {count} entries")

    add(stores[first], 400), add(stores[third], 1)
    exchange(401)
    add(stores[second], 1), add(stores[third], 1)
    exchange(403, [second, third])  # the watcher of the first is stopped
    stores[first].remove(), add(stores[first], 1)  # and it is reinstalled
    exchange(404)

    add(master := Store(tmp_path / "master"), 3)
    take_from_master(three.on(first), stores[first], master.latest(2))  # no host can fill the gap
    exchange(406, [first, second])
    take_from_master(three.on(third), stores[third], master.latest(1))  # the others can
    exchange(406)
    assert HISTORY_NOTICE not in three.run("cibadmin --query")
