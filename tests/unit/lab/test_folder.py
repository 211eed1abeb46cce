"""The lab runs what it finds in its folder, as root: only in one that is its own."""

from __future__ import annotations

import os
import socket

import pytest

from lab import __main__ as command_line
from lab import control, model
from lab.api import Lab
from lab.errors import LabError


@pytest.fixture(name="root")
def state_root(tmp_path, monkeypatch):
    root = tmp_path / "kvmha-lab"
    monkeypatch.setattr(model, "STATE_ROOT", root)
    return root


def of_another_user(root):
    root.mkdir()
    os.chown(root, 65534, 65534)


def writable_by_all(root):
    root.mkdir()
    root.chmod(0o777)


def symbolic_link(root):
    target = root.with_name("target")
    target.mkdir()
    root.symlink_to(target)


@pytest.mark.skipif(os.geteuid() != 0, reason="makes a folder of another user")
@pytest.mark.parametrize("made", [of_another_user, writable_by_all, symbolic_link])
def test_folder_that_others_made_is_refused(root, made):
    made(root)
    for use in (lambda: Lab("lab"), control.names, lambda: model.LabSpec.read("lab")):
        with pytest.raises(LabError, match=r"is not a private directory of this user.*rm -r"):
            use()


def test_own_folder_and_none_are_fine(root):
    assert control.names() == []
    root.mkdir(mode=0o700)
    assert control.names() == []
    assert not Lab("lab").is_up()


@pytest.mark.parametrize("arguments", [["run", "master", "true"], ["kill", "ha-host1"], ["heal"]])
def test_who_means_another_lab_is_told_its_name(root, arguments, monkeypatch, capsys):
    monkeypatch.setattr("sys.argv", ["lab", *arguments])
    monkeypatch.delenv("KVMHA_LAB", raising=False)
    assert command_line.main() == 1
    assert "lab 'lab' is not up (hint: python -m lab up)" in capsys.readouterr().err
    (root / "demo").mkdir(parents=True)
    root.chmod(0o700)
    with socket.socket(socket.AF_UNIX) as daemon:
        daemon.bind(str(root / "demo/control"))
        daemon.listen()
        assert command_line.main() == 1
    assert f"python -m lab {arguments[0]} --name demo" in capsys.readouterr().err
