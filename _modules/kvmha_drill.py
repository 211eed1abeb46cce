"""Functions of earlier releases: see ``kvmha.compat.functions``."""

from kvmha.compat.functions import former_functions
from kvmha.jobs.salt_adapter.loading import virtual

__virtualname__ = "kvmha_drill"
__virtual__ = virtual(globals(), master_only=True)

globals().update(former_functions(globals()))
