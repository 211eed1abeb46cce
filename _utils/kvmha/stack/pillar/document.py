"""Provides the "document": the data below the pillar key ``kvmha``.

Each process reads the document from its own pillar. The master does not send it to the nodes,
because job arguments are kept in the job cache, on the event bus and in logs. The master sends only
a digest, with which a node checks that its pillar is the same. If the pillar has an error, the
master sends the last deployed document, encrypted: see ``kvmha.jobs.draft``.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Collection, Iterator, Mapping
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.memo import cached_query
from kvmha.core.secrets import REFERENCE, is_secret, without_secrets
from kvmha.model.schema import extent
from kvmha.model.schema.form_yaml import KEY, merge

# Ends the message of PillarDiffers, which reaches the master as text.
DIFFERS = "[PILLAR_DIFFERS]"
# The key that a deployment adds to its states' pillar, which Salt renders again for each stage:
# ``pillar``, the digest of the document that was planned, ``allow``, the plan's disruption,
# the ``leader``, and the steps that are ``due``.
PLANNED = "kvmha_planned"
# From the external pillar: ``virtlockd`` if the cluster was built with disk leases.
LOCKING = "kvmha_locking"
# Marks the pillar of a job on a node whose ``kvmha`` is the deployed document from the master.
FROM_MASTER = "kvmha_from_master"
_PREFIX = "pillar:"
# A form that was saved on a host's own page overrides the group's form: Uyuni keeps both
# (saveServerFormulaData in FormulaFactory.java, merge_formula_data in suma_minion.py).
_FOLLOW_GROUP = (
    "in the web UI, open each host's Formulas page, deselect Kvmha if it is selected, and save; "
    "the host then uses its group's form"
)
# Keys that only the master reads. The digest omits them, so that a run may override them.
_MASTER_ONLY_KEYS = ("drills", "validate")
# The parts that name disks, images and folders.
_KEYS_WITH_PATHS = ("fencing", "storage", "libvirt", "vms", "vm_backups")


class OwnDocument(dict):  # type: ignore[type-arg]
    """Marks ``kvmha`` data from this process's own pillar, as opposed to data from a caller."""


class PillarDiffers(KvmhaError):
    """This minion's pillar ``kvmha`` differs from the master's.

    ``is_form`` is True if the pillar comes from a form of SUSE Multi-Linux Manager.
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
    """Return the ``kvmha`` data to use: ``spec`` if it is a mapping, otherwise that of ``pillar``.

    ``pillar`` is Salt's ``__pillar__``. If ``spec`` is a digest (see ``digest``), PillarDiffers is
    raised unless the data matches it. Raises KvmhaError with Salt's message if Salt could not
    render the pillar, and if the pillar was edited after the running deployment was planned.
    """
    if spec is not None and not isinstance(spec, str):
        extent.check(spec)
        return spec
    if "kvmha" not in pillar and pillar.get("_errors"):  # where Salt keeps why it has no more
        raise KvmhaError("\n".join(map(str, pillar["_errors"])))
    document = _as_own(pillar.get("kvmha") or {})
    if spec and not matches(document, spec):
        raise PillarDiffers(is_form=KEY in document)
    if PLANNED in pillar and digest(document) != pillar[PLANNED]["pillar"]:
        raise KvmhaError(
            "the pillar was edited after this deployment was planned; the edit was not applied",
            hint="salt-run kvmha.plan, then salt-run kvmha.deploy",
        )
    return document


@cached_query
def _as_own(data: Any) -> Mapping[str, Any]:
    """Convert the pillar's ``kvmha`` data to an ``OwnDocument``.

    The result is cached with ``data`` as the key. ``__pillar__`` would be a poor key: each Salt
    module has its own ``__pillar__``, but they all share the same ``data`` object.
    """
    extent.check(data)
    document: Mapping[str, Any] = _to_plain_data(data)
    return OwnDocument(merge(document)) if isinstance(document, dict) else document


def with_deployed(pillar: Mapping[str, Any], document: Any, spec: str) -> dict[str, Any]:
    """Return a node's ``pillar`` with the master's ``document``, whose digest must be ``spec``."""
    if not isinstance(document, Mapping) or digest(document) != spec:
        raise KvmhaError("the document from the master is not the one for this job")
    return {**pillar, "kvmha": document, FROM_MASTER: True}


def with_locking(document: Mapping[str, Any], locking: str) -> Mapping[str, Any]:
    """Return a copy of ``document`` in which ``libvirt.locking`` is ``locking``."""
    changed = {**document, "libvirt": {**(document.get("libvirt") or {}), "locking": locking}}
    return OwnDocument(changed) if isinstance(document, OwnDocument) else changed


def refuse_other_forms(pillar: Mapping[str, Any]) -> None:
    """Raise KvmhaError if the Uyuni server reports that other nodes have different formula data.

    A highstate would then configure each host differently.
    """
    if others := pillar.get("kvmha_differs"):
        named = ", ".join(map(str, others))
        raise KvmhaError(f"this host's form differs from that of {named}", hint=_FOLLOW_GROUP)


def files_beside(spec: Mapping[str, Any], pillar: Mapping[str, Any]) -> Iterator[str]:
    """Yield the absolute paths that occur in ``spec`` but not in ``pillar``, except below /dev.

    Only the sections of ``spec`` that name disks, images and folders are searched. The values of
    the other sections are only written into files whose paths kvmha chooses itself.
    """
    known = set(texts_in(pillar))
    for text in texts_in([spec.get(part) for part in _KEYS_WITH_PATHS]):
        is_device = text.startswith("/dev/") and ".." not in text.split("/")
        if text.startswith("/") and not is_device and text not in known:
            yield text


def texts_in(data: Any) -> Iterator[str]:
    """Yield all string values in nested mappings and lists."""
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
    """Resolve ``secret:NAME`` from ``kvmha_secrets``; raise KvmhaError if it is missing."""
    name, secrets = reference.removeprefix(REFERENCE).strip(), secrets_of(pillar)
    if name not in secrets:
        hint = "add the secret to this minion's pillar"
        raise KvmhaError(f"pillar kvmha_secrets has no {name!r}", hint=hint)
    return secrets[name]


@cached_query
def with_passwords(document: Mapping[str, Any], pillar: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return ``document`` with the ``secret:NAME`` references for libvirt resolved.

    These are graphics passwords, passwords in qemu.conf, and the installer's command line. Values
    that a plan shows are not resolved, because that would reveal secrets to read-only users. Raises
    KvmhaError for a name that is not in ``kvmha_secrets`` of ``pillar``.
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
    return document if whole == document else whole  # the same object hits ``load``'s cache


def _to_plain_data(data: Any) -> Any:
    """Replace Salt's dict and list classes by plain ones: ``load`` caches by the pickled bytes."""
    if isinstance(data, dict):
        return {key: _to_plain_data(value) for key, value in data.items()}
    return [_to_plain_data(item) for item in data] if isinstance(data, list) else data


@cached_query
def digest(document: Mapping[str, Any]) -> str:
    """Return a hash of ``document``, without its secrets and the keys that only the master reads.

    Any value that may be a password is left out, because it could be guessed from the hash.
    """
    lasting = {key: value for key, value in document.items() if key not in _MASTER_ONLY_KEYS}
    text = json.dumps(without_secrets(lasting), sort_keys=True, default=str)
    return _PREFIX + hashlib.sha256(text.encode()).hexdigest()[:32]


def digest_for(document: Mapping[str, Any], vms: Collection[str]) -> str:
    """Return a digest that ``matches`` every document that differs only in other VMs than ``vms``.

    Its words are the digest of the whole, that of the part without the other VMs, and ``vms``.
    """
    return " ".join([digest(document), _digest_of_part(document, vms), *vms])


def of_whole(spec: Mapping[str, Any] | str) -> Mapping[str, Any] | str:
    """Return the whole document's digest in a ``spec`` from ``digest_for``; any other as it is."""
    return spec.partition(" ")[0] if isinstance(spec, str) else spec


def matches(document: Mapping[str, Any], spec: str) -> bool:
    """Return True if ``document`` has the digest ``spec``, from ``digest`` or ``digest_for``."""
    whole, *rest = spec.split(" ")
    return digest(document) == whole or (
        bool(rest) and _digest_of_part(document, rest[1:]) == rest[0]
    )


def _digest_of_part(document: Mapping[str, Any], vms: Collection[str]) -> str:
    listed = document.get("vms")
    entries = (it for it in listed if isinstance(it, Mapping)) if isinstance(listed, list) else ()
    return digest({**document, "vms": [it for it in entries if str(it.get("name")).strip() in vms]})
