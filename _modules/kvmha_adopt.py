"""Functions of earlier releases: see ``kvmha.compat.kvmha_adopt``."""

from kvmha.compat import kvmha_adopt
from kvmha.compat.adapters import adapters
from kvmha.compat.functions import former_functions
from kvmha.jobs.salt_adapter.loading import virtual

__virtualname__ = "kvmha_adopt"
__virtual__ = virtual(globals())

globals().update(adapters(globals(), kvmha_adopt))
globals().update(former_functions(globals()))
