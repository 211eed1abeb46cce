"""A guest with UEFI and a TPM migrates live, or the master says why it cannot. Needs no lab.

The state is shared, which takes swtpm 0.8: Debian 12 and 13 have 0.7, and show only the refusal.
"""

from __future__ import annotations

import re
from contextlib import contextmanager

import pytest

from kvmha.core.wait import eventually
from kvmha.stack.pillar import load
from kvmha.stack.vms.domain import desired as domain
from kvmha.stack.vms.domain import format as domain_format
from lab import firmware_guest
from tests.long.linked_hosts import linked, version
from tests.support.real.firmware_hosts import VIRSH

pytestmark = pytest.mark.timeout(1800)
CAN_SHARE = version("swtpm") >= (0, 8) and version("virsh") >= (11,)
needs_new_swtpm = pytest.mark.skipif(not CAN_SHARE, reason="needs swtpm 0.8 and libvirt 11")


@contextmanager
def hosts(**options):
    vm = {"name": "tpm1", "type": "qemu", "memory": "256MiB", "machine": "q35", "migrate": True}
    vm |= {"heartbeat": "serial", "disks": [{"file": "disk0.raw", "size": "1MiB"}]}
    with linked(vm, **options) as pair:
        boot = firmware_guest.boot()
        for part in ("kernel", "initrd"):  # where QEMU's user may read them
            pair.hosts[0].run(f"install -m 644 {boot[part]} {pair.site.store}")
            boot[part] = f"{pair.site.store}/{part}"
        no_keys = [{"name": "secure-boot", "enabled": "no"}]
        tpm = {"model": "tpm-crb", "backend": {"type": "emulator", "version": "2.0"}}
        vm["domain"] = {
            "os": boot | {"firmware": "efi", "firmware_features": no_keys},
            "devices": {"tpms": [tpm]},
        }
        yield pair


def says(pair, word, count=1):
    """Return the guest's line number ``count`` of those that begin with ``word``."""

    def lines():
        return re.findall(rf"{word} uefi=.*(?=\n)", pair.console())

    eventually(lambda: "" if len(lines()) >= count else pair.console()[-999:] or "...", timeout=600)
    print(lines()[count - 1])
    return lines()[count - 1]


def send(pair, word):
    pair.hosts[0].run(f"printf {word} | dd of={pair.folder}/disk0.raw conv=notrunc,fsync")


def libvirt_refuses(pair, words):
    to = "qemu+tcp://ha-host2/system"
    print(printed := pair.hosts[0].run(f"! {VIRSH} migrate --live tpm1 {to} 2>&1"))
    assert re.search(words, printed)


@needs_new_swtpm
def test_the_guest_reads_its_variable_and_its_secret_after_a_live_migration():
    with hosts() as pair:
        pair.deploy()
        pair.hosts[0].act("start", "tpm1")
        says(pair, "found")
        send(pair, "one")
        assert says(pair, "stored") == "stored uefi=one tpm=one"
        assert pair.objections() == ""
        pair.migrate()
        assert not pair.hosts[0].process("(qemu-system|swtpm)")
        send(pair, "read")
        assert says(pair, "read") == "read uefi=one tpm=one"
        send(pair, "two")
        assert says(pair, "stored", 2) == "stored uefi=two tpm=two"
        assert pair.console().count("found uefi") == 1, "it has restarted"

        pair.hosts[1].act("stop", "tpm1")
        pair.hosts[0].act("start", "tpm1")
        assert says(pair, "found", 2) == "found uefi=two tpm=two"


@pytest.mark.skipif(version("swtpm") >= (0, 8), reason="needs swtpm 0.7")
def test_an_old_swtpm_is_refused_with_the_reason():
    with hosts() as pair:
        pair.deploy()
        pair.hosts[0].act("start", "tpm1")
        (reason,) = pair.objections().splitlines()
        assert "a TPM with its state on shared storage needs swtpm 0.8, not 0.7" in reason
        if version("virsh") >= (11,):
            libvirt_refuses(pair, "swtpm does not support migration with shared storage")


@needs_new_swtpm
def test_another_user_id_of_swtpm_is_refused():
    with hosts(swtpm_ids=(64201, 64202)) as pair:
        pair.deploy()
        pair.hosts[0].act("start", "tpm1")
        (reason,) = pair.objections().splitlines()
        assert "swtpm has the user id 64201 there and 64202 here" in reason
        libvirt_refuses(pair, "load of migration failed")


@needs_new_swtpm
def test_a_tpm_that_was_moved_under_the_guest_is_refused_until_the_next_start():
    with hosts() as pair:
        spec, first = load(pair.pillar), pair.hosts[0]
        root = domain.build(spec, spec.vms[0])  # leaves the state where libvirt keeps it
        root.remove(root.find("metadata"))
        # Unless it is asked for variables, libvirt selects Debian's firmware for AMD SEV.
        domain_format.add(root.find("os"), "loader", stateless="no")
        (pair.site.folder / "tpm1.xml").write_text(domain_format.render(root))
        first.run(
            f"mkdir {pair.folder}; truncate -s 1M {pair.folder}/disk0.raw; "
            f"install -m 600 {pair.site.folder}/tpm1.xml {pair.folder}"
        )
        first.act("start", "tpm1")
        says(pair, "found")
        pair.deploy()
        (reason,) = pair.objections().splitlines()
        assert "its TPM state was moved while it runs (hint: salt-run kvmha.restart_vm" in reason
        libvirt_refuses(pair, "swtpm does not support migration with shared storage")

        first.act("stop", "tpm1")
        first.act("start", "tpm1")
        assert pair.objections() == ""
        pair.migrate()
