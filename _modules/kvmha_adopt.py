"""Functions of earlier releases: see ``kvmha.compat.system_kvmha_adopt``."""

from kvmha.compat import system_kvmha_adopt
from kvmha.compat.system_adapters import adapters
from kvmha.compat.system_functions import former_functions
from kvmha.salt_adapter.loading import virtual

__virtualname__ = "kvmha_adopt"
__virtual__ = virtual(globals())

globals().update(adapters(globals(), system_kvmha_adopt))
globals().update(former_functions(globals()))
