"""Builds the desired ``corosync.conf`` from the pillar."""

from __future__ import annotations

import copy
import dataclasses
import re
from collections.abc import Sequence
from typing import Any

from kvmha.core.values import MILLISECOND, SECOND, ZERO
from kvmha.model import timeouts
from kvmha.model.cluster import ClusterSpec, Node
from kvmha.model.corosync import Corosync
from kvmha.model.corosync.totem import LinkInterface, RingNode
from kvmha.model.part import ClusterPart
from kvmha.stack.corosync import format_conf
from kvmha.stack.corosync.format_conf import Entry, Section
from kvmha.stack.corosync.keys import Option, lists, options, scalar, written

# The settings in the distributions' default corosync.conf. They are not reported as unmanaged.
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
    """Return the desired corosync.conf: ``observed`` (if any) with the pillar's settings applied.

    All values under the pillar key ``corosync`` are set. A ClusterSpec also sets totem's version,
    cluster name, transport, token, consensus and crypto, the nodelist, the quorum provider,
    ``two_node``, a qdevice's timeouts (with SBD), and logging to syslog unless configured
    otherwise. Other settings are kept, unless ``unmanaged`` is ``remove``.
    """
    builder = _build(spec, observed)
    if spec.unmanaged == "remove":
        builder.prune(builder.document)
    return builder.document


def hold_sync_timeout(old: Section, new: Section, watchdog: int) -> tuple[str, ...]:
    """Keep the old qdevice ``sync_timeout`` in ``new`` while the active watchdog is too short.

    ``watchdog`` is SBD's watchdog timeout in seconds. Diskless SBD resets a node that is without
    quorum for that long, and corosync may wait ``sync_timeout`` for the qdevice. Modifies ``new``,
    and returns notes for the plan.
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
    """List the settings in ``observed`` that come from neither the pillar nor package defaults."""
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
        _set_cluster_settings(builder, spec)
        if observed and "corosync" in spec.as_found:
            _keep_spelling(builder, spec, copy.deepcopy(observed))
    else:
        builder.fill(builder.document, spec.corosync)
    return builder


class _Builder:
    """Edits a parsed corosync.conf, and tracks which entries kvmha manages."""

    def __init__(self, document: Section) -> None:
        self.document = document
        self._owned: set[int] = set()

    def owns(self, entry: Entry) -> bool:
        """Return True if kvmha manages ``entry``."""
        return id(entry) in self._owned

    def own(self, section: Section, *keys: str) -> None:
        """Mark ``keys`` of ``section`` as managed, without changing their values."""
        entries = (item for item in section.items if isinstance(item, Entry) and item.key in keys)
        self._owned.update(id(entry) for entry in entries)

    def set(self, path: str, value: str | None) -> None:
        """Set the key at ``path`` to ``value``; None removes the key."""
        self._put(self.document, path, value, lists(Corosync))

    def keep(self, path: str, default: str) -> None:
        """Mark the key at ``path`` as managed; set it to ``default`` only if it is missing."""
        values = [
            entry.value
            for at, _, entry in format_conf.entries(self.document, lists(Corosync))
            if at == path
        ]
        self.set(path, values[-1] if values else default)

    def fill(self, section: Section, settings: Any) -> None:
        """Write the values of ``settings``, a dataclass of pillar keys, into ``section``."""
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
        """Remove the unmanaged entries below ``section``, and any sections left empty."""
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
        """Write each item into its matching repeated section, or append a new section."""
        left = format_conf.at(section, option.path)
        *parents, name = option.path.split(".")
        for item in items:
            desired = Section(name)
            self.fill(desired, item)
            mate = _matching_section(left, desired, option.path)
            if mate is None:
                home = section
                for step in parents:
                    home = home.section(step)
                home.items.append(desired)
            else:
                left = [other for other in left if other is not mate]
                self.fill(mate, _unnumbered(self, mate, item))


def _unnumbered(builder: _Builder, section: Section, item: Any) -> Any:
    """Return ``item`` without its link number, so that ``section`` keeps its own notation.

    An existing section may use ``ringnumber`` or, for link 0, omit the number.
    """
    if not isinstance(item, LinkInterface):
        return item
    builder.own(section, "linknumber", "ringnumber")
    return dataclasses.replace(item, linknumber=None, ringnumber=None)


def _matching_section(candidates: list[Section], desired: Section, path: str) -> Section | None:
    if path == "nodelist.node":
        return format_conf.same_node(candidates, desired)
    if path == "member":
        path = "totem.interface.member"
    label = format_conf.identity(path, desired)
    mates = (
        candidate for candidate in candidates if format_conf.identity(path, candidate) == label
    )
    return next(mates, None)


# --- settings derived from the whole cluster -----------------------------------------------------


def _set_cluster_settings(builder: _Builder, spec: ClusterSpec) -> None:
    corosync = _with_fast_token(spec) if spec.fencing.fast_failover else spec.corosync
    transport = "knet" if corosync.knet else corosync.transport
    builder.set("totem.version", "2")
    builder.set("totem.cluster_name", spec.cluster.name)
    _nodelist(builder, spec.nodes)
    for quorum in () if spec.qdevice.present else builder.document.sections("quorum"):
        for device in quorum.sections("device"):
            quorum.drop(device)
    settings: Any = dataclasses.replace(corosync, nodelist=(), transport=transport)
    if not (corosync.knet or corosync.encrypts or corosync.totem.secauth):
        # corosync 3 encrypts over knet only; corosync 2 uses secauth.
        settings = dataclasses.replace(settings, crypto_cipher=None, crypto_hash=None)
        secauth = () if corosync.totem.secauth is not None else ("totem.secauth",)
        for path in ("totem.crypto_cipher", "totem.crypto_hash", *secauth):
            builder.set(path, None)
    if corosync.totem.token_coefficient is None and _has_fast_token(builder.document):
        builder.set("totem.token_coefficient", None)
    if corosync.consensus is None:
        builder.set("totem.consensus", None)
    builder.fill(builder.document, settings)
    if not corosync.knet and len(spec.nodes[0].links) > 1 and corosync.totem.rrp_mode is None:
        builder.set("totem.rrp_mode", _ring_mode(builder.document))
    if not corosync.knet and corosync.totem.ip_version is None:
        _set_ip_version(builder, spec.nodes[0].links[0])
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


def _with_fast_token(spec: ClusterSpec) -> Corosync:
    """Return the pillar's ``corosync`` with the timeouts of ``fencing.fast_failover``."""
    times = timeouts.derive(spec)
    totem = dataclasses.replace(spec.corosync.totem, token_coefficient=ZERO)
    return dataclasses.replace(
        spec.corosync, token=times.token, consensus=times.consensus, totem=totem
    )


def _has_fast_token(document: Section) -> bool:
    """Return True if ``document`` has the timeouts that ``_with_fast_token`` writes."""
    values = format_conf.flatten(document)
    return (
        values.get("totem.token") == str(timeouts.FAST_TOKEN // MILLISECOND)
        and values.get("totem.token_coefficient") == "0"
        and "totem.consensus" in values
    )


def _fit_device(builder: _Builder, spec: ClusterSpec) -> None:
    """Shorten the qdevice's timeouts if the watchdog timeout requires that; otherwise undo it."""
    sync = timeouts.derive(spec).sync_timeout
    short = str(timeouts.SHORT_DEVICE_TIMEOUT // MILLISECOND)
    is_short = sync < timeouts.SYNC_TIMEOUT
    if is_short or builder.document.section("quorum").section("device").get("timeout") == short:
        builder.set("quorum.device.sync_timeout", str(sync // MILLISECOND) if is_short else None)
        if spec.corosync.quorum.device.timeout is None:
            builder.set("quorum.device.timeout", short if is_short else None)


def implied(document: Section, *, is_old: bool) -> dict[str, str]:
    """Return corosync's defaults for the ``totem`` keys that kvmha writes.

    ``is_old`` selects corosync 2 instead of 3.1. Source: corosync.conf(5) of both.
    """
    encrypts = (document.section("totem").get("secauth") or ("on" if is_old else "off")) == "on"
    return {
        "transport": "udp" if is_old else "knet",
        "token": "1000" if is_old else "3000",
        "crypto_cipher": "aes256" if encrypts else "none",
        "crypto_hash": ("sha1" if is_old else "sha256") if encrypts else "none",
    }


def _keep_spelling(builder: _Builder, spec: ClusterSpec, observed: Section) -> None:
    """Undo the edits that would change only the notation of the existing file, ``observed``.

    Such edits write out a default value, add a node's name, or replace a host name by an address.
    """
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
    """Return the current ``rrp_mode``, or passive: corosync 2 requires one for two rings."""
    modes = [totem.get("rrp_mode") for totem in document.sections("totem")]
    return "active" if "active" in modes else "passive"


def _set_ip_version(builder: _Builder, address: str) -> None:
    """Set ``totem.ip_version`` to match ``address``, for corosync 2 or multicast.

    Without that key they use only IPv4 (totem_config_get_ip_version in totemconfig.c).
    """
    families = [totem.get("ip_version") for totem in builder.document.sections("totem")]
    if ":" in address:
        builder.set("totem.ip_version", "ipv6")
    elif "ipv6" in families:
        builder.set("totem.ip_version", None)


def _has_two_votes(document: Section, spec: ClusterSpec) -> bool:
    """Return True if ``two_node`` applies: two votes and no qdevice (votequorum(5)).

    ``two_node`` implies wait_for_all. A qdevice in the existing file counts, unless it is removed.
    """
    device = spec.corosync.quorum.device.model
    if not device and spec.unmanaged != "remove":
        devices = format_conf.at(document, "quorum.device")
        device = next((model for section in devices if (model := section.get("model"))), None)
    votes = [node.get("quorum_votes") or "1" for node in format_conf.nodes(document)]
    return not device and votes == ["1", "1"]


def _nodelist(builder: _Builder, nodes: Sequence[Node]) -> None:
    """Rebuild the nodelist from ``nodes``, in their order; keep each node's other settings."""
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
    """Add the per-node settings of the pillar's ``corosync.nodelist`` to the node sections."""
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
