"""Checks that DLM uses SCTP if corosync has several links.

Over TCP, the storage hangs when link 0 fails: corosync continues on another link, so no node is
fenced.
"""

from __future__ import annotations

from collections.abc import Callable

from kvmha.core.errors import Refused
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.resources.desired import initial

# Each is a message with its hint.
USES_TCP = (
    "DLM uses TCP, so with several links the shared storage hangs if link 0 fails",
    "set it to sctp, and deploy with allow=cluster_stop, which restarts all VMs; or keep "
    "one link; or set it to tcp to accept the risk",
)
NO_SCTP = (
    "the kernel has no SCTP, which DLM needs to use several links",
    "run `modprobe sctp` there: the module is not installed, or /etc/modprobe.d blocks it",
)


def refuse_tcp(spec: ClusterSpec, running: str, has_sctp: Callable[[], bool]) -> None:
    """Raise Refused if a host would use TCP on several links, unless the pillar chooses that.

    ``running`` is the protocol of the host's DLM, and empty while that is stopped.
    """
    is_default = spec.storage.dlm_protocol == "auto" and initial(spec)
    if not (spec.storage.uses_dlm and len(spec.nodes[0].links) > 1 and is_default):
        return
    if running == "tcp":
        raise Refused(f"storage.dlm_protocol: {USES_TCP[0]}", hint=USES_TCP[1])
    if not has_sctp():
        raise Refused(NO_SCTP[0], hint=NO_SCTP[1])
