"""The node attributes and files by which Pacemaker and the agents learn of a sick host."""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path

from kvmha.core import files
from kvmha.core.names import VM_PREFIX
from kvmha.core.runner import Runner
from kvmha.stack.agents.state import NO_STARTS, RUN, SICK
from kvmha.stack.pacemaker.format_crm_mon import ClusterState

FOLDER = f"{RUN}/host"
_NO_MATCH = 105
_STICKINESS = "meta_attributes/nvpair[@name='resource-stickiness']"
_LOOSE = f"{_STICKINESS}[not(@value > 1 or @value = 'INFINITY' or @value = '+INFINITY')]"
_LACKS_STICKINESS = (
    f"/cib/configuration[not(rsc_defaults/{_STICKINESS}[not(../rule)]) or rsc_defaults/{_LOOSE}"
    f" or resources//*[starts-with(@id, '{VM_PREFIX}')]/ancestor-or-self::*/{_LOOSE}]"
)


def write_file(root: Path, name: str, reason: str) -> None:
    """Write ``reason`` to a file, or remove it. Its filesystem may be the one that is sick."""
    path = files.below(root, FOLDER) / name
    with suppress(OSError):
        files.make_folder(path.parent)
        if not reason:
            files.remove(path)
        elif files.read(path) != f"{reason}\n":
            files.write(path, f"{reason}\n")


def set_attributes(
    runner: Runner, status: ClusterState, node: str, reason: str, *, refuses_vms: bool
) -> None:
    """Correct this node's attributes, but not while that could redirect a migration (ADR 60)."""
    is_migrating = any(it["state"] == "migrating" for it in status["transitions"].values())
    if is_migrating or node not in status["nodes"]:
        return
    wanted = {SICK: reason, NO_STARTS: "1" if refuses_vms and _vms_stick(runner) else ""}
    for name, value in wanted.items():
        if status["nodes"][node].get(name, "") != value:
            change = f"--update={value}" if value else "--delete"
            runner.run(["attrd_updater", f"--name={name}", change], timeout=10)


def _vms_stick(runner: Runner) -> bool:
    """Without stickiness, the score of -1 would take running VMs off this host."""
    argv = ["cibadmin", "--query", "--no-children", "--xpath", _LACKS_STICKINESS]
    return runner.run(argv, ok=(0, _NO_MATCH), timeout=10).returncode == _NO_MATCH
