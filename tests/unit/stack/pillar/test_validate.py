"""Each rule has a case that breaks it: tests/cases/spec/<rule>/, changes to three_node."""

from __future__ import annotations

import pytest
import yaml

from kvmha.core.errors import InvalidInput
from kvmha.model.rules import RULES
from kvmha.stack.pillar import load
from kvmha.stack.pillar.validate import check
from tests.conftest import ROOT
from tests.support.check_all import check_all

CASES = ROOT / "tests/cases/spec"


def cases():
    return sorted(folder for folder in CASES.iterdir() if (folder / "problems.txt").exists())


@pytest.mark.parametrize("folder", cases(), ids=lambda folder: folder.name)
def test_case_gives_exactly_its_problems(folder, example, changed):
    changes = yaml.safe_load((folder / "change.yaml").read_text())
    with pytest.raises(InvalidInput) as caught:
        load(changed(example("three_node"), changes))
    lines = "\n".join(str(problem) for problem in caught.value.problems)
    assert lines == (folder / "problems.txt").read_text().strip()
    assert all(problem.hint and problem.code for problem in caught.value.problems)


@check_all("folder", {folder.name: folder for folder in cases()})
def test_case_breaks_the_rule_of_its_name_alone(folder, example, changed):
    changes = yaml.safe_load((folder / "change.yaml").read_text())
    others = {name: rule for name, rule in RULES.items() if name != folder.name.partition("-")[0]}
    assert len(others) < len(RULES), "it names no rule"
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("kvmha.model.rules.RULES", others)
        load(changed(example("three_node"), changes))


def test_every_hint_leads_on(example, changed):
    """Each case has ``cure.yaml``: the changes that its hints ask for. They make it valid.

    Where a hint offers a choice, ``cure-2.yaml`` takes the other one.
    """
    wrong = []
    for folder in cases():
        broken = changed(
            example("three_node"), yaml.safe_load((folder / "change.yaml").read_text())
        )
        cures = sorted(folder.glob("cure*.yaml"))
        wrong += [] if cures else [f"{folder.name} has no cure.yaml"]
        for cure in cures:
            try:
                load(changed(broken, yaml.safe_load(cure.read_text())))
            except (InvalidInput, LookupError, TypeError) as error:
                wrong.append(f"{folder.name}/{cure.name}: {error}")
    assert not wrong, "\n".join(wrong)


def test_a_rule_that_needs_an_unread_place_is_silent(example):
    data = example("three_node")
    spec = load(data | {"validate": {}})
    object.__setattr__(spec.validate, "vm", "gone")
    assert [problem.code for problem in check(spec)] == ["VM_UNKNOWN"]
    assert check(spec, unread={"vms[].name"}) == ()
    assert check(spec, unread={"vms[]"}) == ()
    assert check(spec, unread={"vms[].disks[].file"}) != ()
