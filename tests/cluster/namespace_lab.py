"""A lab whose hosts are namespaces of this machine's kernel, and fast enough for a hundred VMs.

They boot the lab's image with its systemd, and are fenced through the lab's board controllers.
GFS2 and DLM are STAND-INS, see ``standin_kernel/``. There is no SBD, udev, AppArmor or KVM, and of
the lab's faults only the loss of power. All hosts see this machine's memory and load average.
"""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.core.runner import Runner
from lab import bmc, control, needs, shell
from lab.api import Lab
from lab.build import build
from lab.errors import LabError
from lab.model import STATE_ROOT, LabSpec

KERNEL = Path(__file__).parent / "standin_kernel"


class NamespaceLab(Lab):
    """A lab that is started with ``boot``, and then used like any other."""

    def boot(
        self, pillar: dict[str, Any], nodes: int, release: str, salt: str, stays: bool
    ) -> None:
        """Start the hosts, and wait for their minions; see ``Lab.up``."""
        if self.is_up():
            raise LabError(f"lab '{self.name}' is up", f"python -m lab down --name {self.name}")
        needs.check(bmc=True, iscsi=False, sles=False)
        self.down()
        built = build("prepared", release, salt, "packaged", self._say) | {"kernel": str(KERNEL)}
        root = self.paths.root
        files.make_folder(STATE_ROOT, mode=0o700)
        files.write(root / "kvmha.sls", json.dumps(pillar))
        secrets = {"kvmha_secrets": {"ipmi": bmc.PASSWORD}}
        files.write(root / "secrets/kvmha.sls", json.dumps(secrets))
        files.link(self._cgroup(), root / "cgroup")
        spec = LabSpec(
            self.name, nodes, salt, "prepared", mem="", pillar=str(root / "kvmha.sls"),
            release=release, bmc=True, **built,
        )  # fmt: skip
        spec.save()
        shell.write_ssh_config(spec)
        daemon = control.start(spec)
        try:
            self._wait_up()
        except BaseException:
            with self:
                raise
        if stays:
            daemon.let_go(self.paths)

    def down(self) -> None:
        """End the lab, and remove the cgroups of its hosts."""
        super().down()
        for folder in sorted(self._cgroup().glob("**/"), reverse=True):
            folder.rmdir()

    def _cgroup(self) -> Path:
        mounts = Runner().run(["findmnt", "--noheadings", "--types=cgroup2", "--output=TARGET"])
        own = Path("/proc/self/cgroup").read_text().rpartition("0::/")[2].strip()
        return Path(mounts.stdout.split()[0], own, f"kvmha-lab-{self.name}")
