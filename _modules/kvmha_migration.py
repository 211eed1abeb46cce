"""Functions of earlier releases: see ``kvmha.compat.system_functions``."""

from kvmha.compat.system_functions import former_functions
from kvmha.salt_adapter.loading import virtual

__virtualname__ = "kvmha_migration"
__virtual__ = virtual(globals(), master_only=True)

globals().update(former_functions(globals()))
