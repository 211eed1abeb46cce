"""The report that an owner sends to somebody who helps: all on one cluster, without its secrets."""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import yaml

from kvmha.core import printable
from kvmha.core.printable import table
from kvmha.core.secrets import HIDDEN, sets_secret, without_secrets
from kvmha.core.values import utc
from kvmha.model import timeouts
from kvmha.model.cluster import ClusterSpec
from kvmha.model.devices import of_kind, paths

_NAMED = (
    "This report contains no passwords or keys. It does contain the names of hosts and VMs, "
    "addresses and disks: use anonymous=True to replace them."
)
_REPLACED = (
    "This report contains no passwords or keys. The names of hosts, VMs and users, addresses and "
    "disks have been replaced. Review it before you send it: free text, such as descriptions, is "
    "unchanged."
)
_ADDRESS = re.compile(r"(?<![\w.:-])(?:\d+(?:\.\d+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f:.]*\w)(?![\w-])")
_MAC = re.compile(r"(?:[0-9a-f]{2}:){5}[0-9a-f]{2}", re.IGNORECASE)
_URL = re.compile(r"\b(?:\w+://|iqn\.)[^\s\"',]+")
# By the key, not by the value: a user may be called kvmha or root.
_USER = re.compile(r"(?m)^([ -]*(?:user|mutual_user|username|login): ).+")


def facts(
    spec: ClusterSpec, document: Mapping[str, Any], answers: Mapping[str, Mapping[str, Any] | None]
) -> dict[str, Any]:
    """Return what the report tells beside plan and status, as plain data.

    ``document`` is what ``spec`` was loaded from, ``answers`` are those of
    ``kvmha_observe.versions``. ``names`` is what ``text`` replaces: name -> what stands for it.
    """
    return {
        "nodes": dict(answers),
        "pillar": printable.data(
            without_secrets(document), lambda text: HIDDEN if sets_secret(text) else text
        ),
        "derived": [*timeouts.node_notes(spec), *timeouts.cluster_notes(spec)],
        "names": dict(names_of(spec)),
    }


def text(
    now: float, master: Mapping[str, str], content: Mapping[str, Any], *, anonymous: bool
) -> str:
    """Return the report: ``content`` are ``facts`` with the texts ``plan`` and ``status``.

    ``problems`` in their place say why there is nothing to tell.
    """
    parts = {
        "Master": ", ".join(f"{name} {version}" for name, version in master.items()),
        "Problems": "\n".join(content.get("problems", ())),
        "Nodes": "\n".join(_nodes(content.get("nodes", {}))),
        "Pillar, without secrets": _yaml(content.get("pillar")),
        "Derived values": "\n".join(content.get("derived", ())),
        "Plan: what a deployment would do": content.get("plan", ""),
        "Status": content.get("status", ""),
        **{f"Agents on {node}": "\n".join(it) for node, it in content.get("agents", {}).items()},
    }
    body = "\n\n".join(f"== {title}\n{part.rstrip()}" for title, part in parts.items() if part)
    head = f"kvmha support report, {utc(now)}\n{_REPLACED if anonymous else _NAMED}"
    return f"{head}\n\n{anonymized(body, content.get('names', {})) if anonymous else body}\n"


def _yaml(document: Any) -> str:
    return yaml.safe_dump(document, sort_keys=False, allow_unicode=True) if document else ""


def _nodes(answers: Mapping[str, Mapping[str, Any] | None]) -> Iterator[str]:
    """Yield a line for each version, with the nodes that have it where they differ."""
    versions = {
        node: answer for node, answer in answers.items() if answer and "error" not in answer
    }
    for node, answer in answers.items():
        if node not in versions:
            yield f"{node}: {answer['error'] if answer else 'no response'}"
    rows = list(version_rows(versions))
    yield from table(rows) if rows else ()


def version_rows(versions: Mapping[str, Mapping[str, Any]]) -> Iterator[tuple[str, str]]:
    """Yield each component in the nodes' ``versions``, and its version."""
    for name in dict.fromkeys(name for answer in versions.values() for name in answer):
        by_version: dict[str, list[str]] = {}
        for node, answer in versions.items():
            by_version.setdefault(str(answer.get(name, "not installed")), []).append(node)
        texts = [f"{version} ({', '.join(nodes)})" for version, nodes in by_version.items()]
        yield name, "; ".join(texts) if len(by_version) > 1 else next(iter(by_version))


def names_of(spec: ClusterSpec) -> Iterator[tuple[str, str]]:
    """Yield each name of the site, and the word that stands for it in an anonymous report."""
    yield spec.cluster.name, "CLUSTER"
    for number, disk in enumerate(paths(spec), 1):
        yield disk, f"DISK{number}"
        yield disk.rpartition("/")[2], f"DISK{number}"
    mail = spec.notifications.mail
    servers = [*spec.time.servers, spec.qdevice.minion, mail.server if mail else ""]
    params = (item for device in spec.fencing.devices for item in device.params.items())
    servers += [str(value) for key, value in params if key in ("ip", "ipaddr")]
    yield from _numbered("SERVER", list(filter(None, servers)))
    yield from _numbered("MAIL", [mail.sender, *mail.to] if mail else [])
    yield from _numbered("VM", [vm.name for vm in spec.vms])
    yield from _numbered(
        "ADDRESS", dict.fromkeys(str(address) for _, address, _ in of_kind(spec, "address"))
    )
    yield from _numbered("NODE", [node.minion_id for node in spec.nodes])
    yield from _numbered("NODE", [node.name for node in spec.nodes])


def _numbered(prefix: str, names: Sequence[str] | Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    return ((name, f"{prefix}{number}") for number, name in enumerate(names, 1))


def anonymized(report: str, names: Mapping[str, str]) -> str:
    """Return ``report`` without ``names``, and without users, other addresses and URLs."""
    report = _USER.sub(r"\1USER", report)
    longest_first = "|".join(map(re.escape, sorted(names, key=len, reverse=True)))
    if names:
        known = re.compile(rf"(?<![A-Za-z0-9])({longest_first})(?![A-Za-z0-9])")
        report = known.sub(lambda match: names[match[1]], report)
    report = _MAC.sub("MAC", _URL.sub("URL", report))
    return _ADDRESS.sub(lambda match: "ADDRESS" if _is_address(match[0]) else match[0], report)


def _is_address(text: str) -> bool:
    try:
        return bool(ipaddress.ip_address(text))
    except ValueError:
        return False
