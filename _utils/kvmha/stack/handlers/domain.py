"""Handlers that create a VM's files and apply changes to running VMs."""

from __future__ import annotations

import time
from collections.abc import Callable
from contextlib import closing
from functools import partial

from kvmha.core.immutable import immutable
from kvmha.core.plan import Plan
from kvmha.core.secrets import REFERENCE
from kvmha.stack.handlers import Handler, downloads, logged
from kvmha.stack.pillar.document import secret_of
from kvmha.stack.vms.actions.definition import contents, definition, live_changes
from kvmha.stack.vms.actions.running_disks import any_runs
from kvmha.stack.vms.domain.desired import find
from kvmha.stack.vms.libvirt.client import Libvirt

_INTERVAL = 5.0  # seconds between progress lines; sending an event takes 0.1 s


@immutable
class Domain(Handler):
    """Creates the directory, disks and XML of ``vm``.

    With ``live``, the changes are also applied to the running domain, if it runs on this node.
    """

    vm: str
    live: bool = False

    def plan(self) -> Plan:
        cluster = self.here.for_libvirt
        vm, sources = find(cluster, self.vm), self._sources()
        return definition.plan(self.here.runner, sources, cluster, vm, live=self.live)

    def apply(self, expect: str | None) -> Plan:
        runner, minion, cluster = self.here.runner, self.here.minion, self.here.for_libvirt
        vm = find(cluster, self.vm)
        with closing(downloads.Downloads(minion.salt, minion.opts, vm.name)) as images:
            sources = self._sources(images.fetch)
            done = definition.apply(runner, sources, cluster, vm, expect, live=self.live)
        return logged(done)

    def _sources(self, fetch: Callable[[str], str] = str) -> contents.Minion:
        own, tell = self.here.minion.opts["id"], self.here.minion.tell
        deferred = tuple(self.here.deployment.get("deferred", ()))
        progress = partial(percents, tell)
        return contents.Minion(own, fetch, self._read_text, tell, progress, deferred)

    def _read_text(self, source: str) -> str:
        """Return the secret or the ``salt://`` file that ``source`` names, or else ``source``."""
        minion = self.here.minion
        if source.startswith(REFERENCE):
            return secret_of(minion.pillar, source)
        return downloads.read_text(minion.salt, source) if source.startswith("salt://") else source


class RunningVms(Handler):
    """Makes the changes that need no restart to the VMs that run on this node."""

    def plan(self) -> Plan:
        cluster = self.here.for_libvirt
        return (
            live_changes.plan(Libvirt(self.here.runner), cluster) if any_runs(cluster) else Plan()
        )

    def apply(self, expect: str | None) -> Plan:
        runner, cluster = self.here.runner, self.here.for_libvirt
        if not any_runs(cluster):
            return Plan()
        own = self.here.minion.opts["id"]
        return logged(live_changes.apply(runner, Libvirt(runner), cluster, own, expect))


def percents(on_progress: Callable[[str], None], task: str) -> Callable[[int], None]:
    """Return a callback that takes a percentage and reports it as the progress of ``task``.

    The callback calls ``on_progress`` at most once every few seconds.
    """
    due = [time.monotonic() + _INTERVAL]

    def take(percent: int) -> None:
        if time.monotonic() >= due[0]:
            due[0] = time.monotonic() + _INTERVAL
            on_progress(f"{task}: {percent} %")

    return take
