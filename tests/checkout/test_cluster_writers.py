"""A running cluster is changed by ``transition.transition`` alone."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator

import pytest

from tests.checkout.test_layers import SALT_FOLDERS
from tests.conftest import ROOT

FUNCTIONS = ("send", "unpin", "clear_failures")  # of live_cib
TOOL = "cibadmin|crm_(?:resource|attribute|standby|node|failcount|shadow)|attrd_updater|crm|pcs"
READING = {"--query", "--wait", "--list", "--show-metadata"}  # any other use counts as writing
ADVICE = re.compile(r"\(hint: .*")

# file, or file and function: why it may write
EXCEPTIONS = {
    "stack/resources/transition/transition.py": "the one way",
    "stack/pacemaker/live_cib.py": "the programs of the one way",
    "stack/resources/apply.py:_apply_to_file": "a CIB in a file",
    "stack/resources/transition/migrations.py:_attribute": "private attributes, outside the CIB",
    "unattended/watcher/space.py:_update": "a private attribute, which is not in the CIB",
    "stack/history/exchange.py": "a private attribute, which is not in the CIB",
    "stack/vms/actions/suspension.py:record": "a transient attribute that no rule reads",
    "stack/agents/state_table.py": "advice for people; it runs no program",
    "stack/host_health/marks.py:set_attributes": "transient attributes of a sick host",
    "stack/agents/embedded.py": "the agents, which Pacemaker runs",
    "stack/resources/agent_switch.py": "detached, so that its holds end if the minion dies",
    "stack/resources/agent_install.py:apply": "repeats the probes that found no agent",
    "unattended/poweroff_request.py": "transient attributes; a battery cannot wait for anything",
    "operations/config_backup/restore.py:_clean_up": "clears orphans of an erased CIB",
    "operations/steps/cluster_wide_changes.py:_add_slots": "runs DLM's agent without Pacemaker",
    "operations/steps/former_nodes.py:forget": "only crm_node clears the daemons' caches",
    "operations/drills/faults/migration.py": "a drill begins a migration, and cleans up after it",
    "operations/drills/orders.py": "drills act as an administrator would",
    "observing/facts/aspects.py:Aspect": "crm is the name of an aspect; it runs no program",
    "observing/views/explain_nodes.py": "advice for people; it runs no program",
}


def writes(node: ast.AST) -> Iterator[str]:
    """Yield the writing calls, argument lists and lines of shell; not docstrings and hints."""
    match node:
        case ast.Expr(ast.Constant()) | ast.keyword("hint") | ast.Assign([ast.Name("hint")]):
            return
        case ast.Attribute(ast.Name("live_cib"), name) if name in FUNCTIONS:
            yield name
        case ast.ImportFrom(str(module), names) if module.endswith("live_cib"):
            yield from (item.name for item in names if item.name in FUNCTIONS)
        case ast.alias(name, str()) if name.endswith("live_cib"):
            yield "live_cib under another name"
        case ast.List(items) | ast.Tuple(items):
            words = {str(item.value) for item in items if isinstance(item, ast.Constant)}
            if not words & READING:
                yield from (word for word in words if re.fullmatch(rf"(/.*/)?({TOOL})", word))
        case ast.Constant(str(text)):
            yield from shell_writes(text)
    for child in ast.iter_child_nodes(node):
        yield from writes(child)


def shell_writes(text: str) -> list[str]:
    verbs = "resource|node|configure|property|constraint|cluster|stonith"
    commands = re.findall(rf"\b(?:{TOOL}) (?:[-$\"]|{verbs})[^|&;\n]*", ADVICE.sub("", text))
    return [command for command in commands if READING.isdisjoint(command.split())]


def test_nothing_else_writes_and_each_exception_is_needed():
    found = {}
    for path in (path for top in ("_utils", *SALT_FOLDERS) for path in (ROOT / top).rglob("*.py")):
        name, text = str(path.relative_to(ROOT)).removeprefix("_utils/kvmha/"), path.read_text()
        for node in ast.parse(text).body if re.search(f"{TOOL}|live_cib", text) else ():
            place = name if name in EXCEPTIONS else f"{name}:{getattr(node, 'name', node.lineno)}"
            if calls := list(writes(node)):
                found[place] = calls
    assert {place: calls for place, calls in found.items() if place not in EXCEPTIONS} == {}
    assert EXCEPTIONS.keys() - found.keys() == set()


@pytest.mark.parametrize(
    "source",
    [
        "live_cib.send(runner, old, new)",
        "from kvmha.stack.pacemaker.live_cib import unpin",
        "from kvmha.stack.pacemaker import live_cib as other",
        "runner.run(['crm_resource', *options])",
        "argv = ('timeout', '5', '/usr/sbin/crm_standby', '-v', 'on')",
        "SCRIPT = 'cibadmin --query | cibadmin --replace --xml-pipe'",
        "run(f'pcs resource disable {name}')",
    ],
)
def test_a_writer_is_noticed(source):
    assert list(writes(ast.parse(source)))
