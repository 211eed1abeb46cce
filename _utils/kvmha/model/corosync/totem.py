"""Pillar keys for the sections ``totem`` and ``nodelist`` of corosync.conf."""

from __future__ import annotations

from datetime import timedelta

from kvmha.core.immutable import immutable
from kvmha.model.corosync.parts import Free, more
from kvmha.model.schema.fields import optional_field, reloadable_field

_PORT = {"minimum": 0, "maximum": 65535}


@immutable
class Totem:
    """``corosync.totem``: advanced options of the membership protocol.

    The file stores durations in milliseconds, except for knet_pmtud_interval (seconds).
    ``totem.key`` is a secret and cannot be set here: use ``keyfile``.
    """

    version: int | None = optional_field("integer", "Format version. The only valid value is 2.", 2)
    cluster_name: str | None = optional_field(
        "text", "Cluster name. With `nodes`, it comes from `cluster.name`.", "alpha"
    )
    cluster_uuid: str | None = optional_field(
        "text", "UUID that pcs and crmsh use to identify the cluster.", "1f5b3c5d0a4e4a0f"
    )
    config_version: int | None = reloadable_field(
        "integer", "Version of the file; nodes with an older one may not join.", 1, minimum=0
    )
    nodeid: int | None = optional_field(
        "integer", "Id of this node, without a nodelist.", 1, minimum=0
    )
    clear_node_high_bit: bool | None = optional_field(
        "boolean", "Keep derived nodeids positive.", True
    )
    ip_version: str | None = optional_field(
        "text",
        "Address family for name resolution.",
        "ipv6-4",
        choices=("ipv4", "ipv6", "ipv4-6", "ipv6-4"),
    )
    link_mode: str | None = optional_field(
        "text", "How knet uses several links.", "passive", choices=("passive", "active", "rr")
    )
    netmtu: int | None = optional_field(
        "integer", "Maximum packet size in bytes (udp, udpu).", 1500, minimum=0
    )
    block_unlisted_ips: bool | None = reloadable_field(
        "boolean", "Drop packets from unlisted addresses.", True
    )
    # Encryption
    secauth: bool | None = optional_field(
        "boolean", "Use aes256 and sha256, unless the crypto options override them.", True
    )
    crypto_model: str | None = optional_field("text", "Cryptographic library for knet.", "openssl")
    crypto_type: str | None = optional_field("text", "Encryption type (corosync 1).", "nss")
    crypto_compat: str | None = optional_field(
        "text", "Encryption compatibility with corosync 2.2.", "2.2"
    )
    keyfile: str | None = optional_field("text", "Path of the key file.", "/etc/corosync/authkey")
    # Timers and limits of the protocol
    token_warning: int | None = reloadable_field(
        "integer",
        "Percentage of the token timeout after which a warning is logged. 0 disables it.",
        75,
        minimum=0,
        maximum=100,
    )
    token_coefficient: timedelta | None = reloadable_field(
        "duration",
        "Time added to the token timeout for each node beyond two.",
        "650ms",
        minimum=timedelta(0),
    )
    token_retransmit: timedelta | None = reloadable_field(
        "duration", "Delay before the token is retransmitted.", "238ms", minimum=timedelta(0)
    )
    token_retransmits_before_loss_const: int | None = reloadable_field(
        "integer", "Number of token retransmits before the token is declared lost.", 4, minimum=0
    )
    hold: timedelta | None = reloadable_field(
        "duration",
        "How long the token is held while the ring is idle.",
        "180ms",
        minimum=timedelta(0),
    )
    join: timedelta | None = reloadable_field(
        "duration", "Time to wait for join messages.", "50ms", minimum=timedelta(0)
    )
    send_join: timedelta | None = reloadable_field(
        "duration",
        "Maximum random delay before a join message is sent.",
        "80ms",
        minimum=timedelta(0),
    )
    merge: timedelta | None = reloadable_field(
        "duration", "Delay before checking for partitions.", "200ms", minimum=timedelta(0)
    )
    downcheck: timedelta | None = reloadable_field(
        "duration",
        "Delay before a failed network interface is checked again.",
        "1s",
        minimum=timedelta(0),
    )
    fail_recv_const: int | None = reloadable_field(
        "integer",
        "Token rotations without expected messages before a new membership forms.",
        2500,
        minimum=0,
    )
    seqno_unchanged_const: int | None = reloadable_field(
        "integer", "Token rotations without messages before the token is held.", 30, minimum=0
    )
    heartbeat_failures_allowed: int | None = reloadable_field(
        "integer", "Number of heartbeat failures allowed. 0 disables heartbeats.", 0, minimum=0
    )
    max_network_delay: timedelta | None = reloadable_field(
        "duration", "Network delay between nodes.", "50ms", minimum=timedelta(0)
    )
    window_size: int | None = reloadable_field(
        "integer", "Maximum messages per token rotation.", 50, minimum=0
    )
    max_messages: int | None = reloadable_field(
        "integer", "Maximum messages that a node sends each time it has the token.", 17, minimum=0
    )
    miss_count_const: int | None = reloadable_field(
        "integer", "Token receipts before a missed message is requested again.", 5, minimum=0
    )
    cancel_token_hold_on_retransmit: bool | None = reloadable_field(
        "boolean", "Do not hold the token while messages are retransmitted.", False
    )
    # knet
    knet_pmtud_interval: timedelta | None = reloadable_field(
        "duration", "Interval of path MTU discovery, in whole seconds.", "30s", minimum=timedelta(0)
    )
    knet_mtu: int | None = reloadable_field(
        "integer", "knet MTU in bytes. 0 detects it automatically.", 0, minimum=0
    )
    knet_compression_model: str | None = reloadable_field(
        "text", "Compression library for knet. `none` disables compression.", "zlib"
    )
    knet_compression_threshold: int | None = reloadable_field(
        "integer", "Minimum packet size for compression, in bytes.", 100, minimum=0
    )
    knet_compression_level: int | None = reloadable_field(
        "integer", "Compression level, as defined by the library.", 6
    )
    # Redundant rings of corosync 1 and 2
    rrp_mode: str | None = optional_field(
        "text", "Redundant ring mode.", "passive", choices=("none", "active", "passive")
    )
    rrp_problem_count_timeout: timedelta | None = optional_field(
        "duration", "Time before a ring's problem count is decremented.", "2s", minimum=timedelta(0)
    )
    rrp_problem_count_threshold: int | None = optional_field(
        "integer", "Problem count at which a ring is marked faulty.", 10, minimum=0
    )
    rrp_problem_count_mcast_threshold: int | None = optional_field(
        "integer", "Multicast problem count at which a ring is marked faulty.", 100, minimum=0
    )
    rrp_token_expired_timeout: timedelta | None = optional_field(
        "duration",
        "Time without a token before a ring's problem count is incremented.",
        "47ms",
        minimum=timedelta(0),
    )
    rrp_autorecovery_check_timeout: timedelta | None = optional_field(
        "duration", "Interval between checks of a faulty ring.", "1s", minimum=timedelta(0)
    )
    threads: int | None = optional_field(
        "integer", "Number of encryption threads (corosync 1).", 0, minimum=0
    )
    vsftype: str | None = optional_field("text", "Virtual synchrony filter (corosync 1).", "none")
    more: Free = more()


@immutable
class Member:
    """``corosync.interfaces[].members[]``: a member address (legacy; replaced by the nodelist)."""

    memberaddr: str | None = optional_field("text", "Member address.", "192.168.56.101")
    more: Free = more()


@immutable
class LinkInterface:
    """``corosync.interfaces[]``: a link (knet) or ring (udp, udpu)."""

    # The number only identifies the link: changing it changes the path of all keys beside it.
    linknumber: int | None = reloadable_field("integer", "Link number.", 0, minimum=0, maximum=7)
    ringnumber: int | None = reloadable_field(
        "integer", "Ring number (corosync 1 and 2).", 0, minimum=0, maximum=7
    )
    knet_link_priority: int | None = reloadable_field(
        "integer",
        "Link priority. With link_mode passive, the highest is used.",
        1,
        minimum=0,
        maximum=255,
    )
    knet_ping_interval: timedelta | None = reloadable_field(
        "duration", "Time between pings.", "400ms", minimum=timedelta(0)
    )
    knet_ping_timeout: timedelta | None = reloadable_field(
        "duration",
        "How long a link may be silent before it is declared down.",
        "800ms",
        minimum=timedelta(0),
    )
    knet_ping_precision: int | None = reloadable_field(
        "integer", "Number of pings used to calculate the average latency.", 2048, minimum=0
    )
    knet_pong_count: int | None = reloadable_field(
        "integer", "Number of ping replies before a link is declared up.", 2, minimum=0
    )
    knet_transport: str | None = optional_field(
        "text", "Transport protocol for knet.", "udp", choices=("udp", "sctp")
    )
    bindnetaddr: str | None = optional_field(
        "text", "Network or address to bind to.", "192.168.56.0"
    )
    broadcast: bool | None = optional_field("boolean", "Broadcast instead of multicast.", True)
    mcastaddr: str | None = optional_field("text", "Multicast address.", "239.255.1.1")
    mcastport: int | None = optional_field(
        "integer", "Port number. The transport udp also uses the next lower port.", 5405, **_PORT
    )
    ttl: int | None = optional_field(
        "integer", "Time to live of packets, in hops.", 1, minimum=0, maximum=255
    )
    members: tuple[Member, ...] = optional_field(
        "object",
        "Member addresses (legacy; replaced by the nodelist).",
        many=True,
        of=Member,
        key="member",
    )
    more: Free = more()


@immutable
class RingNode:
    """``corosync.nodelist[]``: one member, by name or address."""

    name: str | None = optional_field("text", "Host name, as `uname -n` prints it.", "ha-host1")
    nodeid: int | None = optional_field("integer", "Node id.", 1, minimum=0)
    ring0_addr: str | None = optional_field("text", "Name or address on link 0.", "192.168.56.101")
    ring1_addr: str | None = optional_field("text", "Name or address on link 1.", "192.168.57.101")
    ring2_addr: str | None = optional_field("text", "Name or address on link 2.", "192.168.58.101")
    ring3_addr: str | None = optional_field("text", "Name or address on link 3.", "192.168.59.101")
    ring4_addr: str | None = optional_field("text", "Name or address on link 4.", "192.168.60.101")
    ring5_addr: str | None = optional_field("text", "Name or address on link 5.", "192.168.61.101")
    ring6_addr: str | None = optional_field("text", "Name or address on link 6.", "192.168.62.101")
    ring7_addr: str | None = optional_field("text", "Name or address on link 7.", "192.168.63.101")
    quorum_votes: int | None = reloadable_field(
        "integer", "Number of votes of the node.", 1, minimum=0
    )
    more: Free = more()
