"""Handlers that create filesystems and set up OCFS2's cluster stack (Pacemaker or o2cb)."""

from __future__ import annotations

from functools import partial

from kvmha.core.immutable import immutable
from kvmha.core.plan import Plan
from kvmha.model.storage_part import HasStorage
from kvmha.stack.handlers import Handler, StepContext
from kvmha.stack.pillar import load_storage
from kvmha.stack.storage import on_volume
from kvmha.stack.storage.gfs2 import gfs2
from kvmha.stack.storage.local import local
from kvmha.stack.storage.ocfs2 import flushes, o2cb, ocfs2


@immutable
class Ocfs2(Handler):
    """Creates the OCFS2 filesystem ``name``."""

    name: str

    def plan(self) -> Plan:
        return on_volume.plan(self.here.runner, _storage(self.here), self.name, ocfs2.plan_format)

    def apply(self, expect: str | None) -> Plan:
        make = partial(ocfs2.apply_format, expect=expect)
        return on_volume.apply(self.here.runner, _storage(self.here), self.name, make)


@immutable
class Gfs2(Handler):
    """Creates the GFS2 filesystem ``name``, or adds journals to it."""

    name: str

    def plan(self) -> Plan:
        return on_volume.plan(self.here.runner, self.here.cluster, self.name, gfs2.plan)

    def apply(self, expect: str | None) -> Plan:
        make = partial(gfs2.apply, expect=expect)
        return on_volume.apply(self.here.runner, self.here.cluster, self.name, make)


@immutable
class Local(Handler):
    """Creates the XFS or ext4 filesystem ``name``."""

    name: str

    def plan(self) -> Plan:
        return on_volume.plan(self.here.runner, self.here.cluster, self.name, local.plan)

    def apply(self, expect: str | None) -> Plan:
        make = partial(local.apply, expect=expect)
        return on_volume.apply(self.here.runner, self.here.cluster, self.name, make)


def formatter(here: StepContext, maker: str, name: str) -> Handler:
    """Return the handler that creates the filesystem ``name``.

    ``maker`` selects the handler: ``ocfs2``, ``gfs2``, or ``filesystem`` for XFS and ext4. It is
    the value of ``Filesystem.maker``.
    """
    handlers: dict[str, type[Ocfs2 | Gfs2 | Local]] = {
        "ocfs2": Ocfs2,
        "gfs2": Gfs2,
        "filesystem": Local,
    }
    return handlers[maker](here, name)


class PacemakerStack(Handler):
    """Prepares this node to mount OCFS2 under Pacemaker."""

    def plan(self) -> Plan:
        return ocfs2.plan_stack(_config(self.here)) if self._is_used() else Plan()

    def apply(self, expect: str | None) -> Plan:
        if not self._is_used():
            return Plan()
        return ocfs2.apply_stack(self.here.runner, _config(self.here), expect)

    def _is_used(self) -> bool:
        return _storage(self.here).storage.ocfs2_stack == "pcmk"


class Flushes(Handler):
    """Adds the options that protect flushed writes to this node's OCFS2 mounts."""

    def plan(self) -> Plan:
        return flushes.plan(_storage(self.here))

    def apply(self, expect: str | None) -> Plan:
        return flushes.apply(self.here.runner, _storage(self.here), expect)


class O2cbFiles(Handler):
    """Writes cluster.conf and the settings of o2cb."""

    def plan(self) -> Plan:
        return o2cb.plan_files(self.here.runner, _storage(self.here), _config(self.here))

    def apply(self, expect: str | None) -> Plan:
        return o2cb.apply_files(self.here.runner, _storage(self.here), _config(self.here), expect)


class O2cbOnline(Handler):
    """Brings the o2cb cluster online on this node."""

    def plan(self) -> Plan:
        return o2cb.plan_online(self.here.runner, _storage(self.here))

    def apply(self, expect: str | None) -> Plan:
        return o2cb.apply_online(self.here.runner, _storage(self.here), expect)


def _storage(here: StepContext) -> HasStorage:
    """Load the storage settings; OCFS2 also accepts the pillar of a cluster without Pacemaker."""
    return load_storage(here.document)


def _config(here: StepContext) -> str:
    return here.minion.platform.o2cb_config
