"""kvmha's own pillar files on the master, one for each VM. The external pillar merges them."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

import yaml

from kvmha.core import files, limits
from kvmha.core.errors import KvmhaError
from kvmha.core.values import is_file_name
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model.cluster import ClusterSpec
from kvmha.model.schema import extent
from kvmha.stack.pillar.format_yaml import PillarLoader, as_yaml

FOLDER = "vms"
SAVED = "saved-vms"  # for entries that are not in the pillar yet: see ``saved_entries``
_HEADER = "# Plain YAML, without Jinja. kvmha set-vm rewrites this file, and drops comments.\n"


def path_of(master: Master, cluster: ClusterSpec, vm: str) -> Path:
    """Return the path of the file for ``vm``; raise KvmhaError if that cannot be a VM's name."""
    if not is_file_name(vm):
        hint = "use letters, digits, hyphens and underscores"
        raise KvmhaError(f"{vm!r} is not a valid name for a VM", hint=hint)
    return master.folder_of(cluster) / FOLDER / f"{vm}.yaml"


def paths(master: Master, cluster: ClusterSpec, folder: str) -> list[Path]:
    """Return the path of each file in ``folder``."""
    return sorted((master.folder_of(cluster) / folder).glob("[!.]*.yaml"))


def texts(master: Master, cluster: ClusterSpec, folder: str = FOLDER) -> dict[str, str]:
    """Return the name and the text of each file in ``folder``."""
    return {path.name: files.read(path) or "" for path in paths(master, cluster, folder)}


def read(path: Path) -> Any:
    """Return the entry in the file ``path``; None if there is no such file."""
    try:
        entry = yaml.load(files.read(path, limits.PILLAR) or "", PillarLoader)
    except (ValueError, yaml.YAMLError):  # their texts may quote a password
        raise KvmhaError(f"{path} is not valid YAML", hint="kvmha check") from None
    extent.check(entry)
    return entry


def write(master: Master, path: Path, entry: Mapping[str, Any]) -> None:
    """Replace the file ``path`` with one that has ``entry``."""
    owner = master.opts.get("user", "")
    files.make_folder(path.parent, mode=0o700, owner=owner)
    files.write(path, _HEADER + as_yaml(entry), mode=0o600, owner=owner)
