"""All verbs on one screen."""

from __future__ import annotations

import textwrap
from collections.abc import Mapping

# Verbs, and whole files of ``_runners``. Any other verb is listed under VMs.
_GROUPS = {
    "Observe": "status watch history explain drift migration-matrix tasks support",
    "Configure": "check kvmha_init kvmha_validate kvmha",
    "VMs": "adopt-vm delete-disks",
    "Snapshots": "kvmha_snapshots",
    "VM backups": "kvmha_vm_backups kvmha_restore",
    "Config backups": "kvmha_backup",
    "Maintenance": "kvmha_maintenance",
    "Whole cluster": "start stop poweroff continue-without",
    "Tests": "kvmha_drills kvmha_notifications",
    "This command": "help completion",
}
_FRAME = """\
usage: kvmha VERB [ARGUMENT...] [--test] [--yes] [--json]
       kvmha VERB --help | kvmha --version

{}

On a terminal, a deployment or an interruption shows its preview and asks."""
WIDTH = 79


def text(modules: Mapping[str, str]) -> str:
    """Return the help of the command. ``modules`` maps each verb to its runner file, if any."""
    titles = {member: title for title, members in _GROUPS.items() for member in members.split()}
    groups: dict[str, list[str]] = {title: [] for title in _GROUPS}
    for name, module in sorted(modules.items()):
        groups[titles.get(name) or titles.get(module, "VMs")].append(name)
    indent = max(map(len, groups)) + 2
    rows = (
        textwrap.fill(
            title.ljust(indent) + "  ".join(names),
            WIDTH,
            subsequent_indent=" " * indent,
            break_on_hyphens=False,
        )
        for title, names in groups.items()
    )
    return _FRAME.format("\n".join(rows))
