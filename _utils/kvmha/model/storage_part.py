"""Shared filesystems without Pacemaker: a document that says only nodes and storage."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import fields
from typing import Any

from kvmha.core.immutable import immutable
from kvmha.model.cluster import Cluster, ClusterSpec, Consent, Node
from kvmha.model.schema.fields import field, section
from kvmha.model.storage import Storage


@immutable
class StoragePart:
    """An OCFS2 cluster on the o2cb stack, without Pacemaker. Nodes fence themselves."""

    cluster: Cluster = field("object", "Cluster-wide settings.", of=Cluster)
    nodes: tuple[Node, ...] = field("object", "Nodes of the cluster.", many=True, of=Node)
    storage: Storage = section("Shared storage.", Storage)
    consent: Consent = section("Consent to overwrite or adopt disks that contain data.", Consent)


HasStorage = ClusterSpec | StoragePart


def is_storage_part(data: Any) -> bool:
    """Tell whether a document says nothing beyond this: no fencing, no VMs."""
    known = {field.name for field in fields(StoragePart)}
    return isinstance(data, Mapping) and "nodes" in data and set(data) <= known
