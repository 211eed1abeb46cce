"""A host's part in growing a physical volume or a mounted filesystem."""

from __future__ import annotations

import os

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import DEPLOY
from kvmha.core.wait import eventually
from kvmha.model.storage import Filesystem
from kvmha.stack.node_calls import NodeContext, acts, looks
from kvmha.stack.storage import storage
from kvmha.stack.storage.growth import layers as growth_layers
from kvmha.stack.storage.growth.desired import PHYSICAL_VOLUME, Layer
from kvmha.stack.storage.lvm import lvm

_LONGEST = 3600.0  # seconds
_WRITEBACK = 120.0  # seconds: GFS2's new size shows only once its journal is written back


@looks
def layers(here: NodeContext) -> list[Layer]:
    """Return the physical volumes and filesystems, with the sizes that the kernel has now."""
    return growth_layers.observe(here.runner, here.cluster)


@acts
def grow(here: NodeContext, layer: Layer) -> None:
    """Grow a physical volume or filesystem; raise KvmhaError if it has changed since the plan."""
    if layer not in layers(here):
        raise KvmhaError(f"{layer.title} has changed meanwhile", hint=f"{DEPLOY} again")
    if layer.kind == PHYSICAL_VOLUME:
        lvm.resize_physical_volume(here.runner, here.cluster, layer.group, layer.device)
        return
    command = _command(here, storage.filesystem(here.cluster, layer.name), layer.possible)
    hint = f"see the kernel log of {here.node}; {DEPLOY} continues"
    done = here.runner.run(command, timeout=_LONGEST, hint=hint)

    def unfinished() -> str:  # gfs2_grow reports some failures with the status 0
        if not any(it.gain for it in layers(here) if it.title == layer.title):
            return ""
        return f"{command[0]} has not grown {layer.title}: {done.stderr.strip()} (hint: {hint})"

    eventually(unfinished, timeout=_WRITEBACK, interval=2)


def _command(here: NodeContext, filesystem: Filesystem, size: int) -> list[str]:
    """Return the command that grows ``filesystem`` to ``size`` bytes; GFS2 fills its device."""
    device, mount = os.path.realpath(filesystem.device), filesystem.mount
    blocks = str(size // growth_layers.geometry_of(here.runner, filesystem).block)
    match filesystem.type:
        case "ocfs2":
            return ["tunefs.ocfs2", "-S", device, blocks]
        case "gfs2":
            return ["gfs2_grow", mount]
        case "xfs":
            return ["xfs_growfs", "-D", blocks, mount]
    return ["resize2fs", device, blocks]
