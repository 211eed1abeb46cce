"""The directory of the test's VM.

It contains a marker file, and is created and removed atomically, by a rename.
"""

from __future__ import annotations

from pathlib import Path

from kvmha.core import files
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.operations.acceptance import guest
from kvmha.stack.host import host
from kvmha.stack.pillar.acceptance_vm import DISK, NAME
from kvmha.stack.storage import answers
from kvmha.stack.vms.actions import leftovers

MARKER = "made-by-acceptance-test"
_HIDDEN = f".{NAME}.unused"


def found(spec: ClusterSpec) -> dict[str, bool]:
    """Map each existing directory with the test VM's name to whether a test created it."""
    paths = (Path(mount, NAME) for mount in _mounts(spec))
    return {
        str(path): not path.is_symlink() and (path / MARKER).is_file()
        for path in paths
        if path.is_symlink() or path.exists()
    }


def make(mount: str) -> None:
    """Create the directory of the test's VM under ``mount``, with the guest's disk image."""
    draft = Path(mount, _HIDDEN)
    files.remove_folder(draft)
    files.make_folder(draft)
    files.write(draft / MARKER, "The next kvmha.acceptance_test deletes this directory.\n")
    files.write(draft / DISK, guest.image(), mode=0o600)
    files.rename(draft, Path(mount, NAME))


def delete(runner: Runner, spec: ClusterSpec) -> None:
    """Delete the directories that a test made; raise Refused while anything uses their files."""
    own = [Path(path) for path, is_own in found(spec).items() if is_own]
    if own:
        leftovers.plan(runner, spec, NAME)
    for path in own:
        files.remove(path.parent / answers.FOLDER / f"failover-{NAME}.json")
        files.remove(path.with_name(f".{NAME}.lock"))
        files.remove_folder(path.with_name(_HIDDEN))
        files.rename(path, path.with_name(_HIDDEN))
    for mount in _mounts(spec):
        files.remove_folder(Path(mount, _HIDDEN))


def _mounts(spec: ClusterSpec) -> list[str]:
    mounted = [it for it in spec.storage.filesystems if host.type_at(it.mount)]
    for filesystem in mounted:
        answers.before_reading(spec, filesystem)
    return [it.mount for it in mounted]
