"""What the model needs of a cluster: kvmha's commands, faults, and a shell on the VM's host."""

from __future__ import annotations

from abc import ABC, abstractmethod
from typing import Any


class Refusal(Exception):
    """A command has failed; the text is what kvmha has told its user."""


class Driver(ABC):
    """The cluster has disk leases and backups. Each command is for the VM of the last ``edit``.

    ``home`` is the mount point of the default filesystem, and ``fast`` that of the one so named.
    ``lacks`` has the steps that this driver cannot take. With ``by_command``, the VM is in a file
    of kvmha's, which ``edit`` changes without deploying it.
    """

    home: str
    fast: str
    lacks: frozenset[str] = frozenset()
    by_command = False

    @abstractmethod
    def shell(self, script: str) -> str:
        """Run ``script`` on the VM's host, or on any if it is stopped; return its output."""

    @abstractmethod
    def edit(self, vm: dict[str, Any], keep: int) -> None:
        """Put ``vm`` into the pillar, and set how many backups are kept."""

    @abstractmethod
    def create(self) -> None:
        """Deploy the new VM, and leave it stopped."""

    @abstractmethod
    def deploy(self, *, live: bool) -> None:
        """Without ``live``, a running VM may keep its set of disks until its next start."""

    @abstractmethod
    def delete_vm(self) -> None:
        """Remove the stopped VM from the pillar, and delete its files."""

    @abstractmethod
    def create_by_command(self, vm: dict[str, Any], keep: int) -> None:
        """Create ``vm`` with ``create_vm``, and leave it stopped."""

    @abstractmethod
    def resize_by_command(self, sizes: list[str]) -> None:
        """Give the disks these sizes with ``set_vm``."""

    @abstractmethod
    def delete_by_command(self) -> list[str]:
        """Delete the VM, which may run, with ``delete_vm``; return the files in its preview."""

    @abstractmethod
    def start(self) -> None: ...

    @abstractmethod
    def stop(self) -> None:
        """QEMU closes its files, as after a shutdown."""

    @abstractmethod
    def kill(self) -> None:
        """QEMU dies, and the VM stays stopped."""

    @abstractmethod
    def crash(self, *, moves: bool) -> None:
        """QEMU dies, and the VM starts again: on another host if it ``moves``."""

    @abstractmethod
    def migrate(self) -> None: ...

    @abstractmethod
    def snapshot(self, name: str) -> None: ...

    @abstractmethod
    def delete_snapshot(self, name: str) -> None: ...

    @abstractmethod
    def revert(self, name: str) -> None: ...

    @abstractmethod
    def back_up(self, *, full: bool) -> None: ...

    @abstractmethod
    def backups(self) -> dict[str, str]:
        """Return each listed backup with its parent. None may be listed as damaged."""

    @abstractmethod
    def restore(self, backup: str, to: str = "") -> None: ...

    @abstractmethod
    def clone(self, to: str, snapshot: str) -> None: ...

    @abstractmethod
    def change_cd(self, iso: str) -> None:
        """An empty name ejects."""

    @abstractmethod
    def rename(self) -> None: ...
