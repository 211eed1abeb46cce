"""Functions of earlier releases: see ``kvmha.compat.kvmha_cluster_wide``."""

from kvmha.compat import kvmha_cluster_wide
from kvmha.compat.adapters import adapters
from kvmha.jobs.salt_adapter.loading import virtual

__virtualname__ = "kvmha_cluster_wide"
__virtual__ = virtual(globals())

globals().update(adapters(globals(), kvmha_cluster_wide))
