"""What an acceptance test has found so far, and what it has to undo."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import field

from kvmha.core.immutable import immutable

FILE = "acceptance.json"
PASSED, FAILED, SKIPPED, NOT_RUN = "passed", "failed", "skipped", "not run"
UNFINISHED = "unfinished"


@immutable
class Result:
    """The verdict of one check, which ended at ``time``.

    ``detail`` is a text of this job. ``error`` quotes others, and so may name anything of the site.
    ``downtimes`` are seconds by VM or address.
    """

    name: str
    title: str
    verdict: str = NOT_RUN
    detail: str = ""
    error: str = ""
    time: float = 0.0
    seconds: float = 0.0
    downtimes: Mapping[str, float] = field(default_factory=dict)


@immutable
class Denial:
    """An access that SELinux denied ``count`` times. It has types, but no path."""

    source: str
    target: str
    kind: str
    permissions: str
    count: int = 1


@immutable
class Audit:
    """The ``denials`` on one host; ``state`` is the mode of SELinux, or why they are unknown."""

    state: str
    denials: tuple[Denial, ...] = ()
    is_clean: bool = False  # the log was read, and has none


@immutable
class AcceptanceRecord:
    """One test, with all the runs that continued it. ``pillar`` is the digest that it tested.

    ``maintenance`` is the host that the test has taken out of service, with the VMs that this
    ``restarts``. It ``has_backups`` from just before the first until they are deleted.
    """

    cluster: str
    pillar: str
    kvmha: str
    began: float
    results: tuple[Result, ...] = ()
    is_finished: bool = False
    maintenance: str = ""
    restarts: tuple[str, ...] = ()
    has_backups: bool = False
    versions: Mapping[str, str] = field(default_factory=dict)
    audits: Mapping[str, Audit] = field(default_factory=dict)

    @property
    def verdict(self) -> str:
        """The verdict of the whole test. Skipped checks do not fail it."""
        if self.count(FAILED):
            return FAILED
        return PASSED if self.is_finished else UNFINISHED

    def count(self, verdict: str) -> int:
        """Return the number of checks with ``verdict``."""
        return sum(result.verdict == verdict for result in self.results)

    def result(self, name: str) -> Result | None:
        """Return the result of the check ``name``, if there is one."""
        return next((it for it in self.results if it.name == name), None)
