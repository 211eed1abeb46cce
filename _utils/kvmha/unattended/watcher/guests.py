"""Restoring the leases and serial logs that running guests lose with virtlockd and virtlogd."""

from __future__ import annotations

import logging
from collections.abc import Collection
from contextlib import suppress
from pathlib import Path

from kvmha.core import files, records
from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.printable import some
from kvmha.core.runner import Runner
from kvmha.stack.agents.state import RUN
from kvmha.stack.host_health import daemons
from kvmha.stack.host_health.verdict import Fault
from kvmha.stack.vms.actions.leases import keeper
from kvmha.stack.vms.libvirt import virtlockd, virtlogd
from kvmha.stack.vms.libvirt.desired import LOCKD_CONF

log = logging.getLogger(__name__)

_OWNERS, _CLOSED_LOGS = f"{RUN}/host/lease-owners", f"{RUN}/serial-log-closed"


@immutable
class Owner:
    """A QEMU that may be older than virtlockd. ``identity`` is its name there, in hexadecimal."""

    pid: int
    identity: str
    sources: list[str]


class Guests:
    """Acts once for each process of the two daemons, since jobs release leases on purpose."""

    def __init__(self, runner: Runner, root: Path) -> None:
        self._runner, self._root, self._path = runner, root, files.below(root, _OWNERS)
        self._owners = records.parse_cache(list[Owner], files.read(self._path), self._path) or []
        self._served: dict[str, Path] = {}

    def restore(self, answering: Collection[str]) -> list[Fault]:
        """Serve those of the ``answering`` daemons that are new; return the remaining faults."""
        faults = []
        if process := self._new("virtlockd", answering):
            if text := self._restore_leases():
                faults.append(Fault("leases", "leases", text))
            else:
                self._served["virtlockd"] = process
        if process := self._new("virtlogd", answering):
            try:
                self._reconnect_logs(process)
                self._served["virtlogd"] = process
            except (KvmhaError, OSError) as error:
                log.error("cannot reconnect the serial logs: %s", error)
        return faults

    def check_logs_again(self) -> None:
        """virtlogd also closes a log that it cannot write."""
        self._served.pop("virtlogd", None)

    def release_ended(self) -> None:
        """Release the leases of guests that have ended, so that they can start anywhere."""
        for owner in [it for it in self._owners if not Path(f"/proc/{it.pid}").exists()]:
            with suppress(KvmhaError):  # the examination reports a silent virtlockd
                keeper.release_all(bytes.fromhex(owner.identity), owner.sources)
                self._keep([it for it in self._owners if it != owner])

    def _new(self, daemon: str, answering: Collection[str]) -> Path | None:
        last = self._served.get(daemon)
        process = daemons.process_of(daemon, last) if daemon in answering else None
        return None if process == last else process

    def _restore_leases(self) -> str:
        try:
            guests = list(virtlockd.guests())
            owners = (Owner(it.pid, it.owner.hex(), list(it.sources)) for it in guests)
            self._keep([*self._owners, *(it for it in owners if it not in self._owners)])
            without = keeper.restore(files.read(files.below(self._root, LOCKD_CONF)) or "", guests)
        except KvmhaError as error:
            return error.message
        return f"virtlockd refuses the disk leases of {some(without, 3)}" if without else ""

    def _reconnect_logs(self, process: Path) -> None:
        for vm in virtlogd.reconnect(self._runner, files.below(self._root, daemons.RUN), process):
            log.warning("%s has its serial log again", vm)
            files.remove(files.below(self._root, _CLOSED_LOGS) / vm)

    def _keep(self, owners: list[Owner]) -> None:
        self._owners = owners
        with suppress(OSError):  # a full /run is reported, and must not cost the leases
            files.write(self._path, records.text_of(owners))
