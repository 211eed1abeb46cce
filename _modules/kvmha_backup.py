"""Functions of earlier releases: see ``kvmha.compat.system_kvmha_backup``."""

from kvmha.compat import system_kvmha_backup
from kvmha.compat.system_adapters import adapters
from kvmha.salt_adapter.loading import virtual

__virtualname__ = "kvmha_backup"
__virtual__ = virtual(globals())

globals().update(adapters(globals(), system_kvmha_backup))
