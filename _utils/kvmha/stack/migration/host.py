"""Checks whether this host meets the requirements of domains. libvirt's responses are cached."""

from __future__ import annotations

import ipaddress
import os
import shutil
import socket
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from functools import lru_cache, partial
from pathlib import Path

from lxml.builder import E

from kvmha.core import files, xml_text
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.core.unknown import Unknown
from kvmha.stack.host import host
from kvmha.stack.migration.offers import Fit, HostCpu, Tpm
from kvmha.stack.vms.actions.firmware.firmware import swtpm_id
from kvmha.stack.vms.domain import migration_blockers
from kvmha.stack.vms.domain import needs as domain_needs
from kvmha.stack.vms.domain.needs import DEFAULT_PAGE, Cpu, Needs
from kvmha.stack.vms.libvirt.client import SYSTEM, Libvirt

SYS = Path("/sys")
_TIMEOUT = 120.0  # seconds: after an update, libvirt first starts each QEMU to probe its features
# The filesystems that libvirt treats as shared (src/util/virfile.c, virFileIsSharedFS).
_SHARED = (
    *("gfs2", "ocfs2", "nfs", "nfs4", "cifs", "smb3", "ceph", "gpfs", "afs", "acfs", "beegfs"),
    *("fuse.glusterfs", "fuse.quobyte"),
)
# The firmware that libvirt can choose, and how ``virsh domcapabilities`` shows that.
FIRMWARE = {
    "UEFI": "os/enum[@name='firmware'][value='efi']",
    "Secure Boot": "os/loader/enum[@name='secure'][value='yes']",
}
_cpus_in = lru_cache(maxsize=2)(domain_needs.cpus)


class Host:
    """Queries this host's capabilities, and caches the results.

    The cache never expires, so create a new instance for each request from the master. Unless it
    ``lists_features``, no CPU model is expanded, which saves a program for each.
    """

    def __init__(self, runner: Runner, uri: str = SYSTEM) -> None:
        self.libvirt = Libvirt(runner, uri)
        self._runner = runner
        self._printed: dict[tuple[str | None, ...], str | KvmhaError] = {}
        self._active: dict[str, set[str]] = {}
        self.lists_features = True

    def fit(self, needs: Needs, *, once_running: bool = False) -> Fit:
        """Check which of a domain's ``needs`` (disks, bridges, CPU and so on) this host meets.

        ``once_running`` also checks the defaults that libvirt adds when it starts the domain.
        """
        found, unknown = {}, None
        defaults = self._defaults(needs) if once_running else {}
        for kind, has in self._lookups(needs).items():
            names = (*needs.things.get(kind, ()), *defaults.get(kind, ()))
            try:
                found[kind] = {name: has(name) for name in names}
            except KvmhaError as error:
                unknown = Unknown(str(error))
        return Fit(needs, found, self.features(needs.cpu), self.tpm(needs), unknown)

    def tpm(self, needs: Needs) -> Tpm | None:
        """Describe how this host supports the emulated TPM of the domain with these ``needs``.

        Returns None if the domain has no emulated TPM, or if swtpm is not installed.
        """
        if not (needs.tpm_state and shutil.which("swtpm")):
            return None
        shared = is_shared(needs.tpm_state)
        return Tpm(swtpm_id(), shared, self.too_old_for_tpm() if shared else "")

    def too_old_for_tpm(self) -> str:
        """Return why libvirt or swtpm is too old to migrate a TPM on shared storage, or ""."""
        swtpm = migration_blockers.version_in(self._run("swtpm", "--version"))
        return migration_blockers.shared_tpm(libvirt=self.libvirt_version(), swtpm=swtpm)

    def cpu(self, virttype: str) -> HostCpu | Unknown:
        """Return the CPU that the hypervisor ``virttype`` offers."""
        try:
            cpus = self._cpus(virttype)
        except KvmhaError as error:
            return Unknown(str(error))
        return HostCpu(cpus.models, cpus.known, cpus.host.model, self.features(cpus.host))

    def gives_cpu(self, needs: Needs) -> bool:
        """Return True if the CPU of a starting domain can be had, whatever its model's features."""
        if needs.cpu.mode != "custom":
            return True
        try:
            return not needs.cpu.requires and needs.cpu.model in self._cpus(needs.virttype).models
        except KvmhaError:
            return False

    def features(self, cpu: Cpu) -> tuple[str, ...]:
        """Return all features of ``cpu``; only the explicit ones if libvirt lacks the model."""
        features = set(cpu.requires)
        if cpu.model and self.lists_features:
            model = xml_text.text_of(E.cpu(E.arch("x86_64"), E.model(cpu.model)))
            try:
                text = self.virsh("cpu-baseline", "--features", "/dev/stdin", stdin=model)
                features.update(xml_text.parse(text, "a CPU").xpath("feature/@name"))
            except KvmhaError:
                pass
        return tuple(sorted(map(str, features - set(cpu.disables))))

    def capability(self, xpath: str, **variables: str) -> list[str]:
        """Return the matches of ``xpath`` in ``virsh capabilities``; empty if that fails."""
        try:
            root = xml_text.parse(self.virsh("capabilities"), "the output of virsh capabilities")
        except KvmhaError:
            return []
        return [str(text) for text in root.xpath(xpath, **variables)]

    def uuid(self) -> str:
        """Return libvirt's UUID of this host; empty if libvirt does not respond."""
        return "".join(self.capability("host/uuid/text()"))

    def libvirt_version(self) -> migration_blockers.Version:
        """Return the version of the installed libvirt."""
        return migration_blockers.version_in(self._cached(("version",), self.libvirt.version))

    def virsh(self, *words: str, stdin: str | None = None) -> str:
        """Return virsh's output. The connection is writable: domcapabilities demands it."""
        run = partial(self.libvirt.run, *words, xml=stdin, timeout=_TIMEOUT)
        return self._cached((*words, stdin), run)

    def prefetch(self, commands: Sequence[Sequence[str]]) -> None:
        """Run ``commands`` in one virsh process, and cache their output for later calls.

        If any command fails, no output is cached. Each later call then runs its command separately,
        so that an error is attributed to the right command.
        """
        commands = [words for words in commands if (*words, None) not in self._printed]
        if len(commands) < 2:
            return
        with suppress(KvmhaError):
            outputs = self.libvirt.run_batch(commands, timeout=_TIMEOUT)
            self._printed |= zip(((*words, None) for words in commands), outputs, strict=True)

    def _cpus(self, virttype: str) -> domain_needs.Cpus:
        return _cpus_in(self.virsh("domcapabilities", f"--virttype={virttype}"))

    def _run(self, *argv: str) -> str:
        return self._cached(argv, lambda: self._runner.run(argv, timeout=_TIMEOUT).stdout)

    def _cached(self, key: tuple[str | None, ...], run: Callable[[], str]) -> str:
        if key not in self._printed:
            try:
                self._printed[key] = run()
            except KvmhaError as error:
                self._printed[key] = error
        if isinstance(printed := self._printed[key], KvmhaError):
            raise printed
        return printed

    def _defaults(self, needs: Needs) -> dict[str, list[str]]:
        guest, machine = "guest/arch[@name=$arch]", "".join(needs.things.get("machines", ()))
        alias = f"{guest}/machine[.=$machine]/@canonical"
        return {
            "files": self.capability(f"{guest}/emulator/text()", arch=needs.arch),
            "machines": self.capability(alias, arch=needs.arch, machine=machine),
            "addresses": ["127.0.0.1"],
        }

    def _lookups(self, needs: Needs) -> dict[str, Callable[[str], bool]]:
        def guests() -> dict[str, tuple[str, ...]]:
            return domain_needs.guests(self.virsh("capabilities"), needs.arch)

        return {
            **dict.fromkeys(("disks", "files", "folders", "devices"), os.path.exists),
            "bridges": lambda name: (SYS / "class/net" / name / "bridge").is_dir(),
            "switches": lambda name: name in self._switches(),
            "interfaces": lambda name: (SYS / "class/net" / name).exists(),
            "networks": lambda name: self._is_active("network", name),
            "pools": lambda name: self._is_active("pool", name),
            "filters": lambda name: name in self.virsh("nwfilter-list").split(),
            "secrets": lambda name: name in self.virsh("secret-list"),
            "addresses": _can_listen,
            "hypervisors": lambda name: name in guests()["hypervisors"],
            "machines": lambda name: name in guests()["machines"],
            "usb": lambda name: name in _usb_devices(),
            "programs": lambda name: bool(shutil.which(name)),
            "firmware": lambda name: self._has_firmware(needs, name),
        }

    def _has_firmware(self, needs: Needs, name: str) -> bool:
        machine = [f"--machine={it}" for it in needs.things.get("machines", ())]
        try:
            text = self.virsh("domcapabilities", f"--virttype={needs.virttype}", *machine)
        except KvmhaError:  # the missing hypervisor or machine type is reported instead
            return True
        root = xml_text.parse(text, "the output of virsh domcapabilities")
        return name in FIRMWARE and bool(root.xpath(FIRMWARE[name]))

    def _is_active(self, kind: str, name: str) -> bool:
        if kind not in self._active:
            self._active[kind] = self.libvirt.active(kind)
        return name in self._active[kind]

    def _switches(self) -> Collection[str]:
        is_installed = shutil.which("ovs-vsctl")
        return self._run("ovs-vsctl", "--timeout=5", "list-br").split() if is_installed else ()


def free_huge_pages() -> dict[str, int]:
    """Map each huge page size to the bytes that are neither used nor reserved."""
    free = {}
    for folder in (SYS / "kernel/mm/hugepages").glob("hugepages-*kB"):
        size = int(folder.name.removeprefix("hugepages-").removesuffix("kB")) * 1024
        unused, reserved = (
            int(files.read(folder / f"{kind}_hugepages") or 0) for kind in ("free", "resv")
        )
        free[str(size)] = (unused - reserved) * size
    return free | {DEFAULT_PAGE: free.get(str(host.memory("Hugepagesize")), 0)}


def is_shared(path: str) -> bool:
    """Return True if ``path``, which need not exist yet, is on a filesystem that hosts share."""
    real, mounts = Path(os.path.realpath(path)), host.mounts()
    point = next((str(above) for above in (real, *real.parents) if str(above) in mounts), "")
    return mounts.get(point, {}).get("type") in _SHARED


def _can_listen(name: str) -> bool:
    """Return False for an IP address that this host does not have."""
    try:
        address = ipaddress.ip_address(name)
        if not (address.is_loopback or address.is_unspecified):
            with socket.socket(socket.AF_INET if address.version == 4 else socket.AF_INET6) as link:
                link.bind((name, 0))
    except ValueError:  # a host name, which each host resolves
        return True
    except OSError:
        return False
    return True


def _usb_devices() -> set[str]:
    folders = (path.parent for path in (SYS / "bus/usb/devices").glob("*/idVendor"))
    return {
        ":".join((files.read(folder / name) or "").strip() for name in ("idVendor", "idProduct"))
        for folder in folders
    }
