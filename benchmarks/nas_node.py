"""The node's side of the benchmark ``nas``: ``python -m benchmarks.nas_node DIRECTORY MIB``."""

from __future__ import annotations

import json
import os
import random
import subprocess
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path

import yaml

from benchmarks.forked import forked
from kvmha.core import files
from kvmha.core.runner import Runner
from kvmha.core.values import MIB
from kvmha.model.cluster import xml_path
from kvmha.operations.vm.restore.on_node import preview, restore
from kvmha.operations.vm.restore.survey import Request
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pillar import load
from kvmha.stack.vm_backup.take.take import back_up
from kvmha.stack.vms.domain.desired import Observed, desired_xml

JOBS = BACKUP, RESTORE = "backup", "restore"
OURS, PEER = "kvmha", "qemu-img convert"
_STORE, _VM = "/srv/vmstore", "measured"
_DISK = f"{_STORE}/{_VM}/disk.qcow2"


def main(directory: str, size: int) -> None:
    """Print a line of JSON for each job and tool. The disk is half full, and the VM is paused."""
    here, plain = _paused_vm(directory, size), f"{directory}/plain.qcow2"
    ways: dict[tuple[str, str], Callable[[], object]] = {
        (BACKUP, PEER): partial(_convert, f"-U -T none {_DISK}", plain),
        (BACKUP, OURS): partial(back_up, here, _VM, full=True),
        (RESTORE, PEER): partial(_convert, plain, f"{_STORE}/plain.qcow2"),
        (RESTORE, OURS): partial(_clone, here),
    }
    for (job, tool), act in ways.items():
        _shell(f"rm -f {_STORE}/plain.qcow2")
        _shell("sync; echo 1 >/proc/sys/vm/drop_caches; virsh version; qemu-img --version")
        print(json.dumps({"size": size, "job": job, "tool": tool} | _timed(job, act)), flush=True)
    _shell(f"virsh destroy {_VM}; qemu-img compare {_DISK} {_STORE}/clone/*.qcow2")
    _shell(f"rm -r {directory}/* {_STORE}/*; umount {_STORE}")


def _paused_vm(directory: str, size: int) -> NodeContext:
    """The VM is on an OCFS2 for one node, which needs no cluster."""
    document = yaml.safe_load(Path("pillar/examples/lab.sls").read_bytes())["kvmha"]
    disk = {"file": Path(_DISK).name, "size": f"{2 * size}MiB", "format": "qcow2"}
    document["vms"][0] |= {"name": _VM, "disks": [disk]}
    cluster = load(document | {"vm_backups": {"directory": directory}})
    device = cluster.storage.filesystems[0].device
    _shell(f"wipefs -a {device}; mkfs.ocfs2 -M local -C 1M -b 4k -J size=32M {device}")
    _shell(f"mount --mkdir {device} {_STORE}; mkdir {_STORE}/{_VM}")
    (vm,) = cluster.vms
    files.write(xml := xml_path(cluster, vm), desired_xml(cluster, vm, Observed()))
    files.write(data := f"{_STORE}/data", random.randbytes(MIB))
    writes = " ".join(f"-c 'write -s {data} {2 * at}M 16M'" for at in range(0, size, 16))
    _shell(f"qemu-img create -f qcow2 {_DISK} {2 * size}M; qemu-io {writes} {_DISK}")
    _shell(f"virsh create --paused {xml}")
    return NodeContext(Runner(), cluster, cluster.nodes[0].name)


def _convert(source: str, target: str) -> None:
    os.execvp("sh", ["sh", "-ec", f"qemu-img convert -O qcow2 {source} {target}; sync {target}"])


def _clone(here: NodeContext) -> None:
    request = Request(_VM, to="clone")
    restore(here, request, preview(here, request).plan.digest)


def _timed(job: str, act: Callable[[], object]) -> dict[str, float]:
    """``peak`` is the memory of the largest process, ``traffic`` that of the link, both in MiB."""
    before = _traffic()
    seconds, usage = forked(job, act)
    return {"seconds": seconds, "peak": usage.ru_maxrss / 1024, "traffic": _traffic() - before}


def _traffic() -> float:
    counters = Path("/sys/class/net/vec0/statistics").glob("?x_bytes")
    return sum(int(path.read_bytes()) for path in counters) / MIB


def _shell(script: str) -> None:
    subprocess.run(["sh", "-ec", script], check=True, stdout=subprocess.DEVNULL)


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]))
