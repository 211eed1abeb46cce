"""What a change in corosync.conf costs, by its place.

A running corosync takes over a ``reloadable_field`` of the schema at `corosync-cfgtool -R`. All
others are read at the start only, or have to be the same on all nodes at any time. So are crypto,
which could be switched live, but every node reads its own file, and between the first and the
last node's change the cluster would be cut; and cluster_name, which is also the name that DLM and
the cluster filesystems carry.

Sources: totem_volatile_config_read in totemconfig.c and the reload in cfg.c of corosync 3.1,
corosync.conf(5); for quorum votequorum(5), "Only votes, quorum_votes, expected_votes and
two_node can be changed at runtime". tests/contract/stack/corosync/test_cost.py asks corosync.
"""

from __future__ import annotations

import functools
import re

from kvmha.core.plan import Action, Disruption
from kvmha.stack.corosync.keys import every_option

# Of these each node follows its own: while some run with the old value they are one cluster all
# the same. votequorum.c sends none of them to the others.
_OWN = frozenset(
    f"quorum.{key}"
    for key in (
        "wait_for_all",
        "last_man_standing",
        "last_man_standing_window",
        "allow_downscale",
        "expected_votes_tracking",
        "leaving_timeout",
        "cancel_wait_for_all",
    )
)
# corosync reads all of logging again, makes the nozzle anew, and reckons with the device's votes;
# corosync-qdevice itself has to be restarted, which disturbs no resource.
_RELOADABLE_SECTIONS = ("logging", "nozzle", "quorum.device")
_LABEL = re.compile(r"\[[^\]]*\]")
_LINK = re.compile(r"nodelist\.node\.ring[1-7]_addr\Z")


def disruption(address: str, action: Action, transport: str) -> Disruption:
    """Return what ``action`` at ``address`` costs where corosync runs with ``transport``.

    What is not known to be taken over needs the cluster stopped.
    """
    path = bare(address)
    if path == "nodelist.node":
        # corosync.conf(5), "To add a new node". Who leaves must be stopped first.
        is_reloaded = action is Action.CREATE
    elif _LINK.match(path):
        # knet's links can be added and removed; one whose address moves is first removed.
        is_reloaded = transport == "knet"
    else:
        is_reloaded = path in _reloadable() or any(
            f"{path}.".startswith(f"{section}.") for section in _RELOADABLE_SECTIONS
        )
    return Disruption.RELOAD if is_reloaded else Disruption.CLUSTER_STOP


@functools.cache
def _reloadable() -> frozenset[str]:
    """Return the paths of all fields that a running corosync takes over."""
    return frozenset(path for path, meta in every_option() if meta.reloadable)


def is_own(address: str) -> bool:
    """Tell whether nodes may run with different values at ``address`` for a while."""
    return bare(address) in _OWN or address.startswith("system.")


def bare(address: str) -> str:
    """Return ``address`` without the labels of repeated sections: ``totem.interface.ttl``."""
    return _LABEL.sub("", address)
