"""A console's key beside the keys for migrations, and a node's answer to it."""

from __future__ import annotations

import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from kvmha.core import marked_block
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.operations.vm.console.link import new_key, ssh_words
from kvmha.operations.vm.console.on_node_access import Access
from kvmha.stack.vms.libvirt import desired_migration
from kvmha.stack.vms.libvirt.desired_migration import DesiredTrust
from kvmha.stack.vms.libvirt.format_openssh import for_console
from kvmha.stack.vms.libvirt.openssh import Ssh

TRUST = DesiredTrust(authorized={"ha-host2": "a line for migrations"})


@pytest.fixture(scope="module")
def key():
    with new_key() as made:
        yield made


@pytest.fixture
def ssh(tmp_path, monkeypatch):
    monkeypatch.setattr(desired_migration, "KNOWN_HOSTS", str(tmp_path / "known_hosts"))
    (tmp_path / ".ssh").mkdir()
    return Ssh(Runner(), home=str(tmp_path))


def line(key, vm="web1"):
    return for_console(key.public, ["relay", vm], int(time.time()) + 120)


@pytest.mark.parametrize("text", [None, "", "no newline", f"{marked_block.BEGIN}\nno end mark\n"])
def test_the_plan_for_migrations_stays_the_same(ssh, key, tmp_path, text):
    if text is not None:
        (tmp_path / ".ssh/authorized_keys").write_text(text)
    before = desired_migration.plan(TRUST, ssh.observe())
    ssh.admit(line(key))
    after = desired_migration.plan(TRUST, ssh.observe())
    assert (after.changes, after.base) == (before.changes, before.base)


def test_writers_at_the_same_time_lose_no_line(ssh, key, tmp_path):
    observed, lines = ssh.observe(), [line(key, f"web{number}") for number in range(20)]
    with ThreadPoolExecutor(8) as pool:
        added = pool.map(ssh.admit, lines)
        ssh.apply(TRUST, observed, desired_migration.plan(TRUST, observed))
        list(added)
    text = (tmp_path / ".ssh/authorized_keys").read_text()
    assert {*lines, "a line for migrations"} <= {*text.splitlines()}


@pytest.mark.parametrize("word", ['a"b', "a\nb", "a\\"])
def test_a_word_cannot_leave_the_forced_command(key, word):
    with pytest.raises(KvmhaError, match="cannot be given"):
        line(key, word)


@pytest.mark.parametrize(
    "login", [("root", "-oProxyCommand=x"), ("a b", "::1"), ("root", "::1%$x")]
)
def test_a_node_cannot_give_ssh_other_arguments(key, login):
    with pytest.raises(KvmhaError, match="invalid response"):
        ssh_words(key, Access(*login, ()))
