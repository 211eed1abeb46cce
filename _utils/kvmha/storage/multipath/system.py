"""multipath on this node: its configuration, its daemon, its maps."""

from __future__ import annotations

import re
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.core.secrets import fingerprint
from kvmha.host import system_services as services
from kvmha.host.system_services import Unit
from kvmha.schema.cluster import ClusterSpec
from kvmha.storage.multipath import format as multipath_conf
from kvmha.storage.multipath.format import DesiredConf

CONF = Path("/etc/multipath.conf")
_COMPLAINT = re.compile(r"multipath\.conf.*line \d+.*", re.IGNORECASE)


def desired_conf(spec: ClusterSpec) -> DesiredConf:
    """Return what the pillar says of multipath.conf."""
    multipath = spec.storage.multipath
    devnodes = [("devnode", pattern) for pattern in multipath.blacklist.devnodes]
    wwids = [("wwid", wwid) for wwid in multipath.blacklist.wwids]
    aliases = {disk.wwid: {"alias": disk.name, **disk.options} for disk in multipath.aliases}
    return DesiredConf(multipath.defaults, (*devnodes, *wwids), aliases)


def plan(runner: Runner, spec: ClusterSpec) -> Plan:
    """Return what makes multipath run here as the pillar says; nothing where it says nothing."""
    if not spec.storage.multipath.used:
        return Plan()
    text = files.read(CONF) or ""
    changes = multipath_conf.diff(text, desired_conf(spec))
    units = services.plan(runner, [Unit("multipathd", running=True)])
    return Plan.joined([Plan(changes, fingerprint(text)), units])


def apply(runner: Runner, spec: ClusterSpec, todo: Plan) -> None:
    """Do what ``plan`` said: write the file, have multipath read it, start the daemon.

    Raises KvmhaError, the old file back in its place, where multipath does not know a word.
    """
    if any(change.address.startswith("multipath.conf:") for change in todo.changes):
        write(runner, multipath_conf.edit(files.read(CONF) or "", desired_conf(spec)))
    services.apply(runner, todo)


def plan_absent(alias: str) -> Plan:
    """Return what takes the name ``alias`` from its disk; the disk keeps its WWID for a name."""
    text = files.read(CONF) or ""
    wwids = [wwid for wwid, name in multipath_conf.Conf(text).aliases().items() if name == alias]
    changes = [
        Change(Action.DELETE, f"multipath.conf:multipaths[{wwid}]", alias, None, Disruption.RELOAD)
        for wwid in wwids
    ]
    return Plan(tuple(changes), fingerprint(text))


def apply_absent(runner: Runner, alias: str) -> None:
    """Do what ``plan_absent`` said."""
    write(runner, multipath_conf.without(files.read(CONF) or "", alias))


def write(runner: Runner, text: str) -> None:
    """Make ``text`` the configuration, or none of it where multipath complains of a line."""
    before = files.read(CONF)
    files.write(CONF, text)
    # The only check that there is: multipath reads no other file than this one.
    output = runner.run(["multipath", "-t"], ok=None).output
    complaints = [match[0] for match in map(_COMPLAINT.search, output.splitlines()) if match]
    if complaints:
        if before is None:
            files.remove(CONF)
        else:
            files.write(CONF, before)
        raise KvmhaError(
            "multipath rejected the configuration: " + "; ".join(complaints),
            hint="see multipath.conf(5); the change to the file was rolled back",
        )
    # Fails where the daemon does not run: it reads the file when it starts.
    runner.run(["multipathd", "reconfigure"], ok=None)


def maps(runner: Runner) -> dict[str, dict[str, str]]:
    """Return map -> ``wwid``, ``paths`` and those of them that are ``active``, as text."""
    output = runner.run(["multipathd", "show", "maps", "raw", "format", "%n|%w|%N"], ok=None).stdout
    rows = (line.split("|") for line in output.splitlines() if line.count("|") == 2)
    return {name.strip(): {"wwid": w.strip(), "active": n.strip()} for name, w, n in rows}
