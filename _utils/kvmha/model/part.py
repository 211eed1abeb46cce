"""A document that describes only configuration that stands: what an export returns."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import fields
from typing import Any

from kvmha.core.immutable import immutable
from kvmha.model.cib import Cib
from kvmha.model.corosync import CorosyncPart
from kvmha.model.schema.fields import field, section


def unmanaged() -> Any:
    """Return the field ``unmanaged``, which every document may have."""
    return field(
        "text",
        "How to treat corosync and Pacemaker settings that are not in the pillar.",
        default="report",
        choices=("keep", "report", "remove"),
        example="report",
    )


def agents() -> Any:
    """Return the field ``agents``, which every document may have."""
    return field(
        "text",
        "How to treat a parameter that the installed agent does not accept.",
        default="refuse",
        choices=("refuse", "report"),
        example="refuse",
    )


@immutable
class ClusterPart:
    """Settings for corosync and Pacemaker alone, without nodes, storage or VMs."""

    corosync: CorosyncPart = section("corosync.conf, without kvmha's defaults.", CorosyncPart)
    cib: Cib = section("Pacemaker's configuration.", Cib)
    unmanaged: str = unmanaged()
    agents: str = agents()


def is_part(data: Any) -> bool:
    """Tell whether a document says nothing beyond this: no cluster, nodes or VMs."""
    known = {field.name for field in fields(ClusterPart)}
    return isinstance(data, Mapping) and bool(data) and set(data) <= known
