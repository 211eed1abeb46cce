"""The master calls nodes by typed functions only. See ADR 51."""

from __future__ import annotations

import ast
from collections.abc import Iterator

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
