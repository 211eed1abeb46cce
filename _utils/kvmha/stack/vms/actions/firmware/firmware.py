"""Finds the UEFI variables and TPM state on this host, and runs the resource agent to move them."""

from __future__ import annotations

import pwd
import shutil
import tempfile
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import DEPLOY, Plan
from kvmha.core.runner import Runner
from kvmha.model import cluster
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.stack.host import host
from kvmha.stack.resources.agents.virtual_domain import SCRIPT
from kvmha.stack.vms.actions.firmware import desired
from kvmha.stack.vms.domain import desired as domain
from kvmha.stack.vms.domain import format as domain_format
from kvmha.stack.vms.domain.desired_firmware import STORES, TPMS, in_folder
from kvmha.stack.vms.files import claims, names
from kvmha.stack.vms.files.places import read_xml
from kvmha.stack.vms.files.tasks.lock import is_blocked
from kvmha.stack.vms.libvirt import format_conf
from kvmha.stack.vms.libvirt.desired import QEMU_CONF

_FIRMWARE = Path("/usr/share/qemu/firmware")
_SWTPM_HOME = Path("/var/lib/swtpm-localca")  # owned by the user that swtpm runs as


def plan(spec: ClusterSpec) -> Plan:
    """Plan to move this host's UEFI and TPM state into the VMs' folders.

    Assumes that the domain XMLs have been updated from the pillar by then.
    """
    return Plan.joined(todo for _, _, todo in _plans(spec))


def apply(runner: Runner, spec: ClusterSpec) -> None:
    """Move this host's UEFI and TPM state into the VMs' folders.

    Raises KvmhaError for a VM whose stored XML would still start it with local state.
    """
    for vm, state, todo in _plans(spec):
        if not todo:
            continue
        root = _written(spec, vm)
        if root is None:
            _run_agent(runner, cluster.xml_path(spec, vm), "link-tpm", state.tpm)
        elif domain_format.render(root) == domain_format.render(in_folder(root, spec, vm)):
            keep(runner, cluster.xml_path(spec, vm))
        else:
            text = f"cannot move the UEFI or TPM state of {vm.name}: its XML is not updated yet"
            raise KvmhaError(text, hint=DEPLOY)


def keep(runner: Runner, xml_path: str) -> None:
    """Move this host's UEFI and TPM state of a VM into its folder. ``xml_path`` is its XML."""
    _run_agent(runner, xml_path, "keep-state")


def prepare(runner: Runner, spec: ClusterSpec, vm: Vm, root: domain_format.Element) -> None:
    """Set up the UEFI and TPM state for a domain that is started without the resource agent."""
    if desired.wanted(spec, vm, root) != desired.Wanted():
        with tempfile.TemporaryDirectory() as folder:
            files.write(f"{folder}/domain.xml", domain_format.render(root), mode=0o600)
            _run_agent(runner, cluster.xml_path(spec, vm), "prepare-state", f"{folder}/domain.xml")


def has_local_tpm(root: domain_format.Element) -> bool:
    """Return True if this host stores TPM state locally for the domain with the XML ``root``.

    ``root`` must be as libvirt prints it, so that it has the UUID.
    """
    return any(map(_is_local, _tpm_paths(root.findtext("uuid"))))


def swtpm_id() -> int | None:
    """Return the id of the user that swtpm runs as on this host; None if there is none."""
    user = str(format_conf.parse(files.read(QEMU_CONF) or "").get("swtpm_user", ""))
    if user.lstrip("+").isdigit():
        return int(user)
    with suppress(KeyError, FileNotFoundError):
        return pwd.getpwnam(user).pw_uid if user else _SWTPM_HOME.stat().st_uid
    return None


def missing_features() -> list[str]:
    """Return the optional package groups (``uefi``, ``tpm``) that this host lacks."""
    installed = {
        "uefi": any('"uefi"' in (files.read(path) or "") for path in _FIRMWARE.glob("*.json")),
        "tpm": shutil.which("swtpm") and shutil.which("swtpm_setup"),
    }
    return [name for name, is_installed in installed.items() if not is_installed]


def _plans(spec: ClusterSpec) -> Iterator[tuple[Vm, desired.Wanted, Plan]]:
    for vm in spec.vms:
        if not desired.may_have(spec, vm, _text(spec, vm) or "") or is_blocked(spec.folder_of(vm)):
            continue
        written = _written(spec, vm)
        if written is None and _is_refused(spec, vm):
            continue
        state = desired.wanted(spec, vm, domain.complete(spec, vm, written, None))
        if state != desired.Wanted():
            here = _observe(spec.folder_of(vm), vm.name, state, has_xml=written is not None)
            yield vm, state, desired.plan(spec, vm, state, here)


def _is_refused(spec: ClusterSpec, vm: Vm) -> bool:
    """Return True if the new ``vm`` will be refused, because it conflicts with an existing VM.

    Such a VM must not get the symlink from libvirt's TPM directory to its own folder. The link is
    named by UUID, so a VM with the UUID of another VM would take over that VM's TPM.
    """
    try:
        names.require_renamed(spec, vm)
        claims.require_own(spec, vm)
    except Refused:  # the VM's own step reports it
        return True
    return False


def _written(spec: ClusterSpec, vm: Vm) -> domain_format.Element | None:
    """Return the domain XML in the folder of ``vm``; None without one, or without a mount."""
    text = _text(spec, vm)
    return None if text is None else domain_format.parse(text, where=cluster.xml_path(spec, vm))


def _text(spec: ClusterSpec, vm: Vm) -> str | None:
    filesystem = spec.filesystem_of(vm)
    is_mounted = filesystem and host.type_at(filesystem.mount)
    return read_xml(cluster.xml_path(spec, vm)) if is_mounted else None


def _observe(folder: str, name: str, state: desired.Wanted, *, has_xml: bool) -> desired.Observed:
    """Return the UEFI and TPM state that this host has for the VM ``name``.

    If ``has_xml`` is False, no local state is reported, because it cannot be moved without the VM's
    XML. The resource agent moves any remaining state when the VM starts.
    """
    running = files.read(f"/run/libvirt/qemu/{name}.xml") or ""
    store = Path(STORES, state.store)
    store_runs = bool(state.store) and str(store) in running
    # A persistent libvirt domain keeps its NVRAM. The agent keeps syncing one that it has copied.
    stays = f"/run/kvmha/vms/{name}.nvram" if store_runs else f"/etc/libvirt/qemu/{name}.xml"
    places = _tpm_paths(state.tpm) if state.tpm else []
    local = [path for path in places if _is_local(path)]
    return desired.Observed(
        store=has_xml and store.is_file() and not Path(stays).exists(),
        store_runs=store_runs,
        tpm=has_xml and bool(local),
        tpm_runs=bool(running),
        linked=all(
            path in local or _target(path) == f"{folder}/tpm/{path.name}" for path in places
        ),
        apparmor=Path("/etc/apparmor.d/abstractions/libvirt-qemu").exists(),
        swtpm_ids=_swtpm_ids(folder) if state.tpm and has_xml else (),
    )


def _tpm_paths(uuid: str) -> list[Path]:
    return [Path(TPMS, uuid, kind) for kind in ("tpm2", "tpm1.2")]


def _is_local(path: Path) -> bool:
    return not path.is_symlink() and path.is_dir()


def _target(path: Path) -> str:
    return str(path.readlink()) if path.is_symlink() else ""


def _swtpm_ids(folder: str) -> tuple[int, ...]:
    """Return the owner of the TPM in ``folder`` and swtpm's user here, where both are known."""
    here = swtpm_id()
    with suppress(FileNotFoundError):
        for state in Path(folder, "tpm").iterdir():
            return () if here is None else (state.stat().st_uid, here)
    return ()


def _run_agent(runner: Runner, xml_path: str, *arguments: str) -> None:
    """Run an action of this version's resource agent, which need not be installed yet."""
    runner.run(
        ["bash", "-s", *arguments],
        stdin=SCRIPT,
        env={"OCF_RESKEY_config": xml_path},
        timeout=300,
        hint=f"check that {Path(xml_path).parent} is writable, then repeat the command",
    )
