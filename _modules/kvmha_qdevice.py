"""Kept for programs that were written for an earlier release."""

from kvmha.compat import system_kvmha_qdevice
from kvmha.compat.system_adapters import adapters
from kvmha.salt_adapter.loading import virtual

__virtual__ = virtual(globals())
globals().update(adapters(globals(), system_kvmha_qdevice))
