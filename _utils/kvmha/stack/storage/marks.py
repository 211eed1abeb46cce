"""Small files on the shared filesystems: do all nodes see what one wrote, and what was proven."""

from __future__ import annotations

import hashlib
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from kvmha.core import files, records, serialize
from kvmha.core.errors import KvmhaError
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.stack.history.failover_result import FailoverResult
from kvmha.stack.host import host
from kvmha.stack.storage import answers
from kvmha.stack.storage.answers import FOLDER

_LENGTH = 64 * 1024


def write(spec: ClusterSpec, node: str, token: str) -> dict[str, str]:
    """Write a file of ``node`` on every mounted filesystem of ``spec``.

    Its content follows from ``token``. Returns filesystem -> SHA-256 of what was written.
    """
    seed = hashlib.sha256(f"{token} {node}".encode()).digest()
    content = seed * (_LENGTH // len(seed))
    mounted = _mounted(spec)
    for mount in mounted.values():
        files.write(Path(mount, FOLDER, node), content)
    return dict.fromkeys(mounted, hashlib.sha256(content).hexdigest())


def read(spec: ClusterSpec) -> dict[str, dict[str, str]]:
    """Return filesystem -> node -> SHA-256 of the file that node wrote, as read here."""
    return {
        name: {
            node.name: host.fingerprint(str(Path(mount, FOLDER, node.name))) for node in spec.nodes
        }
        for name, mount in _mounted(spec).items()
    }


def write_proof(spec: ClusterSpec, vm: str, proof: dict[str, Any]) -> None:
    """Keep what was proven about ``vm`` beside it: it ends when that filesystem does.

    Raises KvmhaError when the filesystem is not mounted here.
    """
    path = _proofs(spec, [it for it in spec.vms if it.name == vm]).get(vm)
    if path is None:
        raise KvmhaError(f"the filesystem of {vm} is not mounted here")
    files.write(path, records.text_of(serialize.from_dict(FailoverResult, proof)))


def read_proofs(spec: ClusterSpec) -> dict[str, dict[str, Any]]:
    """Return vm -> what was proven about it; VMs without a proof are left out.

    Raises KvmhaError for a proof that is newer or damaged.
    """
    proofs = {}
    for vm, path in _proofs(spec, spec.vms).items():
        if proof := records.parse(FailoverResult, files.read(path), path):
            proofs[vm] = serialize.to_dict(proof)
    return proofs


def _proofs(spec: ClusterSpec, vms: Sequence[Vm]) -> dict[str, str]:
    """Return the path of the proof for each of ``vms`` whose filesystem is mounted here."""
    paths: dict[str, str] = {}
    for filesystem in spec.storage.filesystems:
        names = {vm.name: vm.first_name for vm in vms if spec.filesystem_of(vm) is filesystem}
        if names and filesystem.mount in host.mounts():
            answers.before_reading(spec, filesystem)
            paths |= {vm: f"{filesystem.mount}/{FOLDER}/failover-{names[vm]}.json" for vm in names}
    return paths


def _mounted(spec: ClusterSpec) -> dict[str, str]:
    """Return the filesystems that are mounted here; raise KvmhaError where one does not answer."""
    present = host.mounts()
    mounted = [fs for fs in spec.storage.filesystems if fs.mount in present]
    for filesystem in mounted:
        answers.before_reading(spec, filesystem)
    return {fs.name: fs.mount for fs in mounted}
