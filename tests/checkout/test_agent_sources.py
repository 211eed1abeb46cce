"""The rules of docs/adr/0084-the-agents-are-programs.md that the text of the agents shows."""

from __future__ import annotations

import re

import pytest

from kvmha.stack.agents import state
from kvmha.stack.agents.embedded import SOURCES
from kvmha.stack.agents.state_table import ENTRIES
from tests.conftest import ROOT

FORBIDDEN = {
    "a tool of the prelude": r"\b(cibadmin|attrd_updater|crm_\w+|logger|timeout) +(-\S|[\d$\"])",
    "a here-string or here-document": r"<<<|<<-? *['\"]?[A-Z]",
    "the clock as a timer": r"\bSECONDS\b",
}


@pytest.mark.parametrize("rule", FORBIDDEN)
def test_no_agent_uses(rule):
    assert not [
        f"{name}: {line}"
        for name, text in SOURCES.items()
        for line in text.splitlines()
        if name != "prelude.sh" and re.search(FORBIDDEN[rule], line.partition("# ")[0])
    ]


def test_the_table_has_each_attribute_and_each_marker_of_a_vm():
    texts = {value for name, value in vars(state).items() if name.isupper()}
    used = {text for text in texts if text.startswith("kvmha-")} - {state.JOURNAL_TAG}
    used |= {f"vms/VM.{it}" for it in re.findall(r"\$markers\.(\w+)", "".join(SOURCES.values()))}
    assert not used - {re.sub("[A-Z]+$", "", entry.name) for entry in ENTRIES}


def test_the_manual_has_each_phase():
    phases = set(re.findall(r"\benter ([a-z-]+) \"", "".join(SOURCES.values())))
    page = (ROOT / "docs/reference/agents.md").read_text()
    assert phases and not phases - set(re.findall(r"`([a-z-]+)`", page))
