"""Compare a host that is about to join with the VMs of the cluster."""

from collections.abc import Callable
from typing import Any

from kvmha.compat import kvmha_join
from kvmha.compat.adapters import adapters
from kvmha.jobs.salt_adapter.loading import virtual

__grains__: dict[str, Any]
__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


globals().update(adapters(globals(), kvmha_join))
