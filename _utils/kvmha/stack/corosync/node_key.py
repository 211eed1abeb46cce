"""corosync's key on a node."""

from __future__ import annotations

import base64
import binascii
import stat
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.corosync import format_conf
from kvmha.stack.corosync.corosync import AUTHKEY, is_running, sha256
from kvmha.stack.corosync.desired import implied

MADE_ON_MASTER = "provided by the master during the run"


def plan_authkey(
    runner: Runner, spec: ClusterSpec, encoded: str | None, path: Path = AUTHKEY
) -> Plan:
    """Return what would change in ``authkey``; only fingerprints of keys are shown."""
    current = path.read_bytes() if path.exists() else None
    base = fingerprint(current) if current else "no key"
    if not needs_key(spec):
        return Plan((), base, ("the transport is not encrypted: no key is needed",))
    if not encoded:
        if current:
            return Plan(
                (), base, (f"pillar has no kvmha_authkey: the existing key is kept ({base})",)
            )
        return Plan((Change(Action.CREATE, "corosync:authkey", None, MADE_ON_MASTER),), base)
    desired = decoded(encoded)
    changes = []
    if current != desired:
        live = current is not None and is_running(runner) and not _is_placeholder(path)
        cost = Disruption.CLUSTER_STOP if live else Disruption.NONE
        old = base if current else None
        changes.append(Change.between("corosync:authkey", old, fingerprint(desired), cost))
    elif (mode := stat.S_IMODE(path.stat().st_mode)) != 0o400:
        changes.append(Change(Action.UPDATE, "corosync:authkey@mode", f"{mode:04o}", "0400"))
    return Plan(tuple(changes), base)


def apply_authkey(
    runner: Runner,
    spec: ClusterSpec,
    encoded: str | None,
    expect: str | None = None,
    path: Path = AUTHKEY,
) -> Plan:
    """Write ``authkey``, readable by root alone; a running corosync keeps the one it has read."""
    plan = plan_authkey(runner, spec, encoded, path)
    plan.refuse_stale(expect)
    if not plan:
        return plan
    if not encoded:
        raise KvmhaError(
            "pillar has no kvmha_authkey: there is no key to write",
            hint="salt-run state.orchestrate kvmha generates one; or set it to 128 random bytes "
            "in base64",
        )
    files.write(path, decoded(encoded), mode=0o400)
    return plan


def key_in_use(spec: ClusterSpec, path: Path = AUTHKEY) -> str:
    """Return the fingerprint of the key that this host uses as a node of ``spec``, if any.

    The key of a package's example, of another cluster or of unencrypted links does not count.
    """
    try:
        document = format_conf.parse(files.read(path.with_name("corosync.conf")) or "")
        key = path.read_bytes()
    except (KvmhaError, OSError):  # the plans of both files report why
        return ""
    totem, defaults = document.section("totem"), implied(document, is_old=not spec.corosync.knet)
    crypto = {totem.get(name) or defaults[name] for name in ("crypto_cipher", "crypto_hash")}
    is_ours = totem.get("cluster_name") in (spec.cluster.name, *spec.cluster.former_names)
    is_used = is_ours and crypto != {"none"} and not format_conf.is_placeholder(document)
    return fingerprint(key) if key and is_used else ""


def needs_key(spec: ClusterSpec) -> bool:
    """Tell whether the transport that ``spec`` describes uses a key."""
    return spec.corosync.encrypts


def decoded(encoded: str) -> bytes:
    """Return the key in base64 text; raise KvmhaError when it is none that corosync takes."""
    try:
        key = base64.b64decode("".join(encoded.split()), validate=True)
    except binascii.Error:
        raise KvmhaError(
            "kvmha_authkey is not valid base64", hint="encode the key with: base64 -w0 authkey"
        ) from None
    if not 128 <= len(key) <= 4096:  # TOTEM_PRIVATE_KEY_LEN_MIN and _MAX of corosync 3
        raise KvmhaError(
            f"kvmha_authkey has {len(key)} bytes, but corosync requires 128 to 4096",
            hint="generate a key with corosync-keygen",
        )
    return key


def fingerprint(key: bytes) -> str:
    """Return what may be shown of a key: 8 hexadecimal digits of its SHA-256."""
    return sha256(key)[:8]


def _is_placeholder(authkey: Path) -> bool:
    text = files.read(authkey.with_name("corosync.conf"))
    return text is not None and format_conf.is_placeholder(format_conf.parse(text))
