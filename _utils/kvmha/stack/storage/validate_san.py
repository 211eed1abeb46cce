"""Validation rules for iSCSI targets and multipath aliases."""

from __future__ import annotations

import re
from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.core.values import SECOND, duration, whole_seconds
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import repeated, repeated_in
from kvmha.model.rules import rule
from kvmha.model.storage.iscsi import portal

_TARGETS = "storage.iscsi.targets"
_ALIASES = "storage.multipath.aliases"
_IQN = re.compile(r"(iqn\.\d{4}-\d{2}\.[a-z0-9.-]+(:[^\s,]+)?|eui\.[0-9a-f]{16}|naa\.[0-9a-f]+)\Z")
_PREFIX = re.compile(r"iqn\.\d{4}-\d{2}\.[a-z0-9.-]+(:[a-z0-9.:-]+)?\Z")
_LONGEST = 223


@rule(f"{_TARGETS}[].iqn", "storage.iscsi.initiator_prefix")
def iscsi_names_are_valid(spec: ClusterSpec) -> Iterator[Problem]:
    """Require valid iSCSI names (RFC 3720, section 3.2.6)."""
    hint = "use a lowercase name such as iqn.2026-11.com.example:san1"
    for index, target in enumerate(spec.storage.iscsi.targets):
        if not _IQN.match(target.iqn) or len(target.iqn) > _LONGEST:
            message = "is not a valid iSCSI name"
            yield Problem(f"{_TARGETS}[{index}].iqn", message, hint, "ISCSI_NAME_INVALID")
    prefix = spec.storage.iscsi.initiator_prefix
    if prefix and not _PREFIX.match(prefix):
        place = "storage.iscsi.initiator_prefix"
        message = "is not a valid prefix for an iSCSI name"
        yield Problem(place, message, "for example iqn.2026-11.com.example", "ISCSI_NAME_INVALID")


@rule(f"{_TARGETS}[].portals[]")
def iscsi_portals_are_addresses(spec: ClusterSpec) -> Iterator[Problem]:
    """Require IP addresses as portals: open-iscsi stores its records by address."""
    for index, target in enumerate(spec.storage.iscsi.targets):
        for number, text in enumerate(target.portals):
            try:
                portal(text)
            except ValueError:
                place = f"{_TARGETS}[{index}].portals[{number}]"
                hint = "for example 192.168.56.1, 192.168.56.1:3260 or [fd00::1]:3260"
                yield Problem(
                    place, "is not an IP address with an optional port", hint, "PORTAL_INVALID"
                )


@rule(f"{_TARGETS}[].iqn", f"{_TARGETS}[].portals[]")
def iscsi_paths_differ(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse duplicate portals of a target: a second session does not add a path."""

    def paths() -> Iterator[tuple[str, str, str]]:
        for i, target in enumerate(spec.storage.iscsi.targets):
            for j, text in enumerate(target.portals):
                try:
                    address, port = portal(text)
                except ValueError:
                    continue
                yield f"{_TARGETS}[{i}].portals[{j}]", "", f"{target.iqn} at {address}:{port}"

    yield from repeated(paths(), hint="list each portal only once", code="PORTAL_DUPLICATE")


@rule(f"{_TARGETS}[].user", f"{_TARGETS}[].secret", f"{_TARGETS}[].mutual_user")
def iscsi_chap_is_complete(spec: ClusterSpec) -> Iterator[Problem]:
    """Require CHAP user and secret together, and one-way CHAP wherever mutual CHAP is set.

    Source: open-iscsi refuses ``password_in`` without ``password`` (iscsid.conf, CHAP settings).
    """
    for index, target in enumerate(spec.storage.iscsi.targets):
        place = f"{_TARGETS}[{index}]"
        for user, secret in (("user", "secret"), ("mutual_user", "mutual_secret")):
            if bool(getattr(target, user)) != bool(getattr(target, secret)):
                has, lacks = (user, secret) if getattr(target, user) else (secret, user)
                hint = f"set {lacks} too, or remove {has}"
                yield Problem(f"{place}.{has}", f"is set without {lacks}", hint, "CHAP_INCOMPLETE")
        if target.mutual_user and not target.user:
            message = "mutual CHAP also requires CHAP credentials for the nodes"
            hint = "set user and secret too"
            yield Problem(f"{place}.mutual_user", message, hint, "CHAP_ONE_SIDED")


@rule()
def iscsi_times_are_seconds(spec: ClusterSpec) -> Iterator[Problem]:
    """Require iSCSI timeouts in whole seconds, the unit that open-iscsi uses."""
    for index, target in enumerate(spec.storage.iscsi.targets):
        for name in ("replacement_timeout", "noop_interval", "noop_timeout"):
            value = getattr(target, name)
            if value and value % SECOND:
                place = f"{_TARGETS}[{index}].{name}"
                message = f"{duration(value)} is not a whole number of seconds"
                yield Problem(place, message, f"for example {whole_seconds(value)}s", "NOT_SECONDS")


@rule()
def multipath_names_differ(spec: ClusterSpec) -> Iterator[Problem]:
    """Require one alias per disk and one disk per alias (multipath.conf(5), ``alias``)."""
    aliases = spec.storage.multipath.aliases
    hint = "give every disk its own name"
    names = (
        (f"{_ALIASES}[{i}].name", "", disk.name) for i, disk in enumerate(aliases) if disk.name
    )
    yield from repeated(names, hint=hint, code="ALIAS_DUPLICATE")
    hint = "list each disk only once"
    yield from repeated_in(_ALIASES, aliases, "wwid", hint=hint, code="WWID_DUPLICATE")
