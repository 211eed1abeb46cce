"""Former names of functions: see ``kvmha.salt_adapter.former_names``."""

from kvmha.salt_adapter import former_names
from kvmha.salt_adapter.loading import virtual

__virtualname__ = "kvmha_status"
__virtual__ = virtual(globals(), master_only=True)


globals().update(former_names.functions(__virtualname__, globals()))
