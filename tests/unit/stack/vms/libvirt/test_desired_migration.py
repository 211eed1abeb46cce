"""Whom a node's ssh trusts, and that it trusts nobody else."""

from __future__ import annotations

import pytest

from kvmha.core import marked_block
from kvmha.core.errors import KvmhaError
from kvmha.stack.pillar import load
from kvmha.stack.vms.libvirt import desired_migration
from kvmha.stack.vms.libvirt import format_openssh as openssh
from kvmha.stack.vms.libvirt.desired_migration import Identity, Observed

# Two keys made for this test; their private halves are gone.
ONE = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ0dRkbVxZxhEQbUTkSFTVKLcSIOWyI5n0JwAcWvmyZT"
TWO = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBqr1aMT0C2sD6mx3fCQ3sZQo5bEoYvNsVf3vF9Xz2nK"
BASE = {"vms[0].migrate": True}


@pytest.fixture(name="spec")
def moving_spec(example, changed):
    return load(changed(example("lab"), BASE))


def known(*names):
    return {name: Identity(TWO, (ONE,)) for name in names}


def applied(want, observed):
    """Return what is there after the plan was carried out."""
    texts = {
        name: marked_block.replace(text or "", lines)
        for name, text, lines in desired_migration.files(want, observed)
    }
    return Observed(want.key, texts["config"], texts["authorized_keys"], texts["known_hosts"])


def test_a_bare_node_makes_its_key_and_waits_for_the_others(spec):
    want = desired_migration.desired_trust(spec, "ha-host1", {})
    plan = desired_migration.plan(want, Observed())
    assert plan.changes[0].text() == "+ ssh:kvmha_migration = a new key pair"
    assert [change.address for change in plan.changes] == ["ssh:kvmha_migration", "ssh:config"]
    assert [note.partition(":")[0] for note in plan.notes] == ["ha-host2", "ha-host3"]


def test_other_nodes_come_in_from_their_own_addresses_alone(spec):
    want = desired_migration.desired_trust(
        spec, "ha-host1", known("ha-host1", "ha-host2", "ha-host3")
    )
    assert want.authorized["ha-host2"] == (
        'restrict,command="/usr/bin/virt-ssh-helper qemu:///system",from="192.168.56.102"'
        f" {TWO} kvmha-ha-host2"
    )
    assert "ha-host1" not in want.authorized
    assert want.known["ha-host3"] == (f"ha-host3,192.168.56.103 {ONE}",)


def test_what_was_written_leaves_nothing_to_change_and_the_rest_as_it_was(spec):
    observed = Observed(True, "Host *\n    Compression yes\n", f"{ONE} admin\n", None)
    want = desired_migration.desired_trust(spec, "ha-host1", known("ha-host2", "ha-host3"))
    after = applied(want, observed)
    assert desired_migration.plan(want, observed).changes
    assert desired_migration.plan(want, after).text() == ""
    assert after.authorized.startswith(f"{ONE} admin\n")
    assert after.config.startswith("Host *\n    Compression yes\n")


def test_nodes_go_on_trusting_each_other_while_the_pillar_brings_no_keys(spec):
    """After an upgrade it brings none before the next deployment, and VMs move all the same."""
    stands = applied(
        desired_migration.desired_trust(spec, "ha-host1", known("ha-host2")), Observed()
    )
    want = desired_migration.desired_trust(spec, "ha-host1", {})
    assert not desired_migration.plan(want, stands).changes
    assert applied(want, stands) == stands


def test_keys_that_opened_a_shell_open_libvirt_alone_after_an_upgrade(spec):
    want = desired_migration.desired_trust(spec, "ha-host1", {})
    now = desired_migration.desired_trust(spec, "ha-host1", known("ha-host2")).authorized[
        "ha-host2"
    ]
    old = f'restrict,from="192.168.56.102" {TWO} kvmha-ha-host2'
    observed = Observed(True, authorized=marked_block.replace(f"{ONE} admin\n", [old]))
    assert "ssh:authorized_keys" in [
        change.address for change in desired_migration.plan(want, observed).changes
    ]
    after = applied(want, observed)
    assert after.authorized == marked_block.replace(f"{ONE} admin\n", [now])


def test_plans_show_fingerprints(spec):
    want = desired_migration.desired_trust(spec, "ha-host1", known("ha-host2"))
    text = desired_migration.plan(want, Observed()).text()
    assert openssh.fingerprint(TWO) in text
    assert TWO.split(" ")[1] not in text


@pytest.mark.parametrize(
    "change", [{"vms[0].migrate": False}, {"libvirt.migration": {"transport": "tcp"}}]
)
def test_all_of_it_goes_when_nothing_moves_by_ssh(spec, example, changed, change):
    want = desired_migration.desired_trust(spec, "ha-host1", known("ha-host2"))
    stands = applied(want, Observed(authorized=f"{ONE} admin\n"))
    other = load(changed(example("lab"), BASE | change))
    none = desired_migration.desired_trust(other, "ha-host1", known("ha-host2"))
    plan = desired_migration.plan(none, stands)
    assert {change.action.value for change in plan.changes} == {"delete"}
    assert applied(none, stands).authorized == f"{ONE} admin\n"
    assert desired_migration.plan(none, Observed()).text() == ""


@pytest.mark.parametrize(
    "text",
    [
        "",
        "ssh-dss AAAA",
        "ssh-ed25519",
        f'{ONE}\ncommand="id" {TWO}',
        f'command="id" {ONE}',
        "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAA!",
        "ssh-ed25519 AAAA",
        "-----BEGIN OPENSSH PRIVATE KEY-----",
    ],
)
def test_what_is_no_public_key_is_refused(text):
    with pytest.raises(KvmhaError):
        openssh.public_key(text)
    with pytest.raises(KvmhaError, match="kvmha_ssh of ha-host2"):
        desired_migration.identities({"ha-host2": {"key": text}})


def test_a_comment_of_a_key_is_not_taken_along():
    assert openssh.public_key(f"{ONE} root@host, from=*\n") == ONE


@pytest.mark.parametrize("pillar", ["text", ["list"], None])
def test_a_pillar_of_another_shape_is_an_error_in_words(pillar):
    with pytest.raises(KvmhaError, match="kvmha_ssh of ha-host2: expected a mapping"):
        desired_migration.identities({"ha-host2": pillar})
