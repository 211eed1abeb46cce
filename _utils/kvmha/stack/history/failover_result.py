"""Describes the result of a failover test, and checks whether it is still valid for the pillar."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import MISSING, field, fields, is_dataclass
from typing import Any

from kvmha.core import serialize
from kvmha.core.errors import Problem
from kvmha.core.immutable import immutable
from kvmha.core.secrets import without_secrets
from kvmha.core.values import SECOND
from kvmha.model import timeouts
from kvmha.model.cluster import ClusterSpec


@immutable
class FailoverResult:
    """A passed failover test: the VM's new host, and the seconds that each phase took.

    ``detection`` ends when the other nodes notice the loss, ``fencing`` when fencing is confirmed,
    and ``start`` when the VM has started elsewhere. ``seconds`` is their sum, and includes the
    guest's boot only if the VM has a ``monitor``. ``parts`` has the hash of each pillar section at
    that time; ``date`` is the day in UTC. ``guest`` describes whether the guest responded
    afterwards, and is empty if that was not recorded.
    """

    fenced: str
    host: str
    seconds: float
    detection: float
    fencing: float
    start: float
    cluster: str = ""
    date: str = ""
    parts: Mapping[str, str] = field(default_factory=dict)
    guest: str = ""

    def text(self) -> str:
        """Summarize the test result in one line."""
        text = (
            f"fenced {self.fenced}; the VM restarted on {self.host} after {self.seconds:.0f} s"
            f" (detection {self.detection:.0f}, fencing {self.fencing:.0f},"
            f" start {self.start:.0f})"
        ) + (f" on {self.date}" if self.date else "")
        return f"{text}; {self.guest}" if self.guest else text


_PARTS = ("cluster", "nodes", "corosync", "fencing", "storage")


def fingerprint(spec: ClusterSpec) -> str:
    """Return a hash of the settings for hosts, membership, fencing and storage.

    VMs are left out, so editing one does not invalidate a failover test.
    """
    return _hash(parts(spec))


def _first_fingerprint(spec: ClusterSpec) -> str:
    """Return the fingerprint of ``spec`` in the older format of release 6571236.

    The failover test results stored by that release have no ``parts``, and are compared with this.
    """
    from kvmha.upgrades.failover_proofs import hashed_sections  # noqa: PLC0415 - ADR 80

    whole = {part: serialize.to_dict(getattr(spec, part)) for part in _PARTS}
    configured = {part: without_defaults(getattr(spec, part)) for part in _PARTS}
    return _hash(hashed_sections(whole, configured))


def parts(spec: ClusterSpec) -> dict[str, str]:
    """Return a hash of each pillar section that a failover depends on.

    Passwords and defaults do not count: a release with new keys invalidates no failover test.
    """
    sections = {part: without_defaults(getattr(spec, part)) for part in _PARTS}
    return {part: _hash(without_secrets(value, part)) for part, value in sections.items()}


def without_defaults(value: Any) -> Any:
    """Return ``value`` as plain data, without the keys that have their default."""
    if isinstance(value, (list, tuple)):
        return [without_defaults(item) for item in value]
    if not is_dataclass(value):
        return serialize.to_dict(value)
    data = {}
    for key in fields(value):
        own = getattr(value, key.name)
        default = key.default if key.default_factory is MISSING else key.default_factory()
        if own != default:
            data[key.name] = without_defaults(own)
    return data


def _hash(value: Any) -> str:
    text = json.dumps(value, sort_keys=True, default=str)
    return hashlib.sha256(text.encode()).hexdigest()[:16]


def vm_to_prove(spec: ClusterSpec) -> str:
    """Return the name of the VM to use for the failover test; empty if no VM is suitable."""
    able = (vm.name for vm in spec.vms if not (vm.stopped or spec.only_host(vm)))
    return spec.validate.vm or next(able, "")


def command(spec: ClusterSpec) -> str:
    """Return the command that runs a new failover test."""
    return f"salt-run kvmha.prove_failover confirm={spec.cluster.name}"


def readable(proofs: Mapping[str, Any]) -> dict[str, FailoverResult]:
    """Parse the stored failover test results ``proofs``, by VM, and skip the damaged ones."""
    results = {}
    for vm, proof in proofs.items():
        with suppress(AttributeError, TypeError):
            results[vm] = serialize.from_dict(FailoverResult, proof)
    return results


def doubts(spec: ClusterSpec, proofs: Mapping[str, Mapping[str, Any]]) -> tuple[Problem, ...]:
    """Return a problem if the failover test is missing or outdated, with the command to run it.

    ``proofs`` has the stored test results, by VM. There is no problem if a stored result matches
    the current pillar. Neither is there one if no result is stored and the pillar requires no test.
    """
    results = readable(proofs).values()
    if any(proof.cluster == fingerprint(spec) for proof in results):
        return ()
    if any(not proof.parts and proof.cluster == _first_fingerprint(spec) for proof in results):
        return ()
    hint = f"{command(spec)}; add test=True to see which VMs it would interrupt"
    code = "FAILOVER_UNPROVEN"
    if results:
        proof = max(results, key=lambda proof: proof.date)
        now = parts(spec)
        changed = [part for part in _PARTS if proof.parts.get(part, "") != now[part]]
        subject = f"{', '.join(changed)} in the pillar" if proof.parts else "the pillar"
        when = f" of {proof.date}" if proof.date else ""
        text = f"the failover test{when} is out of date: {subject} changed since"
        return (Problem("", text, hint, code),)
    if spec.validate.failover and len(spec.vms) > len(spec.pins):
        return (Problem("", "failover has never been tested", hint, code),)
    return ()


def impact(spec: ClusterSpec, vm: str, running: Mapping[str, Sequence[str]]) -> tuple[str, ...]:
    """Describe the outages of a failover test with ``vm``: its host, and each VM on that host."""
    hosts = running.get(vm, ())
    if not hosts:
        return (
            f"once {vm} runs, its host is fenced: it loses power and reboots",
            f"{vm} is down {_downtime(spec)}",
        )
    fenced = [f"{host} is fenced: it loses power and reboots" for host in hosts]
    away = [name for name, where in running.items() if set(where) & set(hosts)]
    waits = {name: f"until {host} is back" for name, host in spec.pins.items()}
    return (*fenced, *(f"{name} is down {waits.get(name) or _downtime(spec)}" for name in away))


def _downtime(spec: ClusterSpec) -> str:
    """Describe how long a VM is down when the test fences its host."""
    derived = timeouts.derive(spec)
    certain = derived.msgwait or derived.watchdog_fencing
    length = f"about {certain // SECOND} s" if certain else "as long as fencing takes"
    return f"for {length}, plus its boot time on another node"
