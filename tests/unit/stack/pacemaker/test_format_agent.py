"""Agents' metadata in each dialect, and resources held against it. Cases: tests/cases/agents."""

from __future__ import annotations

from dataclasses import fields

import pytest
import yaml

from kvmha.core.errors import KvmhaError
from kvmha.core.typed_values import Parameter
from kvmha.stack.pacemaker import format_agent
from tests.conftest import ROOT

CASES = sorted((ROOT / "tests/cases/agents").iterdir())


@pytest.fixture(params=CASES, ids=lambda case: case.name)
def case(request):
    recorded = yaml.safe_load((request.param / "case.yaml").read_text())
    xml = (request.param / "metadata.xml").read_text()
    return recorded, format_agent.parse(xml, fencing=recorded.get("fencing", False))


def told(parameter):
    """Return what differs from a parameter of which nothing is known, as YAML writes it."""
    pairs = (
        (field.name, getattr(parameter, field.name), field.default) for field in fields(Parameter)
    )
    return {n: list(v) if isinstance(v, tuple) else v for n, v, usual in pairs if v != usual}


def test_parameters_are_read(case):
    recorded, metadata = case
    parameters = {name: told(parameter) for name, parameter in metadata.parameters.items()}
    assert parameters == recorded["parameters"]
    assert list(parameters) == list(recorded["parameters"]), "in the agent's order"


def test_problems_are_all_found_at_once(case):
    recorded, metadata = case
    uses = [(f"vms[{i}]", use["params"]) for i, use in enumerate(recorded["resources"])]
    problems = [each for place, par in uses for each in format_agent.problems(metadata, par, place)]
    problems += format_agent.unique_problems(metadata, uses)
    assert [str(problem) for problem in problems] == recorded["problems"]


def test_short_timeouts_are_noted(case):
    recorded, metadata = case
    notes = []
    for index, use in enumerate(recorded["resources"]):
        notes += format_agent.short_timeouts(metadata, use.get("ops", []), f"vms[{index}]")
    assert notes == recorded.get("notes", [])


def test_a_version_is_the_agents_own_where_it_has_one():
    new = format_agent.parse('<resource-agent version="2"><version>1.1</version></resource-agent>')
    old = format_agent.parse("<resource-agent><version> 1.0 </version></resource-agent>")
    assert (new.version, old.version) == ("2", "1.0")


def test_an_agent_that_says_little_is_still_one():
    bare = format_agent.parse("<resource-agent/>")
    assert (bare.name, bare.version, bare.parameters, bare.actions) == ("", "", {}, ())
    assert str(format_agent.problems(bare, {"a": "1"}, "r")[0]).startswith(
        "r.a: is not a parameter"
    )


@pytest.mark.parametrize(
    ("text", "why"),
    [
        ("", "<resource-agent> is missing"),
        ("Usage: agent {start|stop}", "<resource-agent> is missing"),
        ("<resource-agent name='a'><parameters></resource-agent>", "is not valid XML"),
        ("<resource-agent name='a'>&undefined;</resource-agent>", "is not valid XML"),
    ],
)
def test_what_is_no_metadata_is_refused(text, why):
    with pytest.raises(KvmhaError, match=why):
        format_agent.parse(text)


def test_a_plugin_that_cannot_run_is_told_from_one_without_parameters():
    """Pacemaker 3.0.0 of external/ibmrsa-telnet, where Python has no telnetlib any more."""
    broken = """<?xml version="1.0"?>
<resource-agent name="external/ibmrsa-telnet">
  <version>1.1</version>
  <longdesc lang="en">
&lt;!-- no value --&gt;
  </longdesc>
  <shortdesc lang="en">&lt;!-- no value --&gt;</shortdesc>
<!-- no value -->
  <actions>
    <action name="start" timeout="20s" />
  </actions>
</resource-agent>"""
    with pytest.raises(KvmhaError, match="it cannot run here"):
        format_agent.parse(broken, fencing=True)
    plain = broken.replace("\n<!-- no value -->\n", "\n<parameters/>\n")
    assert format_agent.parse(plain, fencing=True).parameters == {}


def test_no_file_of_the_host_gets_into_metadata():
    evil = (
        '<!DOCTYPE a [<!ENTITY x SYSTEM "file:///etc/hostname">]>'
        "<resource-agent name='&x;'></resource-agent>"
    )
    with pytest.raises(KvmhaError, match="is not valid XML"):
        format_agent.parse(evil)
