"""The ``corosync.conf`` that a pillar document wants."""

from __future__ import annotations

import copy
import dataclasses
import re
from collections.abc import Sequence
from typing import Any

from kvmha.core.values import MILLISECOND, SECOND
from kvmha.model import timeouts
from kvmha.model.cluster import ClusterSpec, Node
from kvmha.model.corosync import Corosync
from kvmha.model.corosync.totem import LinkInterface, RingNode
from kvmha.model.part import ClusterPart
from kvmha.stack.corosync import format_conf
from kvmha.stack.corosync.format_conf import Entry, Section
from kvmha.stack.corosync.keys import Option, lists, options, scalar, written

# What the corosync.conf of a distribution's package sets. Nobody chose it, so it is not reported.
_PACKAGED = {
    "system.allow_knet_handle_fallback": ("yes",),
    "logging.fileline": ("off",),
    "logging.to_stderr": ("yes",),
    "logging.to_logfile": ("yes",),
    "logging.logfile": ("/var/log/corosync/corosync.log", "/var/log/cluster/corosync.log"),
    "logging.debug": ("off",),
    "logging.logger_subsys[QUORUM].subsys": ("QUORUM",),
    "logging.logger_subsys[QUORUM].debug": ("off",),
}


def build(spec: ClusterSpec | ClusterPart, observed: Section | None = None) -> Section:
    """Return ``observed`` with what ``spec`` decides set; None starts from nothing.

    What the pillar names under ``corosync`` is set. For a ClusterSpec these are decided too:
    totem's version and name, transport, token, consensus and crypto, the nodelist, quorum's
    provider and ``two_node``, with SBD the timeouts of a qdevice, and that logs go to syslog
    unless the document says where.
    Everything else is kept, unless ``unmanaged`` is ``remove``.
    """
    builder = _build(spec, observed)
    if spec.unmanaged == "remove":
        builder.prune(builder.document)
    return builder.document


def hold_sync_timeout(old: Section, new: Section, watchdog: int) -> tuple[str, ...]:
    """Keep a qdevice's ``sync_timeout`` while the ``watchdog`` in use, in seconds, is too short.

    Without disks SBD resets a node that is without quorum for longer than its watchdog takes, and
    corosync may wait ``sync_timeout`` for the qdevice. Changes ``new``; returns notes.
    """
    devices = [
        document.section("quorum").section("device") for document in map(copy.deepcopy, (old, new))
    ]
    current, desired = (
        int(device.get("sync_timeout") or timeouts.SYNC_TIMEOUT // MILLISECOND)
        for device in devices
    )
    if not devices[0].get("model") or not current < watchdog * SECOND // MILLISECOND <= desired:
        return ()
    new.section("quorum").section("device").set("sync_timeout", str(current))
    return (
        f"the qdevice's sync_timeout stays {current} ms until the active watchdog timeout is "
        "longer",
    )


def unmanaged(spec: ClusterSpec | ClusterPart, observed: Section) -> tuple[str, ...]:
    """Return the addresses of what is in ``observed``, but neither in the pillar nor packaged."""
    builder = _build(spec, observed)
    entries = format_conf.walk(builder.document, {})
    foreign = (
        address
        for address, entry in entries
        if not builder.owns(entry) and entry.value not in _PACKAGED.get(address, ())
    )
    return tuple(dict.fromkeys(foreign))


def _build(spec: ClusterSpec | ClusterPart, observed: Section | None) -> _Builder:
    builder = _Builder(copy.deepcopy(observed) if observed else Section())
    if isinstance(spec, ClusterSpec):
        _decide(builder, spec)
        if observed and "corosync" in spec.as_found:
            _keep_spelling(builder, spec, copy.deepcopy(observed))
    else:
        builder.fill(builder.document, spec.corosync)
    return builder


class _Builder:
    """Sets values in a document and remembers which: the others are not ours."""

    def __init__(self, document: Section) -> None:
        self.document = document
        self._owned: set[int] = set()

    def owns(self, entry: Entry) -> bool:
        """Tell whether the pillar decides ``entry``."""
        return id(entry) in self._owned

    def own(self, section: Section, *keys: str) -> None:
        """Take over ``keys`` of ``section`` as they stand."""
        entries = (item for item in section.items if isinstance(item, Entry) and item.key in keys)
        self._owned.update(id(entry) for entry in entries)

    def set(self, path: str, value: str | None) -> None:
        """Make the value at ``path`` of the document say ``value``; None removes it."""
        self._put(self.document, path, value, lists(Corosync))

    def keep(self, path: str, default: str) -> None:
        """Take over the value at ``path`` as it stands, or ``default`` when there is none."""
        values = [
            entry.value
            for at, _, entry in format_conf.entries(self.document, lists(Corosync))
            if at == path
        ]
        self.set(path, values[-1] if values else default)

    def fill(self, section: Section, settings: Any) -> None:
        """Set in ``section`` what ``settings``, a scope of the vocabulary, says."""
        scope: type = type(settings)
        for option in options(scope):
            value = option.value(settings)
            if option.free:
                for key, item in value.items():
                    self._put(section, f"{option.prefix}{key}", scalar(item), lists(scope))
            elif option.meta.many:
                self._fill_each(section, option, value)
            elif value is not None:
                self._put(section, option.path, written(option, value), lists(scope))

    def prune(self, section: Section) -> None:
        """Take out what is not ours, and the sections that this leaves without anything."""
        for item in section.items:
            if isinstance(item, Section):
                self.prune(item)
                if not item.items:
                    section.drop(item)
            elif item.key != "#" and not self.owns(item):
                section.drop(item)

    def _put(
        self, section: Section, path: str, value: str | None, repeated: frozenset[str]
    ) -> None:
        entry = format_conf.put(section, path, value, repeated)
        if entry:
            self._owned.add(id(entry))

    def _fill_each(self, section: Section, option: Option, items: Sequence[Any]) -> None:
        """Fill the section of each item: the one that stands for it already, or a new one."""
        left = format_conf.at(section, option.path)
        *parents, name = option.path.split(".")
        for item in items:
            desired = Section(name)
            self.fill(desired, item)
            mate = _find_mate(left, desired, option.path)
            if mate is None:
                home = section
                for step in parents:
                    home = home.section(step)
                home.items.append(desired)
            else:
                left = [other for other in left if other is not mate]
                self.fill(mate, _unnumbered(self, mate, item))


def _unnumbered(builder: _Builder, section: Section, item: Any) -> Any:
    """Return ``item`` without the number of a link that ``section`` has already.

    It may have it as ``ringnumber`` or, for link 0, in not naming one.
    """
    if not isinstance(item, LinkInterface):
        return item
    builder.own(section, "linknumber", "ringnumber")
    return dataclasses.replace(item, linknumber=None, ringnumber=None)


def _find_mate(candidates: list[Section], desired: Section, path: str) -> Section | None:
    if path == "nodelist.node":
        return format_conf.same_node(candidates, desired)
    if path == "member":
        path = "totem.interface.member"
    label = format_conf.identity(path, desired)
    mates = (
        candidate for candidate in candidates if format_conf.identity(path, candidate) == label
    )
    return next(mates, None)


# --- what a whole cluster decides ----------------------------------------------------------------


def _decide(builder: _Builder, spec: ClusterSpec) -> None:
    corosync = spec.corosync
    transport = "knet" if corosync.knet else corosync.transport
    builder.set("totem.version", "2")
    builder.set("totem.cluster_name", spec.cluster.name)
    _nodelist(builder, spec.nodes)
    for quorum in () if spec.qdevice.present else builder.document.sections("quorum"):
        for device in quorum.sections("device"):
            quorum.drop(device)
    settings: Any = dataclasses.replace(corosync, nodelist=(), transport=transport)
    if not (corosync.knet or corosync.encrypts or corosync.totem.secauth):
        # corosync 3 encrypts over knet only; corosync 2 is told by secauth.
        settings = dataclasses.replace(settings, crypto_cipher=None, crypto_hash=None)
        secauth = () if corosync.totem.secauth is not None else ("totem.secauth",)
        for path in ("totem.crypto_cipher", "totem.crypto_hash", *secauth):
            builder.set(path, None)
    if corosync.consensus is None:
        builder.set("totem.consensus", None)
    builder.fill(builder.document, settings)
    if not corosync.knet and len(spec.nodes[0].links) > 1 and corosync.totem.rrp_mode is None:
        builder.set("totem.rrp_mode", _ring_mode(builder.document))
    if not corosync.knet and corosync.totem.ip_version is None:
        _decide_family(builder, spec.nodes[0].links[0])
    _extend_nodes(builder, corosync.nodelist)
    if corosync.quorum.provider is None:
        builder.set("quorum.provider", "corosync_votequorum")
    if corosync.quorum.device.net.algorithm == "lms":  # not the one vote that ffsplit had
        builder.set("quorum.device.votes", None)
    if timeouts.fits_sync_timeout(spec):
        _fit_device(builder, spec)
    if corosync.quorum.two_node is None:
        builder.set("quorum.two_node", "1" if _has_two_votes(builder.document, spec) else None)
    builder.keep("logging.to_syslog", "yes")
    builder.keep("logging.timestamp", "on")


def _fit_device(builder: _Builder, spec: ClusterSpec) -> None:
    """Shorten the qdevice's timeouts for as long as the watchdog timeout requires it."""
    sync = timeouts.derive(spec).sync_timeout
    short = str(timeouts.SHORT_DEVICE_TIMEOUT // MILLISECOND)
    is_short = sync < timeouts.SYNC_TIMEOUT
    if is_short or builder.document.section("quorum").section("device").get("timeout") == short:
        builder.set("quorum.device.sync_timeout", str(sync // MILLISECOND) if is_short else None)
        if spec.corosync.quorum.device.timeout is None:
            builder.set("quorum.device.timeout", short if is_short else None)


def implied(document: Section, *, is_old: bool) -> dict[str, str]:
    """Return what corosync 3.1, or the old 2, takes for the keys of ``totem`` that kvmha writes.

    Source: corosync.conf(5) of both.
    """
    encrypts = (document.section("totem").get("secauth") or ("on" if is_old else "off")) == "on"
    return {
        "transport": "udp" if is_old else "knet",
        "token": "1000" if is_old else "3000",
        "crypto_cipher": "aes256" if encrypts else "none",
        "crypto_hash": ("sha1" if is_old else "sha256") if encrypts else "none",
    }


def _keep_spelling(builder: _Builder, spec: ClusterSpec, observed: Section) -> None:
    """Undo what only spells out what ``observed`` means already: defaults, names and addresses."""
    was, now = format_conf.flatten(observed), format_conf.flatten(builder.document)
    defaults = implied(observed, is_old=not spec.corosync.knet)
    silent = {f"totem.{key}": value for key, value in defaults.items()}
    silent |= {"quorum.two_node": "0", "logging.to_syslog": "yes", "logging.timestamp": "on"}
    for path, value in silent.items():
        if path not in was and now.get(path) == value:
            builder.set(path, None)
        elif path not in now and was.get(path) == "none":
            builder.set(path, "none")
    for node in format_conf.nodes(builder.document):
        if old := format_conf.same_node(format_conf.nodes(observed), node):
            names = [key for key in _RINGS if re.fullmatch(r"[^:]*[a-z][^:]*", old.get(key) or "")]
            for key in ("name", *filter(node.get, names)):
                node.set(key, old.get(key))


def _ring_mode(document: Section) -> str:
    """Return how corosync 2 uses two rings: as it does, for without a mode it does not start."""
    modes = [totem.get("rrp_mode") for totem in document.sections("totem")]
    return "active" if "active" in modes else "passive"


def _decide_family(builder: _Builder, address: str) -> None:
    """Name the family of the links where corosync 2, or multicast, would find no address.

    Without a word they take IPv4 alone (totem_config_get_ip_version in totemconfig.c).
    """
    families = [totem.get("ip_version") for totem in builder.document.sections("totem")]
    if ":" in address:
        builder.set("totem.ip_version", "ipv6")
    elif "ipv6" in families:
        builder.set("totem.ip_version", None)


def _has_two_votes(document: Section, spec: ClusterSpec) -> bool:
    """Tell whether ``two_node`` fits: two votes, no qdevice (votequorum(5)).

    It implies wait_for_all. A qdevice of the document counts, if it stays.
    """
    device = spec.corosync.quorum.device.model
    if not device and spec.unmanaged != "remove":
        devices = format_conf.at(document, "quorum.device")
        device = next((model for section in devices if (model := section.get("model"))), None)
    votes = [node.get("quorum_votes") or "1" for node in format_conf.nodes(document)]
    return not device and votes == ["1", "1"]


def _nodelist(builder: _Builder, nodes: Sequence[Node]) -> None:
    """Make the nodelist that of ``nodes``, in their order; what else a node says stays."""
    document = builder.document
    left = format_conf.nodes(document)
    nodelist = document.section("nodelist")
    for part in document.sections("nodelist"):
        for section in part.sections("node"):
            part.drop(section)
    for node in nodes:
        desired = _node(node)
        section = format_conf.same_node(left, desired) or Section("node")
        left = [other for other in left if other is not section]
        for key in (*_RINGS, "name", "nodeid"):
            section.set(key, desired.get(key))
            builder.own(section, key)
        nodelist.items.append(section)


def _extend_nodes(builder: _Builder, extras: Sequence[RingNode]) -> None:
    """Add to the nodes what ``corosync.nodelist`` says beside their names."""
    for extra in extras:
        for section in format_conf.nodes(builder.document):
            if section.get("name") == extra.name:
                builder.fill(section, extra)


_RINGS = tuple(f"ring{number}_addr" for number in range(8))  # knet's links


def _node(node: Node) -> Section:
    section = Section("node")
    for key, address in zip(_RINGS, node.links, strict=False):
        section.set(key, address)
    section.set("name", node.name)
    section.set("nodeid", str(node.id))
    return section
