"""The document below the pillar key ``kvmha``, as each process reads it from its own pillar.

The master sends no document to the nodes: job arguments are kept in the job cache, on the event
bus and in logs. It sends a digest, by which a node knows whether its pillar is the master's.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterator, Mapping
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.memo import cached_query
from kvmha.core.secrets import REFERENCE, is_secret, without_secrets
from kvmha.model.schema import extent
from kvmha.model.schema.form_yaml import KEY, merge

# Ends the message of PillarDiffers, which reaches the master as text.
DIFFERS = "[PILLAR_DIFFERS]"
# What a deployment adds to the pillar of its states, which Salt renders anew for each stage:
# ``pillar``, the digest of the document that was planned, ``allow``, what that plan needs,
# the ``leader``, and the steps that are ``due``.
PLANNED = "kvmha_planned"
# From the external pillar: ``virtlockd`` if the cluster was built with disk leases.
LOCKING = "kvmha_locking"
_PREFIX = "pillar:"
# What was saved on a host's own page is taken in place of the group's form: Uyuni keeps both
# (saveServerFormulaData in FormulaFactory.java, merge_formula_data in suma_minion.py).
_FOLLOW_GROUP = (
    "in the web UI, open each host's Formulas page, deselect Kvmha if it is selected, and save; "
    "the host then uses its group's form"
)
# Read on the master alone, so that a run may change them for itself.
_OF_THE_MASTER = ("drills", "validate")
# The parts that name disks, images and folders.
_OF_FILES = ("fencing", "storage", "libvirt", "vms", "vm_backups")


class OwnDocument(dict):  # type: ignore[type-arg]
    """The document of this process's own pillar; what a caller sends is never one."""


class PillarDiffers(KvmhaError):
    """This minion's pillar describes another cluster than the master's.

    ``is_form`` tells that it comes from a form of SUSE Multi-Linux Manager.
    """

    def __init__(self, *, is_form: bool = False) -> None:
        hint = "assign the same file to the nodes and to the master's ID in the pillar's top file"
        super().__init__(
            f"its pillar kvmha differs from the master's {DIFFERS}",
            hint=_FOLLOW_GROUP if is_form else hint,
        )


@cached_query
def own_document(
    pillar: Mapping[str, Any], spec: Mapping[str, Any] | str | None = None
) -> Mapping[str, Any]:
    """Return the document that a function is to use: that of ``pillar``, or ``spec`` itself.

    ``pillar`` is Salt's ``__pillar__``. Where ``spec`` is a digest (see ``digest``), the
    document of ``pillar`` must have it; PillarDiffers when it has not. A pillar without one, which
    Salt could not read, is a KvmhaError in Salt's words; so is another document than ``PLANNED``.
    """
    if spec is not None and not isinstance(spec, str):
        extent.check(spec)
        return spec
    if "kvmha" not in pillar and pillar.get("_errors"):  # where Salt keeps why it has no more
        raise KvmhaError("\n".join(map(str, pillar["_errors"])))
    document = _as_own(pillar.get("kvmha") or {})
    if spec and digest(document) != spec:
        raise PillarDiffers(is_form=KEY in document)
    if PLANNED in pillar and digest(document) != pillar[PLANNED]["pillar"]:
        raise KvmhaError(
            "the pillar was edited after this deployment was planned; the edit was not applied",
            hint="salt-run kvmha.plan, then salt-run kvmha.deploy",
        )
    return document


@cached_query
def _as_own(data: Any) -> Mapping[str, Any]:
    """Each of Salt's modules has its own ``__pillar__``, but the same ``data`` in it."""
    extent.check(data)
    document: Mapping[str, Any] = _to_plain_data(data)
    return OwnDocument(merge(document)) if isinstance(document, dict) else document


def with_locking(document: Mapping[str, Any], locking: str) -> Mapping[str, Any]:
    """Return a copy of ``document`` in which ``libvirt.locking`` is ``locking``."""
    changed = {**document, "libvirt": {**(document.get("libvirt") or {}), "locking": locking}}
    return OwnDocument(changed) if isinstance(document, OwnDocument) else changed


def refuse_other_forms(pillar: Mapping[str, Any]) -> None:
    """Raise KvmhaError where other nodes of the cluster have other forms, as the server tells.

    Each highstate would bring its host to another configuration than the others have.
    """
    if others := pillar.get("kvmha_differs"):
        named = ", ".join(map(str, others))
        raise KvmhaError(f"this host's form differs from that of {named}", hint=_FOLLOW_GROUP)


def files_beside(spec: Mapping[str, Any], pillar: Mapping[str, Any]) -> Iterator[str]:
    """Yield the files that ``spec`` names and ``pillar`` does not; what is below /dev is none.

    The other parts of a document are written to files that kvmha itself names.
    """
    known = set(texts_in(pillar))
    for text in texts_in([spec.get(part) for part in _OF_FILES]):
        is_device = text.startswith("/dev/") and ".." not in text.split("/")
        if text.startswith("/") and not is_device and text not in known:
            yield text


def texts_in(data: Any) -> Iterator[str]:
    """Yield all values of plain data that are text, however deep."""
    waiting, seen = [data], set()
    while waiting:
        item = waiting.pop()
        if isinstance(item, str):
            yield item
        elif isinstance(item, Mapping | list | tuple) and id(item) not in seen:
            seen.add(id(item))  # aliases share their data
            waiting += item.values() if isinstance(item, Mapping) else item


@cached_query
def secrets_of(pillar: Mapping[str, Any]) -> dict[str, str]:
    """Return the values of ``kvmha_secrets`` in ``pillar``, by NAME and by ``secret:NAME``."""
    named = {str(key): str(value) for key, value in (pillar.get("kvmha_secrets") or {}).items()}
    return {f"{REFERENCE}{name}": value for name, value in named.items()} | named


def secret_of(pillar: Mapping[str, Any], reference: str) -> str:
    """Return the value that ``secret:NAME`` stands for; KvmhaError where ``pillar`` has none."""
    name, secrets = reference.removeprefix(REFERENCE).strip(), secrets_of(pillar)
    if name not in secrets:
        hint = "add the secret to this minion's pillar"
        raise KvmhaError(f"pillar kvmha_secrets has no {name!r}", hint=hint)
    return secrets[name]


@cached_query
def with_passwords(document: Mapping[str, Any], pillar: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return ``document`` with the passwords for libvirt that it names ``secret:NAME``.

    Those are of screens, in qemu.conf, and the installer's command line. Values that a plan would
    show are left alone: it would tell secrets to who may only look. Their values are in
    ``kvmha_secrets`` of ``pillar``; KvmhaError names those that are not.
    """

    def filled(data: Any) -> Any:
        if isinstance(data, dict):
            return {key: value(str(key), item) for key, item in data.items()}
        return [filled(item) for item in data] if isinstance(data, list) else data

    def value(key: str, item: Any) -> Any:
        if key == "install" and isinstance(item, dict) and "cmdline" in item:
            return {**item, "cmdline": resolved(item["cmdline"])}
        return resolved(item) if is_secret(key) and isinstance(item, str) else filled(item)

    def resolved(item: Any) -> Any:
        return secret_of(pillar, item) if str(item).startswith(REFERENCE) else item

    parts = ("libvirt", "vms")
    whole = {key: filled(part) if key in parts else part for key, part in document.items()}
    return document if whole == document else whole  # ``load`` then knows it again


def _to_plain_data(data: Any) -> Any:
    """Return ``data`` without Salt's own classes: ``load`` knows a document again by its bytes."""
    if isinstance(data, dict):
        return {key: _to_plain_data(value) for key, value in data.items()}
    return [_to_plain_data(item) for item in data] if isinstance(data, list) else data


@cached_query
def digest(document: Mapping[str, Any]) -> str:
    """Return a name for the content of ``document`` that tells nothing of the secrets in it.

    Passwords can be guessed by a digest: whatever may be one is left out.
    """
    lasting = {key: value for key, value in document.items() if key not in _OF_THE_MASTER}
    text = json.dumps(without_secrets(lasting), sort_keys=True, default=str)
    return _PREFIX + hashlib.sha256(text.encode()).hexdigest()[:32]
