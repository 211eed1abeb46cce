"""The Salt master of a lab: its folders, its configuration, its process."""

from __future__ import annotations

import json
import os
import subprocess
from pathlib import Path
from typing import Any

from kvmha.core import files
from lab import guest, linux_guest
from lab.model import CHECKOUT, MASTER_ADDRESS, LabSpec

SHARED_FOLDERS = ("_modules", "_states", "_utils", "_grains", "_pillar", "_executors")
_PILLAR_TOP = """\
base:
  '*':
    - kvmha
  '* and not *_master':  # every minion of a lab is a node
    - match: compound
    - kvmha_secrets
"""


def start(spec: LabSpec) -> subprocess.Popen[bytes]:
    """Start the master in the caller's namespaces; its configuration is there already."""
    with files.opened(spec.paths.root / "master.out", "append") as out:
        return subprocess.Popen(
            [f"{spec.venv}/bin/salt-master", "-c", str(spec.paths.salt_etc)],
            stdin=subprocess.DEVNULL,
            stdout=out,
            stderr=subprocess.STDOUT,
            start_new_session=True,
            env=environment(spec),
        )


def environment(spec: LabSpec) -> dict[str, str]:
    """Return the environment in which ``salt`` and ``salt-run`` find this master."""
    path = os.environ.get("PATH", "/usr/sbin:/usr/bin:/sbin:/bin")
    return {
        **{key: value for key, value in os.environ.items() if not key.startswith("PYTHON")},
        "PATH": f"{spec.venv}/bin:{path}",
        "VIRTUAL_ENV": spec.venv,
        "SALT_CONFIG_DIR": str(spec.paths.salt_etc),
        # Compiled once, as an installation is, but not into the checkout.
        "PYTHONPYCACHEPREFIX": str(spec.paths.root / "bytecode"),
    }


def configuration(spec: LabSpec) -> dict[str, Any]:
    """Return the master's configuration."""
    root = spec.paths.salt
    config: dict[str, Any] = {
        "interface": MASTER_ADDRESS,
        "root_dir": str(root),
        "pki_dir": "/pki",
        "cachedir": "/cache",
        "sock_dir": "/run",
        "pidfile": "/master.pid",
        "log_file": "/master.log",
        "key_logfile": "/key.log",
        "token_dir": "/tokens",
        "syndic_dir": "/syndic",
        "sqlite_queue_dir": "/queue",
        "default_include": "master.d/*.conf",
        "user": "root",
        "auto_accept": True,
        "worker_threads": 3,
        "log_level": "warning",
        "log_level_logfile": "warning",
        "timeout": 20,
        "gather_job_timeout": 20,
        "file_roots": {"base": [str(root / "srv/salt")]},
        "fileserver_followsymlinks": True,
        "pillar_roots": {"base": [str(root / "srv/pillar")]},
        "module_dirs": [str(CHECKOUT)],
        "runner_dirs": [str(CHECKOUT / "_runners")],
        # module_dirs finds the folder of examples, which is called pillar, instead of _pillar.
        "pillar_dirs": [str(CHECKOUT / "_pillar")],
    }
    if any((CHECKOUT / "_pillar").glob("*.py")):
        config["ext_pillar"] = [{"kvmha": {}}]
    extra = CHECKOUT / "salt/master.d/kvmha.conf"
    if extra.is_file():
        config["include"] = [str(extra)]
    return config


def write(spec: LabSpec) -> None:
    """Write the master's configuration, states and pillar."""
    paths = spec.paths
    for folder in (paths.salt_etc / "master.d", paths.salt / "run", paths.salt / "cache"):
        files.make_folder(folder)
    # JSON is YAML
    files.write(paths.salt_etc / "master", json.dumps(configuration(spec), indent=1))
    _write_states(paths.salt / "srv/salt")
    _write_pillar(paths.salt / "srv/pillar", spec.pillar)


def _write_states(folder: Path) -> None:
    files.make_folder(folder)
    links = {name: CHECKOUT / name for name in SHARED_FOLDERS}
    links["kvmha"] = CHECKOUT / "salt/kvmha"
    for name, target in links.items():
        if target.is_dir():
            files.link(target, folder / name)
    files.write(folder / "top.sls", "base:\n  '*':\n    - kvmha\n")
    images = folder / "kvmha-lab"
    files.write(images / "heartbeat.img", guest.boot_sector())
    files.copy(linux_guest.image(), images / "linux.img")


def _write_pillar(folder: Path, pillar: str) -> None:
    """Give all the file ``pillar``, and the nodes that of its name in ``secrets/`` beside it."""
    files.make_folder(folder)
    files.write(folder / "top.sls", _PILLAR_TOP)
    secrets = Path(pillar).parent / "secrets" / Path(pillar).name
    for name, source in {"kvmha": Path(pillar), "kvmha_secrets": secrets}.items():
        if source.is_file():
            files.copy(source, folder / f"{name}.sls")
        else:
            files.write(folder / f"{name}.sls", "{}\n")
