"""Defines the data that describes a desired CIB, and parses the XML text of a CIB."""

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


# Internal nvpair attributes, never sent to Pacemaker. KEPT: only the cluster knows the value.
# SECRET: the pillar declares the value a secret, whatever its name.
KEPT = "kvmha-kept"
SECRET = "kvmha-secret"

KEEP = "location-keep-vms"  # keeps a VM on its host after a failed migration
LEASE_TIES = ("order-leases-", "colocation-leases-")  # exist while the disk leases move
SBD_BRIDGE = "kvmha-sbd-bridge"  # a property: the disks that fence while the SBD disks change
AVOID_SICK = "location-avoid-sick-hosts"
UPLINK = "location-uplink-"  # id prefix of the rules that prefer hosts with a working uplink


@immutable
class Former:
    """An obsolete CIB setting, which is removed if it still has the value that kvmha gave it.

    ``owner`` is a resource id or a section name (``crm_config``), ``tag`` the XML tag of the set
    that holds the setting. Without ``value``, it is removed whatever its value. With
    ``beside``, it is removed only from a CIB that has a fence device with this agent.
    """

    owner: str
    tag: str
    name: str
    value: str | None = None
    beside: str = ""


@immutable
class ByMemory:
    """The values that Pacemaker needs to place VMs by the memory of the hosts.

    ``needs`` maps each VM resource to its memory in MiB, and ``stickiness`` to its stickiness.
    These values are written if the hosts have recorded their memory in the CIB. With ``is_chosen``,
    they are written even if the hosts have not.
    """

    needs: Mapping[str, int]
    stickiness: Mapping[str, str]
    is_chosen: bool


@immutable
class DesiredCib:
    """The desired content of the CIB.

    ``tree``: the ``configuration`` element, without the ids that can be derived.
    ``families``: id prefixes; a constraint with such an id is removed unless it is in ``tree``.
    ``unmanaged``: the policy for all other objects: ``keep``, ``report`` or ``remove``.
    ``types``: the object that compares and validates the values of agents' parameters.
    ``gone``: ids of resources to remove, with the constraints that refer only to them.
    ``own_fence_agent``: a device with this agent is removed with its levels, unless in ``tree``.
    ``aside``: ids of resources that another step removes.
    ``shorten_wait``: permits lowering ``stonith-watchdog-timeout`` (see ``watchdog_wait``).
    ``secrets``: values that are never shown, wherever they occur.
    ``owners``: the VM of each resource that serves only one VM.
    ``initial``: (resource, parameter) pairs that are set only when the resource is created.
    ``bridged``: (resource, parameter) pairs that keep their value while the SBD disks are being
    changed, which the cluster property SBD_BRIDGE indicates.
    ``defaults``: cluster properties, each with the values that kvmha itself may have set. If the
    CIB has any other value for such a property, that value is kept.
    ``leavers``: whether each VM gets a default ``migration-threshold`` (see ``thresholds``).
    """

    tree: Any
    former: tuple[Former, ...] = ()
    families: tuple[str, ...] = ()
    unmanaged: str = "keep"
    types: Types = field(default_factory=Exact)
    gone: tuple[str, ...] = ()
    own_fence_agent: str = ""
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
    """Return True if the CIB's status section shows that any resource was started or running."""
    active = ("start", "monitor", "promote", "migrate_from")
    return any(
        (op.get("operation") in active and op.get("rc-code") in ("0", "8"))
        or (op.get("operation"), op.get("op-status")) == ("start", "-1")
        for op in parse(text).iterfind("status//lrm_rsc_op")
    )


def parse(text: str | bytes, name: str = "the CIB") -> Any:
    """Parse the CIB in ``text`` and return its root; raise KvmhaError if it is not a CIB."""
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
    """Return the parsed CIB from a cache. The caller must not modify it."""
    return parse(text)
