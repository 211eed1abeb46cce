"""Inspecting, shutting down and undefining a local libvirt domain that the cluster adopts."""

from __future__ import annotations

import stat
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.core.errors import CommandFailed, KvmhaError, TimedOut
from kvmha.core.plan import Disruption
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.model.cluster import ClusterSpec
from kvmha.operations.vm.adoption import desired
from kvmha.operations.vm.adoption.desired import Observed
from kvmha.stack.disks import disk_io, identity
from kvmha.stack.pacemaker.cib import settings
from kvmha.stack.resources.transition.proposal import allowing
from kvmha.stack.resources.transition.transition import plain, transition
from kvmha.stack.storage.lvm import lvm
from kvmha.stack.vms.actions.firmware import firmware
from kvmha.stack.vms.domain import format as domain_format
from kvmha.stack.vms.domain.pillar_entry import PathFacts, may_be_at
from kvmha.stack.vms.files import images
from kvmha.stack.vms.libvirt import format_conf, format_virsh
from kvmha.stack.vms.libvirt.client import Libvirt
from kvmha.stack.vms.libvirt.desired import QEMU_CONF
from kvmha.stack.vms.rules.open_ports import open_consoles

_ALIASES = "/dev/disk/by-id"


def observe(runner: Runner, name: str) -> Observed:
    """Return libvirt's state of the domain ``name`` on this node; empty if it does not exist.

    The result's ``xml`` is the definition for the next start, without secrets.
    """
    libvirt = Libvirt(runner)
    domain = libvirt.domains().get(name)
    if domain is None:
        return Observed()
    info = format_virsh.info(libvirt.run("dominfo", name))
    persistent = info.get("Persistent") == "yes"
    snapshots = libvirt.run("snapshot-list", "--name", name).split()
    text = xml(runner, name, inactive=persistent, secrets=True)
    settings = format_conf.parse(files.read(QEMU_CONF) or "")
    return Observed(
        xml=xml(runner, name, inactive=persistent),
        warnings=tuple(map(str, open_consoles(domain_format.parse(text), name, settings))),
        state=domain.state,
        persistent=persistent,
        autostart=info.get("Autostart") == "enable",
        saved=info.get("Managed save") == "yes",
        snapshots=tuple(snapshots),
        running=xml(runner, name, inactive=False) if domain.active else "",
    )


def xml(runner: Runner, name: str, *, inactive: bool, secrets: bool = False) -> str:
    """Return the XML of domain ``name``, with passwords when ``secrets``."""
    options = (["--inactive"] if inactive else []) + (["--security-info"] if secrets else [])
    return Libvirt(runner).run("dumpxml", *options, name)


def facts(runner: Runner, spec: ClusterSpec, paths: Sequence[str]) -> dict[str, PathFacts]:
    """Return type, size and identity of each of ``paths`` on this node.

    A path outside the permitted locations for a domain's files gets empty facts.
    """
    return {it: _path_facts(runner, it) if may_be_at(spec, it) else PathFacts() for it in paths}


def shut_down(
    runner: Runner, name: str, *, timeout: float, on_progress: Callable[[str], None]
) -> None:
    """Shut down the domain ``name`` gracefully, and wait until it is off; never force it.

    The request is repeated every 30 seconds, because a booting guest ignores it. Raises TimedOut
    after ``timeout`` seconds; the domain may then still be running.
    """
    libvirt, pressed = Libvirt(runner), [0]

    def missing() -> str:
        domain = libvirt.domains().get(name)
        if domain is None or not domain.active:
            return ""
        if pressed[0] % 15 == 0:
            try:
                libvirt.run("shutdown", name)
            except CommandFailed as error:
                if error.returncode != 1:  # libvirt refuses if the domain has just stopped
                    raise
            on_progress(f"{name} was asked to shut down")
        pressed[0] += 1
        return f"{name} is still running"

    try:
        eventually(missing, timeout=timeout, interval=2)
    except TimedOut as error:
        raise TimedOut(
            f"{error}",
            hint="repeat the command with live=True, or after a shutdown from inside the guest",
        ) from None


def release(runner: Runner, spec: ClusterSpec, name: str) -> None:
    """Undefine the domain ``name`` in libvirt; a running domain keeps running.

    Its firmware state is moved to shared storage first: undefining deletes the TPM state, and
    libvirt has ``--keep-tpm`` only since 8.9.
    """
    paths = [f"{filesystem.mount}/{name}/{name}.xml" for filesystem in spec.storage.filesystems]
    for path in paths:
        firmware.keep(runner, path)
    if firmware.has_local_tpm(domain_format.parse(xml(runner, name, inactive=True))):
        hint = f"salt-run kvmha.adopt_vm {name} test=True"
        raise KvmhaError(f"undefining {name} would delete its TPM: it has not moved", hint=hint)
    Libvirt(runner).set_autostart(name, False)
    Libvirt(runner).run("undefine", "--keep-nvram", "--checkpoints-metadata", name)
    for path in paths:  # now the variable store can go, and the link to the TPM has gone
        firmware.keep(runner, path)


def manage(runner: Runner, resource: str, allow: Disruption = Disruption.DATA_LOSS) -> None:
    """Let Pacemaker manage ``resource``, by removing its ``is-managed`` attribute."""

    def unmark(root: Any) -> None:
        settings.put(settings.resource(root, resource), "meta_attributes", "is-managed", None)

    edit = plain(runner, f"manage {resource}", unmark, resource, is_task=True)
    transition(runner, edit, allowing(allow))


def _path_facts(runner: Runner, path: str) -> PathFacts:
    try:
        mode = Path(path).stat().st_mode
    except OSError:
        return _volume(runner, path)
    is_file = stat.S_ISREG(mode) and not path.startswith("/dev/")
    if not (stat.S_ISBLK(mode) or is_file):
        return PathFacts()  # not a disk: a directory, for example
    if is_file:
        image = images.inspect(path)
        length = images.inspect(path, format="raw")
        return PathFacts(
            there=True,
            block=False,
            size=image.size if image else 0,
            length=length.size if length else 0,
            refers=image.refers if image else "",
        )
    real = Path(path).resolve()
    folder = Path(_ALIASES)
    links = folder.iterdir() if folder.is_dir() else ()
    names = [str(link) for link in links if link.resolve() == real]
    device = identity.device(path)
    return PathFacts(
        there=True,
        block=True,
        size=disk_io.size(path),
        serial=device["serial"],
        stable=desired.stable_name(path, names),
    )


def _volume(runner: Runner, path: str) -> PathFacts:
    """Return LVM's facts about a volume that is active on another host, and not here."""
    if desired.stable_name(path, ()) != path or path.startswith("/dev/disk/"):
        return PathFacts()
    try:
        volume = lvm.foresee(runner).volume(path.removeprefix("/dev/"))
    except KvmhaError:
        volume = None
    if volume is None:
        return PathFacts()
    return PathFacts(there=True, block=True, size=volume.size, stable=path)
