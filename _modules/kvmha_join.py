"""Compare a host that is about to join with the VMs of the cluster."""

from collections.abc import Callable
from typing import Any

from kvmha.compat import system_kvmha_join
from kvmha.compat.system_adapters import adapters
from kvmha.salt_adapter.loading import virtual

__grains__: dict[str, Any]
__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


globals().update(adapters(globals(), system_kvmha_join))
