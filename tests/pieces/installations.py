"""Makes a lab's master use an installed kvmha instead of this checkout."""

from __future__ import annotations

import json
from pathlib import Path

from lab.api import Lab
from lab.model import CHECKOUT
from tests.support.installation import block, install, install_wheel, repository

_SETTINGS = "master.d/kvmha.conf"


def use(lab: Lab, source: str) -> None:
    """Install kvmha with pip from ``source``, which is ``wheel`` or ``git``."""
    if (lab.paths.salt_etc / _SETTINGS).exists():  # a kept lab
        return
    without_checkout(lab)
    folder = lab.paths.root / "installation"
    folder.mkdir()
    if source == "wheel":
        serve(lab, install_wheel(folder))
    else:
        serve(lab, install(f"git+{repository(folder / 'source')}", folder))


def without_checkout(lab: Lab) -> None:
    path = lab.paths.salt_etc / "master"
    settings = json.loads(path.read_text())
    del settings["ext_pillar"]
    own = {key: value for key, value in settings.items() if str(CHECKOUT) not in str(value)}
    path.write_text(json.dumps(own))
    for link in filter(Path.is_symlink, list((lab.paths.salt / "srv/salt").iterdir())):
        link.unlink()
    assert "not available" in lab.master.run("salt-run kvmha.plan", check=False).stdout


def restart(lab: Lab) -> None:
    lab.master.kill()
    lab.wait_minions()


def serve(lab: Lab, site: Path) -> None:
    """Add ``site`` to Salt's packages, for this lab alone, and go on as the manual says."""
    (packages,) = Path(lab.spec.venv).glob("lib/*/site-packages")
    lab.master.run(f"mount -t overlay -o lowerdir={site}:{packages} overlay {packages}")
    roots = block("kvmha/_salt").replace("/opt/saltstack/salt/extras-3.10", str(site))
    roots = roots.replace("/srv/salt", str(lab.paths.salt / "srv/salt"))
    (lab.paths.salt_etc / _SETTINGS).write_text(roots + block("ext_pillar:"))
    restart(lab)
    for command in block("systemctl restart").splitlines()[1:]:
        lab.master.run(command.removeprefix("# "))
