"""The desired CIB, and functions that read a CIB's text."""

from __future__ import annotations

import functools
from collections.abc import Mapping
from dataclasses import field
from typing import Any

from kvmha.core import xml_text
from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.stack.pacemaker.cib.types import Exact, Types

# What `cibadmin --empty` of Pacemaker 2.1 prints: the base of a plan before there is a cluster.
EMPTY = """\
<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" \
admin_epoch="0">
  <configuration>
    <crm_config/>
    <nodes/>
    <resources/>
    <constraints/>
  </configuration>
  <status/>
</cib>
"""


# Mark a pair whose value only the cluster knows, and one whose value the pillar calls a secret,
# whatever its name; they never leave this program.
KEPT = "kvmha-kept"
SECRET = "kvmha-secret"

KEEP = "location-keep-vms"  # keeps a VM on its host after a failed migration
LEASE_TIES = ("order-leases-", "colocation-leases-")  # exist while the disk leases move
SBD_BRIDGE = "kvmha-sbd-bridge"  # a property: the disks that fence while the SBD disks change
AVOID_SICK = "location-avoid-sick-hosts"
UPLINK = "location-uplink-"  # begins the ids of the rules that draw VMs to hosts with their uplinks


@immutable
class Former:
    """A value that we set under other circumstances: taken out where it still is ours.

    ``owner`` is the id of a resource or the name of a section (``crm_config``), ``tag`` the
    kind of set that holds it. Without ``value``, every value is ours.
    """

    owner: str
    tag: str
    name: str
    value: str | None = None


@immutable
class ByMemory:
    """The ``needs`` in MiB and the ``stickiness`` of VMs, by resource.

    They apply if the hosts have recorded their memory in the CIB, or if that ``is_chosen``.
    """

    needs: Mapping[str, int]
    stickiness: Mapping[str, str]
    is_chosen: bool


@immutable
class DesiredCib:
    """The desired content of the CIB.

    ``tree`` is a ``configuration`` element in which ids that can be derived are left out; a
    constraint whose id begins with one of ``families`` and that is not in it is taken out.
    ``unmanaged`` is the policy for all other objects: ``keep``, ``report`` or ``remove``.
    ``types`` compares the values of agents' parameters. ``gone`` are ids of resources to take out,
    with the constraints of these alone; those in ``aside`` are left to another step. Only with
    ``shorten_wait`` may the cluster wait less for watchdogs than it does (see ``watchdog_wait``).
    ``secrets`` are values that are shown nowhere, whatever has them. ``owners`` names the VM of
    each resource that is there for one VM alone. ``initial`` are parameters, each with its resource
    before it, that only a new resource gets: an existing one keeps its own.
    So it does with those in ``bridged``, while the CIB has the property SBD_BRIDGE.
    ``defaults`` are properties, each with the values that kvmha gives it: any other value stays.
    ``leavers`` says of each VM whether it gets a default threshold: see ``thresholds``.
    """

    tree: Any
    former: tuple[Former, ...] = ()
    families: tuple[str, ...] = ()
    unmanaged: str = "keep"
    types: Types = field(default_factory=Exact)
    gone: tuple[str, ...] = ()
    aside: frozenset[str] = frozenset()
    shorten_wait: bool = False
    by_memory: ByMemory | None = None
    secrets: frozenset[str] = frozenset()
    owners: Mapping[str, str] = field(default_factory=dict)
    initial: tuple[tuple[str, str], ...] = ()
    bridged: tuple[tuple[str, str], ...] = ()
    defaults: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    leavers: Mapping[str, bool] = field(default_factory=dict)


def anything_started(text: str) -> bool:
    """Tell whether the CIB's status remembers that a resource was started or found running."""
    active = ("start", "monitor", "promote", "migrate_from")
    return any(
        (op.get("operation") in active and op.get("rc-code") in ("0", "8"))
        or (op.get("operation"), op.get("op-status")) == ("start", "-1")
        for op in parse(text).iterfind("status//lrm_rsc_op")
    )


def parse(text: str | bytes, name: str = "the CIB") -> Any:
    """Return the root element of the CIB in ``text``; raise KvmhaError when it is none."""
    root = xml_text.parse(text, name)
    if root.getroottree().docinfo.doctype:
        raise KvmhaError(
            "the CIB has a DOCTYPE", hint="remove the DOCTYPE: Pacemaker never writes one"
        )
    if root.tag != "cib":
        raise KvmhaError(f"not a CIB: the root element is <{root.tag}>, expected <cib>")
    if len(root.findall("configuration")) != 1:
        raise KvmhaError("not a CIB: expected exactly one <configuration>")
    return root


@functools.lru_cache(maxsize=2)  # the trees are large
def view(text: str) -> Any:
    """Return ``parse(text)`` for a caller that does not modify it."""
    return parse(text)
