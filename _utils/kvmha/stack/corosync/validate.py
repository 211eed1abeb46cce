"""Validation rules for the cluster name, the nodes, and corosync's links and settings."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.core.values import duration, is_file_name
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import repeated, repeated_in
from kvmha.model.rules import rule
from kvmha.model.timeouts import least_consensus

_NAME_LIMIT = 15
_LINK_LIMIT = {"knet": 8, "udpu": 2, "udp": 2}


@rule("cluster.name")
def cluster_name_fits(spec: ClusterSpec) -> Iterator[Problem]:
    """Keep the cluster name short enough for the superblock of a cluster filesystem.

    Source: ocfs2_fs.h, OCFS2_CLUSTER_NAME_LEN is 16 bytes; one is reserved for the terminator.
    """
    length = len(spec.cluster.name)
    if length > _NAME_LIMIT:
        message = f"{spec.cluster.name!r} has {length} characters"
        hint = f"use at most {_NAME_LIMIT}, the limit of OCFS2"
        yield Problem("cluster.name", message, hint, "CLUSTER_NAME_LONG")


@rule("nodes", "validate.failover")
def nodes_are_enough(spec: ClusterSpec) -> Iterator[Problem]:
    """Require two nodes for a failover test: the VM needs a node to move to."""
    if len(spec.nodes) < 2 and spec.validate.failover:
        hint = "add a node, or set validate.failover: false"
        yield Problem("nodes", "a failover needs a second node", hint, "NODES_TOO_FEW")


@rule()
def node_names_differ(spec: ClusterSpec) -> Iterator[Problem]:
    """Require unique node names: Pacemaker identifies nodes by name (corosync.conf(5))."""
    hint = "use the name that `uname -n` prints on each node"
    yield from repeated_in("nodes", spec.nodes, hint=hint, code="NODE_NAME_DUPLICATE")


@rule()
def node_names_differ_in_letters(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse node names that differ only in case: Pacemaker treats them as the same node.

    Source: search_cluster_member_cache in membership.c of Pacemaker.
    """
    first: dict[str, str] = {}
    for index, node in enumerate(spec.nodes):
        other = first.setdefault(node.name.lower(), node.name)
        if other != node.name:
            message = f"Pacemaker treats {node.name} and {other} as the same node"
            hint = "use host names that differ in more than case"
            yield Problem(f"nodes[{index}].name", message, hint, "NODE_NAME_CASE")


@rule()
def node_ids_differ(spec: ClusterSpec) -> Iterator[Problem]:
    """Require unique node ids (corosync.conf(5), nodeid)."""
    ids = ((f"nodes[{i}].id", node.name, node.id) for i, node in enumerate(spec.nodes))
    yield from repeated(ids, hint="give every node its own id", code="NODE_ID_DUPLICATE")


@rule()
def minions_differ(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a separate minion for each node: a node finds its pillar entry by minion id."""
    first: dict[str, str] = {}
    for index, node in enumerate(spec.nodes):
        other = first.setdefault(node.minion_id, node.name)
        if other != node.name:
            message = f"{node.minion_id} is already the minion of '{other}'"
            hint = "give every node its own minion"
            yield Problem(f"nodes[{index}].minion", message, hint, "MINION_DUPLICATE")


@rule()
def minions_are_no_paths(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse invalid minion ids: Salt uses them as file names.

    Source: valid_id in salt/utils/verify.py.
    """
    for index, node in enumerate(spec.nodes):
        if not is_file_name(node.minion_id):
            message = f"{node.minion_id!r} is not a valid minion id"
            hint = "use the id that `salt-key --list accepted` shows"
            yield Problem(f"nodes[{index}].minion", message, hint, "MINION_ID")


@rule()
def addresses_differ(spec: ClusterSpec) -> Iterator[Problem]:
    """Require addresses to be unique across all nodes and links (corosync.conf(5), ringX_addr)."""
    addresses = (
        (f"nodes[{i}].links[{j}]", node.name, address)
        for i, node in enumerate(spec.nodes)
        for j, address in enumerate(node.links)
    )
    yield from repeated(
        addresses, hint="use a unique address for each link of each node", code="LINK_DUPLICATE"
    )


@rule()
def addresses_reach_others(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse addresses that no other host can reach, such as 127.0.0.1.

    An IPv6 link-local address requires an interface name (RFC 4007), which differs between hosts
    and cannot be set in corosync.conf.
    """
    for i, node in enumerate(spec.nodes):
        for j, text in enumerate(node.links):
            address = _parsed(text)
            if address and (address.is_loopback or address.is_multicast or address.is_unspecified):
                message = f"other nodes cannot reach {text}"
                hint = "use the address of the host's interface on that network"
                yield Problem(f"nodes[{i}].links[{j}]", message, hint, "LINK_UNREACHABLE")
            elif address and address.version == 6 and address.is_link_local:
                message = (
                    f"{text} is link-local: it requires an interface name, which corosync.conf "
                    "cannot specify"
                )
                hint = "give that interface another address, such as fd00:56::101, and use it here"
                yield Problem(f"nodes[{i}].links[{j}]", message, hint, "LINK_LOCAL")


@rule("nodes[].links")
def links_are_as_many(spec: ClusterSpec) -> Iterator[Problem]:
    """Require the same number of links on every node.

    Source: corosync.conf(5), ringX_addr. A node can use a link only if it has an address on it.
    """
    if not spec.nodes:
        return
    model = spec.nodes[0]
    for index, node in enumerate(spec.nodes[1:], start=1):
        if len(node.links) != len(model.links):
            message = (
                f"the number of links is {len(node.links)}, but '{model.name}' has "
                f"{len(model.links)}"
            )
            hint = "every node needs an address on every link"
            yield Problem(f"nodes[{index}].links", message, hint, "LINKS_UNEVEN")


@rule()
def links_keep_their_family(spec: ClusterSpec) -> Iterator[Problem]:
    """Require the same address family for all nodes on a link (corosync.conf(5), ip_version)."""
    first: dict[int, tuple[int, str]] = {}
    for i, node in enumerate(spec.nodes):
        for j, text in enumerate(node.links):
            address = _parsed(text)
            if address is None:
                continue
            version, other = first.setdefault(j, (address.version, node.name))
            if version != address.version:
                message = f"{text} is IPv{address.version}, '{other}' has IPv{version} on link {j}"
                hint = "use the same address family for all nodes on a link"
                yield Problem(f"nodes[{i}].links[{j}]", message, hint, "LINK_FAMILY_MIXED")


@rule("corosync.transport")
def links_suit_transport(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse more links than the transport supports: 8 for knet, 2 for udpu and udp.

    Source: corosync.conf(5) of corosync 2 and 3.
    """
    limit = _LINK_LIMIT.get(spec.corosync.transport, 8)
    for index, node in enumerate(spec.nodes):
        if len(node.links) > limit:
            message = f"{len(node.links)} links are too many for {spec.corosync.transport}"
            yield Problem(f"nodes[{index}].links", message, f"at most {limit}", "LINKS_TOO_MANY")


@rule("corosync.crypto_cipher", "corosync.crypto_hash")
def cipher_needs_hash(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a hash if a cipher is set (corosync.conf(5), crypto_cipher)."""
    if spec.corosync.crypto_cipher != "none" and spec.corosync.crypto_hash == "none":
        message = f"cipher {spec.corosync.crypto_cipher} needs a hash"
        yield Problem("corosync.crypto_hash", message, "for example sha256", "CIPHER_WITHOUT_HASH")


@rule("corosync.token", "corosync.consensus")
def consensus_outlasts_token(spec: ClusterSpec) -> Iterator[Problem]:
    """Require ``consensus`` to be at least 1.2 times ``token`` (corosync.conf(5))."""
    least = least_consensus(spec.corosync.token)
    consensus = spec.corosync.consensus
    if consensus is not None and consensus < least:
        message = f"{duration(consensus)} is less than 1.2 times the token"
        hint = f"set at least {duration(least)}, or remove the key"
        yield Problem("corosync.consensus", message, hint, "CONSENSUS_SHORT")


def _parsed(text: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    try:
        return ipaddress.ip_address(text)
    except ValueError:
        return None
