"""Former names of functions: see ``kvmha.salt_adapter.former_names``."""

from kvmha.salt_adapter import former_names
from kvmha.salt_adapter.loading import virtual

__virtualname__ = "kvmha_orders"
__virtual__ = virtual(globals())


globals().update(former_names.functions(__virtualname__, globals()))
