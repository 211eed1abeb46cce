"""What the installed kernel modules say about a reboot, and about DLM over TCP."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.stack.host import kernel
from tests.support.real import disks

RUNNING = "5.14.21-150500.55.7-default"
# The messages of dlm_tcp_listen_validate in fs/dlm/lowcomms.c, before and after the change.
REFUSES = "\0dlm: TCP protocol can't handle multi-homed hosts, try SCTP\n"
ACCEPTS = "\0dlm: Detect multi-homed hosts but use only the first IP address.\n"


@pytest.fixture(autouse=True)
def _running(monkeypatch):
    run_kernel(monkeypatch, RUNNING)


def run_kernel(monkeypatch, release: str) -> None:
    name = os.uname_result(("Linux", "host", release, "1", "x86_64"))
    monkeypatch.setattr(os, "uname", lambda: name)


def write(path: Path, text: str) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    return path


def install(root: Path, release: str, file: str = "dlm.ko") -> Path:
    folder = root / "lib/modules" / release
    write(folder / "modules.dep", f"kernel/fs/dlm/{file}: kernel/fs/configfs/configfs.ko\n")
    return folder / "kernel/fs/dlm/dlm.ko"


def test_a_module_of_a_newer_kernel_asks_for_a_reboot(tmp_path):
    install(tmp_path, "5.14.21-150500.53-default")
    kernel.refuse_until_reboot(["dlm"], tmp_path)  # booting an older kernel is no cure
    install(tmp_path, "5.14.21-150500.55.100-default")
    with pytest.raises(KvmhaError, match=rf"55\.100-default, but this host runs {RUNNING}.*reboot"):
        kernel.load(Runner(), ["dlm"], tmp_path)
    install(tmp_path, RUNNING)
    kernel.refuse_until_reboot(["dlm"], tmp_path)


def test_a_loaded_module_needs_no_reboot(tmp_path):
    install(tmp_path, "6.4.0-150600.21-default")
    (tmp_path / "sys/module/dlm").mkdir(parents=True)
    kernel.refuse_until_reboot(["dlm"], tmp_path)


@pytest.mark.parametrize("message", [REFUSES, ACCEPTS], ids=["old", "backport"])
@pytest.mark.parametrize(
    ("packer", "suffix"), [("true", ""), ("gzip", ".gz"), ("xz", ".xz"), ("zstd", ".zst")]
)
def test_a_backport_is_found_in_the_module(message, packer, suffix, tmp_path):
    disks.run(packer, str(write(install(tmp_path, RUNNING, f"dlm.ko{suffix}"), message)))
    assert kernel.dlm_tcp_takes_links(Runner(), tmp_path) is (message == ACCEPTS)


@pytest.mark.parametrize(("release", "can"), [("6.4.0-150600.21-default", False), ("6.15.0", True)])
def test_without_the_module_the_version_decides(release, can, tmp_path, monkeypatch):
    run_kernel(monkeypatch, release)
    assert kernel.dlm_tcp_takes_links(Runner(), tmp_path) is can


@pytest.mark.parametrize(("protocol", "links", "can"), [(0, 2, True), (0, 1, False), (1, 2, False)])
def test_a_dlm_that_runs_over_tcp_with_two_addresses_can(protocol, links, can, tmp_path):
    cluster = tmp_path / "sys/kernel/config/dlm/cluster"
    write(cluster / "protocol", f"{protocol}\n")
    write(cluster / "comms/1/local", "1\n")
    write(cluster / "comms/1/addr_list", "".join(f"\t192.0.{n}.1\n" for n in range(links)))
    assert not kernel.dlm_tcp_takes_links(Runner(), tmp_path)  # it listens from the first lockspace
    (tmp_path / "sys/kernel/dlm/vmstore").mkdir(parents=True)
    assert kernel.dlm_tcp_takes_links(Runner(), tmp_path) is can
