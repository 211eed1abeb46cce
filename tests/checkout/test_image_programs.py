"""Programs that follow an image's header are started by the guard alone. See ADR 96."""

from __future__ import annotations

import ast
import re
from pathlib import Path

from tests.checkout.test_layers import SALT_FOLDERS, nodes, python_files, short
from tests.conftest import ROOT
from tests.support.check_all import check_all

PROGRAM = (
    r"(?:qemu-(?:img|nbd|io|storage-daemon)|nbdkit|guest(?:fish|mount)"
    r"|virt-(?:v2v[\w-]*|cat|clone|copy-\w+|customize|df|edit|filesystems|inspector|install|ls"
    r"|resize|sparsify|sysprep))"
)
# A word of a command line, or the constant part of f"qemu-{name}".
WORD = re.compile(rf"(?:\S*/)?(?:{PROGRAM}|qemu-)")
IN_TEXT = re.compile(rf"(?<![\w-]){PROGRAM}(?![\w-])")
GUARD = "_utils/kvmha/stack/vms/files/guard/guard.py"
EXPECTED = [
    ("_utils/kvmha/stack/host/platforms.py", "qemu-img"),  # a package
    # It gets only copies whose headers root has written, in a folder of root's alone.
    ("_utils/kvmha/operations/vm/importing/v2v.py", "virt-v2v"),
    (GUARD, "qemu-img"),
    (GUARD, "qemu-img"),
    (GUARD, "qemu-nbd"),
]


def texts(tree):
    return [it.value for it in tree if isinstance(it, ast.Constant) and isinstance(it.value, str)]


def programs(tree):
    """Yield the programs that Python code names, but not those in its messages."""
    yield from filter(WORD.fullmatch, texts(tree))
    for node in tree:
        match node:
            case ast.List() | ast.Tuple() if {"sh", "bash", "/bin/sh"} & set(texts(node.elts)):
                yield from IN_TEXT.findall(" ".join(texts(ast.walk(node))))
            case ast.Call(func=ast.Attribute(attr="split")):
                yield from IN_TEXT.findall(" ".join(texts(ast.walk(node))))


def test_only_the_guard_starts_a_program_that_reads_images():
    paths = python_files("_utils", *SALT_FOLDERS)
    found = [(short(path), name) for path in paths for name in programs(nodes(path))]
    for path in filter(Path.is_file, (*ROOT.glob("agents/**/*"), *ROOT.glob("salt/**/*.sls"))):
        code = re.sub(r"(?m)^\s*#.*", "", path.read_text())
        found += [(short(path), name) for name in IN_TEXT.findall(code)]
    assert sorted(found) == sorted(EXPECTED), f"use {GUARD}"


@check_all(
    "line",
    [
        'runner.run(["qemu-img", "info", path])',
        'TOOL = "/usr/bin/qemu-nbd"',
        'argv = ("nice", "qemu-storage-daemon")',
        'runner.run([f"qemu-{tool}", path])',
        'runner.run(["sh", "-c", f"cd /; qemu-io {path}"])',
        'runner.run(f"virt-sparsify {path}".split())',
        'runner.run(shlex.split("qemu-img check x"))',
    ],
)
def test_a_call_past_the_guard_is_seen(line):
    assert list(programs(list(ast.walk(ast.parse(line)))))
