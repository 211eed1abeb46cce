"""The agent keeps the state of real OVMF and swtpm.

tests/long/test_firmware_follows.py asks a guest.
"""

from __future__ import annotations

import shlex
import tempfile
import uuid
from contextlib import contextmanager
from pathlib import Path

import pytest

from kvmha.stack.vms.domain.desired_firmware import STORES, TPMS
from tests.support.real import disks, firmware_hosts
from tests.support.real.firmware_hosts import VIRSH, until

pytestmark = pytest.mark.timeout(900)
UUID = "0b7c1c52-6f0e-4a51-9d3a-5f1e2c7a8b90"
# No disk and no guest.
DOMAIN = """<domain type="qemu">
  <name>{name}</name>
  <uuid>{uuid}</uuid>
  <memory unit="MiB">64</memory>
  <os firmware="efi"><type machine="q35">hvm</type>{nvram}</os>
  <features><acpi/></features>
  <devices><tpm><backend type="emulator" version="2.0" {persistent}/></tpm></devices>
</domain>
"""
NOW = {"shutdown_timeout": 0}


@pytest.fixture(scope="module")
def array():
    """Yield the filesystem that has the file of the host's disk, which hangs while it is frozen."""
    with tempfile.TemporaryDirectory(prefix="array-") as name:
        Path(name).chmod(0o755)
        disk, point = disks.sparse(Path(name, "disk"), 1024 * disks.MIB), Path(name, "mounted")
        disks.ext4(disk)
        with disks.mounted(disk, point, "-o", "loop", lazy=True):  # the host may still be ending
            yield point


@pytest.fixture(scope="module", name="host")
def one_host(array):
    with firmware_hosts.site(below=array) as site, firmware_hosts.host(site, 1) as host:
        yield host


def write_xml(host, name, *, in_folder):
    folder = host.site.store / name
    nvram = f"<nvram>{folder}/{name}_VARS.fd</nvram>" if in_folder else ""
    persistent = 'persistent_state="yes"' if in_folder else ""
    text = DOMAIN.format(name=name, uuid=UUID, nvram=nvram, persistent=persistent)
    host.run(f"mkdir -p {folder}; echo '{text}' > {folder}/{name}.xml")
    return folder


def test_libvirt_sets_a_new_tpm_up_and_cannot_delete_it(host):
    folder = write_xml(host, "new1", in_folder=True)
    host.act("start", "new1")
    host.act("stop", "new1", **NOW)
    host.run(f"grep -q swtpm-localca {folder}/tpm/tpm2/tpm2-00.permall")  # its certificates
    assert host.run(f"find {STORES} {TPMS} -type f") == ""

    host.run(f"{VIRSH} define {folder}/new1.xml; {VIRSH} undefine --keep-nvram --tpm new1")
    host.run(f"test ! -e {TPMS}/{UUID}")
    host.run(f"test -s {folder}/tpm/tpm2/tpm2-00.permall; test -s {folder}/new1_VARS.fd")


@pytest.mark.slow
def test_a_stop_ends_while_the_filesystem_hangs_and_the_state_arrives_later(host):
    folder = write_xml(host, "old1", in_folder=False)
    host.run(f"{VIRSH} create --paused {folder}/old1.xml")
    write_xml(host, "old1", in_folder=True)
    host.act("monitor", "old1")
    until(host, f"test -L {TPMS}/{UUID}/tpm2 -a ! -e {TPMS}/{UUID}/tpm2.moved")
    host.run(f"printf last >> {STORES}/old1_VARS.fd")

    host.run(f"fsfreeze --freeze {host.site.store}")
    try:
        host.act("monitor", "old1")
        host.act("stop", "old1", **NOW)
        assert host.process("qemu-system") == host.process("swtpm") == ""
    finally:
        host.run(f"fsfreeze --unfreeze {host.site.store}")
    until(host, f"tail -c 4 {folder}/found/current.nvram | grep -q last")
    host.run(f"test -s {folder}/tpm/tpm2/tpm2-00.permall")


@pytest.mark.slow
def test_the_last_variables_are_kept_though_they_have_the_time_of_the_copy(host):
    """That is so for a second on SLES 15, whose bash compares no fractions."""
    folder = write_xml(host, "old2", in_folder=False)
    store, copy = f"{STORES}/old2_VARS.fd", f"{folder}/found/current.nvram"
    host.run(f"{VIRSH} create --paused {folder}/old2.xml")
    write_xml(host, "old2", in_folder=True)
    host.act("monitor", "old2")
    until(host, f"test -e {copy} -a -L {TPMS}/{UUID}/tpm2 -a ! -e {TPMS}/{UUID}/tpm2.moved")

    host.run(f"{VIRSH} destroy old2; printf last >> {store}; touch --reference {copy} {store}")
    host.act("stop", "old2", **NOW)
    until(host, f"test ! -e {store}")
    assert "last" in host.run(f"tail -c 4 {copy} | cat -v")


@pytest.fixture
def flushing(host):
    """Yield the folder of the VM ``run1``, which runs, and writes nothing by itself."""
    folder = write_xml(host, "run1", in_folder=True)
    host.act("start", "run1")
    host.run(f"{VIRSH} suspend run1")
    host.act("monitor", "run1")
    has_flushers(host, 1)
    yield folder
    host.act("stop", "run1", **NOW)
    has_flushers(host, 0)


def has_flushers(host, count):
    pattern = f"^[^ ]*bash {host.site.folder}/.* flush-state run1"
    until(host, f"test $(pgrep --count --full '{pattern}') = {count}", timeout=120)


@contextmanager
def stand_in(host, program, script):
    """Let the shell's ``script`` take the place of a program on this host."""
    file = f"/run/{uuid.uuid4().hex}"
    host.run(f"printf '#!/bin/sh\\n%s\\n' {shlex.quote(script)} > {file}; chmod +x {file}")
    host.run(f"mount --bind {file} /usr/bin/{program}")
    try:
        yield
    finally:
        host.run(f"umount --lazy /usr/bin/{program}")


def write(host, folder, kind):
    """Change the state of this ``kind`` as QEMU or swtpm does; return the new word in it."""
    word, tpm = uuid.uuid4().hex, f"{folder}/tpm/tpm2"
    how = {
        "uefi": f"dd of={folder}/run1_VARS.fd conv=notrunc status=none",
        "tpm": f"cat > {tpm}/TMP; mv {tpm}/TMP {tpm}/tpm2-00.unread",
    }
    host.run(f"printf {word} | {how[kind]}")
    return word


def reaches_the_disk(host, word):
    until(host, f"grep -qaF {word} {host.site.folder}/disk", timeout=15)  # the kernel: 30 s


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["uefi", "tpm"])
def test_what_a_running_vm_writes_reaches_the_disk_before_the_kernel_writes(host, flushing, kind):
    host.run(f"sync --file-system {flushing}")
    reaches_the_disk(host, write(host, flushing, kind))


@pytest.mark.slow
def test_a_flush_that_fails_once_is_logged_and_repeated_but_a_renamed_file_is_no_error(
    host, flushing
):
    """A stand-in for ``sync`` gives the answers: the first is a real one, the second made up."""
    renamed = host.run("LC_ALL=C sync /run/renamed 2>&1 || true").strip()
    answers = [renamed, "sync: error syncing 'file': Input/output error"]
    host.run(f"printf '%s\\n' {shlex.join(answers)} > /run/answers; cp /usr/bin/sync /run/sync")
    failing = """test -s /run/answers || exec /run/sync "$@"
        head -n 1 /run/answers >&2; sed -i 1d /run/answers; exit 1"""
    with (
        stand_in(host, "logger", 'echo "$*" >> /run/logged'),
        stand_in(host, "sync", failing),
    ):
        word = write(host, flushing, "uefi")
        until(host, "test -s /run/logged -a ! -s /run/answers", timeout=120)
        reaches_the_disk(host, word)
    (logged,) = host.run("cat /run/logged").splitlines()
    assert f"of run1, and goes on trying: {answers[1]} (hint: " in logged


@pytest.mark.slow
def test_a_disk_that_hangs_delays_no_monitor_and_gets_the_state_when_it_is_back(
    host, flushing, array
):
    """The flush hangs at its first file, and is past what is written there meanwhile."""
    first, word = flushing / "tpm/tpm2/first", uuid.uuid4().hex
    host.run(f"echo > {first}; sync --file-system {first}")  # a new file would wait for the disk
    disks.run("fsfreeze", "--freeze", str(array))
    try:
        write(host, flushing, "uefi")
        until(host, "pgrep --exact --runstates D sync > /dev/null", timeout=120)
        host.act("monitor", "run1")
        host.run(f"printf {word} | dd of={first} conv=notrunc status=none")
        host.run(f"touch {first.parent}")  # as swtpm's renaming does
    finally:
        disks.run("fsfreeze", "--unfreeze", str(array))
    reaches_the_disk(host, word)


@pytest.mark.slow
def test_a_flush_that_hangs_delays_no_stop_and_stays_one_process(host, flushing):
    with stand_in(host, "sync", "echo $$ >> /run/hanging; exec sleep infinity"):
        write(host, flushing, "uefi")
        until(host, "test -s /run/hanging")
        host.act("monitor", "run1")
        host.act("stop", "run1", **NOW)
    (hanging,) = host.run("cat /run/hanging").split()
    host.run(f"kill {hanging}")
