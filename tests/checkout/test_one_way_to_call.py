"""The master calls nodes, and the library its own code, by typed functions only. See ADR 51."""

from __future__ import annotations

import ast
from collections.abc import Iterator

from tests.checkout.test_layers import nodes, python_files
from tests.conftest import ROOT

TRANSPORT = (
    "jobs/nodes.py",
    "jobs/salt_adapter/signed_client.py",
    "jobs/salt_adapter/world.py",
)
BY_NAME = {"state.sls", "test.ping", "saltutil.refresh_pillar", "kvmha_observe.versions"}
CLIENTS = ("world.start(", "signed_client", "LocalClient", "saltutil.cmd")


def sources() -> Iterator[tuple[str, str]]:
    for folder in ("_utils", "_modules", "_states", "_runners"):
        for path in (ROOT / folder).rglob("*.py"):
            if not str(path).endswith(TRANSPORT):
                yield str(path.relative_to(ROOT)), path.read_text()


def test_only_the_transport_publishes_salt_jobs():
    assert [(path, word) for path, text in sources() for word in CLIENTS if word in text] == []


def test_only_salts_own_functions_and_the_versions_are_called_by_name():
    named = {
        ast.unparse(call.args[1]).strip("'")
        for _, text in sources()
        if ".salt(" in text or ".replies(" in text
        for call in ast.walk(ast.parse(text))
        if isinstance(call, ast.Call) and getattr(call.func, "attr", "") in ("salt", "replies")
    }
    assert named == BY_NAME


def test_the_library_names_no_execution_function_but_its_entry():
    functions = {
        f"{path.stem}.{node.name}"
        for path in (ROOT / "_modules").glob("*.py")
        for node in ast.parse(path.read_text()).body
        if isinstance(node, ast.FunctionDef)
    }
    named = {
        node.value
        for path in python_files("_utils")
        for node in nodes(path)
        if isinstance(node, ast.Constant) and node.value in functions
    }
    assert {name for name in named if not name.startswith("kvmha_job.")} == {
        "kvmha_observe.versions",  # the master asks nodes of any version
        "libvirt_migration.identity",  # Salt's mine takes a name, and calls it
    }


def test_the_library_looks_up_only_salts_own_functions():
    """A name that is put together at run time would escape the test above."""
    keys = {
        ast.unparse(node.slice).strip("'")
        for path in python_files("_utils")
        if path.name not in ("modules.py", "states.py")  # these get the names from a Salt module
        for node in nodes(path)
        if isinstance(node, ast.Subscript) and ast.unparse(node.value).endswith("salt")
    }
    modules = {key.partition(".")[0] for key in keys if not key.startswith("__")}
    assert modules == {"cp", "event", "http", "mine", "pkg", "saltutil"}
