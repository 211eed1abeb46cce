"""A VM as its OVF or VMX file describes it."""

from __future__ import annotations

import re
import uuid

from kvmha.core import values
from kvmha.core.immutable import immutable

BUSES = ("scsi", "sata", "nvme", "ide")  # in the order in which their disks are attached
WINDOWS, LINUX = "windows", "linux"
_SYSTEMS = {
    WINDOWS: r"(?<!dar)win|longhorn",
    LINUX: r"linux|ubuntu|debian|rhel|red ?hat|centos|sles|suse|fedora|photon|coreos",
}


@immutable
class SourceDisk:
    """A disk of ``size`` bytes at ``place`` (scsi0:1); without a ``file`` it is blank.

    ``length`` is that of the file, if the descriptor states it.
    """

    place: str
    file: str = ""
    size: int = 0
    length: int = 0


@immutable
class Card:
    """A network card; ``mac`` is empty if the source does not have it."""

    network: str
    mac: str = ""
    is_connected: bool = True


@immutable
class Machine:
    """``guest`` is the source's word for the operating system, and ``memory`` is in bytes.

    ``left_out`` are devices that are not imported; ``obstacles`` prevent the import.
    ``boot`` is an index of ``disks``. ``cores`` are those of one socket, and ``uuid`` and ``genid``
    are as the guest saw them; these three are empty if the source does not have them.
    """

    name: str = ""
    guest: str = ""
    memory: int = 0
    vcpus: int = 1
    is_uefi: bool = False
    has_secure_boot: bool = False
    has_tpm: bool = False
    disks: tuple[SourceDisk, ...] = ()
    cards: tuple[Card, ...] = ()
    left_out: tuple[str, ...] = ()
    obstacles: tuple[str, ...] = ()
    boot: int = 0
    cores: int = 0
    uuid: str = ""
    genid: str = ""

    @property
    def system(self) -> str:
        """``windows``, ``linux``, or nothing for another or unknown operating system."""
        guest = self.guest.lower()
        return next((name for name, words in _SYSTEMS.items() if re.search(words, guest)), "")


def mac_address(text: str) -> str:
    """Return a MAC address as libvirt writes it; any other text as it is."""
    digits = re.sub(r"[:.-]", "", text.strip().lower())
    return ":".join(re.findall("..", digits)) if re.fullmatch("[0-9a-f]{12}", digits) else text


def uuid_in(text: str, *, swapped: bool) -> str:
    """Return the UUID in ``text``, or nothing; ``swapped`` reverses its first three fields."""
    digits = re.sub(r"[\s{}-]", "", text.lower())
    if not re.fullmatch("[0-9a-f]{32}", digits) or len(set(data := bytes.fromhex(digits))) == 1:
        return ""
    return str(uuid.UUID(bytes_le=data) if swapped else uuid.UUID(bytes=data))


def number(text: str) -> int:
    """Return the whole number in ``text``; 0 if it is none."""
    return int(text) if re.fullmatch(r"\s*[0-9]{1,18}\s*", text, re.ASCII) else 0


def outside(who: str, name: str) -> list[str]:
    """Return an obstacle unless ``name``, which ``who`` refers to, is that of a file beside it."""
    if values.is_file_name(name.removeprefix("./")) and ":" not in name:
        return []
    hint = "put the file into the same directory, and remove the path from its name"
    return [f"{who} names a file that is not beside it: {name!r} (hint: {hint})"]
