"""A STAND-IN for a host's systemd, libvirt and power switch. None of these programs is run."""

from __future__ import annotations

from kvmha.core.runner import Result, Runner

_CLUSTER_TOOLS = ("crm_", "cibadmin", "attrd_updater", "corosync-", "stonith_admin")


class StandinHost(Runner):
    """Passes the cluster's tools to the runner ``inside``; without one, no Pacemaker runs.

    ``calls`` has all other command lines, and ``effects`` what happens at those that begin so.
    """

    def __init__(self, inside=None):
        super().__init__()
        self.inside, self.calls, self.effects = inside, [], {}

    def run(self, argv, **options):
        line, status = " ".join(argv), 0
        if line.startswith(_CLUSTER_TOOLS):
            if self.inside:
                return self.inside.run(argv, **options)
            status = 102
        elif "is-active" in argv:
            status = 0 if self.count("systemd-run") else 3
        else:
            self.calls.append(line)
        for beginning, effect in self.effects.items():
            if line.startswith(beginning):
                effect()
        return Result(tuple(argv), status, "", "", 0)

    def count(self, beginning):
        return sum(line.startswith(beginning) for line in self.calls)
