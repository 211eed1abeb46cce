"""Reports the requirements and migration blockers of the domains that run on this host.

Sources: qemuMigrationSrcIsAllowed and qemuMigrationSrcIsSafe in libvirt's qemu_migration.c.

QEMU is asked only about devices whose support depends on its version, because the question taints
the domain.
"""

from __future__ import annotations

import json
from collections.abc import Collection, Iterator
from typing import Any

from kvmha.core import files, values
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import restart_command
from kvmha.stack.migration.host import Host, is_shared
from kvmha.stack.migration.offers import Fit, Running
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import migration_blockers
from kvmha.stack.vms.domain.needs import needs
from kvmha.stack.vms.libvirt import selinux
from kvmha.stack.vms.libvirt.desired import RUNNING

_WRITABLE = "devices/disk[source][not(readonly)]"
_TARGETS = f"{_WRITABLE}/target/@dev"
LIST = ("list", "--name")
_REMOVE = "remove it and restart the VM, or set migrate: false"


def running(host: Host, names: Collection[str]) -> dict[str, Running]:
    """Return the needs and migration blockers of each domain in ``names`` that runs here."""
    names = [name for name in host.virsh(*LIST).splitlines() if name in names] if names else []
    host.prefetch([("dumpxml", name) for name in names])
    roots = {name: domain.parse(host.virsh("dumpxml", name)) for name in names}
    commands: list[tuple[str, ...]] = []
    for name, root in roots.items():
        commands += [("snapshot-list", name, "--name"), ("domjobinfo", name)]
        commands += [("blockjob", name, target, "--raw") for target in root.xpath(_TARGETS)]
    host.prefetch(commands)
    return {name: _described(host, name, root) for name, root in roots.items()}


def _described(host: Host, name: str, root: Any) -> Running:
    try:
        reasons, jobs = tuple(_blockers(host, name, root)), tuple(_jobs(host, name, root))
    except KvmhaError as error:  # the other VMs are still checked
        reasons, jobs = (f"cannot check the running domain: {error}",), ()
    wanted = needs(root)
    fit = Fit(wanted, {}, host.features(wanted.cpu), host.tpm(wanted))
    return Running(fit, reasons, jobs, tuple(_local_disks(root)))


def _blockers(host: Host, name: str, root: Any) -> Iterator[str]:
    parts = migration_blockers.certain(root) or list(
        migration_blockers.too_new(root, host.libvirt_version())
    )
    yield from (f"it runs with {part} (hint: {_REMOVE})" for part in parts)
    if not parts and migration_blockers.is_up_to_qemu(root):
        yield from (
            f"QEMU refuses: {reason} (hint: {_REMOVE})" for reason in _qemu_blockers(host, name)
        )
    if _keeps_tpm_locked(host, name, root):
        yield f"its TPM state was moved while it runs (hint: {restart_command(name)})"
    yield from selinux.migration_blockers(root)
    for snapshot in filter(None, host.virsh("snapshot-list", name, "--name").splitlines()):
        hint = f"virsh snapshot-delete {name} '{snapshot}' --metadata keeps its data"
        yield f"libvirt has the snapshot {snapshot} (hint: {hint})"


def _jobs(host: Host, name: str, root: Any) -> Iterator[str]:
    job = values.pairs(host.virsh("domjobinfo", name), ":")
    if job.get("Job type", "None") != "None":
        hint = f"wait for its end; see: virsh domjobinfo {name}"
        yield f"a job is running: {job.get('Operation', 'unknown')} (hint: {hint})"
    for target in root.xpath(_TARGETS):
        if "type=" in host.virsh("blockjob", name, target, "--raw"):
            hint = f"wait for its end; see: virsh blockjob {name} {target}"
            yield f"a block job is running on {target} (hint: {hint})"


def _keeps_tpm_locked(host: Host, name: str, root: Any) -> bool:
    """Return True if the domain's swtpm runs without support for migration on shared storage.

    Returns False if the TPM state is not shared, or if libvirt or swtpm is too old for that
    support. libvirt decides on the support when it starts the domain, and records the decision only
    in the domain's status file.
    """
    state = needs(root).tpm_state
    if not state or not is_shared(state) or host.too_old_for_tpm():
        return False
    return "can_migrate_shared_storage='yes'" not in (files.read(f"{RUNNING}/{name}.xml") or "")


def _qemu_blockers(host: Host, name: str) -> list[str]:
    """Query QEMU's migration blockers. Use only if in doubt: the query taints the domain."""
    answer = host.virsh("qemu-monitor-command", name, '{"execute": "query-migrate"}')
    return list(json.loads(answer.strip() or "{}").get("return", {}).get("blocked-reasons", ()))


def _local_disks(root: Any) -> Iterator[str]:
    files = root.xpath(f"{_WRITABLE}[@type='file']/source/@file")
    yield from (str(path) for path in files if not is_shared(path))
    yield from map(str, root.xpath(f"{_WRITABLE}[@type='nvme']/target/@dev"))
