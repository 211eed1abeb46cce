"""Kept for programs that were written for an earlier release."""

from kvmha.compat import kvmha_qdevice
from kvmha.compat.adapters import adapters
from kvmha.jobs.salt_adapter.loading import virtual

__virtual__ = virtual(globals())
globals().update(adapters(globals(), kvmha_qdevice))
