"""The most that kvmha reads. A test keeps docs/reference/limits.md in step with this file."""

from __future__ import annotations

from kvmha.core.errors import KvmhaError, Problem
from kvmha.core.immutable import immutable
from kvmha.core.values import MIB, size

_OTHER_FILE = "check that this is the right file"
_TEMPLATE = "check for a faulty template, and for aliases (*NAME) that contain aliases"


@immutable
class Limit:
    """At most ``most`` of ``unit``, which is bytes if empty; ``hint`` is the step past it."""

    most: int
    unit: str = ""
    hint: str = _OTHER_FILE

    def __str__(self) -> str:
        return f"{self.most:,} {self.unit}" if self.unit else size(self.most)

    @property
    def excess(self) -> str:
        """What a message says of input past this limit."""
        return f"exceeds the limit of {self}"

    def check(self, amount: int, name: object) -> None:
        """Raise KvmhaError if ``amount`` of the input ``name`` is past this limit."""
        if amount > self.most:
            raise KvmhaError(f"{name} {self.excess}", hint=self.hint)


NODES = Limit(384, "nodes", "split the cluster")
VMS = Limit(5_000, "VMs", "split the cluster")

PILLAR = Limit(16 * MIB, hint=_TEMPLATE)
PILLAR_VALUES = Limit(2_000_000, "keys and values", _TEMPLATE)
FILE_VALUES = Limit(500_000, "keys and values in a file", "write repeated parts once, with aliases")
PILLAR_DEPTH = Limit(
    128, "levels of nesting", "close all brackets, and check for an alias that contains itself"
)
FORM = Limit(MIB, hint="move the configuration to a pillar file")

COROSYNC_CONF = Limit(MIB)
DOMAIN = Limit(4 * MIB)
CIB = Limit(100 * MIB)  # its status has an entry for each resource on each node
DESCRIPTOR = Limit(16 * MIB)
OVA_FILES = Limit(1_000, "files", "export one VM at a time")
FILE = Limit(64 * MIB)
DEPTH = Limit(50, "levels of nesting")


def problem(place: str, limit: Limit) -> Problem:
    """Return the problem of a pillar that is past ``limit`` at ``place``."""
    if limit is PILLAR_DEPTH:
        return Problem(place, f"is nested too deeply: it {limit.excess}", limit.hint, "TOO_DEEP")
    expanded = ", with aliases expanded" if limit in (PILLAR, PILLAR_VALUES) else ""
    return Problem(place, limit.excess + expanded, limit.hint, "TOO_LARGE")
