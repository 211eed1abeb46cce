"""Storage in Pacemaker's words: ``dlm``, ``fs-<name>``."""

from __future__ import annotations

from kvmha.model.cib import Constraint
from kvmha.model.cib.resources import Resource
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage import Filesystem
from kvmha.stack.resources import lvm
from kvmha.stack.resources.agents import controld
from kvmha.stack.resources.agents.filesystem import AGENT
from kvmha.stack.resources.parts import after, clone, op, values

# ``-s 0`` is the agent's default. Over TCP, DLM speaks on the first link alone; it takes SCTP by
# itself only with corosync 2 and its redundant rings (dlm_controld(8), dlm.conf(5)).
_ARGUMENTS = "-s 0 -r {}"


def dlm(spec: ClusterSpec, *, sctp: bool = True) -> Resource:
    """Return the distributed lock manager's control daemon; over all links where SCTP is there.

    All nodes have to speak the same protocol, so it is said here and in no file of a node.
    """
    several = any(len(node.links) > 1 for node in spec.nodes)
    default = ("sctp" if sctp else "tcp") if several else ""
    protocol = spec.storage.dlm_protocol.replace("auto", default)
    return Resource(
        id="dlm",
        agent=controld.AGENT,
        params=values({"args": _ARGUMENTS.format(protocol)} if protocol else {}),
        ops=(
            op("start", "90s"),
            op("stop", "100s"),
            op("monitor", "60s", interval="10s"),  # it also resolves a stateful merge
        ),
    )


def resource(filesystem: Filesystem) -> Resource:
    """Return what mounts ``filesystem``: on every node, or on one where it is not shared."""
    primitive = _primitive(filesystem)
    return clone(primitive) if filesystem.is_shared else primitive


def constraints(spec: ClusterSpec, filesystem: Filesystem) -> list[Constraint]:
    """Return after what ``filesystem`` is mounted: its locks, and what its device stands on."""
    constraints = []
    if spec.storage.needs_dlm(filesystem):
        constraints += after(filesystem.resource, "dlm-clone", "locking")
    if spec.nodes and not filesystem.is_shared:
        constraints.append(_begins_on_the_first(spec, filesystem))
    base = lvm.base(spec, filesystem.device.removeprefix("/dev/"))
    if base:
        constraints += after(filesystem.resource, base, "device")
    return constraints


def _begins_on_the_first(spec: ClusterSpec, filesystem: Filesystem) -> Constraint:
    """Return what starts a single mount on the first node, where VMs on it are written.

    The score is below the stickiness: once it has moved, it stays.
    """
    node, name = spec.nodes[0].name, f"fs-{filesystem.name}"
    identity = f"location-{name}-first"
    return Constraint(kind="location", id=identity, rsc=name, node=node, score="10")


def _primitive(filesystem: Filesystem) -> Resource:
    return Resource(
        id=f"fs-{filesystem.name}",
        agent=AGENT,
        params=values(
            {
                "device": filesystem.device,
                "directory": filesystem.mount,
                "fstype": filesystem.type,
                **({"options": filesystem.options} if filesystem.options else {}),
            }
        ),
        ops=(
            # A mount may have to wait for a dead node's journal.
            op("start", "180s"),
            op("stop", "180s", on_fail="fence"),
            op("monitor", "60s", interval="20s"),
        ),
    )
