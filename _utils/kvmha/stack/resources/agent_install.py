"""Installs kvmha's resource agents on this node."""

from __future__ import annotations

from pathlib import Path

from kvmha.core import files
from kvmha.core.plan import Change, Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.agents import scripts
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.resources.agents import (
    controld,
    filesystem,
    lvmlockd,
    retry,
    storage_watch,
    switch,
    uplink_watch,
    virtual_domain,
)
from kvmha.stack.resources.storage_watch import watched

FOLDER = Path("/usr/lib/ocf/resource.d/kvmha")
FENCE_AGENT = Path("/usr/sbin/fence_kvmha")  # Pacemaker looks nowhere else
_SCRIPTS = {
    "Retry": retry.SCRIPT,
    "VirtualDomain": virtual_domain.SCRIPT,
    "StorageWatch": storage_watch.SCRIPT,
    "Filesystem": filesystem.SCRIPT,
    "controld": controld.SCRIPT,
    "lvmlockd": lvmlockd.SCRIPT,
    "UplinkWatch": uplink_watch.SCRIPT,
}


def plan(spec: ClusterSpec) -> Plan:
    """Plan to install missing or outdated resource agents; a cluster without storage needs none."""
    wanted = {FOLDER / name: text for name, text in _SCRIPTS.items()} if watched(spec) else {}
    wanted |= _fence_agent(spec)
    found = {path: files.read(path) for path in wanted}
    return Plan(
        tuple(
            Change.between(f"file:{path}", text and "another version", "resource agent")
            for path, text in found.items()
            if text != wanted[path]
        )
    )


def _fence_agent(spec: ClusterSpec) -> dict[Path, str]:
    return {FENCE_AGENT: scripts.script(FENCE_AGENT.name)} if spec.fencing.fast_failover else {}


def install(folder: Path) -> None:
    """Write the agents into ``folder``. Operations that are running keep their old file."""
    files.make_folder(folder)
    for name, script in _SCRIPTS.items():
        files.write(folder / name, script, mode=0o755)


def apply(runner: Runner, spec: ClusterSpec, node: str) -> None:
    """Install the agents, then reprobe each resource whose agent was missing on ``node``.

    Until that reprobe, Pacemaker bans the resource from the node.
    """
    install(FOLDER)
    for path, script in _fence_agent(spec).items():
        files.write(path, script, mode=0o755)
    text = pacemaker.query(runner)
    for resource in switch.not_installed(cib.parse(text), node) if text else ():
        runner.run(["crm_resource", "--refresh", "--resource", resource, "--node", node])
