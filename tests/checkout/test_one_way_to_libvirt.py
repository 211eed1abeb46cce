"""Only the backends of ``Libvirt`` start virsh or import the binding. See ADR 11.

import-linter checks that nothing else imports those backends.
"""

from __future__ import annotations

import ast
import re

from tests.checkout.test_image_programs import texts
from tests.checkout.test_layers import SALT_FOLDERS, nodes, python_files, short
from tests.support.check_all import check_all

# The program's name as an argument, or a script that connects with it. Hints do neither.
STARTS = re.compile(r"\A(\S*/)?virsh\Z|\bvirsh (-\S+ )*(-c|--connect) ")
EXPECTED = {
    "stack/vms/libvirt/binding.py",
    "stack/vms/libvirt/client.py",
    "stack/vms/libvirt/virsh.py",
    "operations/vm/console/on_master.py",  # a command for the user to type
    # Shell scripts, which run without Python:
    "operations/drills/faults/migration.py",
    "stack/agents/embedded.py",
    "stack/vms/domain/desired_monitor.py",
}


def uses_libvirt(tree):
    for node in tree:
        match node:
            case ast.Import(names=[ast.alias(name="libvirt")]) | ast.ImportFrom(module="libvirt"):
                return True
            case ast.Call(args=[ast.Constant("libvirt")]) if "import" in ast.unparse(node.func):
                return True
            case ast.Call(func=ast.Attribute(attr="split")) if any(
                text.startswith("virsh ") for text in texts(ast.walk(node))
            ):
                return True
    return any(map(STARTS.search, texts(tree)))


def test_only_the_interface_reaches_libvirt():
    paths = [path for path in python_files("_utils", *SALT_FOLDERS) if uses_libvirt(nodes(path))]
    found = {short(path).removeprefix("_utils/kvmha/") for path in paths}
    assert found == EXPECTED, "use Libvirt of stack/vms/libvirt/client.py"


@check_all(
    "line",
    [
        'runner.run(["virsh", "list"])',
        'TOOL = "/usr/bin/virsh"',
        'runner.run(["sh", "-c", f"virsh -q -c {uri} list"])',
        'runner.run(f"virsh start {name}".split())',
        "import libvirt",
        "from libvirt import openReadOnly",
        'importlib.import_module("libvirt")',
    ],
)
def test_another_way_is_seen(line):
    assert uses_libvirt(list(ast.walk(ast.parse(line))))
