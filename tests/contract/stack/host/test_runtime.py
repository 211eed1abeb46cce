"""The library's copy and its launcher, with real Pythons. systemd is the stand-in ``Node``."""

from __future__ import annotations

import shutil
import subprocess
import sys
import sysconfig
import time
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

import pytest

from kvmha.core import files, fingerprint
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.model.notifications import Notifications
from kvmha.observing.readers.services import failed_units
from kvmha.operations.steps.former_nodes import remove_own_services
from kvmha.stack.host import desired_runtime, platforms, runtime
from kvmha.stack.host.desired_runtime import LAUNCHER, LIBRARY
from kvmha.stack.monitoring import desired, metrics_timer
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.notifications import notifications
from kvmha.stack.notifications.desired import SERVICE, UNIT, WATCHER, Settings
from kvmha.stack.pillar import load
from kvmha.stack.vm_backup import backup_timer
from tests.contract.stack.monitoring.test_desired import Node

NOBODY = Settings("alpha", "ha-host1", Notifications(), {})
RESTART = ["systemctl", "try-restart", UNIT]
PYTHON = Path(sys.executable).resolve()
VERSIONED = f"python{sysconfig.get_python_version()}"
RELEASED_UNIT = """\
# Managed by kvmha 1.0.0.
[Service]
Environment=PYTHONPATH=/var/cache/salt/minion/extmods/utils
ExecStart=/opt/saltstack/salt/bin/python3.10 -m kvmha.notifications.system_watcher
"""


@pytest.fixture
def node(tmp_path, monkeypatch):
    """A node that runs the launcher, and whose only spare Python would be ``bundle``."""
    monkeypatch.setattr(desired_runtime, "PYTHONS", (f"{tmp_path}/bundle/bin/python",))
    return Node(tmp_path / "root", launches=True)


def deploy(node):
    notifications.apply(node, NOBODY, node.root)
    assert not notifications.plan(node, NOBODY, node.root)


@pytest.fixture
def deploy_all(node, example):
    """Apply the three states as their modules do, the timers first; return whether any acted."""
    document = example("lab") | {"monitoring": {"metrics": True}}
    document["vm_backups"] = {"directory": "/mnt/nas"}
    writer = desired.Here(load(document), document, platforms.DEBIAN, "ha-host1")
    here = NodeContext(node, writer.spec, "ha-host1")

    def apply():
        if first := backup_timer.plan(here, document, node.root):
            backup_timer.apply(here, document, first, node.root)
        if second := metrics_timer.plan(node, writer, node.root):
            metrics_timer.apply(node, writer, second, node.root)
        if third := notifications.plan(node, NOBODY, node.root):
            deploy(node)
        return any((first, second, third))

    return apply


def standin_bundle(folder):
    """Make a wrapper around a Python that needs PYTHONHOME; return that Python's path."""
    original = folder / "bin/python.original"
    files.copy(PYTHON, original, mode=0o755)
    files.write(folder / "lib" / VERSIONED / "os.py", "")  # by itself, it takes this for its home
    files.make_folder(folder / "home/lib")
    files.link(sysconfig.get_path("stdlib"), folder / "home/lib" / VERSIONED)
    wrapper = f'#!/bin/sh\nexport PYTHONHOME={folder}/home\nexec {original} "$@"\n'
    files.write(folder / "bin/python", wrapper, mode=0o755)
    assert "encodings" in Runner().run([str(original), "-c", ""], ok=(1,)).stderr
    return str(original)


@contextmanager
def console(node, *options):
    """Launch Python's module ``code``; yield its process, and a function that evaluates in it."""
    argv = ["/bin/sh", files.below(node.root, LAUNCHER), *options, "code", "-q"]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    with subprocess.Popen(argv, env={}, text=True, bufsize=1, **pipes) as process:

        def value(expression):
            process.stdin.write(f"import sys; print({expression}, flush=True)\n")
            return process.stdout.readline().removeprefix(">>> ").strip()

        try:
            yield process, value
        finally:
            process.kill()


def test_all_services_start_from_the_copy_and_leave_with_the_node(node, deploy_all):
    assert deploy_all() and not deploy_all()
    assert sum("--check" in argv for argv in node.ran) == 3
    verify = ["systemd-analyze", "verify", str(files.below(node.root, SERVICE))]
    assert "kvmha" not in Runner().run(verify, ok=None).output
    remove_own_services(node, node.root)
    assert not node.active and not [path for path in node.root.rglob("*") if not path.is_dir()]


def test_a_process_keeps_its_modules_when_the_copy_is_replaced(node):
    deploy(node)
    with console(node) as (_, value):
        assert value("'kvmha.loader' in sys.modules") == "False"
        files.write(files.below(node.root, LIBRARY), "something else")
        late = value("__import__('kvmha.loader').loader.__file__")
    assert late == "/proc/self/fd/9/kvmha/loader.pyc"


def test_the_bundle_is_started_through_its_wrapper(node, tmp_path, monkeypatch):
    monkeypatch.setattr(sys, "executable", standin_bundle(tmp_path / "venv-salt-minion"))
    deploy(node)
    with console(node) as (_, value):
        assert value("sys.executable") == sys.executable


def test_a_python_with_a_new_name_is_found(node, tmp_path, monkeypatch):
    old = tmp_path / "python3.10"
    old.symlink_to(PYTHON)
    monkeypatch.setattr(sys, "executable", str(old))
    deploy(node)
    new = old.rename(tmp_path / "python3")
    with console(node) as (_, value):
        assert value("sys.executable") == str(new)


def test_a_service_moves_from_a_deleted_python_to_the_bundle(node, tmp_path, monkeypatch):
    monkeypatch.setattr(sys, "executable", standin_bundle(tmp_path / "former"))
    deploy(node)
    new = standin_bundle(tmp_path / "bundle")
    with console(node, "--serve") as (process, value):
        assert value("sys.executable") != new
        shutil.rmtree(tmp_path / "former")
        assert process.wait(timeout=60) == 0
    with console(node) as (_, value):
        assert value("sys.executable") == new


def test_a_released_unit_is_replaced_only_by_one_that_starts(node, tmp_path, monkeypatch):
    files.write(unit := files.below(node.root, SERVICE), RELEASED_UNIT)
    standin = "#!/bin/sh\necho Traceback; echo 'No module named lxml' >&2; exit 1\n"
    files.write(tmp_path / "python", standin, mode=0o755)
    monkeypatch.setattr(sys, "executable", str(tmp_path / "python"))
    for _ in range(2):
        with pytest.raises(KvmhaError, match=f"{UNIT} cannot start.*/python: No module.*install"):
            deploy(node)
    assert unit.read_text() == RELEASED_UNIT and RESTART not in node.ran
    standin_bundle(tmp_path / "bundle")
    deploy(node)
    assert "/salt/" not in unit.read_text() and RESTART in node.ran


def test_a_module_that_does_not_load_is_named(node):
    with pytest.raises(KvmhaError, match=r"No module named 'kvmha\.absent'"):
        runtime.apply(node, replace(WATCHER, modules=("kvmha.absent",)), node.root)


def test_new_code_restarts_the_watcher_whoever_has_copied_it(node, deploy_all, monkeypatch):
    node.launches = False
    deploy_all()
    node.ran.clear()
    monkeypatch.setattr(fingerprint, "fingerprint", lambda: "another")
    deploy_all()
    assert RESTART in node.ran
    assert ["systemctl", "try-restart", "kvmha-backups.service"] not in node.ran


def test_a_damaged_copy_is_mended_although_the_first_try_is_cut_short(node, monkeypatch):
    deploy(node)
    library = files.below(node.root, LIBRARY)
    files.resize(library, 10_000)
    files.write(draft := library.with_name(".library.zip.0badf00d"), "of a killed run")
    with monkeypatch.context() as patch, pytest.raises(SystemExit):
        patch.setattr(runtime, "_prove", lambda *_: sys.exit())
        deploy(node)
    node.ran.clear()
    deploy(node)
    assert RESTART in node.ran and not draft.exists()


@pytest.mark.parametrize(
    ("unit", "properties", "fault"),
    [
        (UNIT, "", "is not running"),
        (UNIT, "NRestarts=9\nActiveEnterTimestampMonotonic={}", "keeps restarting"),
        ("kvmha-backups.timer", "", "is not running"),
        (
            "kvmha-metrics.service",
            "ActiveState=failed\nResult=timeout",
            "failed in its last run (timeout)",
        ),
    ],
)
def test_a_fault_is_seen_and_a_deployment_mends_it(node, deploy_all, unit, properties, fault):
    node.launches = False
    deploy_all()
    node.failures[unit] = properties.format(time.monotonic_ns() // 1000)
    if not properties:
        node.active.remove(unit)
    assert failed_units(node, node.root) == {unit: fault}
    assert deploy_all() and failed_units(node, node.root) == {}
