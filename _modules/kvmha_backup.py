"""Functions of earlier releases: see ``kvmha.compat.kvmha_backup``."""

from kvmha.compat import kvmha_backup
from kvmha.compat.adapters import adapters
from kvmha.jobs.salt_adapter.loading import virtual

__virtualname__ = "kvmha_backup"
__virtual__ = virtual(globals())

globals().update(adapters(globals(), kvmha_backup))
