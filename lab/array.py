"""The lab's array with persistent reservations: LIO on the NAS machine, with two portals.

tgt, the target of ``lab.san``, has neither PREEMPT AND ABORT nor APTPL. ``Lab.off``, ``Lab.on``
and ``Lab.cut`` work on the machine as on a node.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from itertools import accumulate
from pathlib import Path

from lab.api import Lab
from lab.model import NAS, NAS_NUMBER, node_address

TARGET, INITIATORS = "iqn.2026-11.lab.kvmha:array", "iqn.2026-11.com.example"
ADDRESSES = (node_address(NAS_NUMBER), node_address(NAS_NUMBER + 1))
LUNS = {"sbd": 16, "vmstore": 1024, "gfs": 1024, "lvm": 256, "raw": 64, "later": 64}  # MiB
_PROGRAM = "/usr/local/sbin/lab-array"
_UNIT = """\
[Unit]
After=lab-disks.service lab-identity.service systemd-udevd.service
[Service]
Type=oneshot
ExecStart=/bin/sh {program} {target} "{initiators}" "{portals}"
[Install]
WantedBy=multi-user.target
"""


def wwid(name: str) -> str:
    """Return the WWID that LIO derives from the serial number of the LUN ``name``."""
    return f"36001405{_serial(name)}"


def _serial(name: str) -> str:
    return f"{list(LUNS).index(name) + 1:025x}"


class Array:
    """The array of a lab that was started with a NAS machine."""

    def __init__(self, lab: Lab) -> None:
        self.lab, self.machine = lab, lab.node(NAS)

    def export(self, names: Iterable[str]) -> None:
        """Give all nodes these of ``LUNS``, now and after each boot of the array."""
        starts = dict(zip(LUNS, accumulate(LUNS.values(), initial=0), strict=False))
        lines = (
            f"{list(LUNS).index(name)} {name} {_serial(name)} {starts[name]} {LUNS[name]}\n"
            for name in names
        )
        initiators = " ".join(f"{INITIATORS}:{node.name}" for node in self.lab.nodes)
        unit = _UNIT.format(
            program=_PROGRAM, target=TARGET, initiators=initiators, portals=" ".join(ADDRESSES)
        )
        script = Path(__file__).parent / "image/array.sh"
        self.machine.wait()
        self.machine.run(f"cat >{_PROGRAM}", text=script.read_text(encoding="utf-8"))
        self.machine.run("cat >>/etc/lab-array", text="".join(lines))
        self.machine.run("cat >/etc/systemd/system/lab-array.service", text=unit)
        self.machine.run("systemctl daemon-reload && systemctl enable --now lab-array && sync")

    def reboot(self, *, forgetting: bool = False) -> None:
        """Cut the power for a moment. The keys stay, unless the array is ``forgetting``."""
        self.machine.run("rm -f /var/target/pr/*; sync" if forgetting else "sync")
        self.lab.off(NAS)
        self.lab.on(NAS)

    @contextmanager
    def without_reservations(self, name: str) -> Iterator[None]:
        """Let the LUN ``name`` reject all commands for reservations during the block."""
        switch = f"/sys/kernel/config/target/core/iblock_0/{name}/attrib/emulate_pr"
        self.machine.run(f"echo 0 >{switch}")
        try:
            yield
        finally:
            self.machine.run(f"echo 1 >{switch}")

    @contextmanager
    def without_second_portal(self) -> Iterator[None]:
        """Let nothing answer at the second portal's address during the block."""
        self.machine.run(f"ip address delete {ADDRESSES[1]}/24 dev vec0")
        try:
            yield
        finally:
            self.machine.run(f"ip address replace {ADDRESSES[1]}/24 dev vec0")
