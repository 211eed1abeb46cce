"""The saved state of an acceptance test: its results so far, and its pending cleanup."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import field

from kvmha.core.immutable import immutable

FILE = "acceptance.json"
PASSED, FAILED, SKIPPED, NOT_RUN = "passed", "failed", "skipped", "not run"
UNFINISHED = "unfinished"


@immutable
class Result:
    """The result of one check, which ended at ``time``.

    ``detail`` is written by the test itself. ``error`` quotes other jobs and programs, and so may
    contain any name of the site. ``downtimes`` are seconds by VM or IP address.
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
    """An access that SELinux denied ``count`` times, described by SELinux types, without a path."""

    source: str
    target: str
    kind: str
    permissions: str
    count: int = 1


@immutable
class Audit:
    """The SELinux denials on one host.

    ``state`` is the SELinux mode, or the reason why the denials could not be read.
    """

    state: str
    denials: tuple[Denial, ...] = ()
    is_clean: bool = False  # the log was read, and has none


@immutable
class AcceptanceRecord:
    """The saved state of one acceptance test, which later runs can continue.

    ``pillar`` is the digest of the tested pillar. ``maintenance`` is the host that the test has
    taken out of service. ``restarts`` lists the VMs that restart because of that maintenance.
    ``has_backups`` is set from just before the first backup until the backups are deleted.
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
