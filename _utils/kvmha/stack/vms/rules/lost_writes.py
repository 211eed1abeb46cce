"""Warnings about settings with which OCFS2 loses flushed writes. See ``desired_flushes``."""

from __future__ import annotations

from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.disks import disk_sources
from kvmha.stack.storage.ocfs2.desired_flushes import OPPOSITE
from kvmha.stack.vms.domain.desired_xml import encode

_ASYNCHRONOUS = "devices/disk[driver/@io != 'threads'][not(readonly or @device='cdrom')]"


def unsafe_options(spec: ClusterSpec) -> Iterator[Problem]:
    """Warn of each mount option that turns off one of kvmha's, where VMs have their disks."""
    paths = [source.path for source in disk_sources.sources(spec)]
    for index, filesystem in enumerate(spec.storage.filesystems):
        has_disks = any(path.startswith(f"{filesystem.mount}/") for path in paths)
        for option in OPPOSITE.values() if filesystem.type == "ocfs2" and has_disks else ():
            if option in filesystem.options.split(","):
                yield Problem(
                    f"storage.filesystems[{index}].options",
                    f"with {option}, the guests on {filesystem.name} can lose flushed writes",
                    f"remove {option}",
                    "OCFS2_LOSES_WRITES",
                )


def asynchronous_io(spec: ClusterSpec) -> Iterator[Problem]:
    """Warn of each disk on OCFS2 that QEMU writes with asynchronous I/O."""
    mounts = tuple(f"{it.mount}/" for it in spec.storage.filesystems if it.type == "ocfs2")
    for index, vm in enumerate(spec.vms):
        for element in encode(vm.domain).xpath(_ASYNCHRONOUS) if vm.domain else ():
            paths = element.xpath("source/@file") or [
                disk_sources.path_of(spec, vm, disk)
                for disk, target in disk_sources.targets(vm)
                if target in element.xpath("target/@dev")
            ]
            if paths and paths[0].startswith(mounts):
                mode = element.find("driver").get("io")
                yield Problem(
                    f"vms[{index}].domain",
                    f"with io: {mode} on OCFS2, {paths[0]} can lose flushed writes",
                    f"set the io of that disk's driver to threads, and restart {vm.name}",
                    "OCFS2_LOSES_WRITES",
                )
