"""The handler that installs the packages that a cluster node needs."""

from __future__ import annotations

from kvmha.core.immutable import immutable
from kvmha.core.plan import Plan
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.handlers import Handler, StepContext, unless_as_found
from kvmha.stack.host import installation
from kvmha.stack.host.desired_packages import modules, packages_for, refuse_unavailable
from kvmha.stack.pillar.document import refuse_other_forms
from kvmha.stack.storage.platform import tolerated
from kvmha.stack.vms.actions.firmware import desired as firmware


@immutable
class Packages(Handler):
    """Installs missing packages.

    With ``available``, planning also checks the repositories, and fails if a missing package is in
    none of them.
    """

    available: bool = False

    @unless_as_found("packages")
    def plan(self) -> Plan:
        minion, missing = self.here.minion, self._missing()
        if self.available or minion.opts.get("test"):
            return installation.checked(missing, minion.platform.family)
        return missing

    def apply(self, expect: str | None) -> Plan:
        minion, missing = self.here.minion, self._missing()
        missing.refuse_stale(expect)
        deadline = self.here.cluster.deadlines.packages
        installation.apply(missing, minion.platform.family, minion.salt, deadline)
        return missing

    def _missing(self) -> Plan:
        cluster, platform = cluster_of_node(self.here), self.here.minion.platform
        chrony = [platform.time_package] if cluster.time.servers else []
        refuse_unavailable(platform, cluster, tolerated(platform, cluster))
        needed = [*packages_for(platform, cluster, firmware.features(cluster)), *chrony]
        return installation.plan(needed, self.here.minion.salt["pkg.list_pkgs"](), modules(cluster))


def cluster_of_node(here: StepContext) -> ClusterSpec:
    """Return the cluster; raise KvmhaError if this minion is not one of its nodes.

    Also raises if the nodes have different formula data in Uyuni or SUSE Multi-Linux Manager.
    """
    here.cluster.name_of_minion(here.minion.opts["id"])
    refuse_other_forms(here.minion.pillar)
    return here.cluster
