"""Import kvmha's library once in a node's minion, so that its jobs inherit the code. See ADR 115.

This sets no grain: grains are the only modules that Salt runs in the minion's own process, at its
start and after each sync. The file uses Python 3.6 syntax, because it reaches every minion.
"""

import importlib
import logging
import os
import sys
from importlib.machinery import ModuleSpec, PathFinder
from pathlib import Path

log = logging.getLogger(__name__)

_LIBRARY = "kvmha"
_RUNTIME = Path("/var/lib/kvmha/runtime")  # marks a node: a starting minion has no pillar yet


class _Preloaded:
    """An import hook that supplies ``modules``, unless the library's files have changed.

    The minion itself never imports them, so each job decides anew at its first import.
    """

    is_kvmha_preload = True  # Salt runs this file again, which makes another class

    def __init__(self, stamp, modules):
        self.stamp, self._modules = stamp, modules
        self._spec = modules[_LIBRARY].__spec__

    def find_spec(self, name, _path=None, _target=None):
        if name == _LIBRARY and _stamp() == self.stamp:
            return ModuleSpec(name, self)
        return None

    def create_module(self, _spec):
        return self._modules[_LIBRARY]

    def exec_module(self, module):
        module.__spec__ = self._spec
        sys.modules.update(self._modules)


def preload():
    """Import the library on a node, unless its present files are preloaded; return no grains."""
    is_daemon = str(__opts__.get("__cli", "")).endswith("salt-minion")
    is_node = _LIBRARY in (__opts__.get("pillar") or {}) or _RUNTIME.is_dir()
    if is_daemon and is_node and _LIBRARY not in sys.modules:
        synced = str(Path(__opts__["extension_modules"], "utils"))
        sys.path.append(synced)  # as Salt does while it imports one of our modules
        try:
            _renew()
        finally:
            sys.path.remove(synced)
    return {}


def _renew():
    importlib.invalidate_caches()
    stamp = _stamp()  # first, so that a sync during the import voids it
    for hook in [it for it in sys.meta_path if hasattr(it, "is_kvmha_preload")]:
        if hook.stamp == stamp:
            return
        sys.meta_path.remove(hook)
    try:
        importlib.import_module("kvmha.jobs.salt_adapter.preload").prepare(__opts__)
    except Exception as error:  # each job then imports the library, and reports the error
        log.debug("cannot preload kvmha: %s", error)
        return
    finally:
        names = [name for name in list(sys.modules) if name.partition(".")[0] == _LIBRARY]
        modules = {name: sys.modules.pop(name) for name in names}
    sys.meta_path.insert(0, _Preloaded(stamp, modules))


def _stamp():
    """Return path, inode and time of each file of the library that an import would find now."""
    spec, stamp = PathFinder.find_spec(_LIBRARY), {}
    folders = list(spec.submodule_search_locations or ()) if spec else []
    try:
        while folders:
            for entry in list(os.scandir(folders.pop())):
                if entry.name.endswith(".py"):
                    stamp[entry.path] = entry.inode(), entry.stat().st_ctime_ns
                elif entry.is_dir() and entry.name != "__pycache__":
                    folders.append(entry.path)
    except OSError:  # a sync is under way
        return object()
    return stamp
