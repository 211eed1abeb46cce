"""The checkout's Salt modules and states, as they run on a simulated node."""

from __future__ import annotations

import functools
import importlib.util
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Any
from unittest.mock import patch

from kvmha.core import files
from kvmha.core.limits import Limit
from kvmha.core.runner import Runner
from kvmha.stack.handlers import cluster_cib
from kvmha.stack.host import host
from kvmha.stack.node_calls import Minion, NodeContext

if TYPE_CHECKING:
    from tests.simulated.simulated_node import Node

_ROOT = Path(__file__).parents[2]
_GRAINS = {"os": "Debian", "os_family": "Debian", "osrelease": "12", "osmajorrelease": 12}
_SHARED = "/srv/"
_OF_PACEMAKER = ("plan", "apply", "vm_absent_plan", "vm_absent_apply")


@functools.cache
def salt_module(path: str) -> ModuleType:
    """Return a module of the checkout, such as ``_runners/kvmha``, without Salt's globals."""
    spec = importlib.util.spec_from_file_location(path.replace("/", "_"), _ROOT / f"{path}.py")
    assert spec and spec.loader
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


def call(node: Node, function: str, *args: Any, folder: str = "_modules", **kwargs: Any) -> Any:
    """Call ``function`` on ``node``; its programs end in ``Node.run``."""
    module_name, _, name = function.partition(".")
    module = salt_module(f"{folder}/{module_name}")
    names = (f"pacemaker.{name}" for name in _OF_PACEMAKER)
    salt = {name: functools.partial(_of_pacemaker, node, name) for name in names}
    vars(module).update(
        __salt__=salt,
        __opts__={"id": node.host.name, "test": False},
        __pillar__=node.pillar,
        __grains__=_GRAINS,
    )
    return getattr(module, name)(*args, **kwargs)


def context(node: Node) -> NodeContext:
    """Return the first argument of a node function on ``node``."""
    minion = Minion(Runner(), {"id": node.host.name}, node.pillar, _GRAINS)
    return NodeContext(minion.runner, node.spec, node.host.name, minion=minion)


def _of_pacemaker(node: Node, function: str, *args: Any, **kwargs: Any) -> Any:
    with shared_storage(node):
        return call(node, function, *args, **kwargs)


@contextmanager
def shared_storage(node: Node) -> Iterator[None]:
    """Let Pacemaker's module see the cluster's files, and ask no resource agent for metadata."""
    paths = node.cluster.files if node.has_storage else []
    filesystems = node.spec.storage.filesystems if node.has_storage else ()
    mounts = {item.mount: {"device": item.device, "type": item.type} for item in filesystems}
    read, is_dir = files.read, Path.is_dir

    def read_shared(path: str | Path, *limit: Limit) -> str | None:
        if not str(path).startswith(_SHARED):
            return read(path, *limit)
        return "" if str(path) in paths else None

    def is_shared_dir(path: Path) -> bool:
        if not str(path).startswith(_SHARED):
            return is_dir(path)
        return any(file.startswith(f"{path}/") for file in paths)

    with (
        patch.object(files, "read", read_shared),
        patch.object(Path, "is_dir", is_shared_dir),
        patch.object(host, "mounts", lambda: mounts),
        patch.object(cluster_cib, "agent_types", lambda _: None),
    ):
        yield
