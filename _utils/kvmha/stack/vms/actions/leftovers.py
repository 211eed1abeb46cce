"""Lists and deletes the folders of VMs that have been removed from the cluster."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from pathlib import Path

from kvmha.core import files, values
from kvmha.core.errors import Refused
from kvmha.core.names import vm_resource
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.printable import some
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import known
from kvmha.stack.disks.disk_sources import sources
from kvmha.stack.disks.format_written import RECORD
from kvmha.stack.host import host
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.desired_disks import ANSWERS, SEED
from kvmha.stack.vms.files import images, layers
from kvmha.stack.vms.files.guard import chains
from kvmha.stack.vms.files.tasks.lock import refuse_busy
from kvmha.stack.vms.libvirt.client import Libvirt

_MOST = 5  # names in a note
_BEFORE_XML = (RECORD, SEED, ANSWERS, "import.json")


def folders(spec: ClusterSpec) -> list[Path]:
    """Return the VM folders (those with a domain XML) whose VM is not in the pillar."""
    names = {vm.name for vm in spec.vms}
    return [folder for folder in _vm_folders(spec) if folder.name not in names]


def _vm_folders(spec: ClusterSpec) -> Iterator[Path]:
    for item in (item for item in spec.storage.filesystems if host.type_at(item.mount)):
        for folder in sorted(Path(item.mount).iterdir()):
            if not folder.is_symlink() and _xml(folder).exists():
                yield folder


def plan(runner: Runner, spec: ClusterSpec, vm: str, named: Sequence[str] = ()) -> Plan:
    """Plan to delete the files of the removed ``vm``; raise Refused if one may still be in use."""
    if any(other.name == vm for other in spec.vms):
        raise Refused(
            f"{vm} is still in the pillar", hint="set state: absent for the VM and deploy first"
        )
    if not (named or _homes(spec, vm)):
        names = [folder.name for folder in folders(spec)]
        return Plan(notes=(f"no leftover directory found for {vm}; {known(vm, names)}",))
    for folder in _homes(spec, vm) or _own_folders(spec, vm):
        refuse_busy(str(folder))
    if todo := listing(spec, vm, named):
        _refuse_used(runner, spec, vm, [*_homes(spec, vm), *_paths(todo)])
    return todo


def listing(spec: ClusterSpec, vm: str, named: Sequence[str] = ()) -> Plan:
    """Return the deletion of the files of ``vm``, whether or not they are in use.

    A folder with the VM's domain XML is wholly the VM's. Any other folder of its name may be
    somebody else's: there, only the VM's disks count, and the files that kvmha makes before the
    XML. ``named`` has the paths in the VM's entry, for a VM that has no XML yet; its caller
    reports the disks that are elsewhere.
    """
    homes, own = _homes(spec, vm), _own_folders(spec, vm)
    sources = [path for home in homes for path in _sources(files.read(_xml(home)) or "")]
    disks = [Path(path) for name in sources for path in layers.existing(name)]
    others = [folder for folder in own if folder not in homes]
    doomed = [path for path in disks if path.parent in others and path.exists()]
    doomed += [path for folder in others for path in _unfinished(folder, named)]
    doomed += [path for home in homes for path in sorted(home.rglob("*")) if not path.is_dir()]
    doomed = sorted(
        dict.fromkeys(filter(Path.exists, doomed)), key=lambda path: path.suffix == ".xml"
    )
    loss, changes = Disruption.DATA_LOSS, []
    for path in doomed:
        size = values.rounded_size(path.lstat().st_size)
        changes.append(Change(Action.DELETE, f"file:{path}", size, None, loss, (vm,)))
    kept = [path for path in disks if path.exists() and path not in doomed and not named]
    notes = [f"{path} is outside the VM's directory and is kept" for path in kept]
    for folder in (it for it in others if str(_xml(it)) in named):
        if rest := sorted(path.name for path in folder.iterdir() if path not in doomed):
            notes.append(f"{folder} is kept, since it has other files: {some(rest, _MOST)}")
        elif not doomed:
            changes.append(Change(Action.DELETE, f"folder:{folder}", "empty", None))
    return Plan(tuple(changes), notes=tuple(notes))


def _homes(spec: ClusterSpec, vm: str) -> list[Path]:
    return [folder for folder in _vm_folders(spec) if folder.name == vm]


def _own_folders(spec: ClusterSpec, vm: str) -> list[Path]:
    """Return the folders that have the name ``vm``, on each mounted filesystem."""
    mounts = (Path(it.mount) for it in spec.storage.filesystems if host.type_at(it.mount))
    paths = (mount / vm for mount in mounts if values.is_file_name(vm))
    return [path for path in paths if path.is_dir() and not path.is_symlink()]


def _unfinished(folder: Path, named: Sequence[str]) -> list[Path]:
    """Return the files in ``folder`` that are ``named``, kvmha's records, and drafts of both."""
    names = {path.name for path in map(Path, named) if path.parent == folder}
    if _xml(folder).name in names:
        names.update(_BEFORE_XML)
    draft = re.compile(rf"\.({'|'.join(map(re.escape, names))})\.(.+\.partial|[0-9a-f]{{8}})")
    paths = sorted(path for path in folder.iterdir() if names and not path.is_dir())
    return [path for path in paths if path.name in names or draft.fullmatch(path.name)]


def _paths(todo: Plan) -> list[Path]:
    return [Path(change.address.partition(":")[2]) for change in todo.changes]


def apply(spec: ClusterSpec, vm: str, todo: Plan) -> None:
    """Delete the files in the plan ``todo``. The XML goes last, so a rerun finds what is left."""
    homes = _homes(spec, vm)
    for item in spec.storage.filesystems:
        files.remove(Path(item.mount, f".{vm}.lock"))
    for path in (path for path in _paths(todo) if not path.is_dir()):
        files.remove(path)
    for folder in _own_folders(spec, vm):
        if all(path.is_dir() and folder in homes for path in folder.rglob("*")):
            files.remove_folder(folder)


def refuse_others(runner: Runner, spec: ClusterSpec, vm: str, todo: Plan) -> None:
    """Raise Refused if anything but ``vm`` and its resources uses a file in the plan ``todo``."""
    own = (vm, vm_resource(vm), f"up-{vm}")
    _refuse_used(runner, spec, vm, [*_homes(spec, vm), *_paths(todo)], own)


def refuse_shared(spec: ClusterSpec, vm: str, path: str) -> None:
    """Raise Refused if another VM needs the file or folder ``path`` of ``vm``."""
    for home in (home for home in _vm_folders(spec) if home.name != vm):
        text = files.read(_xml(home)) or ""
        used = {Path(name).resolve() for name in needed_by(spec, text)}
        if any(it.is_relative_to(Path(path).resolve()) for it in used):
            hint = f"give {home.name} its own copy first"
            raise Refused(f"cannot move {path}: {home.name} uses it too", hint=hint)


def _refuse_used(
    runner: Runner, spec: ClusterSpec, vm: str, doomed: list[Path], ignored: Collection[str] = ()
) -> None:
    real = {path.resolve() for path in doomed}
    for user, name in _uses(runner, spec, vm):
        path = Path(name).resolve()
        if user not in ignored and name.startswith("/") and real & {path, *path.parents}:
            hint = (
                f"to remove {vm} from the cluster, add {{name: {vm}, state: absent}} to vms and "
                "deploy"
            )
            raise Refused(f"{user} uses {name}", hint=hint if user == vm_resource(vm) else "")


def _uses(runner: Runner, spec: ClusterSpec, vm: str) -> Iterator[tuple[str, str]]:
    """Yield (user, path) for paths named by resources, the pillar, other VMs and local domains."""
    texts = []
    for primitive in cib.parse(pacemaker.require_cib(runner)).iter("primitive"):
        yield from ((primitive.get("id"), value) for value in primitive.xpath("*/nvpair/@value"))
        configs = primitive.xpath("self::*[@type='VirtualDomain']/*/nvpair[@name='config']/@value")
        texts += [(primitive.get("id"), text) for text in map(files.read, configs) if text]
    yield from ((source.vm, source.path) for source in sources(spec))
    yield from ((f"pool {pool.name}", pool.target or "") for pool in spec.libvirt.pools)
    libvirt = Libvirt(runner)
    texts += libvirt.xmls(list(libvirt.domains())).items()
    texts += [
        (home.name, files.read(_xml(home)) or "") for home in _vm_folders(spec) if home.name != vm
    ]
    for name, text in texts:
        yield from ((name, path) for path in needed_by(spec, text))


def needed_by(spec: ClusterSpec, text: str, pools: Sequence[str] = ()) -> list[str]:
    """Return every path that a domain needs: disks, kernel, firmware, shared folders and so on."""
    named = domain.parse(text).xpath("(//@* | //text())[starts-with(., '/')]")
    return [*named, *_backing_files(spec, text, pools)]


def _backing_files(spec: ClusterSpec, text: str, pools: Sequence[str]) -> Iterator[str]:
    """Yield the backing files of a domain's qcow2 disks, which only a live XML lists itself."""
    root = domain.parse(text)
    for path in root.xpath("//disk[driver/@type='qcow2']/source/@file"):
        if (image := images.inspect(path)) and image.refers:
            with suppress(Refused):  # the chain has left the storage for VMs
                members = chains.walk(path, "qcow2", [*chains.places(spec, root), *pools])
                yield from (member.backing for member in members if member.backing)


def _sources(text: str) -> list[str]:
    """Return the files and devices of a domain's disks. A live XML adds the backing files."""
    return list(domain.parse(text).xpath("//disk//source/@file | //disk//source/@dev"))


def _xml(folder: Path) -> Path:
    return folder / f"{folder.name}.xml"
