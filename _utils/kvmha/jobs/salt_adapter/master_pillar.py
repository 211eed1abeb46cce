"""The cluster in the master's own pillar."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from kvmha.core.errors import KvmhaError, Problem
from kvmha.jobs import attendant
from kvmha.model.cluster import ClusterSpec
from kvmha.model.schema.fields import fields_of
from kvmha.stack.pillar import doubts, load
from kvmha.stack.pillar import format_file as pillar_file
from kvmha.stack.pillar.document import digest, own_document


def own_pillar(
    master: str, pillar: Mapping[str, Any], spec: Mapping[str, Any] | str | None = None
) -> tuple[str, ClusterSpec]:
    """Return the digest of the master's document, for ``spec`` of the nodes, and the cluster.

    ``master`` is the id by which the master asks for its own ``pillar``. KvmhaError without any.
    """
    document = own_document(pillar, spec)
    if not document:
        raise KvmhaError(
            f"the master ({master}) has no pillar kvmha",
            hint="add the master to the pillar's top file, or specify a node that has the pillar: "
            "minion=ha-host1",
        )
    cluster = load(document)
    if spec is None:
        attendant.current().cluster = cluster
    return digest(document), cluster


def doubtful(pillar: Mapping[str, Any], spec: Mapping[str, Any] | None = None) -> list[Problem]:
    """Return the settings in the master's pillar that have no effect, each with the reason."""
    beside = pillar_file.beside(pillar, dict(fields_of(ClusterSpec)))
    return [*beside, *doubts(own_document(pillar, spec))]
