"""Each command of an earlier release, and then of this checkout, on one cluster."""

from __future__ import annotations

import re
import tempfile
from collections import defaultdict
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from benchmarks.figures import Cell, cells_to_dict, ratio, table
from benchmarks.hundred import PING, VM
from lab.model import CHECKOUT
from tests.cluster.many_vms import ManyVms
from tests.long.day_two import edited
from tests.long.upgrading import deploy_release, upgrade
from tests.pieces.catalog import MANY_VMS

_WAYS = ("kvmha", "salt-run")
_BACKUPS, _SURE = "/srv/vmstore/.backups", f"confirm={VM} allow=data_loss"
_HOSTS, _IMPORTS = "ha-host1,ha-host2,ha-host3", "/srv/vmstore/.import"
_PREPARE = f"""set -e; mkdir {_BACKUPS} {_IMPORTS}; cd {_IMPORTS}
qemu-img create -f vmdk new.vmdk 1M
printf '%s = "%s"\\n' displayName new memsize 32 ide0:0.present TRUE ide0:0.fileName new.vmdk \\
    >new.vmx
"""
# The hosts reach no such server: only the preview of a message is timed.
_SETTINGS = {
    "vm_backups": {"directory": _BACKUPS},
    "notifications": {
        "mail": {"server": "127.0.0.1", "sender": "a@localhost", "to": ["b@localhost"]}
    },
}
# In an order that leaves the cluster as it was. {saved} is a backup of the configuration.
_COMMANDS = (
    *("status", "plan", "deploy", "drift", f"explain {VM}", "vms", f"console {VM}", "tasks"),
    *("history", "migration_matrix", "watch count=1", "support path={out}/support.tar.gz"),
    *("schema", "validate_pillar {pillar}", "drills", "report now=True path={out}/now.html"),
    *("backup", "backups", "diff {saved}", "unpack {saved} {out}/unpacked"),
    *(f"move_vm {VM} to={{elsewhere}}", f"stop_vm {VM} confirm={VM}", f"start_vm {VM}"),
    *(f"restart_vm {VM} confirm={VM}", f"snapshot_vm {VM} one", "snapshots"),
    *(f"revert_vm {VM} one {_SURE}", f"delete_snapshot {VM} one confirm={VM}"),
    *(f"backup_vm {VM} full=True", "vm_backups", f"restore_vm {VM} {_SURE}"),
    *(f"prove_backup {VM} test=True", f"delete_backup {VM} backup={{backup}} confirm={VM}"),
    *(f"clone_vm {VM} copy", "delete_disks copy confirm=copy allow=data_loss"),
    f"import_vm {_IMPORTS}/new.vmx virtio=True test=True",
    *(f"cancel {VM}", f"suspend_checks {VM} duration=0", "adopt_vm test=True", "notify test=True"),
    *(f"adopt {_HOSTS} test=True", "take_over test=True", "network_work test=True"),
)
# These would take minutes of Pacemaker's time, so their previews are timed.
_PREVIEWS = (
    *("maintenance ha-host1", "patch", "stop", "start", "rotate_key"),
    *("restore {saved}", "check_filesystem vmstore", "prove_failover", "acceptance_test"),
    *("drill kill_guest", f"cdrom {VM} eject=True"),
)


@dataclass
class Measured:
    """The seconds of each command among ``count`` VMs with the ``release``, and afterwards."""

    release: str
    count: int
    before: dict[str, Cell] = field(default_factory=lambda: defaultdict(Cell))
    after: dict[str, Cell] = field(default_factory=lambda: defaultdict(Cell))

    def to_dict(self) -> dict[str, Any]:
        """Return plain data for the JSON."""
        cells = {"before": cells_to_dict(self.before), "after": cells_to_dict(self.after)}
        return vars(self) | cells


def measure(results: Measured, runs: int, say: Callable[[str], None]) -> None:
    """Deploy a new lab with the release, and measure before and after the upgrade."""
    with MANY_VMS.opened("bench") as story, tempfile.TemporaryDirectory() as folder:
        cluster = ManyVms(story, say)
        deploy_release(story, results.release, Path(folder))
        story.nodes[0].run(_PREPARE)
        cluster.deploy(results.count, **_SETTINGS)
        for way in _WAYS * runs:
            _round(cluster, results.before, way, Path(folder))
        with edited(story) as pillar:
            pillar["vm_commands"] = False  # or a clone would also be deployed
        upgrade(story, Path(folder))
        for way in _WAYS * runs:
            _round(cluster, results.after, way, CHECKOUT)


def _round(cluster: ManyVms, cells: dict[str, Cell], way: str, tree: Path) -> None:
    for name, line in _lines(cluster, way, tree):
        cluster.settle()
        done, cell = cluster.lab.master.run(line, check=False), cells[f"{way} {name}"]
        cell.seconds.append(done.seconds)
        cell.failed |= bool(done.returncode)
        cluster.note(f"{way} {name}: {done.seconds:.1f} s")
        if done.returncode:
            cluster.note(done.stdout + done.stderr)


def _lines(cluster: ManyVms, way: str, tree: Path) -> Iterator[tuple[str, str]]:
    """Yield each command's name and line. Pings in between show the machine's speed."""
    master = cluster.lab.master
    values = {
        "elsewhere": min({*cluster.powered()} - {cluster.hosts()[VM]}),
        "saved": re.findall(r"\d{4}-\S+Z", cluster.run("backup").stdout)[0],
        "pillar": cluster.lab.paths.salt / "srv/pillar/kvmha.sls",
        "out": master.run(["mktemp", "-d", "-p", str(cluster.lab.paths.root)]).stdout.strip(),
    }
    previews = (f"{it} allow=cluster_stop test=True" for it in _PREVIEWS)
    for number, command in enumerate((*_COMMANDS, *previews)):
        if not number % 5:
            yield PING, f"salt '*' {PING}"
        if "{backup}" in command:
            values["backup"] = re.findall(r"\d{8}T\d{6}Z", cluster.run("vm_backups").stdout)[-1]
        yield _line(command.format_map(values), way, tree)
    with edited(cluster.story) as pillar:
        pillar["vms"][0] |= {"name": "renamed", "former_names": [VM]}
    yield _line("rename_vm renamed test=True", way, tree)
    with edited(cluster.story) as pillar:
        pillar["vms"][0]["name"] = pillar["vms"][0].pop("former_names")[0]


def _line(command: str, way: str, tree: Path) -> tuple[str, str]:
    verb, _, words = command.partition(" ")
    program = f"{tree}/_bin/kvmha {verb.replace('_', '-')}"
    line = f"{program if way == 'kvmha' else f'salt-run kvmha.{verb}'} {words}"
    return f"{verb}, preview" if "test=True" in words else verb, line


def text(results: Measured) -> str:
    """Return the medians for a person; ``!`` marks a command that has failed."""
    rows = []
    for name in (
        it.removeprefix("kvmha ") for it in list(results.before) if it.startswith("kvmha")
    ):
        row = [name]
        for way in _WAYS:
            before, after = results.before[f"{way} {name}"], results.after[f"{way} {name}"]
            times = ratio(after.median, before.median)
            row += [before.shown(), after.shown(), f"{times:.2f}" if times else "-"]
        rows.append(row)
    head = (it for way in _WAYS for it in (f"{way}, {results.release}", "now", "ratio"))
    return table([f"among {results.count} VMs", *head], rows)
