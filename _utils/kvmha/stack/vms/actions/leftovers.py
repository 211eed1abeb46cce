"""Lists and deletes the folders of VMs that have been removed from the cluster."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path

from kvmha.core import files, values
from kvmha.core.errors import Refused
from kvmha.core.names import vm_resource
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import known
from kvmha.stack.disks.disk_sources import sources
from kvmha.stack.host import host
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.files import images, layers
from kvmha.stack.vms.files.guard import chains
from kvmha.stack.vms.files.tasks.lock import refuse_busy
from kvmha.stack.vms.libvirt.client import Libvirt


def folders(spec: ClusterSpec) -> list[Path]:
    """Return the VM folders (those with a domain XML) whose VM is not in the pillar."""
    names = {vm.name for vm in spec.vms}
    return [folder for folder in _vm_folders(spec) if folder.name not in names]


def _vm_folders(spec: ClusterSpec) -> Iterator[Path]:
    for item in (item for item in spec.storage.filesystems if host.type_at(item.mount)):
        for folder in sorted(Path(item.mount).iterdir()):
            if not folder.is_symlink() and _xml(folder).exists():
                yield folder


def plan(runner: Runner, spec: ClusterSpec, vm: str) -> Plan:
    """Plan to delete the files of the removed ``vm``; raise Refused if one may still be in use."""
    if any(other.name == vm for other in spec.vms):
        raise Refused(
            f"{vm} is still in the pillar", hint="set state: absent for the VM and deploy first"
        )
    homes = [folder for folder in folders(spec) if folder.name == vm]
    if not homes:
        names = [folder.name for folder in folders(spec)]
        return Plan(notes=(f"no leftover directory found for {vm}; {known(vm, names)}",))
    for home in homes:
        refuse_busy(str(home))
    named = [path for home in homes for path in _sources(files.read(_xml(home)) or "")]
    disks = [Path(path) for name in named for path in layers.existing(name)]
    annexes = [Path(item.mount, vm) for item in spec.storage.filesystems]
    doomed = [path for path in disks if path.parent in annexes and path.parent not in homes]
    doomed += [path for home in homes for path in sorted(home.rglob("*")) if not path.is_dir()]
    doomed = sorted(
        (path for path in doomed if path.exists()), key=lambda path: path.suffix == ".xml"
    )
    _refuse_used(runner, spec, vm, [*homes, *doomed])
    loss = Disruption.DATA_LOSS
    return Plan(
        tuple(
            Change(
                Action.DELETE,
                f"file:{path}",
                values.rounded_size(path.lstat().st_size),
                None,
                loss,
                (vm,),
            )
            for path in doomed
        ),
        notes=tuple(
            f"{path} is outside the VM's directory and is kept"
            for path in disks
            if path.exists() and path not in doomed
        ),
    )


def apply(spec: ClusterSpec, vm: str, todo: Plan) -> None:
    """Delete the files in the plan ``todo``. The XML goes last, so a rerun finds what is left."""
    for item in spec.storage.filesystems:
        files.remove(Path(item.mount, f".{vm}.lock"))
    for change in todo.changes:
        files.remove(change.address.removeprefix("file:"))
    for item in spec.storage.filesystems:
        folder = Path(item.mount, vm)
        if folder.is_dir() and all(path.is_dir() for path in folder.rglob("*")):
            files.remove_folder(folder)


def refuse_shared(spec: ClusterSpec, vm: str, path: str) -> None:
    """Raise Refused if another VM needs the file or folder ``path`` of ``vm``."""
    for home in (home for home in _vm_folders(spec) if home.name != vm):
        text = files.read(_xml(home)) or ""
        used = {Path(name).resolve() for name in needed_by(spec, text)}
        if any(it.is_relative_to(Path(path).resolve()) for it in used):
            hint = f"give {home.name} its own copy first"
            raise Refused(f"cannot move {path}: {home.name} uses it too", hint=hint)


def _refuse_used(runner: Runner, spec: ClusterSpec, vm: str, doomed: list[Path]) -> None:
    real = {path.resolve() for path in doomed}
    for user, name in _uses(runner, spec, vm):
        path = Path(name).resolve()
        if name.startswith("/") and real & {path, *path.parents}:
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
