"""Files are created and changed by ``kvmha.core.files`` alone: it knows what root must not do."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from pathlib import Path

from tests.checkout.test_layers import SALT_FOLDERS
from tests.conftest import ROOT
from tests.support.check_all import check_all

FOLDERS = ("_utils", *SALT_FOLDERS, "lab", "benchmarks")
SCRIPTS = ("scripts/generate", "scripts/pictures")
WRITER = "_utils/kvmha/core/files.py"

# Methods and functions that create, change or remove a file by its path.
WRITES = {
    *("write_text", "write_bytes", "touch", "chmod", "lchmod", "chown", "lchown", "mkdir"),
    *("makedirs", "symlink_to", "hardlink_to", "symlink", "unlink", "rename", "renames", "move"),
    *("copy", "copy2", "copyfile", "copytree", "copymode", "copystat", "truncate", "mknod"),
    *("mkstemp", "mkdtemp", "NamedTemporaryFile", "rmtree", "rmdir", "remove", "removedirs"),
    *("fchmod", "fchown", "extractall"),
}
OWNERS = {"os", "shutil", "tempfile"}  # whose functions these are, where methods share the name
AMBIGUOUS = {"copy", "remove", "move", "truncate", "rename"}

# file: {call: why it is right there}
EXCEPTIONS = {
    "_utils/kvmha/stack/disks/disk_io.py": {
        "os.open(path, flags | os.O_CLOEXEC)": "a block device, which ``require`` has seen",
    },
    "_utils/kvmha/unattended/network_wait/fast_failover/requests.py": {
        "os.open(_REQUESTS, os.O_RDWR)": "a pipe in root's folder",
        "os.open(f'{RUN}/fence-answer.{int(agent)}', os.O_WRONLY | os.O_NONBLOCK)": "another one",
    },
    "_pillar/kvmha_pillar.py": {
        "os.open(draft, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 384)": "loads no library, see there",
        "draft.replace": "below the master's configuration or cache",
        "draft.unlink": "the draft that this process has made",
        "path.mkdir": "below the master's configuration",
    },
    "_utils/kvmha/operations/cli/__init__.py": {
        "os.open(os.devnull, os.O_WRONLY)": "stores nothing"
    },
    "_utils/kvmha/stack/vms/files/tasks/child.py": {
        "os.open(os.devnull, os.O_RDWR)": "stores nothing"
    },
    "_utils/kvmha/stack/vms/files/guard/sandbox.py": {
        "folder.mkdir": "a mount point in a tmpfs that no other process sees",
        "inside.touch": "a mount point in a tmpfs that no other process sees",
    },
    "_utils/kvmha/stack/vms/libvirt/migration_tls.py": {
        "os.fchown": "on a file that files.replacing has opened"
    },
    "_utils/kvmha/stack/vms/files/tasks/lock.py": {
        "stream.truncate": "on a file that files.opened has opened"
    },
    "lab/supervisor.py": {"disk.truncate": "on a file that files.opened has opened"},
    "lab/san.py": {"stream.truncate": "on a file that files.opened has opened"},
    "lab/images.py": {
        "lists.unlink": "in a folder of the cache that this process makes",
        "(folder / 'tmp').rmdir": "in a folder of the cache that this process makes",
        "shutil.rmtree": "in a folder of the cache that this process makes; follows no link",
        "os.mknod": "in a tree that this process makes",
    },
    "lab/kernel.py": {
        "(folder / 'lib').rmdir": "in a folder of the cache that this process makes",
        "link.unlink": "in a folder of the cache that this process makes",
        "shutil.rmtree": "in a folder of the cache that this process makes; follows no link",
    },
    "lab/linux_guest.py": {"shutil.rmtree": "in our own draft in the cache; follows no link"},
    "lab/cache.py": {"shutil.rmtree": "our own draft; follows no link"},
    "lab/control.py": {"shutil.rmtree": "below state_root(), which is ours; follows no link"},
}


def writes(tree: ast.AST) -> Iterator[tuple[int, str]]:
    """Yield line and source text of each call that writes, as ``EXCEPTIONS`` names it."""
    for node in ast.walk(tree):
        if not isinstance(node, ast.Call):
            continue
        function = node.func
        name = function.attr if isinstance(function, ast.Attribute) else ""
        name = function.id if isinstance(function, ast.Name) else name
        owner = ast.unparse(function.value) if isinstance(function, ast.Attribute) else ""
        if name == "open":
            if _opens_to_write(node, owner):
                yield node.lineno, ast.unparse(node)
        elif owner == "files":
            continue
        elif name == "replace":  # of a str it takes two arguments, of a dataclass keywords
            if len(node.args) == 1 and not node.keywords:
                yield node.lineno, ast.unparse(function)
        elif name in WRITES and (name not in AMBIGUOUS or owner in OWNERS or name == "truncate"):
            yield node.lineno, ast.unparse(function)


def _opens_to_write(call: ast.Call, owner: str) -> bool:
    """Tell whether an ``open`` is for more than reading, or does not say so in its text."""
    if owner == "os":
        return not ast.unparse(call.args[1]).startswith("os.O_RDONLY")
    named = [keyword.value for keyword in call.keywords if keyword.arg == "mode"]
    modes = named or call.args[(0 if owner else 1) :][:1]
    if not modes or owner == "library":  # libvirt's connection
        return False
    mode = modes[0]
    return not (isinstance(mode, ast.Constant) and set(str(mode.value)) <= set("rbt"))


def sources() -> list[Path]:
    paths = [path for folder in FOLDERS for path in (ROOT / folder).rglob("*.py")]
    return sorted([*paths, *(ROOT / name for name in SCRIPTS)])


def test_nobody_else_writes_files():
    unexpected, unused = [], {(file, call) for file, calls in EXCEPTIONS.items() for call in calls}
    for path in sources():
        file = str(path.relative_to(ROOT))
        if file == WRITER:
            continue
        for line, call in writes(ast.parse(path.read_text(encoding="utf-8"))):
            if call in EXCEPTIONS.get(file, {}):
                unused.discard((file, call))
            else:
                unexpected.append(f"{file}:{line}: {call}: use kvmha.core.files")
    assert not unexpected, "\n".join(unexpected)
    assert not unused, f"exceptions that nobody needs any more: {unused}"


@check_all(
    "line",
    [
        'path.write_text("x")',
        'open(path, "w")',
        'path.open("ab")',
        "path.open(mode)",
        'open(path, mode="r+")',
        "os.open(path, os.O_WRONLY)",
        "os.chmod(path, 0o600)",
        "path.chmod(0o600)",
        "shutil.copy(a, b)",
        "shutil.chown(a, b)",
        "a.replace(b)",
        "path.mkdir()",
        "tempfile.mkstemp()",
    ],
)
def test_the_walk_sees(line):
    assert list(writes(ast.parse(line)))


@check_all(
    "line",
    ['a.replace("x", "y")', 'path.open("rb")', "open(path)", "files.write(a, b)", "dict.copy(a)"],
)
def test_the_walk_lets_pass(line):
    assert not list(writes(ast.parse(line)))
