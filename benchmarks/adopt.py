"""The copy of an adoption beside ``virsh blockcopy``, by turns on one libvirt."""

from __future__ import annotations

import os
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from statistics import median
from typing import Any

from benchmarks.figures import Target, table
from kvmha.core import files
from kvmha.core.runner import Runner
from kvmha.core.values import MIB
from kvmha.operations.vm.adoption.originals import Originals
from kvmha.operations.vm.adoption.transfer import Transfer
from kvmha.stack.pillar import load
from kvmha.stack.vms.files.tasks import tasks
from kvmha.stack.vms.files.tasks.record import ADOPTION
from kvmha.stack.vms.libvirt.client import Libvirt
from tests.support.real import libvirtd
from tests.support.real.two_libvirts import pillar_of

OURS, PEER = "kvmha", "virsh blockcopy"
_DOMAIN = """<domain type="qemu"><name>old1</name><memory unit="MiB">32</memory>
<os><type arch="x86_64">hvm</type></os><devices><disk type="file"><source file="{}"/>
<driver name="qemu" type="raw" cache="none"/><target dev="vda"/></disk></devices></domain>"""


@dataclass
class Measured:
    """The seconds of each run, by program."""

    seconds: dict[str, list[float]] = field(default_factory=dict)

    def to_dict(self) -> dict[str, Any]:
        """Return plain data for the JSON."""
        return dict(self.seconds)


def measure(results: Measured, data: int, runs: int, say: Callable[[str], None]) -> None:
    """Fill ``results``, for a running VM with ``data`` MiB on its disk."""
    with (
        tempfile.TemporaryDirectory() as top,
        libvirtd.private(Path(top), libvirtd.QEMU_CONF) as uri,
    ):
        virsh, disk, home = Libvirt(Runner(), uri), Path(top, "disk.raw"), Path(top, "store/old1")
        with files.replacing(disk) as stream:
            stream.writelines([os.urandom(MIB)] * data)
        for name, copy in [(PEER, _by_virsh), (OURS, _by_kvmha)] * runs:
            say(name)
            files.make_folder(home)
            virsh.run("define /dev/stdin; start old1", xml=_DOMAIN.format(disk))
            began = time.monotonic()
            copy(virsh, home)
            results.seconds.setdefault(name, []).append(time.monotonic() - began)
            virsh.run("destroy old1; undefine old1")
            files.remove_folder(home)
            files.rename(next(Path(top).glob("disk.raw*")), disk)


def _by_virsh(virsh: Libvirt, home: Path) -> None:
    options = ("--format", "qcow2", "--transient-job", "--wait", "--pivot")
    virsh.run("blockcopy", "old1", "vda", f"{home}/vda.qcow2", *options, timeout=3600)


def _by_kvmha(virsh: Libvirt, home: Path) -> None:
    originals = Originals(
        Runner(), load(pillar_of("/dev/disk/by-id/scsi-store", home.parent)), virsh.uri
    )
    with tasks.running(str(home), ADOPTION, "ha-host1", lambda _: None) as task:
        Transfer(Runner(), str(home), virsh.uri).run(originals, task)


def text(results: Measured) -> str:
    """Return the table, and the target."""
    found = results.seconds
    rows = [[name, *(f"{of(it):.1f}" for of in (median, min, max))] for name, it in found.items()]
    ratio = median(found[OURS]) / median(found[PEER]) if OURS in found else None
    target = Target(f"the copy, in times of {PEER}", 1.2, ratio)
    return "\n".join([table(["seconds", "median", "least", "most"], rows), "", target.line()])
