"""Handlers that write corosync.conf, install corosync's authkey, and reload corosync."""

from __future__ import annotations

from pathlib import Path

from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.plan import Plan
from kvmha.model.cluster import ClusterSpec
from kvmha.model.part import ClusterPart, is_part
from kvmha.stack.corosync import corosync, node_key, running
from kvmha.stack.handlers import Handler, StepContext
from kvmha.stack.host import kernel
from kvmha.stack.pillar import load_part
from kvmha.stack.storage import dlm_links, lockspaces


@immutable
class Conf(Handler):
    """Writes corosync.conf.

    If ``path`` names another file than the system's corosync.conf, that file is only written:
    corosync does not check it, and is not reloaded.
    """

    path: Path | None = None

    def plan(self) -> Plan:
        path, spec = self.path or corosync.CONF, self._spec()
        todo = corosync.plan_conf(self.here.runner, spec, path, live=path == corosync.CONF)
        adds_link = not path.exists() or any(".ring1_addr" in it.address for it in todo.changes)
        if adds_link and path == corosync.CONF and isinstance(spec, ClusterSpec):
            # A highstate has no preflight.
            dlm_links.refuse_tcp(spec, lockspaces.locks_over(), kernel.supports_sctp)
        return todo

    def apply(self, expect: str | None) -> Plan:
        runner, path = self.here.runner, self.path or corosync.CONF
        return corosync.apply_conf(runner, self._spec(), expect, path, live=path == corosync.CONF)

    def _spec(self) -> ClusterSpec | ClusterPart:
        document = self.here.document
        return load_part(document) if is_part(document) else _fitted(self.here)


class Reload(Handler):
    """Reloads corosync if its votes, nodes or timeouts differ from those in its file."""

    def plan(self) -> Plan:
        return running.plan(self.here.runner, _fitted(self.here))

    def apply(self, expect: str | None) -> Plan:
        runner, cluster = self.here.runner, _fitted(self.here)
        todo = running.plan(runner, cluster)
        return todo.carry_out(expect, lambda: running.reload(runner, cluster))


class Key(Handler):
    """Installs corosync's authkey from the pillar key ``kvmha_authkey``."""

    def plan(self) -> Plan:
        return node_key.plan_authkey(self.here.runner, _own_cluster(self.here), self._key())

    def apply(self, expect: str | None) -> Plan:
        cluster = _own_cluster(self.here)
        return node_key.apply_authkey(self.here.runner, cluster, self._key(), expect)

    def _key(self) -> str | None:
        """Return the authkey, or None; raise KvmhaError if the master withholds it."""
        pillar = self.here.minion.pillar
        if refused := pillar.get("kvmha_refused"):
            raise KvmhaError(str(refused))
        return pillar.get("kvmha_authkey") or None


def _fitted(here: StepContext) -> ClusterSpec:
    """Return the cluster with the defaults of the installed corosync."""
    return corosync.fitted(here.runner, _own_cluster(here), here.minion.grains)


def _own_cluster(here: StepContext) -> ClusterSpec:
    """Return the cluster; raise KvmhaError unless this minion is one of its nodes."""
    cluster, own = here.cluster, here.minion.opts["id"]
    minions = [node.minion_id for node in cluster.nodes]
    if own not in minions:
        raise KvmhaError(
            f"minion {own} is not a node of cluster {cluster.cluster.name}",
            hint=f"check nodes[].minion; the cluster's minions are {', '.join(minions)}",
        )
    return cluster
