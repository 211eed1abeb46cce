"""Rules for votes, qdevices, and what else corosync.conf says."""

from __future__ import annotations

from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import repeated
from kvmha.model.rules import rule
from kvmha.model.servers import member_at
from kvmha.stack.corosync.keys import repeats, unwritable
from kvmha.stack.corosync.quorum import votes_of

_QUORUM = "corosync.quorum"
_DEVICE = "corosync.quorum.device"
_NET = "corosync.quorum.device.net"
_LMS = (f"{_QUORUM}.last_man_standing", f"{_QUORUM}.wait_for_all")
_VOTES = ("nodes[].name", "corosync.nodelist[].name", "corosync.nodelist[].quorum_votes")
_KNET_ONLY = ("link_mode", "crypto_model")
_MULTICAST = ("bindnetaddr", "broadcast", "mcastaddr", "ttl")


@rule(f"{_QUORUM}.two_node", f"{_DEVICE}.model", *_VOTES)
def two_node_has_two_votes(spec: ClusterSpec) -> Iterator[Problem]:
    """Require two votes and no qdevice for ``two_node`` (votequorum(5))."""
    quorum = spec.corosync.quorum
    votes = sum(votes_of(spec))
    if quorum.two_node and (quorum.device.model or votes != 2):
        device = " and a qdevice" if quorum.device.model else ""
        message = f"two_node requires two votes and no qdevice, found {votes}{device}"
        hint = "remove the key: it is set automatically"
        yield Problem("corosync.quorum.two_node", message, hint, "TWO_NODE_UNFIT")


@rule(*_LMS)
def last_man_standing_waits_for_all(spec: ClusterSpec) -> Iterator[Problem]:
    """Require ``wait_for_all`` with ``last_man_standing``.

    Source: votequorum(5), "It is essential to enable WFA when using LMS".
    """
    quorum = spec.corosync.quorum
    if quorum.last_man_standing and not quorum.wait_for_all:
        message = "requires wait_for_all; otherwise a partition that starts alone can gain quorum"
        hint = "set corosync.quorum.wait_for_all: true"
        yield Problem("corosync.quorum.last_man_standing", message, hint, "LMS_WITHOUT_WFA")


@rule(*_LMS, *_VOTES)
def last_man_standing_wants_equals(spec: ClusterSpec) -> Iterator[Problem]:
    """Require one vote per node with ``last_man_standing`` (votequorum(5))."""
    if spec.corosync.quorum.last_man_standing and set(votes_of(spec)) - {1}:
        message = "requires exactly one vote per node"
        hint = "remove quorum_votes from corosync.nodelist"
        yield Problem("corosync.quorum.last_man_standing", message, hint, "LMS_UNEVEN")


@rule(f"{_DEVICE}.model")
def qdevice_decides_alone(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse options that would disable the configured qdevice.

    Source: votequorum(5): with last_man_standing or auto_tie_breaker it will be disabled.
    """
    quorum = spec.corosync.quorum
    for key in ("last_man_standing", "auto_tie_breaker"):
        if quorum.device.model and getattr(quorum, key):
            message = "disables the qdevice"
            hint = "remove this key or corosync.quorum.device"
            yield Problem(f"corosync.quorum.{key}", message, hint, "QDEVICE_DISABLED")


@rule(f"{_DEVICE}.model", "qdevice.minion", "qdevice.state", "nodes[].name", "nodes[].minion")
def qdevice_keys_agree(spec: ClusterSpec) -> Iterator[Problem]:
    """Require ``qdevice`` to match ``corosync.quorum.device``, with a server outside the cluster.

    Source: corosync-qnetd(8).
    """
    model, server = spec.corosync.quorum.device.model, spec.qdevice.minion
    if model and not spec.qdevice.present:
        message = f"is absent, but {_DEVICE} defines a qdevice"
        yield Problem("qdevice.state", message, "remove one of the two", "QDEVICE_DISAGREES")
    if server and not model:
        message = f"names a server, but there is no {_DEVICE}"
        yield Problem(
            "qdevice.minion", message, "add that section, or remove this key", "QDEVICE_DISAGREES"
        )
    elif any(node.minion_id == server for node in spec.nodes):
        message = f"{server} is a cluster node: its failure would lose two votes"
        yield Problem(
            "qdevice.minion", message, "use a host outside the cluster", "QDEVICE_ON_NODE"
        )


@rule(f"{_NET}.host", "qdevice.minion", "nodes[].name", "vms[].name", "vms[].state")
def qnetd_is_outside_the_cluster(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse a qnetd server on a node or in a VM of the cluster: one host would hold two votes."""
    host, minion = spec.corosync.quorum.device.net.host, spec.qdevice.minion
    cause = "the failure of one host would lose two votes"
    if host and (member := member_at(spec, host)):
        hint = "use a host outside the cluster; if it only has a similar name, use its IP address"
        yield Problem(f"{_NET}.host", f"{host} is {member}: {cause}", hint, "QDEVICE_ON_NODE")
    if any(vm.present and vm.name == minion for vm in spec.vms):
        message, hint = (
            f"{minion} is a VM of the cluster: {cause}",
            "use a host outside the cluster",
        )
        yield Problem("qdevice.minion", message, hint, "QDEVICE_ON_NODE")


@rule(f"{_DEVICE}.model", f"{_NET}.host")
def qdevice_is_complete(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a model for a qdevice, and a server for the model net (corosync-qdevice(8))."""
    device = spec.corosync.quorum.device
    if device != type(device)() and not device.model:
        yield Problem(f"{_DEVICE}.model", "is missing", "for example net", "QDEVICE_INCOMPLETE")
    if device.model == "net" and not device.net.host:
        hint = "set the name or address of the qnetd server"
        yield Problem(f"{_NET}.host", "is missing", hint, "QDEVICE_INCOMPLETE")


@rule(f"{_DEVICE}.votes", f"{_NET}.algorithm", *_VOTES)
def qdevice_votes_suit_its_algorithm(spec: ClusterSpec) -> Iterator[Problem]:
    """Require one vote with ffsplit, and no explicit votes with lms (corosync-qdevice(8))."""
    device = spec.corosync.quorum.device
    if device.model != "net":
        return
    algorithm = device.net.algorithm or "ffsplit"
    if algorithm == "ffsplit" and (device.votes != 1 or set(votes_of(spec)) - {1}):
        message = "ffsplit requires one vote for the qdevice and for every node"
        if device.votes is None:
            message = f"is missing, and the algorithm {message}"
        yield Problem(f"{_DEVICE}.votes", message, "set it to 1", "QDEVICE_VOTES")
    if algorithm == "lms" and device.votes is not None:
        message = "with lms, corosync calculates the votes"
        yield Problem(f"{_DEVICE}.votes", message, "remove the key", "QDEVICE_VOTES")


@rule("nodes[].id", f"{_QUORUM}.auto_tie_breaker_node", f"{_NET}.tie_breaker")
def tie_breakers_are_nodes(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a tie breaker to be lowest, highest or known node ids.

    Source: votequorum(5), auto_tie_breaker_node; corosync-qdevice(8), tie_breaker.
    """
    quorum = spec.corosync.quorum
    ids = {str(node.id) for node in spec.nodes}
    choices = (
        ("corosync.quorum.auto_tie_breaker_node", (quorum.auto_tie_breaker_node or "").split()),
        (f"{_NET}.tie_breaker", [quorum.device.net.tie_breaker or "lowest"]),
    )
    for place, chosen in choices:
        if unknown := [choice for choice in chosen if choice not in ids | {"lowest", "highest"}]:
            message = f"{' '.join(unknown)} is not a known node id"
            hint = f"use lowest, highest or a node id: {', '.join(sorted(ids))}"
            yield Problem(place, message, hint, "TIE_BREAKER_UNKNOWN")


@rule(f"{_QUORUM}.expected_votes", f"{_DEVICE}.votes", *_VOTES)
def expected_votes_are_all(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse ``expected_votes`` below the actual total: two partitions could both have quorum."""
    quorum = spec.corosync.quorum
    votes = sum(votes_of(spec)) + (quorum.device.votes or 0 if quorum.device.model else 0)
    if quorum.expected_votes is not None and quorum.expected_votes < votes:
        message = f"{quorum.expected_votes} is less than the cluster's {votes} votes"
        hint = "remove the key: corosync counts the votes in the nodelist"
        yield Problem("corosync.quorum.expected_votes", message, hint, "VOTES_MISSING")


@rule("nodes[].name", "corosync.nodelist[].name")
def nodelist_adds_to_nodes(spec: ClusterSpec) -> Iterator[Problem]:
    """Require ``corosync.nodelist`` to list known nodes, without their ids and addresses."""
    for index, extra in enumerate(spec.corosync.nodelist):
        place = f"corosync.nodelist[{index}]"
        if extra.name is None or not spec.node(extra.name):
            hint = f"one of {', '.join(node.name for node in spec.nodes)}"
            yield Problem(f"{place}.name", "does not match any node", hint, "NODE_UNKNOWN")
        for key in ("nodeid", *(f"ring{number}_addr" for number in range(8))):
            if getattr(extra, key) is not None:
                hint = "use nodes[].id and nodes[].links instead"
                yield Problem(f"{place}.{key}", "is already set under nodes", hint, "SAID_TWICE")


@rule("cluster.name", "corosync.totem.cluster_name", "corosync.totem.version")
def totem_agrees_with_the_cluster(spec: ClusterSpec) -> Iterator[Problem]:
    """Require ``corosync.totem`` to have the cluster's name and version 2, if it sets them."""
    for key, value in (("cluster_name", spec.cluster.name), ("version", 2)):
        configured = getattr(spec.corosync.totem, key)
        if configured not in (None, value):
            message = f"expected {value}, found {configured}"
            yield Problem(f"corosync.totem.{key}", message, "remove the key", "TOTEM_DISAGREES")


@rule("nodes[].links", "corosync.interfaces[].linknumber")
def interfaces_are_links(spec: ClusterSpec) -> Iterator[Problem]:
    """Require each interface to refer to an existing link (corosync.conf(5), linknumber)."""
    count = max((len(node.links) for node in spec.nodes), default=0)
    numbers = []
    for index, interface in enumerate(spec.corosync.interfaces):
        key = "ringnumber" if interface.linknumber is None else "linknumber"
        number = getattr(interface, key) or 0
        place = f"corosync.interfaces[{index}].{key}"
        numbers.append((place, "", number))
        if number >= count:
            hint = f"links are numbered from 0, and the nodes have {count}"
            yield Problem(place, f"no node has a link {number}", hint, "LINK_UNKNOWN")
    hint = "list each link only once"
    yield from repeated(numbers, hint=hint, code="INTERFACE_DUPLICATE")


@rule("corosync.transport")
def words_suit_the_transport(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse knet options without knet, and multicast options with knet (corosync.conf(5))."""
    corosync = spec.corosync
    if corosync.transport == "auto":
        return  # checked again when the host's version of corosync has decided
    knet = corosync.transport == "knet"
    scopes: list[tuple[str, object]] = [("corosync.totem", corosync.totem)]
    scopes += [
        (f"corosync.interfaces[{i}]", interface) for i, interface in enumerate(corosync.interfaces)
    ]
    for place, scope in scopes:
        for key, value in vars(scope).items():
            of_knet = key.startswith("knet_") or key in _KNET_ONLY
            others = key in _MULTICAST or key.startswith("rrp_")
            if value is not None and (others if knet else of_knet):
                hint = "remove the key, or choose another corosync.transport"
                message = f"does not apply to {corosync.transport}"
                yield Problem(f"{place}.{key}", message, hint, "TRANSPORT_UNFIT")


@rule("corosync.interfaces[].knet_ping_interval")
def pings_come_in_pairs(spec: ClusterSpec) -> Iterator[Problem]:
    """Require ``knet_ping_interval`` and ``knet_ping_timeout`` together (corosync.conf(5))."""
    for index, link in enumerate(spec.corosync.interfaces):
        if (link.knet_ping_interval is None) != (link.knet_ping_timeout is None):
            missing = "interval" if link.knet_ping_interval is None else "timeout"
            place = f"corosync.interfaces[{index}].knet_ping_{missing}"
            hint = "set both, or neither to derive them from the token timeout"
            yield Problem(
                place,
                "is missing: the ping interval and timeout must be set together",
                hint,
                "PING_HALF_SAID",
            )


@rule("corosync")
def corosync_conf_can_say_it(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse keys and values that corosync would misread in corosync.conf (coroparse.c)."""
    yield from unwritable(spec.corosync)


@rule("corosync")
def free_keys_have_no_word(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse options in ``more`` that have their own key: they would bypass rules and defaults."""
    yield from repeats(spec.corosync)
