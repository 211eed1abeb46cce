"""QEMU is found under each of its names; a shell with such a name stands in for it."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from kvmha.stack.vms.libvirt.processes import qemus


@pytest.mark.parametrize(
    ("name", "is_qemu"),
    [
        ("qemu-system-x86_64", True),
        ("qemu-kvm", True),
        ("kvm", True),
        ("qemu:web1", True),
        ("qemu-img", False),
    ],
)
def test_names(tmp_path, name, is_qemu):
    (tmp_path / name).symlink_to("/bin/sh")
    argv = [tmp_path / name, "-c", "echo; read line"]
    with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        process.stdout.readline()
        assert (Path("/proc", str(process.pid)) in qemus()) is is_qemu
