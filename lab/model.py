"""What a lab is: names, addresses, folders. No processes are started here."""

from __future__ import annotations

import json
from dataclasses import asdict, dataclass
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import UnsafePath
from lab import recipe
from lab.errors import LabError, NotUp

# Disks of several gigabytes, in memory: /run is often too small, and not always a tmpfs.
STATE_ROOT = Path("/dev/shm/kvmha-lab")
CHECKOUT = Path(__file__).resolve().parents[1]
MASTER_ADDRESS = "192.168.56.1"
MAX_NODES = 9
NAS, NAS_NUMBER = "nas", 50


@dataclass(frozen=True)
class LabSpec:
    """A lab as it was asked for.

    release: of Debian, on the nodes. mem: memory of each node, with its unit (``1024M``).
    kernel, image, repository, venv: folders of the cache. bmc: whether nodes have board
    controllers. iscsi: with an iSCSI target beside the shared disks, see ``lab.san``. nas: with a
    machine for ``lab.nas``. beside: how many labs were up before; its nodes begin with another
    processor.
    """

    name: str
    nodes: int
    salt: str
    kind: str
    mem: str
    kernel: str
    image: str
    repository: str
    venv: str
    pillar: str
    release: str = recipe.SUITE
    bmc: bool = False
    iscsi: bool = False
    nas: bool = False
    beside: int = 0

    @property
    def paths(self) -> Paths:
        """Return the lab's folders."""
        return paths_of(self.name)

    @property
    def node_names(self) -> list[str]:
        """Return the nodes' names in order."""
        return [node_name(i) for i in range(1, self.nodes + 1)]

    @property
    def machines(self) -> list[str]:
        """Return the names of the nodes, and of the NAS."""
        return [*self.node_names, *([NAS] if self.nas else [])]

    def save(self) -> None:
        """Write the spec where the daemon and later commands read it."""
        files.write(self.paths.spec, json.dumps(asdict(self), indent=1))

    @classmethod
    def read(cls, name: str) -> LabSpec:
        """Return the spec of the lab ``name``; LabError when there is none."""
        try:
            return cls(**json.loads(paths_of(name).spec.read_text()))
        except FileNotFoundError:
            raise NotUp(name) from None


@dataclass(frozen=True)
class Paths:
    """The folders and files of one lab. Short: unix sockets allow 107 characters."""

    root: Path

    @property
    def spec(self) -> Path:
        """Return the file that says what was asked for."""
        return self.root / "lab.json"

    @property
    def socket(self) -> Path:
        """Return the daemon's control socket."""
        return self.root / "control"

    @property
    def log(self) -> Path:
        """Return the daemon's log."""
        return self.root / "daemon.log"

    @property
    def ssh_config(self) -> Path:
        """Return the ssh configuration that reaches the nodes."""
        return self.root / "ssh_config"

    @property
    def salt(self) -> Path:
        """Return the master's root folder."""
        return self.root / "s"

    @property
    def salt_etc(self) -> Path:
        """Return the master's configuration folder."""
        return self.root / "s/etc"

    def disk(self, name: str) -> Path:
        """Return the file behind a shared disk."""
        return self.root / f"{name}.img"

    def grown(self, name: str) -> Path:
        """Return the file that exists once a shared disk has been enlarged."""
        return self.root / f"{name}.grown"

    def cow(self, node: str) -> Path:
        """Return the file with what ``node`` wrote to its root disk."""
        return self.root / f"{node}.cow"

    def console(self, node: str) -> Path:
        """Return the file with ``node``'s console."""
        return self.root / f"{node}.console"

    def mux(self, node: str) -> Path:
        """Return the socket of the shared ssh connection to ``node``."""
        return self.root / f"{node}.mux"


def paths_of(name: str) -> Paths:
    """Return the folders of the lab ``name``; see ``state_root`` for errors."""
    return Paths(state_root() / name)


def state_root() -> Path:
    """Return the folder of all labs, whether it exists or not.

    Anybody can make a folder of that name in /dev/shm, with sockets and ssh configurations that
    root would then use: LabError unless it belongs to us alone.
    """
    try:
        files.require_private(STATE_ROOT)
    except FileNotFoundError:
        pass
    except UnsafePath as error:
        hint = f"see whose it is, then: rm -r {STATE_ROOT}"
        raise LabError(error.message, hint) from None
    return STATE_ROOT


def node_name(number: int) -> str:
    """Return the name of node ``number`` (from 1)."""
    return NAS if number == NAS_NUMBER else f"ha-host{number}"


def node_number(name: str) -> int:
    """Return the number of the node called ``name``."""
    return NAS_NUMBER if name == NAS else int(name.removeprefix("ha-host"))


def node_address(number: int) -> str:
    """Return the address of node ``number``."""
    return f"192.168.56.{100 + number}"


def disk_devices() -> dict[str, str]:
    """Return each shared disk's device on a node, before device-mapper wraps it."""
    letters = "bcdefghijklmnop"
    pairs = zip(recipe.SHARED_DISKS, letters, strict=False)
    return {name: f"ubd{letter}" for name, letter in pairs}


def check_name(name: str) -> None:
    """Refuse a lab name that would not do as a folder or in a socket's path."""
    if not name.replace("-", "").isalnum() or len(name) > 20:
        raise LabError(f"'{name}' is no lab name", "letters, digits and dashes, at most 20")
