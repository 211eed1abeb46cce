"""A stand-in for an array, behind ``scsi.send``. It answers as LIO does in the lab.

A path is named ``/dev/LUN.NUMBER``.
"""

from __future__ import annotations

import struct
from dataclasses import dataclass, field
from pathlib import Path

from kvmha.core.errors import KvmhaError
from kvmha.stack.disks import scsi
from kvmha.stack.disks.luns import Lun, ScsiPath
from kvmha.stack.services.fast_failover_settings import Settings

NODE_IDS = {"host1": 1, "host2": 2, "host3": 3}


def settings(node_id=1):
    return Settings("alpha", node_id, NODE_IDS, ("data",), ("sbd",), 30, 1.0)


@dataclass
class Unit:
    """``quirk``: ``no APTPL`` as with tgt; ``lax`` takes any write, ``strict`` one path's."""

    keys: dict[str, int] = field(default_factory=dict)
    reservation: int = 0
    generation: int = 0
    quirk: str = ""

    def answer(self, path, command, data):
        if command[0] == 0x5E:
            holder = struct.pack(">13xB2x", self.reservation) if self.reservation else b""
            keys = b"".join(key.to_bytes(8, "big") for key in self.keys.values())
            body = holder if command[1] else keys
            return struct.pack(">II", self.generation, len(body)) + body
        if command[0] == 0x5F:
            self._change(path, command[1], command[2], *struct.unpack(">QQ4xB3x", data))
        elif not self.can_write(path):
            raise scsi.Conflict(path)
        return b""

    def can_write(self, path):
        writers = list(self.keys)[:1] if self.quirk == "strict" else self.keys
        return not self.reservation or path in writers or self.quirk == "lax"

    def _change(self, path, action, kind, *parameters):
        key, other, flags = parameters
        if flags and self.quirk == "no APTPL":
            raise KvmhaError(f"{path} rejects the command with sense 5/24/00")
        if action != 6 and self.keys.get(path) != key:
            raise scsi.Conflict(path)
        if action in (1, 2):
            self.reservation = kind if action == 1 else 0
            return
        self.generation += 1
        keys = self.keys | {path: other} if action in (0, 6) else self.keys
        gone = {0, other} if action == 5 else {0}
        self.keys = {it: key for it, key in keys.items() if key not in gone and action != 3}
        self.reservation = self.reservation if self.keys else 0


class Array:
    def __init__(self, folder: Path, monkeypatch):
        self._folder, self.units = folder, {"data": Unit(), "sbd": Unit()}
        monkeypatch.setattr(scsi, "send", self._send)

    def lun(self, name, *numbers):
        folders = [self._folder / f"port{it}/{name}/block/{name}.{it}" for it in numbers]
        for folder in folders:
            (folder / "device").mkdir(parents=True, exist_ok=True)
            (folder / "device/state").write_text("running\n")
        return Lun(name, name, tuple(map(ScsiPath, folders)))

    def _send(self, device, command, data=b"", reply_bytes=0):
        unit = self.units[Path(device).stem]
        return unit.answer(device, command, data).ljust(reply_bytes, b"\0")
