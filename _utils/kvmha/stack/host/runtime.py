"""Installing a service that runs without Salt: the library's copy, the launcher, and its units."""

from __future__ import annotations

import shlex
import sys
import time
from importlib import import_module
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import CommandFailed, KvmhaError
from kvmha.core.plan import DEPLOY, Action, Change, Plan
from kvmha.core.runner import Runner
from kvmha.core.secrets import fingerprint
from kvmha.stack.host import desired_runtime, library, services
from kvmha.stack.host.desired_runtime import COMMAND, FOLDER, LAUNCHER, LIBRARY, Service

_LABELS = {
    LIBRARY: "kvmha's code, for the services that run without Salt",
    LAUNCHER: "their launcher",
    COMMAND: "the command for use without the Salt master",
}
_NO_PYTHON = 127  # the launcher's exit code
_PROOF_SECONDS = 300


def plan(runner: Runner, service: Service, root: Path) -> Plan:
    """Return the changes that let ``service`` start with this code; the caller plans its units."""
    changes = [
        Change.between(
            f"file:{path}",
            "another version" if files.below(root, path).exists() else None,
            _LABELS[path],
        )
        for path in _outdated(root)
    ]
    unit = f"{service.name}.service"
    is_permanent = unit == service.unit
    fault = _fault(runner, service)
    if changes or not _has_started(service, root) or (fault and is_permanent):
        text = "check that it starts without Salt, and run it with this code"
        changes.append(Change(Action.RUN, f"service:{unit}.check", None, text))
    elif fault:
        text = "check that it starts, and clear its failed run"
        changes.append(
            Change(Action.RUN, f"service:{service.name}{desired_runtime.RESET}", None, text)
        )
    return Plan(tuple(changes), _digest())


def runs_this_code(runner: Runner, service: Service, root: Path) -> bool:
    """Return True if ``service`` has started with this code, and has not failed since."""
    return _has_started(service, root) and not _fault(runner, service)


def apply(runner: Runner, service: Service, root: Path) -> None:
    """Do what ``plan`` returns, and write the units; KvmhaError if the service cannot start.

    The receipt goes first and returns last, so the next run repeats one that was cut short.
    """
    units = {files.below(root, path): text for path, text in service.files.items()}
    has_units = all(files.read(path) == text for path, text in units.items())
    if has_units and not plan(runner, service, root):
        return
    forget(service.name, root)
    for name in _outdated(root):
        if name == LIBRARY:
            library.write(files.below(root, name))
        else:
            files.write(files.below(root, name), _scripts()[name], mode=0o755)
    _prove(runner, service, root)
    for path, text in units.items():
        files.write(path, text, mode=0o644)
    runner.run(["systemctl", "daemon-reload"])
    runner.run(["systemctl", "reset-failed", f"{service.name}.service"], ok=None)  # if it is loaded
    # A timer gets its new interval; a run that it has started continues.
    runner.run(["systemctl", "try-restart", service.unit], timeout=_PROOF_SECONDS)
    files.write(_receipt(service.name, root), _digest(), mode=0o644)


def forget(name: str, root: Path) -> None:
    """Delete the receipt which says that the service ``name`` has started with this code."""
    files.remove(_receipt(name, root))


def remove(root: Path) -> None:
    """Delete the command, the launcher and the library's copy."""
    files.remove(files.below(root, COMMAND))
    files.remove_folder(files.below(root, FOLDER))


def _has_started(service: Service, root: Path) -> bool:
    return files.read(_receipt(service.name, root)) == _digest()


def _fault(runner: Runner, service: Service) -> str:
    unit = f"{service.name}.service"
    (state,) = services.properties(runner, [unit], desired_runtime.PROPERTIES)
    return desired_runtime.fault(state, time.monotonic(), is_permanent=unit == service.unit)


def _prove(runner: Runner, service: Service, root: Path) -> None:
    argv = ["env", "-i", "/bin/sh", str(files.below(root, LAUNCHER)), "--check", *service.modules]
    try:
        runner.run(argv, timeout=_PROOF_SECONDS)
    except CommandFailed as error:
        cause = error.output.rpartition("\n")[2] or f"exit code {error.returncode}"
        cure = "fix that"
        if error.returncode == _NO_PYTHON:
            cure = "install the distribution's lxml and PyYAML for Python 3.10 or newer"
        raise KvmhaError(
            f"{service.name}.service cannot start without Salt: {cause}",
            hint=f"{cure}, then {DEPLOY}; to check on the node: {shlex.join(argv)}",
        ) from None


def _outdated(root: Path) -> list[str]:
    paths = [] if library.is_current(files.below(root, LIBRARY)) else [LIBRARY]
    scripts = _scripts().items()
    return paths + [path for path, text in scripts if files.read(files.below(root, path)) != text]


def _scripts() -> dict[str, str]:
    """Salt may add the folder of its extra packages to the path itself, so that is passed on."""
    folders = (Path(import_module(name).__path__[0]).parent.resolve() for name in ("lxml", "yaml"))
    return desired_runtime.scripts(sys.executable, sorted(set(map(str, folders))))


def _receipt(name: str, root: Path) -> Path:
    return files.below(root, f"{FOLDER}/{name}.checked")


def _digest() -> str:
    return fingerprint(library.identity() + _scripts()[LAUNCHER])
