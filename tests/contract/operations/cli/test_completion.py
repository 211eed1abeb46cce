"""The command as it is installed, and its completion in bash and zsh."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

import kvmha
from kvmha.operations.cli.completion import Names, remember
from kvmha.stack.host import desired_runtime, library
from tests.conftest import ROOT
from tests.support.installation import install_wheel
from tests.support.terminal import Terminal

PATH = f"{ROOT / '_bin'}:{Path(sys.executable).parent}:{os.environ['PATH']}"
SHELLS = {"bash": ("--norc", "unset HISTFILE"), "zsh": ("-f", "autoload compinit; compinit -uD")}


@pytest.mark.parametrize("shell", SHELLS)
def test_verbs_options_vms_and_hosts_are_completed(shell, tmp_path):
    (tmp_path / "kvmha/alpha").mkdir(parents=True)
    remember(tmp_path, "alpha", Names(("web1", "db1"), ("west", "east")))
    option, setup = SHELLS[shell]
    env = {"PATH": PATH, "SALT_CONFIG_DIR": str(tmp_path)}
    with Terminal(shell, option, columns=200, env=env) as terminal:
        terminal.type(f'stty echo; {setup}; eval "$(kvmha completion {shell})"; echo ready$?\n')
        terminal.until("ready0")
        terminal.type("kvmha mov\tdb1,w\t--to w\t--te\t")
        terminal.until("kvmha move-vm db1,web1 --to west --test", timeout=60)


def test_help_imports_neither_salt_nor_the_pillar():
    env = {"PATH": PATH, "PYTHONPROFILEIMPORTTIME": "1"}
    done = subprocess.run(["kvmha", "stop", "-h"], env=env, capture_output=True, check=True)
    imported = set(done.stderr.decode().split())
    assert "kvmha.operations.cli" in imported and not imported & {
        "salt",
        "lxml",
        "yaml",
        "kvmha.model",
    }


def test_completing_a_verb_imports_nothing_for_files():
    env = {"PATH": PATH, "PYTHONPROFILEIMPORTTIME": "1"}
    env |= {"_ARGCOMPLETE": "1", "COMP_LINE": "kvmha sto", "COMP_POINT": "9"}
    done = subprocess.run(["sh", "-c", "kvmha 8>&1"], env=env, capture_output=True, check=True)
    assert b"stop-vm" in done.stdout and b"kvmha.core.files" not in done.stderr


@pytest.mark.parametrize("unbuffered", ["", "1"])
@pytest.mark.parametrize("line", ["--help", "stop -h", "check pillar/examples/small_site.sls"])
def test_a_closed_pipe_ends_the_command_quietly(line, unbuffered):
    reader, writer = os.pipe()
    os.close(reader)
    env = {"PATH": PATH, "PYTHONUNBUFFERED": unbuffered}
    with os.fdopen(writer) as pipe:
        argv = ["kvmha", *line.split()]
        done = subprocess.run(
            argv, cwd=ROOT, env=env, stdout=pipe, stderr=subprocess.PIPE, check=False
        )
    assert done.stderr == b"" and done.returncode in (0, 141)  # argparse may ignore the error


def test_ctrl_c_during_the_imports_prints_one_line(tmp_path):
    (tmp_path / "argparse.py").write_text("import signal; signal.raise_signal(signal.SIGINT)")
    env = {"PATH": PATH, "PYTHONPATH": str(tmp_path)}
    done = subprocess.run(["kvmha", "--help"], env=env, capture_output=True, check=False)
    assert (done.returncode, done.stderr) == (1, b"kvmha: interrupted\n")


def test_the_hosts_command_runs_from_the_librarys_copy(tmp_path):
    library.write(tmp_path / "library.zip")
    for path, text in desired_runtime.scripts(sys.executable, []).items():
        (tmp_path / Path(path).name).write_text(text.replace(desired_runtime.FOLDER, str(tmp_path)))
    argv = ["sh", tmp_path / "kvmha", "poweroff", "--within", "5min", "--test"]
    assert "would power off" in subprocess.check_output(argv, text=True)


@pytest.mark.slow
def test_the_wheel_has_a_script_and_a_launcher_that_finds_a_onedir(tmp_path):
    site, onedir = install_wheel(tmp_path), tmp_path / "onedir"
    script = subprocess.check_output([site / "bin/kvmha"], env={"PYTHONPATH": site}, text=True)
    assert "stop-vm" in script
    (onedir / "bin").mkdir(parents=True)
    for name in ("salt-run", "bin/python3"):
        (onedir / name).touch(0o755)
    (onedir / "bin/python3").write_text(f'#!/bin/sh\necho onedir\nexec {sys.executable} "$@"\n')
    (tmp_path / "salt-run").symlink_to(onedir / "salt-run")
    (tmp_path / "kvmha").symlink_to(site / "kvmha/_salt/_bin/kvmha")
    env = {"PATH": f"{tmp_path}:/usr/bin"}
    printed = subprocess.check_output(["kvmha", "--version"], env=env, text=True)
    assert printed == f"onedir\nonedir\nkvmha {kvmha.__version__}\n"


@pytest.mark.parametrize("unbuffered", ["", "1"])
@pytest.mark.parametrize(
    ("line", "cause"),
    [
        ("--help >/dev/full", "No space left on device"),
        ("check pillar/examples/small_site.sls >/dev/full", "No space left on device"),
        ("check pillar/examples/small_site.sls >&-", "it is closed"),
    ],
)
def test_output_that_cannot_be_written_is_one_line(line, cause, unbuffered):
    env = {"PATH": PATH, "PYTHONUNBUFFERED": unbuffered}
    argv = ["sh", "-c", f"kvmha {line}"]
    done = subprocess.run(argv, cwd=ROOT, env=env, capture_output=True, text=True, check=False)
    assert done.stderr.startswith(f"kvmha: cannot write the output: {cause}")
    assert done.stderr.count("\n") == 1 and done.returncode == os.EX_IOERR
