"""When ``kvmha console`` opens a console, and when it only describes one."""

from __future__ import annotations

import sys

import pytest

from kvmha.operations.cli import console, main, salt_run


@pytest.mark.parametrize(
    ("words", "has_terminal", "expected"),
    [
        ("", True, "opened"),
        ("", False, "described"),
        ("--json", True, "described"),
        ("screenshot=/tmp/a.png", True, "described"),
        ("--vnc 5901", True, "opened"),
        ("--vnc -", False, "opened"),
        ("--vnc -", True, "is for programs"),
        ("--vnc 22", False, "takes a port from 1024"),
        ("--vnc=", False, "takes a port from 1024"),
        ("--vnc 5901 --json", False, "excludes --json"),
    ],
)
def test_the_words_and_the_terminal_decide(monkeypatch, capsys, words, has_terminal, expected):
    monkeypatch.setattr(console, "is_on_terminal", lambda: has_terminal)
    monkeypatch.setattr(sys.stdout, "isatty", lambda: has_terminal)
    monkeypatch.setattr(console, "run", lambda *_: print("opened"))
    monkeypatch.setattr(salt_run, "look", lambda *_: print("described"))
    main(["console", "web1", *words.split()])
    assert expected in "".join(capsys.readouterr())
