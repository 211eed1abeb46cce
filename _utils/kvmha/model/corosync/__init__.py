"""Pillar keys of ``corosync``: the sections and options of corosync.conf.

Keys keep corosync's own names. transport, token, consensus and crypto are at the top level, since
every cluster needs them. Sources: corosync.conf(5) and votequorum(5) of corosync 2 and 3.1,
corosync-qdevice(8), and for services the configuration of corosync 1 and openais.
"""

from __future__ import annotations

from datetime import timedelta

from kvmha.core.immutable import immutable
from kvmha.model.corosync.logging import Logging
from kvmha.model.corosync.parts import Free, more
from kvmha.model.corosync.quorum import Quorum
from kvmha.model.corosync.totem import LinkInterface, RingNode, Totem
from kvmha.model.schema.fields import field, optional_field, reloadable_field


@immutable
class System:
    """``corosync.system``: process options of the daemon."""

    qb_ipc_type: str | None = optional_field(
        "text", "IPC mechanism for clients.", "native", choices=("native", "shm", "socket")
    )
    sched_rr: bool | None = optional_field("boolean", "Run with realtime priority.", True)
    priority: str | None = optional_field(
        "word", "Priority without sched_rr: max, min or a nice value.", "max"
    )
    move_to_root_cgroup: str | None = optional_field(
        "text", "Leave systemd's control group.", "auto", choices=("yes", "no", "auto")
    )
    allow_knet_handle_fallback: bool | None = optional_field(
        "boolean", "Continue without privileges, for example in a container.", False
    )
    state_dir: str | None = optional_field("path", "State directory.", "/var/lib/corosync")
    more: Free = more()


@immutable
class WatchedResource:
    """``corosync.resources.{load_15min,memory_used}``: a resource that corosync monitors."""

    max: str | None = optional_field("word", "Failure threshold.", "8.0")
    poll_period: timedelta | None = optional_field(
        "duration", "Polling interval.", "5s", minimum=timedelta(0)
    )
    recovery: str | None = optional_field(
        "text", "Action on failure.", "none", choices=("none", "watchdog", "reboot", "shutdown")
    )
    more: Free = more()


@immutable
class SystemResources:
    """``corosync.resources.system``: load and memory of the host."""

    load_15min: WatchedResource = optional_field(
        "object", "15-minute load average.", of=WatchedResource
    )
    memory_used: WatchedResource = optional_field(
        "object", "Memory in use, in percent.", of=WatchedResource
    )
    more: Free = more()


@immutable
class Resources:
    """``corosync.resources``: corosync's own watchdog."""

    watchdog_device: str | None = optional_field(
        "text",
        "Watchdog device for corosync. Use `off` with SBD, which needs exclusive access.",
        "off",
    )
    watchdog_timeout: timedelta | None = optional_field(
        "duration", "Time until the watchdog fires, in whole seconds.", "6s", minimum=timedelta(0)
    )
    system: SystemResources = optional_field(
        "object", "System resources to monitor.", of=SystemResources
    )
    more: Free = more()


@immutable
class Nozzle:
    """``corosync.nozzle``: a virtual network device over the knet links."""

    name: str | None = optional_field("text", "Name of the device.", "noz0")
    ipaddr: str | None = optional_field(
        "text", "IP address. The node id replaces its last part.", "192.168.57.0"
    )
    ipprefix: int | None = optional_field("integer", "Prefix length.", 24, minimum=0, maximum=128)
    macaddr: str | None = optional_field(
        "text", "MAC address. The node id replaces its last two bytes.", "54:54:01:00:00:00"
    )
    more: Free = more()


@immutable
class UidGid:
    """``corosync.uidgid[]``: a user or group other than root that may use corosync."""

    # Read into cmap again at a reload, and looked up there whenever a client connects.
    uid: str | None = reloadable_field("word", "User, by name or number.", "hacluster")
    gid: str | None = reloadable_field("word", "Group, by name or number.", "haclient")
    more: Free = more()


@immutable
class Service:
    """``corosync.services[]``: a corosync 1 plugin, such as Pacemaker 1.0."""

    name: str | None = optional_field("text", "Name of the plugin.", "pacemaker")
    ver: int | None = optional_field(
        "integer", "Plugin version. With 0, corosync starts Pacemaker.", 0
    )
    use_mgmtd: str | None = optional_field("text", "Start mgmtd.", "no")
    use_logd: str | None = optional_field("text", "Log through logd.", "no")
    clustername: str | None = optional_field(
        "text", "Cluster name used by the plugin.", "pacemaker"
    )
    more: Free = more()


@immutable
class CorosyncPart:
    """``corosync`` of a document without ``nodes``: the contents of a corosync.conf."""

    transport: str | None = optional_field(
        "text",
        "Network transport. All except knet date from corosync 2.",
        "knet",
        choices=("knet", "udpu", "udp", "iba"),
        key="totem.transport",
    )
    token: timedelta | None = reloadable_field(
        "duration",
        "Token timeout: how long a node may be silent before it is declared lost.",
        "5s",
        key="totem.token",
    )
    consensus: timedelta | None = reloadable_field(
        "duration",
        "Consensus timeout. Default: 1.2 times the token timeout.",
        "6s",
        key="totem.consensus",
    )
    crypto_cipher: str | None = optional_field(
        "text",
        "Encryption (knet only).",
        "aes256",
        choices=("none", "aes256", "aes192", "aes128", "3des"),
        key="totem.crypto_cipher",
    )
    crypto_hash: str | None = optional_field(
        "text",
        "Authentication (knet only).",
        "sha256",
        choices=("none", "md5", "sha1", "sha256", "sha384", "sha512"),
        key="totem.crypto_hash",
    )
    totem: Totem = optional_field("object", "The membership protocol.", of=Totem)
    interfaces: tuple[LinkInterface, ...] = optional_field(
        "object",
        "Options for individual links.",
        many=True,
        of=LinkInterface,
        key="totem.interface",
    )
    nodelist: tuple[RingNode, ...] = optional_field(
        "object",
        "Cluster members. With `nodes`, specify only a node's name, votes and extra keys.",
        many=True,
        of=RingNode,
        key="nodelist.node",
    )
    quorum: Quorum = optional_field("object", "Votes and quorum options.", of=Quorum)
    logging: Logging = optional_field("object", "Logging options.", of=Logging)
    system: System = optional_field("object", "Process options of the daemon.", of=System)
    resources: Resources = optional_field("object", "corosync's own watchdog.", of=Resources)
    nozzle: Nozzle = optional_field(
        "object", "Virtual network device over the knet links.", of=Nozzle
    )
    uidgid: tuple[UidGid, ...] = optional_field(
        "object", "Users and groups other than root that may use corosync.", many=True, of=UidGid
    )
    services: tuple[Service, ...] = optional_field(
        "object", "Plugins of corosync 1.", many=True, of=Service, key="service"
    )
    more: Free = optional_field(
        "scalars",
        "Other options by full path, such as `amf.mode`, or `compatibility` at the top level.",
        {"amf.mode": "disabled"},
        key="*",
    )


@immutable
class Corosync(CorosyncPart):
    """``corosync``: communication between the nodes, and all of corosync.conf."""

    transport: str = field(
        "text",
        "Network protocol. `auto` is udpu with corosync 2 (SLES 15, Leap 15), otherwise knet.",
        default="auto",
        choices=("auto", "knet", "udpu", "udp"),
        example="auto",
        key="totem.transport",
    )
    token: timedelta = field(
        "duration",
        "Token timeout: how long a node may be silent before it is declared lost.",
        default=timedelta(seconds=5),
        example="5s",
        key="totem.token",
    )
    crypto_cipher: str = field(
        "text",
        "Cipher that encrypts cluster traffic.",
        default="aes256",
        choices=("none", "aes256", "aes192", "aes128"),
        example="aes256",
        key="totem.crypto_cipher",
    )
    crypto_hash: str = field(
        "text",
        "Hash that authenticates cluster traffic.",
        default="sha256",
        choices=("none", "md5", "sha1", "sha256", "sha384", "sha512"),
        example="sha256",
        key="totem.crypto_hash",
    )

    @property
    def knet(self) -> bool:
        """Whether the transport is knet. ``auto`` counts as knet until a host resolves it."""
        return self.transport in ("auto", "knet")

    @property
    def encrypts(self) -> bool:
        """Whether cluster traffic is encrypted or signed, so that the nodes need an authkey."""
        return {self.crypto_cipher, self.crypto_hash} != {"none"}
